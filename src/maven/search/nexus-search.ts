/** Finds components in Nexus's sense: the files of one version, or of one SNAPSHOT build. */
import { err, ok, type Result } from '../../base/result.ts'
import { compareText } from '../../base/text.ts'
import { artifactDirectoryOf, idsOf } from '../model/artifact-ids.ts'
import { formatGa } from '../model/coordinates.ts'
import { type Refusal, refusal } from '../model/refusal.ts'
import { parseArtifactSelector } from '../model/selector.ts'
import { baseVersionOf } from '../model/version.ts'
import { matchesWildcard } from '../model/wildcard.ts'
import type { Scope } from '../policy/access/scope.ts'
import type { RepositoryFile } from '../read/repository-files.ts'
import { type Candidate, type Component, readComponents } from './nexus-components.ts'
import { findFiles } from './nexus-file-search.ts'
import type { NexusQuery } from './nexus-query.ts'
import { findByChecksum, rankByWords } from './ranking.ts'
import type { SearchParts } from './search.ts'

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

/** Finds a page of Maven components. */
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
    const start = name === firstBatch ? skipped : 0
    const room = PAGE_COMPONENTS - components.length
    // One component beyond the page shows that there is a next page.
    const found = await readComponents(parts, scope, batch, query, { start, count: room + 1 })
    if (!found.ok) return found
    components.push(...found.value.slice(0, room))
    if (found.value.length > room) return ok({ components, next: [name, start + room] })
  }
  return ok({ components, next: undefined })
}

async function findCandidates(
  { space, catalog, refresh }: SearchParts,
  scope: Scope,
  query: NexusQuery,
): Promise<Result<readonly Candidate[], Refusal>> {
  const { words, checksums } = query
  const version = namedVersion(query)
  const selector = parseArtifactSelector(formatGa(query))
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
    lines.value.map(({ repository, artifactDirectory, versions }) => ({
      repository,
      artifactDirectory,
      version,
      versions,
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
