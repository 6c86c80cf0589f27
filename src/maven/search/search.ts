/** Finds artifacts in the index, and checks each against its records. Never queries an upstream. */
import type { SearchHit, SearchResponse } from '../../api-types/catalog.ts'
import type { MapSpace } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { compareText } from '../../base/text.ts'
import { artifactDirectoryOf, idsOf } from '../model/artifact-ids.ts'
import { formatGa } from '../model/coordinates.ts'
import { type Refusal, storeRefusal } from '../model/refusal.ts'
import { parseArtifactSelector } from '../model/selector.ts'
import { compareVersions } from '../model/version.ts'
import type { Scope } from '../policy/access/scope.ts'
import type { DownloadPolicy } from '../policy/download-policy.ts'
import type { Reader } from '../read/reader.ts'
import {
  blockOnFile,
  blockOnVersion,
  latestUsable,
  readVersions,
  type VersionFile,
} from '../read/stored-versions.ts'
import type { FactSource } from '../store/facts.ts'
import type { ArtifactStore } from '../store/store.ts'
import { streamPages } from '../store/walk.ts'
import type { Catalog, StoredCatalogEntry } from './catalog.ts'
import { versionOfClass } from './class-list.ts'
import { areProxies } from './details/artifact-details.ts'
import { bucketOf, entryKey, versionKey } from './index-store.ts'
import { newestVersion } from './newest-version.ts'
import type { Popularity } from './popularity.ts'
import { parseQuery, type Query } from './query.ts'
import {
  BestMatches,
  findByChecksum,
  type Match,
  matchClasses,
  rankByIds,
  rankByWords,
} from './ranking.ts'

export type SearchParts = {
  readonly store: ArtifactStore
  readonly facts: FactSource
  readonly reader: Reader
  readonly space: MapSpace
  readonly catalog: Catalog
  readonly popularity: Popularity
  readonly policy: DownloadPolicy
  /** Brings the index up to date, and resolves with whether indexing is still in progress. */
  readonly refresh: () => Promise<boolean>
}

/** Maximum number of class names in one hit. */
const CLASSES_MAX = 5

/**
 * Number of extra matches that a search may check, to replace matches that turn out to be deleted.
 */
const SPARE_MATCHES = 50

/** Rank of the artifact that complete coordinates name. It precedes all ranks of `rankByIds`. */
const EXACT_RANK = -1

/** Searches for artifacts. An empty text finds the most recently updated artifacts. */
export async function search(
  parts: SearchParts,
  scope: Scope,
  { text, limit }: { readonly text: string; readonly limit: number },
): Promise<Result<SearchResponse, Refusal>> {
  const query = parseQuery(text)
  const [isIndexing] = await Promise.all([parts.refresh(), parts.catalog.preload()])
  const found = await findMatches(parts, scope, query, limit)
  if (!found.ok) return found
  const remaining = found.value.slice(0, limit + SPARE_MATCHES)
  const artifactDirectories = new Set(remaining.map(({ artifactDirectory }) => artifactDirectory))
  const lines = await parts.catalog.select(
    (line) => artifactDirectories.has(line.artifactDirectory) && isVisible(scope, line),
  )
  if (!lines.ok) return lines
  const linesByDirectory = Map.groupBy(lines.value, ({ artifactDirectory }) => artifactDirectory)
  const hits: SearchHit[] = []
  while (hits.length < limit && remaining.length > 0) {
    const reads = remaining.splice(0, limit - hits.length).map((match) => {
      return readHit(parts, scope, {
        query,
        match,
        lines: linesByDirectory.get(match.artifactDirectory) ?? [],
      })
    })
    for (const hit of await Promise.all(reads)) {
      if (!hit.ok) return hit
      if (hit.value !== undefined) hits.push(hit.value)
    }
  }
  const hasMore = remaining.length > 0 || found.value.length > limit + SPARE_MATCHES
  return ok({ kind: query.kind, hits, hasMore, isIndexing })
}

function isVisible(scope: Scope, line: StoredCatalogEntry): boolean {
  return line.versions > 0 && scope.sees(line)
}

