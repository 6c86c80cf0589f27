/** Finds components in Nexus's sense: the files of one version, or of one SNAPSHOT build. */
import { err, ok, type Result } from '../../base/result.ts'
import { compareText } from '../../base/text.ts'
import { artifactDirectoryOf, idsOf } from '../model/artifact-ids.ts'
import { type Refusal, refusal } from '../model/refusal.ts'
import { parseArtifactSelector } from '../model/selector.ts'
import { baseVersionOf, sortVersions } from '../model/version.ts'
import type { Scope } from '../policy/access/scope.ts'
import type { RepositoryFile } from '../read/repository-files.ts'
import {
  blockOnFile,
  blockOnVersion,
  newestFirst,
  readVersions,
  type VersionFile,
} from '../read/stored-versions.ts'
import type { ArtifactKey } from '../store/partition-key.ts'
import { findUnlistedFiles } from './newest-version.ts'
import { findFiles } from './nexus-file-search.ts'
import type { NexusQuery } from './nexus-query.ts'
import { findByChecksum, rankByWords } from './ranking.ts'
import { hasChecksum, type SearchParts } from './search.ts'
import { matchesWildcard } from './wildcard.ts'

/** A component's files. `matching` has the files that match the query, and is never empty. */
export type Component = {
  readonly files: readonly VersionFile[]
  readonly matching: readonly VersionFile[]
  /**
   * Set if the metadata does not list this version. It is checked only for a query that sorts by
   * version, and names neither one version nor a checksum.
   */
  readonly isUnlisted?: true
}

/**
 * The start of a page: the name of a batch (see `batchOf`), and the number of its components to
 * skip.
 */
export type Position = readonly [batch: string, skipped: number]

type ComponentPage = {
  readonly components: readonly Component[]
  readonly next: Position | undefined
}

export type SearchPage = ComponentPage & { readonly rawFiles: readonly RepositoryFile[] }

/** Prefix that marks a position among the raw files. Batch names never contain a slash. */
const RAW_PREFIX = '/'

/** Page size, the same as in Nexus. */
const PAGE_COMPONENTS = 50

/** Maximum number of artifacts read for one page. The page ends there even if it is empty. */
const ARTIFACTS_PER_PAGE_MAX = 500

/** Maximum number of artifacts for `sort=version`, which holds all their versions in memory. */
const SORTED_ARTIFACTS_MAX = 200

/** Finds Maven components first, and then raw files. */
export async function findPage(
  parts: SearchParts,
  scope: Scope,
  query: NexusQuery,
  position: Position = ['', 0],
): Promise<Result<SearchPage, Refusal>> {
  const [firstBatch] = position
  const isRaw = firstBatch.startsWith(RAW_PREFIX)
  const found = isRaw
    ? ok({ components: [], next: undefined })
    : await findComponents(parts, scope, query, position)
  if (!found.ok) return found
  const { components, next } = found.value
  // Skip raw files after a checksum match. Their checksums are not indexed, so each request from a
  // scanner would read all their records.
  const isIdentified = query.checksums.length > 0 && components.length > 0
  if (next !== undefined || isIdentified) return ok({ components, rawFiles: [], next })
  const after = isRaw ? firstBatch.slice(RAW_PREFIX.length) : ''
  const raw = await findFiles(parts, scope, query, {
    after,
    limit: PAGE_COMPONENTS - components.length,
  })
  if (!raw.ok) return raw
  const nextRawKey = raw.value.next
  return ok({
    components,
    rawFiles: raw.value.files,
    next: nextRawKey === undefined ? undefined : [RAW_PREFIX + nextRawKey, 0],
  })
}

/**
 * Finds a page of Maven components. Blocked files are found only by checksum, which is how scanners
 * identify them.
 */
async function findComponents(
  parts: SearchParts,
  scope: Scope,
  query: NexusQuery,
  [firstBatch, skipped]: Position,
): Promise<Result<ComponentPage, Refusal>> {
  const candidates = query.isMaven ? await findCandidates(parts, scope, query) : ok([])
  if (!candidates.ok) return candidates
  if (query.sort === 'version' && candidates.value.length > SORTED_ARTIFACTS_MAX) {
    const detail = `sort=version supports at most ${SORTED_ARTIFACTS_MAX} artifacts. Narrow the search with the group and name parameters.`
    return err(refusal('invalid', detail))
  }
  const sign = query.isDescending ? -1 : 1
  const compareNames = (a: string, b: string) => sign * compareText(a, b)
  const batches = [...Map.groupBy(candidates.value, (candidate) => batchOf(candidate, query))]
    .filter(([name]) => firstBatch === '' || compareNames(name, firstBatch) >= 0)
    .sort(([a], [b]) => compareNames(a, b))
  const components: Component[] = []
  for (const [count, [name, batch]] of batches.entries()) {
    if (count === ARTIFACTS_PER_PAGE_MAX) return ok({ components, next: [name, 0] })
    const found = await readComponents(parts, batch, query)
    if (!found.ok) return found
    const all = await sortByVersion(parts, scope, found.value, query)
    if (!all.ok) return all
    const start = name === firstBatch ? skipped : 0
    const end = start + PAGE_COMPONENTS - components.length
    components.push(...all.value.slice(start, end))
    if (end < all.value.length) return ok({ components, next: [name, end] })
  }
  return ok({ components, next: undefined })
}

/** An artifact that may match. If `version` is set, only that version can match. */
type Candidate = ArtifactKey & { readonly version?: string | undefined }

