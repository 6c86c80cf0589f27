/** Tries sets of new versions on one dependent. */
import { formatGa, type Gav } from '../../model/coordinates.ts'
import { orRefusal } from '../../store/read-failure.ts'
import { slashed } from '../classes/declarations.ts'
import { findJavaRise } from '../classes/java-level.ts'
import type { Pause } from '../classes/steps.ts'
import { type ClassIndex, hashOf } from '../linking/class-index.ts'
import { withSubtypes } from '../linking/class-loader.ts'
import type { LinkResult } from '../linking/link-results.ts'
import type { PathLinker } from '../linking/path-linker.ts'
import { type Choices, isRequired, type Resolutions } from '../resolution/resolutions.ts'
import { fail } from '../visible-files.ts'
import type { PathJar } from './class-paths.ts'
import type { JarIndexes, ReadJar, ReadPath } from './jar-indexes.ts'
import type { Observation } from './observations.ts'
import { doesWithout } from './optional-libraries.ts'
import { isJarOf, type Owners } from './owners.ts'
import { findJar, type PathPlanner, type PlannedPath } from './path-planner.ts'

export type Trial = {
  /** The dependent. */
  readonly gav: Gav
  readonly pause: Pause
  readonly indexes: JarIndexes
  readonly linker: PathLinker
  readonly planner: PathPlanner
  readonly resolutions: Resolutions
  readonly owners: Owners
  readonly own: readonly ReadJar[]
  readonly today: ReadPath
  readonly from: Choices
  readonly before: PlannedPath
  /** The libraries that the request names, as opposed to the other jars of a local release. */
  readonly named: Choices
  readonly isFromUsed: boolean
}

export type Outcome = {
  readonly observations: readonly Observation[]
  readonly before: readonly ReadJar[]
  readonly after: readonly ReadJar[]
}

const ABSENT_KINDS = ['absent', 'still-absent', 'guarded', 'optional']

const OWN = { kind: 'own' } as const

/** Rejects with `ReadFailure`. */
export async function tryUpgrade(trial: Trial, to: Choices): Promise<Outcome> {
  const { owners, resolutions, from } = trial
  const paths = await readPaths(trial, to)
  const { before, after, unread, unknown } = paths
  const observations = await linkAll(trial, paths)
  // A jar that was skipped for lack of time must not pass for a missing third-party jar.
  await trial.pause()
  if (unknown !== undefined) {
    const hasChanged = (await resolutions.compare(from, to)) === 'changed'
    const problem = `Its class path after the upgrade is unknown: ${unknown}.`
    observations.unshift({
      kind: hasChanged ? 'unknown-changed-path' : 'unknown-path',
      owner: OWN,
      problem,
    })
  }
  const problem = findJavaProblem(trial, paths)
  if (problem !== undefined) observations.unshift({ kind: 'unchecked', owner: OWN, problem })
  for (const [jar, problem] of unread) {
    observations.push({ kind: 'unchecked', owner: owners.ofJar(jar), problem })
  }
  return { observations, before, after }
}

export function isChosen(choices: Choices, jar: PathJar): boolean {
  if (jar.gav) return choices.has(formatGa(jar.gav))
  return [...choices.values()].some((it) => isJarOf(it, jar))
}

/** Finds the same jar on another class path, or else another version of it. */
export function counterpartOf<Jar extends PathJar>(jar: PathJar, others: readonly Jar[]) {
  const same = others.find(({ key }) => key === jar.key)
  return same ?? (jar.gav && findJar(others, { ...jar.gav, classifier: jar.classifier }))
}

type Paths = Awaited<ReturnType<typeof readPaths>>

async function readPaths({ planner, indexes, named, before: start }: Trial, to: Choices) {
  const planned = await planner.plan(to)
  const isIn = ({ libraries }: PlannedPath, jar: PathJar) =>
    libraries.some(({ key }) => key === jar.key)
  const stored = await indexes.readAll([...start.libraries, ...planned.provided])
  // A proxy may have evicted a jar that is replaced, or never have seen it.
  const lost: PathJar[] = []
  for (const jar of stored.unread.keys()) {
    if (isIn(planned, jar)) continue
    lost.push(jar.gav ? await planner.oldJarOf({ ...jar.gav, classifier: jar.classifier }) : jar)
  }
  const fetched = await indexes.readAll(lost)
  const before = [...stored.jars, ...fetched.jars]
  const now = await indexes.readAll(planned.libraries)
  const { kept = [], brought = [] } = Object.groupBy(now.unread, ([jar]) =>
    isIn(start, jar) ? 'kept' : 'brought',
  )
  let unknown = planned.unknown ?? start.unknown
  for (const [jar, problem] of [...brought, ...fetched.unread]) {
    if (isChosen(named, jar)) fail('not-found', `${jar.name}: ${problem}`)
    unknown ??= `${jar.name} cannot be read. ${problem.replace(/\.$/, '')}`
  }
  // Without these, every use of an unreadable jar would seem broken.
  const standIns = brought.flatMap(([jar]) => counterpartOf(jar, before) ?? [])
  const unread = kept.filter(([jar]) => !jar.isShaded)
  return { before, after: [...now.jars, ...standIns], unread, unknown }
}