/** Returns the matches for a query, best first. */
async function findMatches(
  { space, catalog, popularity }: SearchParts,
  scope: Scope,
  query: Query,
  limit: number,
): Promise<Result<Match[], Refusal>> {
  if (query.kind === 'checksum') {
    const postings = await findByChecksum(space, scope, query.hex)
    if (!postings.ok) return postings
    const byVersion = new Map(
      postings.value.map((posting) => [`${posting.artifactDirectory}/${posting.detail}`, posting]),
    )
    const matches = [...byVersion.values()].map(({ artifactDirectory, detail }) => ({
      artifactDirectory,
      version: detail,
    }))
    matches.sort(
      (a, b) =>
        compareText(a.artifactDirectory, b.artifactDirectory) ||
        compareVersions(b.version, a.version),
    )
    return ok(matches.map((match) => ({ ...match, rank: 0 })))
  }
  // One further match shows whether there are more results.
  const best = new BestMatches(limit + SPARE_MATCHES + 1)
  const version = query.kind === 'coordinates' ? query.version : undefined
  const rankOf = rankerFor(query)
  const isByTime = query.kind !== 'coordinates' && query.words.length === 0
  const popularityOf = isByTime ? () => 0 : await popularity.current()
  const listed = await catalog.forEach((entry) => {
    const rank = rankOf(entry)
    if (rank === undefined || !isVisible(scope, entry)) return
    best.offer({
      artifactDirectory: entry.artifactDirectory,
      rank,
      popularity: popularityOf(entry),
      version,
    })
  })
  if (!listed.ok) return listed
  if (query.kind === 'coordinates') {
    // Complete coordinates are looked up directly, even if they are not indexed yet.
    const isComplete = parseArtifactSelector(formatGa(query)).ok
    if (isComplete) {
      best.offer({ artifactDirectory: artifactDirectoryOf(query), rank: EXACT_RANK, version })
    }
    return ok(best.sorted())
  }
  const wantsClasses = query.kind === 'class' || best.size < limit
  if (query.className !== undefined && wantsClasses) {
    const classes = await matchClasses(space, scope, query.className, { kind: query.kind, limit })
    if (!classes.ok) return classes
    for (const match of classes.value) best.offer(match)
  }
  return ok(best.sorted())
}

function rankerFor(
  query: Exclude<Query, { kind: 'checksum' }>,
): (line: StoredCatalogEntry) => number | undefined {
  if (query.kind === 'coordinates') {
    const groupId = query.groupId.toLowerCase()
    const artifactId = query.artifactId.toLowerCase()
    const wanted = { groupId, artifactId, version: query.version }
    return (line) => rankByIds(line, wanted)
  }
  const { words } = query
  if (words.length === 0) return (line) => -line.updatedMs
  return (line) => rankByWords(line, words)
}

type MatchWithLines = {
  readonly query: Query
  readonly match: Match
  readonly lines: readonly StoredCatalogEntry[]
}

/** Builds the hit for a match from its records. Returns undefined if the match is stale. */
async function readHit(
  parts: SearchParts,
  scope: Scope,
  found: MatchWithLines,
): Promise<Result<SearchHit | undefined, Refusal>> {
  const { query, match, lines } = found
  const { artifactDirectory, classes } = match
  const named = classes
    ? await readVersionWithClass(parts.space, artifactDirectory, classes)
    : ok(match.version)
  if (!named.ok) return named
  const chosen = await chooseVersion(parts, scope, found, named.value)
  if (!chosen.ok) return chosen
  if (chosen.value === undefined) return ok(undefined)
  const { version, files } = chosen.value
  const isNamedVersion = version === named.value
  let file: VersionFile | undefined
  if (query.kind === 'checksum') {
    file = files.find((each) => hasChecksum(each, query.hex))
    if (file === undefined) return ok(undefined)
  } else if (classes !== undefined && !isNamedVersion) {
    return ok(undefined)
  }
  const count = await countVersions(parts.space, scope, lines)
  if (!count.ok) return count
  const catalogLine = lines.find((line) => line.latest === version) ?? lines[0]
  const holders = new Set([...lines, ...files].map(({ repository }) => repository))
  const times = [...lines.map((line) => line.updatedMs), files[0]?.stored.record.timeMs ?? 0]
  const isHighestCached = !isNamedVersion && areProxies(scope, [...holders])
  return ok({
    ...idsOf(artifactDirectory),
    version,
    versions: Math.max(1, count.value),
    repositories: scope
      .placesOf(artifactDirectory)
      .repositories.filter((name) => holders.has(name)),
    name: catalogLine?.name || undefined,
    description: catalogLine?.description || undefined,
    updatedMs: Math.max(...times),
    blocked: file ? blockOnFile(parts.policy, file) : blockOnVersion(parts.policy, files),
    missingVersion: match.version === version ? undefined : match.version,
    isHighestCached: isHighestCached || undefined,
    path: file?.place.path,
    classes: classes?.names.slice(0, CLASSES_MAX),
  })
}

