/** Compares two sides part by part. A part that cannot be read is reported as not checked. */
import type { Finding } from '../../api-types/advisories.ts'
import { abbreviateList, allFindings } from '../../api-types/advisories-text.ts'
import type { Comparison, DependencyChange, SourceChange } from '../../api-types/compare.ts'
import { libraryOf } from '../../api-types/upgrades-text.ts'
import type { AdminCall } from '../../slice/index.ts'
import { checkContents, isOpen } from '../advisories/findings/checked.ts'
import { orRefusal, orThrow } from '../store/read-failure.ts'
import type { Sides } from './choose-sides.ts'
import { compareApis, LISTED_MAX } from './classes/api-changes.ts'
import { dotted, isApiClass } from './classes/declarations.ts'
import type { Classes } from './classes/hierarchy.ts'
import { JDK_TYPES } from './classes/jdk-types.ts'
import type { Pause } from './classes/steps.ts'
import { checkDependents } from './dependents.ts'
import type { Side } from './side.ts'
import { fail, type VisibleFiles } from './visible-files.ts'

type Options = Pick<AdminCall, 'progress'> & { readonly files: VisibleFiles; readonly pause: Pause }
type Context = Sides & Options & { readonly notChecked: string[] }

const NEVER_CHECKED =
  'Reflection, behaviour, generic types, annotations, module exports and the values of constants are never checked.'

export async function compareSides(sides: Sides, options: Options): Promise<Comparison> {
  const { artifact, from, to } = sides
  const notChecked: string[] = []
  const context = { ...sides, ...options, notChecked }
  async function attempt<T>(part: string, compare: (context: Context) => Promise<T>) {
    options.progress({ message: `comparing ${part.toLowerCase()}` })
    const compared = await orRefusal(compare(context))
    if (compared.ok) return compared.value
    notChecked.push(`${part}: ${compared.error.detail}`)
    return undefined
  }

  const classes = await attempt('Classes', compareClasses)
  const dependencies = await attempt('Dependencies', compareDependencies)
  const findings = await attempt('Findings', compareFindings)
  const sources = await attempt('Sources', compareSources)
  let dependents: Comparison['dependents']
  if (classes !== undefined && (from.origin === 'hosted' || to.origin === 'hosted')) {
    const checked = await attempt('Dependents', () => checkDependents({ ...context, ...classes }))
    dependents = checked ?? { releases: [], isComplete: false }
  }
  notChecked.push(NEVER_CHECKED)
  return {
    artifact,
    from: from.label,
    to: to.label,
    api: classes?.api,
    dependents,
    dependencies,
    findings,
    sources,
    notChecked,
  }
}

async function compareClasses({ from, to, pause, notChecked }: Context) {
  const old = await from.classes()
  const now = await to.classes()
  if (old.classes.size + now.classes.size === 0) fail('invalid', 'Neither jar contains classes.')
  const api = await compareApis(old.classes, now.classes, pause)
  const unknown = unknownSupertypes(now.classes)
  if (unknown.length > 0) {
    notChecked.push(`Members inherited from outside the jar: ${abbreviateList(unknown)}.`)
  }
  if (api.breaking.some(({ kind, member }) => kind === 'removed' && member === undefined)) {
    notChecked.push('Whether a removed class has moved to a dependency.')
  }
  if (old.isMultiRelease || now.isMultiRelease) {
    notChecked.push('The classes for newer Java versions in META-INF/versions.')
  }
  return { api, before: old.classes, after: now.classes }
}

function unknownSupertypes(classes: Classes): string[] {
  const supertypes = [...classes.values()]
    .filter(isApiClass)
    .flatMap(({ superclass, interfaces }) => interfaces.concat(superclass ?? []))
  const unknown = [...new Set(supertypes)].filter((it) => !classes.has(it) && !JDK_TYPES.has(it))
  return unknown.map(dotted).sort()
}

/** Compares the direct dependencies, except those of the library's own tests. */
async function compareDependencies({ from, to, notChecked }: Context): Promise<DependencyChange[]> {
  const read = async (side: Side) => {
    const pom = (await side.pom()) ?? fail('not-found', `${side.label} has no POM.`)
    const [fault] = pom.faults
    if (fault) notChecked.push(`Some dependencies of ${side.label}: ${fault.detail}.`)
    const versions = new Map<string, string>()
    for (const {
      groupId,
      artifactId,
      classifier,
      version,
      scope,
      isOptional,
    } of pom.dependencies) {
      if (scope === 'test') continue
      const name = [groupId, artifactId, classifier].filter(Boolean).join(':')
      const words = [version || 'unknown', scope !== 'compile' && scope, isOptional && 'optional']
      versions.set(name, words.filter(Boolean).join(', '))
    }
    return versions
  }
  const before = await read(from)
  const after = await read(to)
  return sortedKeys(before, after)
    .map((name) => ({ name, from: before.get(name), to: after.get(name) }))
    .filter((change) => change.from !== change.to)
}

async function compareFindings({ from, to, files, notChecked }: Context) {
  const matcher = orThrow(await files.parts.advisories.current())
  if (matcher.status === undefined) fail('not-found', 'No advisories are loaded.')
  const keyOf = ({ advisory, component }: Finding) => `${advisory.id} ${libraryOf(component)}`
  const read = async (side: Side) => {
    const checked = checkContents(matcher, await side.contents())
    const { doubts } = checked
    if (doubts.length > 0) {
      const count = doubts.length > 1 ? ` (one of ${doubts.length} gaps)` : ''
      notChecked.push(`Some findings of ${side.label}: ${doubts[0]}${count}.`)
    }
    const all = allFindings(checked)
    return { open: all.filter(isOpen), keys: new Set(all.map(keyOf)) }
  }
  const before = await read(from)
  const after = await read(to)
  if (from.origin === 'proxied' || to.origin === 'proxied') {
    notChecked.push('Findings in the dependencies of a proxied library.')
  }
  const added = after.open.filter((it) => !before.keys.has(keyOf(it)))
  const removed = before.open.filter((it) => !after.keys.has(keyOf(it)))
  return { added, removed, unchanged: after.open.length - added.length }
}

/** Files that the build tool adds to a sources jar, and that differ in every release. */
const BUILD_METADATA = /^META-INF\/(?:MANIFEST\.MF$|maven\/)/

/** Compares the sizes and checksums in the jars' directories, so no file is unpacked. */
async function compareSources({ from, to }: Context): Promise<Comparison['sources']> {
  const before = await from.sources()
  const after = await to.sources()
  const changes = sortedKeys(before.entries, after.entries).flatMap((path): SourceChange[] => {
    if (BUILD_METADATA.test(path)) return []
    const old = before.entries.get(path)
    const now = after.entries.get(path)
    if (old === undefined) return [{ path, kind: 'added' }]
    if (now === undefined) return [{ path, kind: 'removed' }]
    const isSame = old.crc32 === now.crc32 && old.sizeBytes === now.sizeBytes
    return isSame ? [] : [{ path, kind: 'changed' }]
  })
  const files = changes.slice(0, LISTED_MAX)
  return { files, total: changes.length, from: before.location, to: after.location }
}

function sortedKeys(...maps: ReadonlyMap<string, unknown>[]): string[] {
  return [...new Set(maps.flatMap((map) => [...map.keys()]))].sort()
}
