/** Compares two sides part by part. A part that cannot be read is reported as not checked. */
import type { Finding } from '../../api-types/advisories.ts'
import { abbreviateList, allFindings } from '../../api-types/advisories-text.ts'
import type {
  ApiChanges,
  BreakingChange,
  ClassOutline,
  CompareRequest,
  Comparison,
  SourceChange,
} from '../../api-types/compare.ts'
import { mayBreak } from '../../api-types/compare-text.ts'
import { libraryOf } from '../../api-types/upgrades-text.ts'
import { ok } from '../../base/result.ts'
import type { AdminCall } from '../../slice/index.ts'
import { checkContents, isOpen } from '../advisories/findings/checked.ts'
import { orRefusal, orThrow } from '../store/read-failure.ts'
import { idsOfArtifact, openCompanions, type Sides } from './choose-sides.ts'
import { compareApis, LISTED_MAX } from './classes/api-changes.ts'
import { dotted, idOf, supertypesOf } from './classes/declarations.ts'
import type { Classes } from './classes/hierarchy.ts'
import { javaLevelOf } from './classes/java-level.ts'
import type { Pause } from './classes/steps.ts'
import { foreignSupertypes, readDependencyClasses } from './dependency-classes.ts'
import { checkDependents } from './dependents/check-dependents.ts'
import type { Target } from './dependents/dependent-checker.ts'
import { checkOnly } from './dependents/only.ts'
import { Ignored } from './ignored.ts'
import { comparePoms } from './pom-changes.ts'
import type { Part, Side } from './side.ts'
import { fail, type VisibleFiles } from './visible-files.ts'

type Options = Pick<AdminCall, 'progress'> & {
  readonly files: VisibleFiles
  readonly pause: Pause
  readonly request: CompareRequest
}
type Context = Sides &
  Options & { readonly ignored: Ignored; readonly companions: ReadonlyMap<string, Side> }

type Attempt<T> = Part<T | undefined> & { readonly problem?: string }

type ComparedClasses = { readonly api: ApiChanges; readonly hasSameDeclarations: boolean }

export async function compareSides(sides: Sides, options: Options): Promise<Comparison> {
  const { artifact, from, to } = sides
  const { ignore, only, fromUsed: isFromUsed } = options.request
  if (only) await checkOnly(options.files.everywhere(), only)
  const companions = await openCompanions(options.files, options.request, options.pause)
  const context = { ...sides, ...options, companions, ignored: new Ignored(ignore) }
  async function attempt<T>(
    name: string,
    compare: (context: Context) => Promise<Part<T>>,
  ): Promise<Attempt<T>> {
    options.progress({ message: `comparing ${name.toLowerCase()}` })
    const compared = await orRefusal(compare(context))
    if (compared.ok) return compared.value
    const problem = compared.error.detail
    return { value: undefined, notes: [`${name}: ${problem}`], problem }
  }

  const classes = await attempt('Classes', compareClasses)
  const poms = await attempt('Dependencies', comparePoms)
  const findings = await attempt('Findings', compareFindings)
  const sources = await attempt('Sources', compareSources)
  const hasSameDependencies = poms.value?.dependencies.length === 0 && poms.notes.length === 0
  const users = await attempt('Dependents', () =>
    compareDependents(context, classes.value, hasSameDependencies),
  )
  // A BOM has neither classes nor sources to miss.
  const parts = poms.value?.managed
    ? [poms, findings, users]
    : [classes, poms, findings, sources, users]
  const notes = parts.flatMap((part) => part.notes)
  const unchecked = classes.value && { releases: [], isComplete: false }
  return {
    artifact,
    from: from.label,
    to: to.label,
    with:
      companions.size > 0
        ? Array.from(companions, ([name, it]) => `${name}:${it.label}`)
        : undefined,
    isFromUsed,
    only,
    api: classes.value?.api,
    apiProblem: classes.problem,
    dependents: users.value ?? unchecked,
    ignored: context.ignored.summary(),
    dependencies: poms.value?.dependencies,
    changesClassPaths: poms.value?.changesClassPaths,
    managed: poms.value?.managed,
    findings: findings.value,
    sources: sources.value,
    notChecked: [...new Set(notes)],
  }
}

async function compareClasses(context: Context): Promise<Part<ComparedClasses>> {
  const { from, to, pause, ignored } = context
  const { classes: old } = await from.classes()
  const { classes: now } = await to.classes()
  const notes: string[] = []
  if (old.size + now.size === 0) {
    // A company's starter has no classes, whereas an upstream's jar may stand in for other jars.
    if (to.origin === 'proxied') fail('invalid', 'Neither jar contains classes.')
    notes.push('The files in the jars, neither of which contains classes.')
  }
  const isRemovedClass = ({ kind, member }: BreakingChange) => kind === 'removed' && !member
  const alone = await compareApis(old, now, pause)
  const oldSupertypes = foreignSupertypes(old)
  const needsDependencies =
    alone.totalUncertain > 0 ||
    alone.breaking.some(isRemovedClass) ||
    [...foreignSupertypes(now)].some((name) => !oldSupertypes.has(name))
  const found = needsDependencies ? await readDependencyClasses(context, old, now) : undefined
  const changes =
    found || context.request.ignore
      ? await compareApis(
          old,
          found?.withMoved ?? now,
          pause,
          (it) => ignored.hidesChange(it),
          found?.inherited,
        )
      : alone
  const api = found?.moved.length ? { ...changes, moved: found.moved } : changes
  if (found?.unread.size && api.breaking.some(isRemovedClass)) {
    notes.push(`Whether a removed class has moved to ${abbreviateList([...found.unread])}.`)
  }
  if (api.java === undefined) notes.push(...describeNewerClasses(old, now))
  const hasSameDeclarations =
    to.origin === 'local' &&
    [...old.values()].every((it) => linkedForm(it) === linkedForm(now.get(it.name)))
  return { value: { api, hasSameDeclarations }, notes }
}

