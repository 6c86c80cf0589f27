/**
 * The search index, in the space `search`. It is derived from the records, and no backup has it.
 * All entries about one artifact share a partition key, its *bucket*, so that they are written
 * together; a lookup reads all buckets.
 *
 *     head:<artifact>:<repository>               who writes, and the terms of the latest version
 *     version:<artifact>:<repository>:<version>  what was indexed of a version
 *     classes:<artifact>:<repository>            its classes, each with its highest version
 *     cleanup:<artifact>:<repository>:<version>  what a version needs; see `needs-cache.ts`
 *     catalog:<shard>                            one line for each artifact of the shard
 *     <term>:<artifact>:<repository>:<detail>    a posting; the detail is a version or a class
 *
 * No path and no name of a repository contains a colon. A posting may outlive its file, so readers
 * check what they find against the records.
 */
import { crc32 } from 'node:zlib'
import { text, utf8 } from '../../base/bytes.ts'
import type { MapSpace } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { type Refusal, storeRefusal } from '../model/refusal.ts'
import type { ArtifactKey } from '../store/partition-key.ts'
import type { Entry } from '../store/store.ts'
import type { Stream } from '../store/walk.ts'

export const SEARCH_SPACE = 'search'

/** Enough to spread the index over the nodes of a cluster, and few to read for a lookup. */
export const BUCKETS = Array.from({ length: 16 }, (_, bucket) => String(bucket))

/** A shard is one value, with room for a thousand artifacts. */
const SHARDS_PER_BUCKET = 32

export type Posting = ArtifactKey & {
  readonly detail: string
  readonly value: string
}

/** What an artifact is found by, and the value of that posting. */
export type Term = readonly [term: string, value: string]

export function bucketOf(artifactDirectory: string): string {
  return String(crc32(utf8(artifactDirectory)) % BUCKETS.length)
}

export function shardKey(artifactDirectory: string): string {
  return `${CATALOG}${Math.floor(crc32(utf8(artifactDirectory)) / BUCKETS.length) % SHARDS_PER_BUCKET}`
}

export const CATALOG = 'catalog:'

/** Each index has a head of its own for an artifact. */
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

/** 48 bits of a SHA-1 or SHA-256 leave a reader few files to rule out. */
export function checksumTerm(hex: string): string {
  return `sum:${hex.slice(0, 12)}`
}

/** The term of hosted versions that are archetypes. Its value is their description. */
export const ARCHETYPE_TERM = 'archetype'

export function classTerm(simpleName: string): string {
  return `class:${simpleName.toLowerCase()}`
}

/** Without a version: the term of an artifact whose latest version has the dependency. */
export function dependencyTerm(groupId: string, artifactId: string, version = ''): string {
  return `needs:${groupId}:${artifactId}:${version}`
}

/** Read from each bucket at a time. Most lookups end within the first page; later ones grow. */
const FIRST_PAGE_ENTRIES = 8
const PAGE_ENTRIES_MAX = 128

/** The postings of all buckets whose key begins with `prefix` and follows `after`, ascending. */
export async function* postingsOf(
  space: MapSpace,
  prefix: string,
  after?: string,
): Stream<Posting> {
  const cursors = BUCKETS.map((bucket): Cursor => {
    return { bucket, left: [], after, limit: FIRST_PAGE_ENTRIES, isLast: false }
  })
  for (;;) {
    const empty = cursors.filter(({ left, isLast }) => left.length === 0 && !isLast)
    for (const read of await Promise.all(empty.map((it) => advance(space, prefix, it)))) {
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

/** `left` is descending. */
type Cursor = {
  readonly bucket: string
  left: Entry[]
  after: string | undefined
  limit: number
  isLast: boolean
}

async function advance(
  space: MapSpace,
  prefix: string,
  cursor: Cursor,
): Promise<Result<void, Refusal>> {
  const { bucket, after, limit } = cursor
  cursor.limit = Math.min(4 * limit, PAGE_ENTRIES_MAX)
  const page = await space.scan(bucket, prefix, after === undefined ? { limit } : { after, limit })
  if (!page.ok) return err(storeRefusal(page.error))
  cursor.left = page.value.entries.toReversed()
  cursor.after = page.value.next
  cursor.isLast = page.value.next === undefined
  return ok(undefined)
}

function takeLowest(cursors: readonly Cursor[]): Entry | undefined {
  let lowest: { cursor: Cursor; sortKey: string } | undefined
  for (const cursor of cursors) {
    const sortKey = cursor.left.at(-1)?.sortKey
    if (sortKey === undefined) continue
    if (lowest === undefined || sortKey < lowest.sortKey) lowest = { cursor, sortKey }
  }
  return lowest?.cursor.left.pop()
}
