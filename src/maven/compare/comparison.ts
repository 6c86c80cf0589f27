/** Compares two sides part by part. A part that cannot be read is reported as not checked. */
import type { Finding } from '../../api-types/advisories.ts'
import { abbreviateList, allFindings } from '../../api-types/advisories-text.ts'
import type { CompareRequest, Comparison, SourceChange } from '../../api-types/compare.ts'
import { libraryOf } from '../../api-types/upgrades-text.ts'
import type { AdminCall } from '../../slice/index.ts'
import { checkContents, isOpen } from '../advisories/findings/checked.ts'
import { orRefusal, orThrow } from '../store/read-failure.ts'
import { idsOfArtifact, type Sides } from './choose-sides.ts'
import { compareApis, LISTED_MAX } from './classes/api-changes.ts'
import { dotted, isApiClass, supertypesOf } from './classes/declarations.ts'
import type { Classes } from './classes/hierarchy.ts'
import { JDK_TYPES } from './classes/jdk-types.ts'
import type { Pause } from './classes/steps.ts'
import { checkDependents } from './dependents/check-dependents.ts'
import type { ComparedClasses } from './dependents/upgrade.ts'
import { Ignored } from './ignored.ts'
import { withMovedClasses } from './moved-classes.ts'
import { comparePoms } from './pom-changes.ts'
import type { Part, Side } from './side.ts'
import { fail, type VisibleFiles } from './visible-files.ts'

type Options = Pick<AdminCall, 'progress'> & {
  readonly files: VisibleFiles
  readonly pause: Pause
  readonly request: CompareRequest
}
type Context = Sides & Options & { readonly ignored: Ignored }

type Attempt<T> = Part<T | undefined> & { readonly problem?: string }

const NEVER_CHECKED =
  'Reflection, behaviour, generic types, annotations, module exports and the values of constants are never checked.'

export async function compareSides(sides: Sides, options: Options): Promise<Comparison> {
  const { artifact, from, to } = sides
  const { ignore, fromUsed: isFromUsed } = options.request
  const context = { ...sides, ...options, ignored: new Ignored(ignore) }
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
  const users = await attempt('Dependents', () => compareDependents(context, classes.value))
  const notes = [classes, poms, findings, sources, users].flatMap((part) => part.notes)
  const unchecked = classes.value && { releases: [], isComplete: false }
  return {
    artifact,
    from: from.label,
    to: to.label,
    isFromUsed,
    api: classes.value?.api,
    apiProblem: classes.problem,
    dependents: users.value ?? unchecked,
    ignored: context.ignored.summary(),
    dependencies: poms.value?.dependencies,
    managed: poms.value?.managed,
    findings: findings.value,
    sources: sources.value,
    notChecked: [...new Set(notes), NEVER_CHECKED],
  }
}

async function compareClasses(context: Context): Promise<Part<ComparedClasses>> {
  const { from, to, pause, ignored } = context
  const old = await from.classes()
  const now = await to.classes()
  const notes: string[] = []
  if (old.classes.size + now.classes.size === 0) {
    // A company's starter has no classes, whereas an upstream's jar may stand in for other jars.
    if (to.origin === 'proxied') fail('invalid', 'Neither jar contains classes.')
    notes.push('The files in the jars, neither of which contains classes.')
  }
  const { after, moved, unread } = await withMovedClasses(context, old.classes, now.classes)
  const changes = await compareApis(old.classes, after, pause, (it) => ignored.hidesChange(it))
  const api = moved.length > 0 ? { ...changes, moved } : changes
  const unknown = unknownSupertypes(after)
  if (unknown.length > 0) {
    notes.push(`Members inherited from outside the jar: ${abbreviateList(unknown)}.`)
  }
  const hasRemovedClass = api.breaking.some((it) => it.kind === 'removed' && !it.member)
  if (hasRemovedClass && unread.length > 0) {
    notes.push(`Whether a removed class has moved to ${abbreviateList(unread)}.`)
  }
  if (old.isMultiRelease || now.isMultiRelease) {
    notes.push('The classes for newer Java versions in META-INF/versions.')
  }
  return { value: { api, before: old.classes, after }, notes }
}

async function compareDependents(
  context: Context,
  compared: ComparedClasses | undefined,
): Promise<Part<Comparison['dependents']>> {
  const { artifact, request, files } = context
  if (compared === undefined && !request.fromUsed) return { value: undefined, notes: [] }
  const siblings = new Map<string, Classes>()
  for (const [name, side] of context.siblings) siblings.set(name, (await side.classes()).classes)
  return checkDependents({
    ...context,
    files: files.everywhere(),
    library: idsOfArtifact(artifact),
    siblings,
    compared,
    compareFrom: request.fromUsed ? await comparerToNewVersion(context) : undefined,
  })
}

async function comparerToNewVersion(context: Context) {
  const { to, pause, ignored } = context
  const { classes } = await to.classes()
  return async (before: Classes): Promise<ComparedClasses> => {
    if (before.size === 0 && to.origin === 'proxied') {
      fail('invalid', 'Its version of the library contains no classes.')
    }
    const { after } = await withMovedClasses(context, before, classes)
    const api = await compareApis(before, after, pause, (it) => ignored.matchesClass(it.className))
    return { before, after, api }
  }
}

function unknownSupertypes(classes: Classes): string[] {
  const supertypes = [...classes.values()].filter(isApiClass).flatMap(supertypesOf)
  const unknown = [...new Set(supertypes)].filter((it) => !classes.has(it) && !JDK_TYPES.has(it))
  return unknown.map(dotted).sort()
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
  if (from.origin === 'proxied' || to.origin === 'proxied') {
    notes.push('Findings in the dependencies of a proxied library.')
  }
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