/** Names the few classes that have begun to need a higher Java than the rest of their jar. */
function describeNewerClasses(old: Classes, now: Classes): string[] {
  const highest = [...old.values()].reduce((max, { java }) => Math.max(max, java), 0)
  const newer = [...now.values()].filter(({ java }) => java > highest)
  if (old.size === 0 || newer.length === 0) return []
  const names = abbreviateList(
    newer.map(({ name }) => dotted(name)),
    1,
  )
  return [`Whether the classes for Java ${javaLevelOf(newer)} are optional: ${names}.`]
}

/** Writes what the JVM checks when it links another class against this one. */
function linkedForm(type: ClassOutline | undefined): string | undefined {
  if (type === undefined) return undefined
  const members = type.members.map((member) => `${idOf(member)} ${member.flags}`)
  return [type.java, type.flags, type.isSealed, supertypesOf(type), members.sort()].join('\n')
}

async function compareDependents(
  context: Context,
  compared: ComparedClasses | undefined,
  hasSameDependencies: boolean,
): Promise<Part<Comparison['dependents']>> {
  const { artifact, from, to, companions, request } = context
  const isFromUsed = request.fromUsed === true
  const role = compared
    ? ok('library' as const)
    : await orRefusal(roleOf(isFromUsed ? [to] : [from, to]))
  // The classes have the same problem, which is reported for them.
  if (!role.ok) return { value: undefined, notes: [] }
  const targets: Target[] = [{ ...idsOfArtifact(artifact), role: role.value, from, to }]
  for (const [name, side] of companions) {
    targets.push({ ...idsOfArtifact(name), role: await roleOf([side]), from: side, to: side })
  }
  // The calls of a local jar are not checked, so only its declarations and dependencies matter.
  const isPlain = to.origin === 'local' && !isFromUsed && (hasSameDependencies || !(await to.pom()))
  return checkDependents({
    ...context,
    targets,
    isFromUsed,
    only: request.only,
    isHarmless: isPlain && compared?.hasSameDeclarations === true,
    isRisky: !isPlain || mayBreak({ api: compared?.api }),
  })
}

/** Tells parents and BOMs from libraries. Rejects if a library's jar cannot be read. */
async function roleOf(sides: readonly Side[]): Promise<Target['role']> {
  for (const side of sides) {
    const pom = await side.pom()
    const classes = await orRefusal(side.classes())
    if (!classes.ok && pom?.packaging === 'pom') return 'pom'
    orThrow(classes)
  }
  return 'library'
}

async function compareFindings({ from, to, files }: Context) {
  const notes: string[] = []
  const matcher = orThrow(await files.parts.advisories.current())
  if (matcher.status === undefined) fail('not-found', 'No advisories are loaded.')
  const keyOf = ({ advisory, component }: Finding) => `${advisory.id} ${libraryOf(component)}`
  const read = async (side: Side) => {
    const checked = checkContents(matcher, await side.contents())
    const { doubts } = checked
    if (doubts.length > 0) {
      const count = doubts.length > 1 ? ` (one of ${doubts.length} gaps)` : ''
      notes.push(`Some findings of ${side.label}: ${doubts[0]}${count}.`)
    }
    const all = allFindings(checked)
    return { open: all.filter(isOpen), keys: new Set(all.map(keyOf)) }
  }
  const before = await read(from)
  const after = await read(to)
  const added = after.open.filter((it) => !before.keys.has(keyOf(it)))
  const removed = before.open.filter((it) => !after.keys.has(keyOf(it)))
  return { value: { added, removed, unchanged: after.open.length - added.length }, notes }
}

/** Files that the build tool adds to a sources jar, and that differ in every release. */
const BUILD_METADATA = /^META-INF\/(?:MANIFEST\.MF$|maven\/)/

/** Compares the sizes and checksums in the jars' directories, so no file is unpacked. */
async function compareSources({ from, to }: Context): Promise<Part<Comparison['sources']>> {
  const before = await from.sources()
  const after = await to.sources()
  const paths = [...new Set([...before.entries.keys(), ...after.entries.keys()])].sort()
  const changes = paths.flatMap((path): SourceChange[] => {
    if (BUILD_METADATA.test(path)) return []
    const old = before.entries.get(path)
    const now = after.entries.get(path)
    if (old === undefined) return [{ path, kind: 'added' }]
    if (now === undefined) return [{ path, kind: 'removed' }]
    const isSame = old.crc32 === now.crc32 && old.sizeBytes === now.sizeBytes
    return isSame ? [] : [{ path, kind: 'changed' }]
  })
  const files = changes.slice(0, LISTED_MAX)
  const value = { files, total: changes.length, from: before.location, to: after.location }
  return { value, notes: [] }
}