async function linkAll(trial: Trial, { before, after, unread, unknown }: Paths) {
  const { linker, owners, own, today, from, named, isFromUsed } = trial
  const isNamed = (jar: PathJar) => isChosen(named, jar)
  const isApart = [...named.values()].some(
    (it) =>
      it.role === 'library' &&
      ![...today.jars, ...today.unread.keys()].some((jar) => isJarOf(it, jar)),
  )
  const unchanged = after.filter((jar) => counterpartOf(jar, before)?.key === jar.key)
  const link = await linker.on({
    before: [...before, ...own],
    after: [...after, ...own],
    // A library that is no jar of its own is provided, or inside another jar.
    shading: isApart ? [...own, ...unchanged] : own,
    watched: isFromUsed && unknown === undefined ? [...before, ...after].filter(isNamed) : [],
    skipped: before.filter((jar) => isChosen(from, jar) && !isNamed(jar)),
  })
  const isPartial = isApart || unread.length > 0
  const observations: Observation[] = []
  for (const jar of [...own, ...after]) {
    const old = own.includes(jar) ? jar : counterpartOf(jar, before)
    const isChanged = old?.key !== jar.key
    // A jar's own calls can be judged only with its old code, and on a known class path.
    if (isChanged && (jar.classes || old?.classes || unknown !== undefined)) continue
    const linked = await orRefusal(link(jar, old))
    if (!linked.ok) {
      observations.push({
        kind: 'unchecked',
        owner: owners.ofJar(jar),
        problem: linked.error.detail,
      })
      continue
    }
    const results = isChanged
      ? await judgeAbsent(trial, { before, after }, jar, linked.value)
      : linked.value
    for (const { kind, reference } of results) {
      if (isPartial && reference.isMissing && reference.member === undefined) continue
      const caller = slashed(reference.caller)
      const owner = isChanged ? owners.ofJar(jar) : owners.ofClass(caller, jar, after)
      if (owner === undefined) continue
      const isCalled = owner.kind === 'third-party' && isCalledBy(own, hashOf(caller), today)
      observations.push({
        kind,
        reference: isCalled ? { ...reference, isCalled } : reference,
        owner,
        jar,
      })
    }
  }
  return observations
}

/** Decides which of a changed jar's references to absent libraries count, and which are notes. */
async function judgeAbsent(
  trial: Trial,
  { before, after }: Pick<Paths, 'before' | 'after'>,
  now: ReadJar,
  results: readonly LinkResult[],
): Promise<readonly LinkResult[]> {
  const isAbsent = ({ kind }: LinkResult) => ABSENT_KINDS.includes(kind)
  if (!results.some(isAbsent)) return results
  const old = counterpartOf(now, before)
  const change = old && { old, now, jars: [...before, ...after, ...trial.own] }
  const excluded = await readExcluded(trial, now, old, after)
  const judged = results.filter((it) => !isAbsent(it))
  for (const { kind, reference } of results.filter(isAbsent)) {
    const { caller, className } = reference
    const isExcluded = excluded.some(({ index }) => index.byName.has(hashOf(slashed(className))))
    if (kind === 'optional' && !isExcluded) continue
    // A library guards its optional parts, but not against the application's own calls.
    const isExposed = kind !== 'guarded' && (await isUsedByCompany(trial, after, now, caller))
    const mayBeNote = change && !isExcluded && !isExposed
    const isNote =
      mayBeNote &&
      (kind === 'still-absent' || (await doesWithout(trial.indexes, change, className)))
    judged.push({ kind: isNote ? 'note' : 'absent', reference })
  }
  return judged
}

/** Reports whether the company's code uses a library's class, or one of its subtypes. */
async function isUsedByCompany(
  trial: Trial,
  after: readonly ReadJar[],
  home: ReadJar,
  className: string,
) {
  const { own, owners, today, pause } = trial
  const company = after.filter((it) => it !== home && owners.ofJar(it).kind === 'company')
  const hashes = await withSubtypes([hashOf(slashed(className))], [home], pause)
  return [...hashes].some(
    (hash) =>
      isCalledBy(own, hash, today) || company.some(({ index }) => index.byMention.has(hash)),
  )
}

/** Reads the libraries that a jar has begun to require, and that the dependent excludes. */
async function readExcluded(
  trial: Trial,
  jar: PathJar,
  old: PathJar | undefined,
  after: readonly PathJar[],
) {
  const requiredBy = async (it: PathJar | undefined) =>
    it?.gav ? (await trial.resolutions.declaredBy(it.gav)).dependencies.filter(isRequired) : []
  const earlier = new Set((await requiredBy(old)).map(formatGa))
  const excluded: PathJar[] = []
  for (const it of await requiredBy(jar)) {
    if (earlier.has(formatGa(it)) || after.some((other) => isJarOf(it, other))) continue
    excluded.push(await trial.planner.jarOf(it))
  }
  return (await trial.indexes.readAll(excluded)).jars
}

function isShaded(hash: number, libraries: ReadPath): boolean {
  return libraries.jars.some(({ index }) => index.byName.has(hash))
}

function isCalledBy(own: readonly ReadJar[], hash: number, libraries: ReadPath): boolean {
  const callers = own.flatMap(({ index }) => index.byMention.get(hash))
  return callers.some((caller) => !isShaded(caller.hash, libraries))
}

/** Names a new jar that needs a higher Java than the dependent and its libraries need today. */
function findJavaProblem({ own, today }: Trial, { before, after }: Paths): string | undefined {
  let java = 0
  for (const type of own.flatMap(({ index }) => index.classes)) {
    if (type.java > java && !isShaded(type.hash, today)) java = type.java
  }
  if (java === 0) return undefined
  java = Math.max(java, ...today.jars.map(({ index }) => index.java))
  const byHash = ({ classes }: ClassIndex) => new Map(classes.map((it) => [it.hash, it]))
  for (const jar of after) {
    const old = counterpartOf(jar, before)?.index
    if (old === jar.index || jar.index.classes.every((it) => it.java <= java)) continue
    const needed = old?.java ? findJavaRise(byHash(old), byHash(jar.index))?.to : jar.index.java
    if (needed !== undefined && needed > java) {
      return `It is built for Java ${java}, but ${jar.name} needs Java ${needed}. Build and run it with that Java first.`
    }
  }
  return undefined
}
