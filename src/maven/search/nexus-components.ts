/** Reads a range of the components in a batch of artifacts. See `nexus-search.ts`. */
import { boundedMap } from '../../base/bounded-map.ts'
import { ok, type Result } from '../../base/result.ts'
import type { VersionSummary } from '../model/metadata/metadata.ts'
import type { Refusal } from '../model/refusal.ts'
import { sortVersions } from '../model/version.ts'
import { matchesWildcard } from '../model/wildcard.ts'
import type { Scope } from '../policy/access/scope.ts'
import type { DownloadPolicy } from '../policy/download-policy.ts'
import {
  blockOnFile,
  blockOnVersion,
  newestFirst,
  readVersions,
  type VersionFile,
} from '../read/stored-versions.ts'
import {
  type HeldVersion,
  type Holder,
  listStoredVersions,
  readPage,
} from '../read/version-pages.ts'
import { type ArtifactKey, partitionKeyOf } from '../store/partition-key.ts'
import { versionsThatCount } from './newest-version.ts'
import type { NexusQuery } from './nexus-query.ts'
import { hasChecksum, type SearchParts } from './search.ts'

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

/** An artifact that may match. If `version` is set, only that version can match. */
export type Candidate = ArtifactKey & {
  readonly version?: string | undefined
  /** The number of its versions in the catalog. */
  readonly versions?: number
}

type Range = { readonly start: number; readonly count: number }

type Found = Promise<Result<readonly Component[], Refusal>>

/** A version, with those of its holders whose components have the same rank. */
type RankedVersion = HeldVersion & Pick<Component, 'isUnlisted'>

/** Limit on the queries whose counts are kept. Few scripts page through results at a time. */
const QUERIES_MAX = 16

/**
 * The number of components that each version has for a query. A continuation token counts
 * components, and these numbers let a page skip the versions of earlier pages without reading them.
 * A summary is replaced whenever its version changes.
 */
const countsByQuery = boundedMap<string, WeakMap<VersionSummary, number>>(QUERIES_MAX)

/** Returns a range of a batch's matching components, in the order of the query. */
export async function readComponents(
  parts: SearchParts,
  scope: Scope,
  batch: readonly Candidate[],
  query: NexusQuery,
  { start, count }: Range,
): Found {
  const isExact = query.checksums.length > 0 || batch.some(({ version }) => version !== undefined)
  // A search through thousands of small artifacts must not evict the summaries that builds use.
  const isSmall = query.sort !== 'version' && batch.every((it) => (it.versions ?? Infinity) <= FEW)
  if (!isExact && !isSmall) {
    const ranked = await rankVersions(parts, scope, batch, query)
    return ranked.ok ? readRange(parts, ranked.value, query, { start, count }) : ranked
  }
  const all = await readAll(parts, batch, query)
  return all.ok ? ok(all.value.slice(start, start + count)) : all
}

/** Up to this number of versions, reading them all costs no more than a page. */
const FEW = 50

async function readAll(
  { store, policy }: SearchParts,
  batch: readonly Candidate[],
  query: NexusQuery,
): Found {
  const found: VersionFile[][] = []
  for (const { repository, artifactDirectory, version } of batch) {
    const artifact = { repositories: [repository], artifactDirectory }
    const versions = await readVersions(store, artifact, version)
    if (!versions.ok) return versions
    found.push([...versions.value.values()].flat())
  }
  const byVersion = Map.groupBy(found.flat(), ({ layout }) => layout.baseVersion)
  const versions = sortVersions(byVersion.keys())
  if (!isAscending(query)) versions.reverse()
  return ok(versions.flatMap((it) => componentsOf(policy, byVersion.get(it) ?? [], query)))
}

/** Orders a batch's versions. For `sort=version`, those that the metadata does not list rank lowest. */
async function rankVersions(
  { facts, reader }: SearchParts,
  scope: Scope,
  batch: readonly Candidate[],
  query: NexusQuery,
): Promise<Result<Iterable<RankedVersion>, Refusal>> {
  const stored = await listStoredVersions(facts, batch)
  if (!stored.ok) return stored
  const { versions, holders } = stored.value
  if (query.sort !== 'version') return ok(versions)
  const listedBy = new Map<Holder, ReadonlySet<string>>()
  for (const holder of holders) {
    const listed = await versionsThatCount(reader, scope, holder)
    if (!listed.ok) return listed
    listedBy.set(holder, listed.value)
  }
  function* ranked(): Generator<RankedVersion> {
    const ordered = isAscending(query) ? versions.toReversed() : versions
    for (const isListed of isAscending(query) ? [false, true] : [true, false]) {
      for (const { version, holders: all } of ordered) {
        const chosen = all.filter((holder) => listedBy.get(holder)?.has(version) === isListed)
        if (chosen.length > 0) yield { version, holders: chosen, ...(!isListed && UNLISTED) }
      }
    }
  }
  return ok(ranked())
}