async function findCandidates(
  { space, catalog, refresh }: SearchParts,
  scope: Scope,
  query: NexusQuery,
): Promise<Result<readonly Candidate[], Refusal>> {
  const { groupId, artifactId, words, checksums } = query
  const version = namedVersion(query)
  const selector = parseArtifactSelector(`${groupId}:${artifactId}`)
  const namesOneArtifact = selector.ok && selector.value.version === undefined
  if (namesOneArtifact && words.length === 0) {
    const { artifactDirectory, repositories } = scope.placesOf(artifactDirectoryOf(query))
    return ok(repositories.map((repository) => ({ repository, artifactDirectory, version })))
  }
  await refresh()
  const [checksum] = checksums
  if (checksum !== undefined) {
    const postings = await findByChecksum(space, scope, checksum)
    if (!postings.ok) return postings
    const wanted = postings.value.filter(({ artifactDirectory }) =>
      matchesIds(query, artifactDirectory),
    )
    return ok(
      wanted.map(({ repository, artifactDirectory, detail }) => ({
        repository,
        artifactDirectory,
        version: detail,
      })),
    )
  }
  const lines = await catalog.select(
    (line) =>
      line.versions > 0 &&
      rankByWords(line, words) !== undefined &&
      matchesIds(query, line.artifactDirectory) &&
      scope.sees(line),
  )
  if (!lines.ok) return lines
  return ok(
    lines.value.map(({ repository, artifactDirectory }) => ({
      repository,
      artifactDirectory,
      version,
    })),
  )
}

/** Returns the base version if the query names one version without wildcards. */
function namedVersion(query: NexusQuery): string | undefined {
  const named = [query.version, query.baseVersion].find((each) => /^[^*/:]{1,255}$/.test(each))
  return named && baseVersionOf(named)
}

function matchesIds(query: NexusQuery, artifactDirectory: string): boolean {
  const { groupId, artifactId } = idsOf(artifactDirectory)
  return matchesWildcard(query.groupId, groupId) && matchesWildcard(query.artifactId, artifactId)
}

/**
 * Returns the name of a candidate's batch. The candidates of a batch are read together, and batches
 * are sorted by name. A batch is one artifact, except for `sort=version`, where it is all
 * candidates.
 */
function batchOf(
  { repository, artifactDirectory }: Candidate,
  { sort = 'group' }: NexusQuery,
): string {
  const { groupId, artifactId } = idsOf(artifactDirectory)
  const names = {
    group: [groupId, artifactId],
    name: [artifactId, groupId],
    repository: [repository, groupId, artifactId],
    version: ['all'],
  }
  return names[sort].join(' ')
}

/** Returns the matching components of a batch, highest version first. */
async function readComponents(
  { store, policy }: SearchParts,
  batch: readonly Candidate[],
  query: NexusQuery,
): Promise<Result<Component[], Refusal>> {
  const showsBlocked = query.checksums.length > 0
  const found: VersionFile[][] = []
  for (const { repository, artifactDirectory, version } of batch) {
    const versions = await readVersions(
      store,
      { repositories: [repository], artifactDirectory },
      version,
    )
    if (!versions.ok) return versions
    for (const files of versions.value.values()) {
      if (showsBlocked) {
        found.push(files)
      } else if (blockOnVersion(policy, files) === undefined) {
        found.push(files.filter((file) => blockOnFile(policy, file) === undefined))
      }
    }
  }
  const byVersion = Map.groupBy(found.flat(), ({ layout }) => layout.baseVersion)
  const components = sortVersions(byVersion.keys())
    .reverse()
    .flatMap((version) => {
      const files = newestFirst(byVersion.get(version) ?? [])
      return [...Map.groupBy(files, componentKeyOf).values()]
    })
    .map((files) => ({ files, matching: files.filter((file) => isMatching(file, query)) }))
    .filter(({ matching }) => matching.length > 0)
  return ok(components)
}

function componentKeyOf({ place, layout }: VersionFile): string {
  return `${place.partitionKey}:${layout.fileVersion}`
}

/** Orders components for `sort=version`. Versions that the metadata does not list rank lowest. */
async function sortByVersion(
  { reader }: SearchParts,
  scope: Scope,
  descending: readonly Component[],
  query: NexusQuery,
): Promise<Result<readonly Component[], Refusal>> {
  if (query.sort !== 'version') return ok(descending)
  const isExact = namedVersion(query) !== undefined || query.checksums.length > 0
  const files = isExact ? [] : descending.flatMap(({ matching }) => matching)
  const unlisted = new Set<VersionFile | undefined>()
  const byArtifact = Map.groupBy(files, ({ layout }) => layout.artifactDirectory)
  for (const [artifactDirectory, artifactFiles] of byArtifact) {
    const found = await findUnlistedFiles(reader, scope, artifactDirectory, artifactFiles)
    if (!found.ok) return found
    for (const file of found.value) unlisted.add(file)
  }
  const isUnlisted = ({ matching }: Component) => unlisted.has(matching[0])
  const ranked: Component[] = [
    ...descending.filter((component) => !isUnlisted(component)),
    ...descending.filter(isUnlisted).map((each) => ({ ...each, isUnlisted: true }) as const),
  ]
  return ok(query.isDescending ? ranked : ranked.reverse())
}

function isMatching(file: VersionFile, query: NexusQuery): boolean {
  const { baseVersion, fileVersion, snapshot, coordinates } = file.layout
  const isSnapshotFile = snapshot !== undefined
  const matchesVersion =
    matchesWildcard(query.version, fileVersion) || matchesWildcard(query.version, baseVersion)
  const matchesSnapshot = query.isSnapshot === undefined || query.isSnapshot === isSnapshotFile
  return (
    matchesVersion &&
    matchesWildcard(query.baseVersion, baseVersion) &&
    matchesWildcard(query.extension, coordinates.extension) &&
    matchesWildcard(query.classifier ?? '*', coordinates.classifier ?? '') &&
    matchesSnapshot &&
    query.checksums.every((hex) => hasChecksum(file, hex))
  )
}
