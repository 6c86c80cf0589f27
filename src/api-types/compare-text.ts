/** The wording of a comparison, shared by the command line and the console. */
import { showCount } from '../base/text.ts'
import { abbreviateList, commonName } from './advisories-text.ts'
import type {
  Advice,
  Answer,
  ApiChanges,
  BreakingChange,
  BrokenReference,
  CheckedDependent,
  CheckedDependents,
  Comparison,
} from './compare.ts'
import { ANSWERS } from './upgrade-answers.ts'
import { libraryOf } from './upgrades-text.ts'

/** The manual's section on what no comparison checks, relative to the console. */
export const LIMITS_PAGE = 'manual/reference-details-compare.html#what-is-not-checked'

export function describeKind(change: BreakingChange & Pick<BrokenReference, 'isMissing'>): string {
  const { kind, unlessInheritedFrom, isMissing } = change
  if (isMissing) return 'missing'
  const words = kind === 'descriptor-changed' ? 'signature changed' : kind.replaceAll('-', ' ')
  if (unlessInheritedFrom === undefined) return words
  return words.replace(/^(?:signature |supertype )?/, '$&possibly ')
}

export function describeDetail({ kind, detail, unlessInheritedFrom }: BreakingChange): string {
  const change = detail && `${kind === 'supertype-removed' ? 'no longer a' : 'now'} ${detail}`
  const doubt = unlessInheritedFrom && `unless inherited from ${unlessInheritedFrom}`
  return [change, doubt].filter(Boolean).join(', ')
}

type Verdict = {
  readonly tone: 'good' | 'warning' | 'bad'
  readonly headline: string
  readonly details: readonly string[]
}

/** Counts the breaking changes, of which a higher Java level is one. */
export function countBreaking({ totalBreaking, java }: ApiChanges): number {
  return totalBreaking + (java ? 1 : 0)
}

/** Reports whether a dependent that was not checked could break. */
export function mayBreak({ api, isFromUsed }: Pick<Comparison, 'api' | 'isFromUsed'>): boolean {
  return isFromUsed || api === undefined || countBreaking(api) + api.totalUncertain > 0
}

/** Each answer as a predicate for one dependent, and for several. */
const PREDICATES: Readonly<Record<Answer, readonly [string, string]>> = {
  'would-break': ['would break', 'would break'],
  'may-break': ['may break in a library', 'may break in a library'],
  'already-broken': ['is already broken', 'are already broken'],
  'not-checked': ['was not checked', 'were not checked'],
  links: ['links', 'link'],
}

/** Groups the dependents that get the same advice. */
export function adviceIn({ releases }: CheckedDependents) {
  const keyOf = ({ advice }: CheckedDependent) =>
    advice && [...advice.changes.map(describeChange).sort(), describeOutcome(advice)].join()
  return [...Map.groupBy(releases, keyOf).values()].flatMap((same) => {
    const advice = same[0]?.advice
    return advice ? { ...advice, dependents: same.map(({ dependent }) => dependent) } : []
  })
}

export function describeChange({ library, from, to, advisory }: Advice['changes'][number]): string {
  const change = from === undefined ? `Also add ${library} ${to}` : `Also raise ${library} to ${to}`
  if (advisory === undefined) return change
  return `${change}, which is vulnerable: ${commonName(advisory)} (${advisory.severity})`
}

/** Says what is left with the advice, such as `then links`. */
export function describeOutcome({ answer, remaining }: Advice): string {
  if (answer === 'links') return 'then links'
  if (answer === 'not-checked') return 'then links, as far as it was checked'
  if (answer === 'would-break') return 'would then still break'
  const where = remaining.length > 0 ? ` in ${abbreviateList(remaining)}` : ''
  return answer === 'may-break' ? `may then still break${where}` : `then stays broken${where}`
}

