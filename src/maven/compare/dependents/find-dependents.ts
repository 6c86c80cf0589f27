/** Finds the latest versions and running applications that have a library on their class path. */

import { libraryOf } from '../../../api-types/upgrades-text.ts'
import { compareText } from '../../../base/text.ts'
import type { RunningBuild } from '../../../slice/index.ts'
import { type Analysis, mayRead } from '../../advisories/contents/analysis.ts'
import {
  CLASSES,
  classesKeyOf,
  type Occurrence,
  withVersion,
} from '../../advisories/contents/contents-store.ts'
import {
  isFileOf,
  isSameArtifact,
  parseSliceGav,
  shortPackage,
} from '../../advisories/contents/names.ts'
import { isWithin } from '../../advisories/contents/packages.ts'
import { artifactDirectoryOf, type Ids, idsOf } from '../../model/artifact-ids.ts'
import { formatGa, formatGav, type Gav, parseGav } from '../../model/coordinates.ts'
import { baseVersionOf } from '../../model/version.ts'
import { parseVersionRange } from '../../model/version-range.ts'
import { Scope } from '../../policy/access/scope.ts'
import { latestOf, newestBuild } from '../../read/stored-versions.ts'
import { withPublicUpstreams } from '../../repositories/public-proxies.ts'
import { listDependents } from '../../search/details/dependents.ts'
import { orThrow } from '../../store/read-failure.ts'
import type { VisibleFiles } from '../visible-files.ts'

/**
 * How a dependent has the library, most telling first: as a jar that it contains or runs with, as
 * classes in its own jar, or by its POM. Only its classes can confirm a possible use, such as a
 * copy inside another library. Nothing can confirm an unknown use.
 */
const USE_KINDS = ['jar', 'shaded', 'declared', 'possible', 'unknown'] as const

type Use = {
  readonly kind: (typeof USE_KINDS)[number]
  readonly version: string | undefined
  readonly chain: readonly string[]
  /** What an unknown use lacks, and how to supply it. */
  readonly problem?: string
}

/** A version in `repository`, or the running `builds` that have the same jars. */
export type Dependent = {
  readonly gav: Gav
  readonly uses: readonly Use[]
  readonly repository?: string
  readonly builds: readonly RunningBuild[]
  /** Returns undefined while it is being indexed. */
  analysis(): Promise<Analysis | undefined>
}

/** Finds the uses that no index has. */
export type FindUses = (candidate: Pick<Dependent, 'gav' | 'analysis'>) => Promise<readonly Use[]>

export type SearchOptions = {
  readonly findUses?: FindUses | undefined
  /** The only applications to look at, as `g:a[:v]`. */
  readonly only?: readonly string[] | undefined
}

type Search = SearchOptions & {
  readonly files: VisibleFiles
  readonly scope: Scope
  readonly library: Ids
  readonly packages: readonly string[]
}

type HostedVersion = Gav & { readonly repository: string }

type HostedUse = HostedVersion & { readonly use: Use }

/** This many take a few minutes, which is the time limit of a comparison. */
export const DEPENDENTS_MAX = 1_000

/** The kinds of POM entries that a dependent's main classes are not compiled against. */
const UNLINKED_SCOPES = ['test', 'import', 'parent']

/**
 * Returns the scope for lookups in the index. As in an advisory check, a public parent POM does not
 * hide a service from a team that may read only its own groups.
 */
export function indexScopeOf({ parts, scope }: VisibleFiles): Scope {
  return new Scope(withPublicUpstreams(parts.repositories, scope.principal), scope.members)
}

/** Returns the version of the library that the dependent uses, if that is known. */
export function usedVersion(dependent: Dependent): string | undefined {
  const uses = dependent.uses.filter(({ kind }) => kind !== 'possible' || !isCertain(dependent))
  return uses.find(({ version }) => version && !parseVersionRange(version))?.version
}

export function isCertain({ uses }: Dependent): boolean {
  return uses.some(({ kind }) => kind !== 'possible' && kind !== 'unknown')
}

export function unknownUse(problem: string): Use {
  return { kind: 'unknown', version: undefined, chain: [], problem }
}

/** Reports whether a list has the version's `g:a` or `g:a:v`. No list stands for all. */
export function isNamedIn(names: readonly string[] | undefined, gav: Gav): boolean {
  const exact = formatGav({ ...gav, version: baseVersionOf(gav.version) })
  return names?.some((it) => it === exact || it === libraryOf(exact)) ?? true
}

