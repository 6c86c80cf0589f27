/** Finds artifacts in the index, and checks each against its records. Asks no upstream. */
import type { SearchAnswer, SearchHit } from '../../api-types/catalog.ts'
import type { MapSpace } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { compareText } from '../../base/text.ts'
import { type Refusal, storeRefusal } from '../model/refusal.ts'
import { parseArtifactSelector } from '../model/selector.ts'
import { compareVersions } from '../model/version.ts'
import { artifactDirectoryOf, idsOf, type Scope } from '../policy/access/scope.ts'
import type { DownloadPolicy } from '../policy/download-policy.ts'
import type { Reader } from '../read/reader.ts'
import {
  blockOnFile,
  blockOnVersion,
  latestUsable,
  readVersions,
  type VersionFile,
} from '../read/stored-versions.ts'
import type { ArtifactStore } from '../store/store.ts'
import { pagesIn } from '../store/walk.ts'
import type { Catalog, StoredCatalogEntry } from './catalog.ts'
import { versionOfClass } from './class-list.ts'
import { areProxies } from './details/artifact-details.ts'
import { bucketOf, entryKey, versionKey } from './index-store.ts'
import { newestVersion } from './newest-version.ts'
import type { Popularity } from './popularity.ts'
import { parseQuery, type Query } from './query.ts'
import {
  BestMatches,
  type Match,
  matchClasses,
  rankByIds,
  rankByWords,
  withChecksum,
} from './ranking.ts'

export type SearchParts = {
  readonly store: ArtifactStore
  readonly reader: Reader
  readonly space: MapSpace
  readonly catalog: Catalog
  readonly popularity: Popularity
  readonly policy: DownloadPolicy
  /** Brings the index up to date, and resolves with whether indexing goes on. */
  readonly refresh: () => Promise<boolean>
}

/** One hit names at most so many classes. */
const CLASSES_MAX = 5

/** Matches that are gone do not count, but a search reads the records of no more than these. */
const SPARE_MATCHES = 50

/** An empty text finds the artifacts that were updated last. */
export async function search(
  parts: SearchParts,
  scope: Scope,
  { text, limit }: { readonly text: string; readonly limit: number },
): Promise<Result<SearchAnswer, Refusal>> {
  const query = parseQuery(text)
  const [isIndexing] = await Promise.all([parts.refresh(), parts.catalog.preload()])
  const found = await matchesOf(parts, scope, query, limit)
  if (!found.ok) return found
  const left = found.value.slice(0, limit + SPARE_MATCHES)
  const artifactDirectories = new Set(left.map(({ artifactDirectory }) => artifactDirectory))
  const lines = await parts.catalog.select(
    (it) => artifactDirectories.has(it.artifactDirectory) && isVisible(scope, it),
  )
  if (!lines.ok) return lines
  const linesOf = Map.groupBy(lines.value, ({ artifactDirectory }) => artifactDirectory)
  const hits: SearchHit[] = []
  while (hits.length < limit && left.length > 0) {
    const reads = left.splice(0, limit - hits.length).map((match) => {
      return hitOf(parts, scope, {
        query,
        match,
        lines: linesOf.get(match.artifactDirectory) ?? [],
      })
    })
    for (const hit of await Promise.all(reads)) {
      if (!hit.ok) return hit
      if (hit.value !== undefined) hits.push(hit.value)
    }
  }
  const hasMore = left.length > 0 || found.value.length > limit + SPARE_MATCHES
  return ok({ kind: query.kind, hits, hasMore, isIndexing })
}

function isVisible(scope: Scope, line: StoredCatalogEntry): boolean {
  return line.versions > 0 && scope.sees(line)
}