export function hasChecksum({ stored }: Pick<VersionFile, 'stored'>, hex: string): boolean {
  return stored.record.sums.sha1 === hex || stored.record.sums.sha256 === hex
}

/**
 * Reads the version to show: `named` if it exists, otherwise the newest that builds can resolve,
 * and otherwise the latest stored version, preferring an unblocked version.
 */
async function chooseVersion(
  { store, policy, reader }: SearchParts,
  scope: Scope,
  { match: { artifactDirectory }, lines }: MatchWithLines,
  named: string | undefined,
): Promise<Result<{ version: string; files: readonly VersionFile[] } | undefined, Refusal>> {
  const all = scope.placesOf(artifactDirectory)
  const repositories = lines.map(({ repository }) => repository)
  const listed = repositories.length === 0 ? all : { artifactDirectory, repositories }
  const choices = [async () => ok(named), () => newestVersion(reader, scope, listed)]
  for (const choose of choices) {
    const chosen = await choose()
    if (!chosen.ok) return chosen
    const version = chosen.value
    if (version === undefined) continue
    const read = await readVersions(store, version === named ? all : listed, version)
    if (!read.ok) return read
    const files = read.value.get(version)
    if (files !== undefined) return ok({ version, files })
  }
  const versions = await readVersions(store, all)
  if (!versions.ok) return versions
  const version = latestUsable(policy, versions.value)
  if (version === undefined) return ok(undefined)
  return ok({ version, files: versions.value.get(version) ?? [] })
}

async function readVersionWithClass(
  space: MapSpace,
  artifactDirectory: string,
  { repository, names: [name = ''] }: NonNullable<Match['classes']>,
): Promise<Result<string | undefined, Refusal>> {
  const packed = await space.get(
    bucketOf(artifactDirectory),
    entryKey('classes', { repository, artifactDirectory }),
  )
  return packed.ok ? ok(versionOfClass(packed.value?.value, name)) : err(storeRefusal(packed.error))
}

/** Counts an artifact's versions. A version that is in several repositories counts once. */
async function countVersions(
  space: MapSpace,
  scope: Scope,
  lines: readonly StoredCatalogEntry[],
): Promise<Result<number, Refusal>> {
  const policies = lines.map(({ artifactDirectory, repository }) => {
    return scope.membersFor(artifactDirectory).find(({ name }) => name === repository)?.versions
  })
  const isReleaseAndSnapshotPair =
    policies.length === 2 && policies.includes('release') && policies.includes('snapshot')
  const isDisjoint = lines.length <= 1 || isReleaseAndSnapshotPair
  if (isDisjoint) return ok(lines.reduce((sum, { versions }) => sum + versions, 0))
  const versions = new Set<string>()
  for (const line of lines) {
    const prefix = versionKey(line, '')
    for await (const page of streamPages(space, bucketOf(line.artifactDirectory), prefix)) {
      if (!page.ok) return page
      for (const { sortKey } of page.value) versions.add(sortKey.slice(prefix.length))
    }
  }
  // The entry for loose files has an empty version.
  versions.delete('')
  return ok(versions.size)
}