/**
 * Lists the versions that findings cover: each artifact's highest release, or else its highest
 * SNAPSHOT. The state of the index is that of the named artifacts alone.
 */
export async function readLatest(files: VisibleFiles, only: SearchOptions['only']) {
  const scope = indexScopeOf(files)
  const wanted = only && new Set(only.map((name) => artifactDirectoryOf(parseGav(name))))
  const sees: Scope['sees'] = (it) => scope.sees(it) && (wanted?.has(it.artifactDirectory) ?? true)
  const { current, coverage, isIndexing } = orThrow(await files.parts.contents.catchUp({ sees }))
  const byArtifact = Map.groupBy(current, ({ artifactDirectory }) => artifactDirectory)
  const latest = [...byArtifact].flatMap(([directory, copies]): HostedVersion[] => {
    const version = latestOf(copies.map((it) => it.latest).filter(Boolean)) ?? ''
    const holders = copies.filter((it) => version !== '' && it.latest === version)
    return holders.map(({ repository }) => ({ ...idsOf(directory), version, repository }))
  })
  return { latest, coverage, isIndexing: isIndexing || coverage.notIndexed > 0 }
}

export async function findDependents(
  files: VisibleFiles,
  library: Ids,
  options: SearchOptions = {},
) {
  const { findUses, only } = options
  const { latest: all, coverage, isIndexing } = await readLatest(files, only)
  const latest = all.filter((it) => isNamedIn(only, it) && !isSameArtifact(it, library))
  const scope = indexScopeOf(files)
  const roots = orThrow(await files.parts.contents.packagesOf(scope, [library])).map((it) =>
    shortPackage(it, 1),
  )
  const search = { ...options, files, scope, library, packages: [...new Set(roots)] }
  const versions = new Map(latest.map((it) => [artifactDirectoryOf(it), it.version]))
  const latestOfArtifact = (ids: Ids) => versions.get(artifactDirectoryOf(ids))
  const direct = (await findDirect(search)).filter((it) => it.version === latestOfArtifact(it))
  const uses = [...(await findIndexed(search, latestOfArtifact)), ...direct]
  for (const version of findUses ? latest : []) {
    const found = (await findUses?.(dependentOf(files, version, []))) ?? []
    uses.push(...found.map((use) => ({ ...version, use })))
  }

  const dependents = await findRunning(search)
  for (const same of Map.groupBy(uses, formatGav).values()) {
    const [first] = same
    if (first === undefined || (await isRunning(files, first, dependents))) continue
    dependents.push(dependentOf(files, first, same))
  }
  dependents.sort((a, b) => compareText(formatGav(a.gav), formatGav(b.gav)))

  const notes: string[] = []
  const { aborted = 0, unread = 0 } = coverage.byWorstGap ?? {}
  if (aborted + unread > 0) {
    notes.push(
      'Unknown libraries of partly analysed versions. To list them: aether advisories gaps',
    )
  }
  return { dependents, notes, isIndexing }
}

async function findIndexed(search: Search, latest: (ids: Ids) => string | undefined) {
  const { files, scope, library, packages } = search
  const { contents } = files.parts
  const found = [
    await contents.libraryUses(scope, library),
    await contents.libraryUses(scope, { ...library, groupId: '' }),
  ]
  for (const artifactId of new Set(packages.map(classesKeyOf))) {
    const classes = { groupId: CLASSES, artifactId }
    found.push(await contents.libraryUses(scope, classes, (name) => isInPackages(search, name)))
  }
  const groups = orThrow(await contents.usingVersions(found.flatMap(orThrow)))
  return groups.flatMap(({ use: { groupId, version: used, occurrences }, versions, ...holder }) => {
    const version = latest(holder)
    if (version === undefined || !versions.some((it) => it.version === version)) return []
    return occurrences.map((stored): HostedUse => {
      const occurrence = withVersion(stored, version)
      const kind =
        groupId === library.groupId ? kindOf(occurrence, { ...library, version: used }) : 'possible'
      const use = { kind, version: groupId === CLASSES ? undefined : used, chain: occurrence.chain }
      return { ...holder, version, use }
    })
  })
}