const UNLISTED = { isUnlisted: true } as const

/** Reads the versions that the range covers, and those before it whose counts are unknown. */
async function readRange(
  { store, policy }: SearchParts,
  versions: Iterable<RankedVersion>,
  query: NexusQuery,
  { start, count }: Range,
): Found {
  const counts = new ComponentCounts(policy, query)
  const remaining = versions[Symbol.iterator]()
  const components: Component[] = []
  let toSkip = start
  let spare = 0
  while (components.length < count) {
    const page: RankedVersion[] = []
    for (let expected = components.length; expected < toSkip + count + spare;) {
      const next = remaining.next()
      if (next.done) break
      const known = counts.of(next.value)
      const isSkipped = known !== undefined && known <= toSkip
      if (known === 0 || (isSkipped && page.length === 0)) {
        toSkip -= known
        continue
      }
      page.push(next.value)
      expected += known ?? 1
      // Learn the unknown counts first, so that the next known ones can be skipped.
      if (isSkipped) break
    }
    // Read more versions each time, in case few of them match.
    if (toSkip === 0) spare = 2 * spare + 1
    if (page.length === 0) break
    const read = await readPage(store, page)
    if (!read.ok) return read
    for (const each of read.value) {
      const all = componentsOf(policy, each.files, query)
      counts.note(each, all)
      const shown = all.slice(toSkip, toSkip + count - components.length)
      components.push(...shown.map((it) => (each.isUnlisted ? { ...it, ...UNLISTED } : it)))
      toSkip = Math.max(0, toSkip - all.length)
    }
  }
  return ok(components)
}

/** The counts of a query without checksums, under the current blocks and restrictions. */
class ComponentCounts {
  readonly #counts: WeakMap<VersionSummary, number>

  constructor(policy: DownloadPolicy, query: NexusQuery) {
    const { version, baseVersion, extension, classifier, isSnapshot } = query
    const filter = { version, baseVersion, extension, classifier, isSnapshot }
    const key = `${policy.revision} ${JSON.stringify(filter)}`
    this.#counts = countsByQuery.get(key) ?? new WeakMap()
    countsByQuery.set(key, this.#counts)
  }

  of({ version, holders }: HeldVersion): number | undefined {
    let total = 0
    for (const { summaries } of holders) {
      const summary = summaries.get(version)
      const count = summary && this.#counts.get(summary)
      if (count === undefined) return undefined
      total += count
    }
    return total
  }

  note({ version, holders }: HeldVersion, components: readonly Component[]): void {
    const byHolder = Map.groupBy(components, ({ files }) => files[0]?.place.partitionKey)
    for (const { repository, artifactDirectory, summaries } of holders) {
      const own = byHolder.get(partitionKeyOf(repository, artifactDirectory)) ?? []
      const summary = summaries.get(version)
      if (summary !== undefined) this.#counts.set(summary, own.length)
    }
  }
}

/**
 * Returns the matching components among the files of one version. Blocked files are found only by
 * checksum, which is how scanners identify them.
 */
function componentsOf(
  policy: DownloadPolicy,
  all: readonly VersionFile[],
  query: NexusQuery,
): Component[] {
  const shown = [...Map.groupBy(all, ({ place }) => place.partitionKey).values()].flatMap(
    (files) => {
      if (query.checksums.length > 0) return files
      if (blockOnVersion(policy, files) !== undefined) return []
      return files.filter((file) => blockOnFile(policy, file) === undefined)
    },
  )
  const components = [...Map.groupBy(newestFirst(shown), componentKeyOf).values()]
    .map((files) => ({ files, matching: files.filter((file) => isMatching(file, query)) }))
    .filter(({ matching }) => matching.length > 0)
  return isAscending(query) ? components.reverse() : components
}

function isAscending({ sort, isDescending }: NexusQuery): boolean {
  return sort === 'version' && !isDescending
}

function componentKeyOf({ place, layout }: VersionFile): string {
  return `${place.partitionKey}:${layout.fileVersion}`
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