/** The best first. */
async function matchesOf(
  { space, catalog, popularity }: SearchParts,
  scope: Scope,
  query: Query,
  limit: number,
): Promise<Result<Match[], Refusal>> {
  if (query.kind === 'checksum') {
    const postings = await withChecksum(space, scope, query.hex)
    if (!postings.ok) return postings
    const byVersion = new Map(
      postings.value.map((it) => [`${it.artifactDirectory}/${it.detail}`, it]),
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
  const best = new BestMatches(limit + SPARE_MATCHES + 1)
  const version = query.kind === 'coordinates' ? query.version : undefined
  const rankOf = rankerFor(query)
  const isByTime = query.kind !== 'coordinates' && query.words.length === 0
  const useOf = isByTime ? () => 0 : await popularity.current()
  const listed = await catalog.forEach((entry) => {
    const rank = rankOf(entry)
    if (rank === undefined || !isVisible(scope, entry)) return
    best.offer({ artifactDirectory: entry.artifactDirectory, rank, use: useOf(entry), version })
  })
  if (!listed.ok) return listed
  if (query.kind === 'coordinates') {
    // Whole coordinates need no index.
    const isWhole = parseArtifactSelector(`${query.groupId}:${query.artifactId}`).ok
    if (isWhole) best.offer({ artifactDirectory: artifactDirectoryOf(query), rank: -1, version })
  } else if (query.className !== undefined && (query.kind === 'class' || best.size < limit)) {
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
    const [groupId, artifactId] = [query.groupId.toLowerCase(), query.artifactId.toLowerCase()]
    const wanted = { groupId, artifactId, version: query.version }
    return (line) => rankByIds(line, wanted)
  }
  const { words } = query
  return words.length === 0 ? (line) => -line.updatedMs : (line) => rankByWords(line, words)
}

type Found = {
  readonly query: Query
  readonly match: Match
  readonly lines: readonly StoredCatalogEntry[]
}

/** Undefined when the records have nothing of it. */
async function hitOf(
  parts: SearchParts,
  scope: Scope,
  found: Found,
): Promise<Result<SearchHit | undefined, Refusal>> {
  const { query, match, lines } = found
  const { artifactDirectory, classes } = match
  const named = classes
    ? await versionWithClass(parts.space, artifactDirectory, classes)
    : ok(match.version)
  if (!named.ok) return named
  const chosen = await chooseVersion(parts, scope, found, named.value)
  if (!chosen.ok || chosen.value === undefined) return chosen.ok ? ok(undefined) : chosen
  const { version, files } = chosen.value
  const file =
    query.kind === 'checksum' ? files.find((it) => hasChecksum(it, query.hex)) : undefined
  const isStale =
    query.kind === 'checksum' ? file === undefined : classes && version !== named.value
  if (isStale) return ok(undefined)
  const count = await countVersions(parts.space, scope, lines)
  if (!count.ok) return count
  const about = lines.find((line) => line.latest === version) ?? lines[0]
  const holders = new Set([...lines, ...files].map(({ repository }) => repository))
  const times = [...lines.map((it) => it.updatedMs), files[0]?.stored.record.timeMs ?? 0]
  return ok({
    ...idsOf(artifactDirectory),
    version,
    versions: Math.max(1, count.value),
    repositories: scope
      .placesOf(artifactDirectory)
      .repositories.filter((name) => holders.has(name)),
    name: about?.name || undefined,
    description: about?.description || undefined,
    updatedMs: Math.max(...times),
    blocked: file ? blockOnFile(parts.policy, file) : blockOnVersion(parts.policy, files),
    missingVersion: match.version === version ? undefined : match.version,
    isHighestCached: (version !== named.value && areProxies(scope, [...holders])) || undefined,
    path: file?.place.path,
    classes: classes?.names.slice(0, CLASSES_MAX),
  })
}

export function hasChecksum({ stored }: Pick<VersionFile, 'stored'>, hex: string): boolean {
  return stored.record.sums.sha1 === hex || stored.record.sums.sha256 === hex
}

/** The version `named`, or else the newest. */
async function chooseVersion(
  { store, policy, reader }: SearchParts,
  scope: Scope,
  { match: { artifactDirectory }, lines }: Found,
  named: string | undefined,
): Promise<Result<{ version: string; files: readonly VersionFile[] } | undefined, Refusal>> {
  const all = scope.placesOf(artifactDirectory)
  const listed =
    lines.length === 0 ? all : { artifactDirectory, repositories: lines.map((it) => it.repository) }
  for (const choose of [async () => ok(named), () => newestVersion(reader, scope, listed)]) {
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
  return ok(
    version === undefined ? undefined : { version, files: versions.value.get(version) ?? [] },
  )
}

async function versionWithClass(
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

/** A version that several repositories have counts once. */
async function countVersions(
  space: MapSpace,
  scope: Scope,
  lines: readonly StoredCatalogEntry[],
): Promise<Result<number, Refusal>> {
  const policies = lines.map(({ artifactDirectory, repository }) => {
    return scope.membersFor(artifactDirectory).find(({ name }) => name === repository)?.versions
  })
  const isDisjoint = lines.length <= 1 || policies.sort().join() === 'release,snapshot'
  if (isDisjoint) return ok(lines.reduce((sum, { versions }) => sum + versions, 0))
  const versions = new Set<string>()
  for (const line of lines) {
    const prefix = versionKey(line, '')
    for await (const page of pagesIn(space, bucketOf(line.artifactDirectory), prefix)) {
      if (!page.ok) return page
      for (const { sortKey } of page.value) versions.add(sortKey.slice(prefix.length))
    }
  }
  versions.delete('')
  return ok(versions.size)
}