/** Covers what the index of contents lacks: provided dependencies, and unresolved versions. */
async function findDirect({ files, scope, library }: Search): Promise<HostedUse[]> {
  const artifact = formatGa(library)
  const found: HostedUse[] = []
  let after: string | undefined
  do {
    const request = { artifact, after, limit: DEPENDENTS_MAX }
    const page = orThrow(await listDependents(files.parts.search, scope, request))
    for (const it of page.dependents) {
      if (UNLINKED_SCOPES.includes(it.scope)) continue
      found.push({ ...it, use: { kind: 'declared', version: it.requires, chain: [] } })
    }
    after = page.next
  } while (after !== undefined)
  return found
}

async function findRunning(search: Search): Promise<Dependent[]> {
  const running = orThrow(await search.files.parts.contents.runningAnalyses(search.scope))
  const dependents: Dependent[] = []
  for (const same of Map.groupBy(running.analyses, ({ build }) => jarsOf(build)).values()) {
    const [first] = same
    if (first === undefined) continue
    const gav = parseSliceGav(first.build.jar.artifact)
    if (!isNamedIn(search.only, gav) || isSameArtifact(gav, search.library)) continue
    const candidate = { gav, analysis: async () => first.analysis }
    const uses = usesIn(first.analysis, search).concat((await search.findUses?.(candidate)) ?? [])
    const builds = same.map(({ build }) => build)
    if (uses.length > 0) dependents.push({ ...candidate, uses, builds })
  }
  return dependents
}

function jarsOf({ jar, classPath = [] }: RunningBuild): string {
  return [jar, ...classPath].map(({ artifact, digest }) => `${artifact} ${digest}`).join()
}

/** Returns the same key for a dependent, whichever library it was found for. */
export function identityOf({ gav, builds: [build] }: Dependent): string {
  return build ? jarsOf(build) : formatGav(gav)
}

function usesIn({ components, unidentified }: Analysis, search: Search): Use[] {
  const { library, scope } = search
  const uses: Use[] = components
    .filter((it) => isSameArtifact(it, library) && mayRead(scope.principal, it))
    .map((it) => ({ kind: kindOf(it, it), version: it.version, chain: it.chain }))
  for (const item of unidentified.filter((it) => mayRead(scope.principal, it))) {
    const isNamed = item.artifactId === library.artifactId
    if (isNamed || item.packages?.some((name) => isInPackages(search, name))) {
      uses.push({
        kind: 'possible',
        version: isNamed ? item.version : undefined,
        chain: item.chain,
      })
    }
  }
  return uses.sort(mostTellingFirst)
}

/** Reports whether a running application has the version's jar, and so stands for it. */
async function isRunning(files: VisibleFiles, latest: Gav, running: readonly Dependent[]) {
  const builds = running
    .filter(({ gav }) => isNamedIn([formatGav(latest)], gav))
    .flatMap((it) => it.builds)
  const stored = builds.length > 0 ? newestBuild(await files.stored(latest)) : []
  return stored.some((file) =>
    builds.some((it) => it.jar.digest === file.stored.record.sums.sha256),
  )
}

function dependentOf(files: VisibleFiles, hosted: HostedVersion, uses: HostedUse[]): Dependent {
  const { groupId, artifactId, version, repository } = hosted
  const index = files.parts.contents.index.store
  const key = { repository, artifactDirectory: artifactDirectoryOf(hosted) }
  return {
    gav: { groupId, artifactId, version },
    uses: uses.map(({ use }) => use).sort(mostTellingFirst),
    repository,
    builds: [],
    async analysis() {
      const entry = await index.version(key, version)
      return entry && index.analysis(key, version, entry)
    },
  }
}

function kindOf({ evidence, chain }: Occurrence, library: Gav): Use['kind'] {
  if (evidence === 'class-path') return 'jar'
  if (evidence === 'dependency') return 'declared'
  const isInDependency = chain[0]?.includes(':')
  if (isInDependency) return 'possible'
  if (evidence === 'sbom') return chain.length === 1 ? 'declared' : 'possible'
  if (chain.length === 1) return 'shaded'
  // A nested jar with the library's `pom.properties` may be the library, or have relocated it.
  return evidence !== 'pom.properties' || isFileOf(library, chain.at(-1) ?? '') ? 'jar' : 'possible'
}

function mostTellingFirst(a: Use, b: Use): number {
  return USE_KINDS.indexOf(a.kind) - USE_KINDS.indexOf(b.kind)
}

function isInPackages({ packages }: Search, name: string): boolean {
  return packages.some((root) => isWithin(name, root))
}
