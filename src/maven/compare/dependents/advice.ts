/** Looks for further changes that repair an upgrade, and checks them together with it. */
import type { Advice } from '../../../api-types/compare.ts'
import { ANSWERS } from '../../../api-types/upgrade-answers.ts'
import { organisationOf } from '../../advisories/contents/names.ts'
import { fileOf } from '../../dependencies/dependency.ts'
import { isValidGav } from '../../dependencies/pom-source.ts'
import type { Gav } from '../../model/coordinates.ts'
import { compareVersions } from '../../model/version.ts'
import { orRefusal } from '../../store/read-failure.ts'
import { slashed } from '../classes/declarations.ts'
import type { Ignored } from '../ignored.ts'
import { hashOf } from '../linking/class-index.ts'
import { nameOf } from '../resolution/library-files.ts'
import type { Choice, Choices } from '../resolution/resolutions.ts'
import type { PathJar } from './class-paths.ts'
import type { ReadJar } from './jar-indexes.ts'
import { type Failure, isIgnored, worstAnswer } from './observations.ts'
import { findJar, versionOf } from './path-planner.ts'
import { counterpartOf, type Outcome, type Trial, tryUpgrade } from './upgrade-trial.ts'

/** Each round follows one more level of dependencies. Netty's modules have four. */
const ROUNDS_MAX = 5

/** Limit on the optional dependencies that are fetched to look for a jar's absent classes. */
const ABSENT_CANDIDATES_MAX = 3

/** Returns the changes that leave the fewest failures, unless they make the answer worse. */
export async function findAdvice(
  trial: Trial,
  to: Choices,
  first: Outcome,
  ignored: Ignored,
): Promise<Advice | undefined> {
  const visibleIn = ({ observations }: Outcome) =>
    observations.filter((it) => !isIgnored(ignored, it))
  const failuresIn = (outcome: Outcome) =>
    visibleIn(outcome).filter(
      (it): it is Failure => it.reference !== undefined && it.kind !== 'note',
    )
  const changes = new Map<string, Choice>()
  let outcome = first
  let fewest = failuresIn(first).length
  let advice: Advice | undefined
  for (let round = 0; round < ROUNDS_MAX && fewest > 0 && isKnown(outcome); round++) {
    const proposed = await propose(trial, outcome, failuresIn(outcome))
    const usable = proposed.filter((it) => !to.get(nameOf(it))?.local)
    if (usable.length === 0) break
    for (const gav of usable.sort((a, b) => compareVersions(a.version, b.version))) {
      const { groupId, artifactId, version } = gav
      const role = findJar(first.after, gav) ? 'library' : 'added'
      changes.set(nameOf(gav), { groupId, artifactId, version, role })
    }
    const tried = await orRefusal(tryUpgrade(trial, new Map([...to, ...changes])))
    if (!tried.ok || !isKnown(tried.value)) break
    outcome = tried.value
    const failures = failuresIn(outcome)
    const answer = worstAnswer(visibleIn(outcome))
    const isWorse = ANSWERS.indexOf(answer) < ANSWERS.indexOf(worstAnswer(visibleIn(first)))
    if (isWorse || failures.length >= fewest) continue
    fewest = failures.length
    advice = {
      changes: Array.from(changes, ([library, choice]) => {
        const jar = findJar(first.after, choice)
        return { library, from: jar && versionOf(jar), to: choice.version }
      }),
      answer,
      remaining: [...new Set(failures.flatMap(({ owner }) => owner.library ?? []))].sort(),
    }
  }
  return advice
}

function isKnown({ observations }: Outcome): boolean {
  return observations.every(
    ({ kind }) => kind !== 'unknown-path' && kind !== 'unknown-changed-path',
  )
}

async function propose(trial: Trial, outcome: Outcome, failures: readonly Failure[]) {
  const { before, after } = outcome
  const proposed: Gav[] = []
  for (const [jar, own] of Map.groupBy(failures, ({ jar }) => jar)) {
    const classNames = [...new Set(own.map(({ reference }) => reference.className))]
    const dropped = before.filter((it) => hasAny(it, classNames) && !counterpartOf(it, after))
    const isLibrary = after.some((it) => it === jar)
    const wanted = isLibrary ? await findWanted(trial, outcome, jar, own) : []
    const sibling =
      isLibrary && wanted.length === 0 ? siblingOf(jar, outcome, classNames) : undefined
    if (sibling && (await read(trial, sibling))) proposed.push(sibling)
    else proposed.push(...wanted, ...dropped.flatMap(({ gav }) => gav ?? []))
  }
  return proposed
}

/** Finds the libraries that a jar was built with, and that are older here, or absent. */
async function findWanted(trial: Trial, { after }: Outcome, jar: PathJar, failures: Failure[]) {
  const { resolutions } = trial
  if (jar.gav === undefined) return []
  const { dependencies } = await resolutions.declaredBy(jar.gav)
  const direct = dependencies.filter(({ scope }) => scope !== 'test').map(fileOf)
  const { jars } = await resolutions.resolveAlone([jar.gav])
  const all = new Map([...direct, ...jars.values()].map((it) => [nameOf(it), it]))
  const candidates = [...all.values()].filter(
    (it) => isValidGav(it) && it.extension === 'jar' && !it.classifier,
  )
  const classNames = [...new Set(failures.map(({ reference }) => reference.className))]
  const missing = classNames.filter((name) => !after.some((it) => hasAny(it, [name])))
  const newer = candidates.filter((it) => {
    const present = findJar(after, it)
    return present && compareVersions(it.version, versionOf(present) ?? '') > 0
  })
  const absent = candidates
    .filter((it) => missing.length > 0 && !findJar(after, it))
    .sort((a, b) => likenessOf(b, missing) - likenessOf(a, missing))
  const wanted: Gav[] = []
  let unexplained = classNames
  for (const candidate of [...newer, ...absent.slice(0, ABSENT_CANDIDATES_MAX)]) {
    const found = unexplained.length > 0 && (await read(trial, candidate))
    if (!found || !hasAny(found, unexplained)) continue
    wanted.push(candidate)
    unexplained = unexplained.filter((name) => !hasAny(found, [name]))
  }
  // A reference to an inherited member names the subclass, and not the library that lacks it.
  const mayBeInherited = failures.some(({ reference }) => reference.isMissing && reference.member)
  return wanted.length === 0 && mayBeInherited ? newer : wanted
}

/** Returns the version that a module needs to keep up with another module of its project. */
function siblingOf({ gav }: PathJar, { before, after }: Outcome, classNames: readonly string[]) {
  const used = before.find(
    (it) =>
      gav &&
      it.gav?.version === gav.version &&
      it.gav.artifactId !== gav.artifactId &&
      organisationOf(it.gav.groupId) === organisationOf(gav.groupId) &&
      hasAny(it, classNames),
  )
  const now = used && counterpartOf(used, after)
  const version = now && !now.classes && versionOf(now)
  return gav && version && compareVersions(version, gav.version) > 0
    ? { ...gav, version }
    : undefined
}

async function read({ indexes, planner }: Trial, gav: Gav): Promise<ReadJar | undefined> {
  return (await indexes.readAll([await planner.jarOf(gav)])).jars[0]
}

function hasAny({ index }: ReadJar, classNames: readonly string[]): boolean {
  return classNames.some((name) => index.byName.has(hashOf(slashed(name))))
}

/** Returns the share of the words in a library's name that occur in the class names. */
function likenessOf(library: Gav, classNames: readonly string[]): number {
  const words = nameOf(library).split(/\W/)
  return (
    words.filter((word) => classNames.some((name) => name.includes(word))).length / words.length
  )
}
