/**
 * The key layout of the search index, in the space `search`. The index is derived from the records,
 * and is not backed up. All entries of one artifact share a partition key, its *bucket*, so that
 * one write can change several of them. A lookup reads all buckets.
 *
 *     head:<artifact>:<repository>               the current writer; the latest version's terms
 *     version:<artifact>:<repository>:<version>  the indexed state of a version
 *     file:<artifact>:<repository>:<file>        a long SNAPSHOT's file; see `file-entries.ts`
 *     classes:<artifact>:<repository>            the classes, each with its highest version
 *     cleanup:<artifact>:<repository>:<version>  a version's dependencies; see `needs-cache.ts`
 *     catalog:<shard>                            one line for each artifact of the shard
 *     <term>:<artifact>:<repository>:<detail>    a posting; the detail may be a version or class
 *
 * A *posting* says that an artifact matches a search term. It may outlive its file, so readers
 * check their results against the records. Paths and repository names never contain a colon.
 */
import { crc32 } from 'node:zlib'
import { text, utf8 } from '../../base/bytes.ts'
import type { MapSpace } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { formatGav } from '../model/coordinates.ts'
import { type Refusal, storeRefusal } from '../model/refusal.ts'
import type { ArtifactKey } from '../store/partition-key.ts'
import type { Entry } from '../store/store.ts'
import type { Stream } from '../store/walk.ts'

/** The bucket names: enough to spread the index over a cluster, but few enough to read them all. */
export const BUCKETS = Array.from({ length: 16 }, (_, bucket) => String(bucket))

/**
 * Number of catalog shards in each bucket. A shard is one value, with room for about 1,000
 * artifacts.
 */
const SHARDS_PER_BUCKET = 32

export type Posting = ArtifactKey & {
  readonly detail: string
  readonly value: string
}

/** A search term under which an artifact is indexed, and the value of that posting. */
export type Term = readonly [term: string, value: string]

export function bucketOf(artifactDirectory: string): string {
  return String(crc32(utf8(artifactDirectory)) % BUCKETS.length)
}

export function shardKey(artifactDirectory: string): string {
  const hash = crc32(utf8(artifactDirectory))
  const shard = Math.floor(hash / BUCKETS.length) % SHARDS_PER_BUCKET
  return `${CATALOG}${shard}`
}

export const CATALOG = 'catalog:'

/**
 * The key prefix of an artifact's head entry. The search and contents indexes each have their own.
 */
export type HeadKind = 'head' | 'contents-head'

export function entryKey(
  kind: HeadKind | 'classes',
  { artifactDirectory, repository }: ArtifactKey,
): string {
  return `${kind}:${artifactDirectory}:${repository}`
}

export function versionKey(
  { artifactDirectory, repository }: ArtifactKey,
  version: string,
): string {
  return `version:${artifactDirectory}:${repository}:${version}`
}

export function fileEntryKey(key: ArtifactKey, version: string, name: string): string {
  return postingKey('file', key, `${version}/${name}`)
}

export function cleanupNeedsKey(key: ArtifactKey, version: string): string {
  return postingKey('cleanup', key, version)
}

export function postingKey(
  term: string,
  { artifactDirectory, repository }: ArtifactKey,
  detail = '',
): string {
  return `${term}:${artifactDirectory}:${repository}:${detail}`
}

export const CHECKSUM = 'sum:'

/** Returns the term for a SHA-1 or SHA-256: its first 48 bits, which give few false matches. */
export function checksumTerm(hex: string): string {
  return `${CHECKSUM}${hex.slice(0, 12)}`
}

/** The term for hosted versions that are archetypes. The posting's value is the description. */
export const ARCHETYPE_TERM = 'archetype'

export function classTerm(simpleName: string): string {
  return `class:${simpleName.toLowerCase()}`
}

/**
 * Returns the term for a dependency. Without `version`, it is the term for artifacts whose latest
 * version has the dependency.
 */
export function dependencyTerm(groupId: string, artifactId: string, version = ''): string {
  return `needs:${formatGav({ groupId, artifactId, version })}`
}

/**
 * Size of the first page read from each bucket, enough for most lookups. Later pages are larger.
 */
const FIRST_PAGE_ENTRIES = 8
const PAGE_GROWTH_FACTOR = 4
const PAGE_ENTRIES_MAX = 128

/** Yields the postings with this key prefix in key order, starting after `after`. */
export async function* scanPostings(
  space: MapSpace,
  prefix: string,
  after?: string,
  buckets = BUCKETS,
): Stream<Posting> {
  const cursors = buckets.map((bucket): Cursor => {
    return { bucket, buffered: [], after, limit: FIRST_PAGE_ENTRIES, isLast: false }
  })
  for (;;) {
    const empty = cursors.filter(({ buffered, isLast }) => buffered.length === 0 && !isLast)
    const reads = await Promise.all(empty.map((cursor) => readNextPage(space, prefix, cursor)))
    for (const read of reads) {
      if (!read.ok) return yield read
    }
    const entry = takeLowest(cursors)
    if (entry === undefined) return
    const [artifactDirectory = '', repository = '', detail = ''] = entry.sortKey
      .split(':')
      .slice(-3)
    yield ok({ artifactDirectory, repository, detail, value: text(entry.value) })
  }
}

/** The scan position in one bucket. `buffered` has the unread entries, in descending order. */
type Cursor = {
  readonly bucket: string
  buffered: Entry[]
  after: string | undefined
  limit: number
  isLast: boolean
}

async function readNextPage(
  space: MapSpace,
  prefix: string,
  cursor: Cursor,
): Promise<Result<void, Refusal>> {
  const { bucket, after, limit } = cursor
  cursor.limit = Math.min(PAGE_GROWTH_FACTOR * limit, PAGE_ENTRIES_MAX)
  const page = await space.scan(bucket, prefix, after === undefined ? { limit } : { after, limit })
  if (!page.ok) return err(storeRefusal(page.error))
  cursor.buffered = page.value.entries.toReversed()
  cursor.after = page.value.next
  cursor.isLast = page.value.next === undefined
  return ok(undefined)
}

function takeLowest(cursors: readonly Cursor[]): Entry | undefined {
  let lowest: { cursor: Cursor; sortKey: string } | undefined
  for (const cursor of cursors) {
    const sortKey = cursor.buffered.at(-1)?.sortKey
    if (sortKey === undefined) continue
    if (lowest === undefined || sortKey < lowest.sortKey) lowest = { cursor, sortKey }
  }
  return lowest?.cursor.buffered.pop()
}