/** Sums up a comparison. The tone is good only if everything was checked, and links. */
export function verdictOf(comparison: Comparison): Verdict {
  const { dependents, isFromUsed } = comparison
  if (dependents === undefined) return libraryVerdict(comparison)
  const { releases, isComplete, neededGrant } = dependents
  const byAnswer = Object.groupBy(releases, ({ answer }) => answer)
  const isGood = isComplete && releases.length === (byAnswer.links?.length ?? 0)
  const unbroken = isGood ? 'good' : 'warning'
  const tone = byAnswer['would-break'] ? 'bad' : unbroken
  const notes = describeOmitted(comparison)
  if (neededGrant) notes.unshift(`To see all of them, you need this grant: ${neededGrant}`)
  if (neededGrant || !(isComplete || byAnswer['not-checked'])) {
    notes.unshift('Not all dependents were checked.')
  }
  if (isFromUsed) {
    const others = comparison.with?.length
    const upgrade = others ? `these ${others + 1} upgrades` : comparison.to
    const intro = others ? `With ${upgrade}` : `With the upgrade to ${upgrade}`
    const headline =
      releases.length > 0
        ? `${intro}, ${describeAnswers(dependents, 'application')}.`
        : `No application was found that uses a version before ${upgrade}.`
    return { tone, headline, details: notes }
  }
  const own = libraryVerdict(comparison)
  const none = isComplete ? ['No dependents were checked.'] : []
  const answers = describeAnswers(dependents, 'dependent')
  const summary = answers ? [`${answers.charAt(0).toUpperCase()}${answers.slice(1)}.`] : none
  return {
    tone: own.tone === 'bad' || tone === 'good' ? own.tone : tone,
    headline: own.headline,
    details: [...summary, ...own.details, ...notes],
  }
}

/** Writes a clause such as `2 of 3 applications would break, and 1 links`, or nothing. */
function describeAnswers(dependents: CheckedDependents, noun: string): string {
  const total = dependents.releases.length
  const byAnswer = Object.groupBy(dependents.releases, ({ answer }) => answer)
  const clauses = ANSWERS.filter((answer) => byAnswer[answer]).map((answer, index) => {
    const count = byAnswer[answer]?.length ?? 0
    const [singular, plural] = PREDICATES[answer]
    const predicate = count === 1 ? singular : plural
    if (total === 1) return `the only ${noun} ${predicate}`
    if (count === total) return `${total === 2 ? 'both' : `all ${total}`} ${noun}s ${predicate}`
    return index === 0 ? `${count} of ${total} ${noun}s ${predicate}` : `${count} ${predicate}`
  })
  return clauses
    .map((it, index) => (index > 0 && index === clauses.length - 1 ? `and ${it}` : it))
    .join(', ')
}

function libraryVerdict({ api, apiProblem, managed, dependents }: Comparison): Verdict {
  if (api === undefined) {
    const unchecked = 'Compatibility was not checked.'
    const hasDependents = Boolean(dependents?.releases.length)
    const tone = hasDependents ? 'good' : 'warning'
    if (managed === undefined) {
      const headline = hasDependents ? 'No classes were compared.' : unchecked
      return { tone, headline, details: apiProblem ? [apiProblem] : [] }
    }
    const headline = `${showCount(managed.length, 'managed version')} changed.`
    return { tone, headline, details: dependents ? [] : [unchecked] }
  }
  const { totalUncertain, java } = api
  const breaking = countBreaking(api)
  const count = breaking ? showCount(breaking, 'breaking change') : 'No breaking changes'
  const headline = `${count} found in public classes and members.`
  const details: string[] = []
  if (totalUncertain > 0) {
    details.push(`${showCount(totalUncertain, 'possible change')} could not be checked.`)
  }
  if (java) details.push(`The new version needs Java ${java.to} instead of ${java.from}.`)
  if (breaking > 0) return { tone: 'bad', headline, details }
  return { tone: totalUncertain > 0 ? 'warning' : 'good', headline, details }
}

function describeOmitted(comparison: Comparison): string[] {
  const { totalAhead = 0 } = comparison.dependents ?? {}
  const ahead = `${showCount(totalAhead, 'dependent is', 'dependents are')} past this upgrade already.`
  return [
    ...describeOnly(comparison),
    ...(totalAhead > 0 ? [ahead] : []),
    ...describeIgnored(comparison.ignored),
  ]
}

function describeOnly({ only, dependents, ignored }: Comparison): string[] {
  if (only === undefined) return []
  const limit = `The check was limited to ${abbreviateList(only)}.`
  const listed = new Set(dependents?.releases.map(({ dependent }) => libraryOf(dependent)))
  const others = only.filter((name) => !listed.has(libraryOf(name)))
  if (others.length === 0 || ignored?.dependents) return [limit]
  return [limit, `No use of an older version was found in ${abbreviateList(others)}.`]
}

function describeIgnored(ignored: Comparison['ignored']): string[] {
  if (ignored === undefined) return []
  const changes = showCount(ignored.changes, 'change')
  const references = showCount(ignored.references, 'broken reference')
  return [`Ignored: ${changes}, ${references} and ${showCount(ignored.dependents, 'dependent')}.`]
}
