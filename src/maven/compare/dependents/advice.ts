/** Looks for further changes that repair an upgrade, and checks them together with it. */
import type { Advice } from '../../../api-types/compare.ts'
import { ANSWERS } from '../../../api-types/upgrade-answers.ts'
import { isOpen } from '../../advisories/findings/checked.ts'
import type { AdvisoryStore } from '../../advisories/osv/advisory-store.ts'
import type { Matcher } from '../../advisories/osv/matcher.ts'
import { formatGa, formatGav } from '../../model/coordinates.ts'
import { compareVersions } from '../../model/version.ts'
import { orRefusal, orThrow } from '../../store/read-failure.ts'
import type { Ignored } from '../ignored.ts'
import type { Choice, Choices } from '../resolution/resolutions.ts'
import { type Failure, isIgnored, worstAnswer } from './observations.ts'
import { findJar, versionOf } from './path-planner.ts'
import { propose } from './proposals.ts'
import { type Outcome, type Trial, tryUpgrade } from './upgrade-trial.ts'

type Context = Trial & { readonly ignored: Ignored; readonly advisories: AdvisoryStore }

/** The upgrade with further changes. Its failures include neither notes nor what is ignored. */
type Attempt = {
  readonly changes: Choices
  readonly outcome: Outcome
  readonly failures: readonly Failure[]
  readonly answer: Advice['answer']
}

/** Each round follows one more level of dependencies. Netty's modules have four. */
const ROUNDS_MAX = 5

/** Limit on the fixed versions that are tried one by one, each of which links a class path. */
const SINGLE_FIXES_MAX = 4

/** Returns the changes that leave the fewest failures, unless they make the answer worse. */
export async function findAdvice(
  context: Context,
  to: Choices,
  outcome: Outcome,
): Promise<Advice | undefined> {
  const start = assess(context, new Map(), outcome)
  const repair = start && (await findRepair(context, to, start))
  if (repair === undefined) return undefined
  const matcher = orThrow(await context.advisories.current())
  const { changes, answer, failures } = await preferFixed(context, to, repair, matcher)
  return {
    changes: Array.from(changes, ([library, choice]) => {
      const jar = findJar(outcome.after, choice)
      const advisory = matcher.findings([choice], context.gav).find(isOpen)?.advisory
      return { library, from: jar && versionOf(jar), to: choice.version, advisory }
    }),
    answer,
    remaining: [...new Set(failures.flatMap(({ owner }) => owner.library ?? []))].sort(),
  }
}

/** Goes on after a round that does not help, since the next may repair what that one broke. */
async function findRepair(context: Context, to: Choices, start: Attempt) {
  let best = start
  let latest = start
  for (let round = 0; round < ROUNDS_MAX && best.failures.length > 0; round++) {
    const proposed = await propose(context, latest.outcome, latest.failures)
    const usable = proposed.filter((it) => !to.get(formatGa(it))?.local)
    if (usable.length === 0) break
    const changes = new Map(latest.changes)
    for (const gav of usable.sort((a, b) => compareVersions(a.version, b.version))) {
      const { groupId, artifactId, version } = gav
      const role = findJar(start.outcome.after, gav) ? 'library' : 'added'
      changes.set(formatGa(gav), { groupId, artifactId, version, role })
    }
    const tried = await attempt(context, to, changes)
    if (tried === undefined) break
    latest = tried
    if (tried.failures.length < best.failures.length && !hasWorseAnswer(tried, start)) best = tried
  }
  return best === start ? undefined : best
}

/** Replaces vulnerable versions with their fixes where those do as well: together, or else singly. */
async function preferFixed(context: Context, to: Choices, repair: Attempt, matcher: Matcher) {
  const fixes = [...repair.changes].flatMap(([name, choice]): [string, Choice][] => {
    const isVulnerable = matcher.findings([choice], context.gav).some(isOpen)
    const version = isVulnerable ? matcher.upgradeOf(formatGav(choice)).to : undefined
    return version === undefined ? [] : [[name, { ...choice, version }]]
  })
  const withFixes = async (base: Attempt, some: typeof fixes) => {
    const tried = await attempt(context, to, new Map([...base.changes, ...some]))
    const isAsGood = tried && tried.failures.length <= base.failures.length
    return isAsGood && !hasWorseAnswer(tried, base) ? tried : undefined
  }
  const together = fixes.length > 1 ? await withFixes(repair, fixes) : undefined
  if (together !== undefined) return together
  let best = repair
  for (const fix of fixes.slice(0, SINGLE_FIXES_MAX)) best = (await withFixes(best, [fix])) ?? best
  return best
}

async function attempt(context: Context, to: Choices, changes: Choices) {
  const tried = await orRefusal(tryUpgrade(context, new Map([...to, ...changes])))
  return tried.ok ? assess(context, changes, tried.value) : undefined
}

/** Returns undefined if the class path is unknown. */
function assess({ ignored }: Context, changes: Choices, outcome: Outcome): Attempt | undefined {
  const kinds = new Set(outcome.observations.map(({ kind }) => kind))
  if (kinds.has('unknown-path') || kinds.has('unknown-changed-path')) return undefined
  const counted = outcome.observations.filter((it) => it.kind !== 'note' && !isIgnored(ignored, it))
  const failures = counted.filter((it): it is Failure => it.reference !== undefined)
  return { changes, outcome, failures, answer: worstAnswer(counted) }
}

function hasWorseAnswer({ answer }: Attempt, than: Attempt): boolean {
  return ANSWERS.indexOf(answer) < ANSWERS.indexOf(than.answer)
}
