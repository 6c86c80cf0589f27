/**
 * Stores build cache entries in the map. A cache has `SHARDS` partition keys, each with these sort
 * keys:
 *
 *     entry:<key>           the entry's files and its last use time
 *     body:<key>/<file>     the content of a small file; larger files are blobs
 *     used:<time>:<key>     index of the entries by last use
 *     usage                 the count and total size of the shard's entries
 *
 * All keys of an entry change in one write, so the totals and the index are consistent after a
 * crash.
 */
import { crc32 } from 'node:zlib'
import { text, utf8 } from '../../base/bytes.ts'
import type { BlobReference, Digest } from '../../base/ids.ts'
import {
  type Condition,
  type MapOperation,
  type MapSpace,
  OPERATIONS_MAX,
} from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { retryOnConflict } from '../../base/retry-on-conflict.ts'
import { scanPages } from '../../base/scan.ts'
import { FILE_CONTENDED, type Refusal, refusal, storeRefusal } from '../model/refusal.ts'
import type { Source } from '../store/content.ts'
import type { ArtifactStore } from '../store/store.ts'
import type { Content } from '../write/deploy/request-body.ts'
import type { EntryPath } from './entry-path.ts'

export type CachedFile = {
  readonly name: string
  readonly sizeBytes: number
  readonly sha256: Digest
  /** Absent for a small file, whose bytes are in the map. */
  readonly reference?: BlobReference | undefined
}

export type CacheEntry = { readonly usedMs: number; readonly files: readonly CachedFile[] }

export type EntryId = { readonly cache: string; readonly key: string }

export type UsedEntry = EntryId & { readonly usedMs: number }

export type Usage = { readonly entries: number; readonly bytes: number }

/**
 * Shards per cache. With fewer, more uploads would conflict on a shard's `usage` key. With more,
 * reading a cache's size would take more reads.
 */
const SHARDS = 16

/**
 * Files per entry. Removing an entry must fit in one write: an operation for each small file, plus
 * three for the record, the index key and the usage.
 */
const FILES_MAX = OPERATIONS_MAX - 3

const USAGE_KEY = 'usage'
const USED = 'used:'
const TIME_DIGITS = 15

/** Page size for index scans. An eviction holds one page of every shard in memory. */
const USED_PAGE = { limit: 200 }

const EMPTY: Usage = { entries: 0, bytes: 0 }

/** A change to an entry. An undefined `after` removes the entry, and `body` stores a small file. */
type Change = { readonly after: CacheEntry | undefined; readonly body?: MapOperation | undefined }

export class EntryStore {
  readonly #store: ArtifactStore
  readonly #space: MapSpace

  constructor(store: ArtifactStore, space: MapSpace) {
    this.#store = store
    this.#space = space
  }

  async entry(id: EntryId): Promise<Result<CacheEntry | undefined, Refusal>> {
    const found = await this.#read<CacheEntry>(shardOf(id), entryKey(id))
    return found.ok ? ok(found.value.value) : found
  }

  /** Returns the source of a file's content, or undefined if the entry has since been evicted. */
  async source(id: EntryId, file: CachedFile): Promise<Result<Source | undefined, Refusal>> {
    if (file.reference !== undefined) return ok({ kind: 'blob', digest: file.sha256 })
    const found = await this.#space.get(shardOf(id), bodyKey(id, file.name))
    if (!found.ok) return err(storeRefusal(found.error))
    return ok(found.value && { kind: 'inline', bytes: found.value.value })
  }

  /**
   * Adds or replaces a file, provided that the entry has all `requiredFiles`. Takes ownership of
   * the file's blob reference.
   */
  async put(
    cache: string,
    { key, file: name, mainFile }: EntryPath,
    { sizeBytes, sums, source, reference }: Content,
    requiredFiles: ReadonlySet<string>,
  ): Promise<Result<void, Refusal>> {
    const id = { cache, key }
    const file = { name, sizeBytes, sha256: sums.sha256, reference }
    const body =
      source.kind === 'inline'
        ? ({ kind: 'put', sortKey: bodyKey(id, name), value: source.bytes } as const)
        : undefined
    const changed = await this.#change(id, (before) => {
      const files = before?.files ?? []
      // If the content changes, the main file is stale. Drop it, so that the entry is a miss until
      // a new main file is uploaded.
      const isContentChanged = files.some(
        (each) => each.name === name && each.sha256 !== file.sha256,
      )
      const replaced = isContentChanged ? [name, mainFile] : [name]
      const others = files.filter((each) => !replaced.includes(each.name))
      const hasRequiredFiles = [...requiredFiles].every((needed) =>
        others.some((each) => each.name === needed),
      )
      if (!hasRequiredFiles || others.length >= FILES_MAX) return undefined
      return { after: { usedMs: this.#store.nowMs(), files: [...others, file] }, body }
    })
    if (changed.ok && changed.value) return ok(undefined)
    // If the write was applied after all, the entry is left without its blob. It is then a miss,
    // and is removed when it is requested.
    await this.#release([file])
    return changed.ok ? err(INCOMPLETE) : changed
  }

  /** Records that a build has used the entry. */
  async touch(id: EntryId, usedMs: number): Promise<Result<boolean, Refusal>> {
    return this.#change(id, (before) =>
      before && before.usedMs < usedMs ? { after: { ...before, usedMs } } : undefined,
    )
  }

  /** Removes the whole entry if it satisfies `shouldRemove`, and reports whether it was removed. */
  async remove(
    id: EntryId,
    shouldRemove: (entry: CacheEntry) => boolean = () => true,
  ): Promise<Result<boolean, Refusal>> {
    return this.#change(id, (before) =>
      before && shouldRemove(before) ? { after: undefined } : undefined,
    )
  }

  async usage(cache: string): Promise<Result<Usage, Refusal>> {
    const reads = shardsOf(cache).map((shard) => this.#read<Usage>(shard, USAGE_KEY))
    let [entries, bytes] = [0, 0]
    for (const read of await Promise.all(reads)) {
      if (!read.ok) return read
      entries += read.value.value?.entries ?? 0
      bytes += read.value.value?.bytes ?? 0
    }
    return ok({ entries, bytes })
  }

  /**
   * Yields the entries of these caches, least recently used first. After a read error, it skips the
   * rest of that shard.
   */
  async *leastRecentlyUsed(caches: readonly string[]): AsyncGenerator<UsedEntry, void, void> {
    // Merge the shards, each of which is already sorted. `heads` has the next entry of each shard.
    const heads: { entry: UsedEntry; rest: AsyncGenerator<UsedEntry, void, void> }[] = []
    const advance = async (rest: AsyncGenerator<UsedEntry, void, void>) => {
      const next = await rest.next()
      if (!next.done) heads.push({ entry: next.value, rest })
    }
    const shards = caches.flatMap((cache) =>
      shardsOf(cache).map((shard) => this.#scanUseIndex(cache, shard)),
    )
    await Promise.all(shards.map(advance))
    for (;;) {
      heads.sort((a, b) => b.entry.usedMs - a.entry.usedMs)
      const oldest = heads.pop()
      if (oldest === undefined) return
      yield oldest.entry
      await advance(oldest.rest)
    }
  }

  async *#scanUseIndex(cache: string, shard: string): AsyncGenerator<UsedEntry, void, void> {
    for await (const page of scanPages(this.#space, shard, USED, USED_PAGE)) {
      if (!page.ok) continue
      for (const { sortKey } of page.value) yield { cache, ...parseUsedKey(sortKey) }
    }
  }

  /**
   * Applies the change that `decide` returns, and releases the blobs of removed files. Returns
   * false if `decide` returns no change.
   */
  #change(
    id: EntryId,
    decide: (before: CacheEntry | undefined) => Change | undefined,
  ): Promise<Result<boolean, Refusal>> {
    const shard = shardOf(id)
    return retryOnConflict(FILE_CONTENDED, async () => {
      const [entry, usage] = await Promise.all([
        this.#read<CacheEntry>(shard, entryKey(id)),
        this.#read<Usage>(shard, USAGE_KEY),
      ])
      if (!entry.ok) return entry
      if (!usage.ok) return usage
      const before = entry.value.value
      const change = decide(before)
      if (change === undefined) return ok(false)
      const { after, body } = change
      const removedFiles = before?.files.filter((file) => !after?.files.includes(file)) ?? []
      const written = await this.#store.write(this.#space, shard, [
        ...entryOperations(id, entry.value, after),
        ...usageOperations(usage.value, before, after),
        ...bodyOperations(id, removedFiles, body),
      ])
      if (!written.ok && written.error.kind === 'conflict') return 'conflict'
      // Also release if the outcome is unknown: a record without its blob is only a miss, but a
      // blob without its record would leak permanently.
      if (written.ok || written.error.kind === 'outcome-unknown') await this.#release(removedFiles)
      return written.ok ? ok(true) : err(storeRefusal(written.error))
    })
  }

  async #read<T>(shard: string, sortKey: string): Promise<Result<Versioned<T>, Refusal>> {
    const found = await this.#space.get(shard, sortKey)
    if (!found.ok) return err(storeRefusal(found.error))
    const value = found.value && (JSON.parse(text(found.value.value)) as T)
    return ok({ value, condition: found.value?.version ?? 'absent' })
  }

  async #release(files: readonly CachedFile[]): Promise<void> {
    for (const { sha256, reference } of files) {
      if (reference !== undefined) await this.#store.blobs.release(sha256, reference)
    }
  }
}

export function bytesOfEntry(entry: CacheEntry | undefined): number {
  return entry?.files.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0) ?? 0
}

type Versioned<T> = { readonly value: T | undefined; readonly condition: Condition }

const INCOMPLETE = refusal(
  'invalid',
  'This upload refers to a file that is not in the cache entry, ' +
    `or the entry already has ${FILES_MAX} files.`,
)

function entryOperations(
  id: EntryId,
  { value: before, condition }: Versioned<CacheEntry>,
  after: CacheEntry | undefined,
): MapOperation[] {
  const sortKey = entryKey(id)
  const operations: MapOperation[] = [
    after === undefined
      ? { kind: 'delete', sortKey, condition }
      : { kind: 'put', sortKey, value: utf8(JSON.stringify(after)), condition },
  ]
  if (before?.usedMs === after?.usedMs) return operations
  if (before) operations.push({ kind: 'delete', sortKey: usedKey(id, before) })
  if (after) operations.push({ kind: 'put', sortKey: usedKey(id, after), value: new Uint8Array() })
  return operations
}

function usageOperations(
  { value: usage = EMPTY, condition }: Versioned<Usage>,
  before: CacheEntry | undefined,
  after: CacheEntry | undefined,
): MapOperation[] {
  let { entries } = usage
  if (before !== undefined) entries -= 1
  if (after !== undefined) entries += 1
  const bytes = usage.bytes + bytesOfEntry(after) - bytesOfEntry(before)
  if (entries === usage.entries && bytes === usage.bytes) return []
  if (entries === 0) return [{ kind: 'delete', sortKey: USAGE_KEY, condition }]
  const value = utf8(JSON.stringify({ entries, bytes }))
  return [{ kind: 'put', sortKey: USAGE_KEY, value, condition }]
}

function bodyOperations(
  id: EntryId,
  removedFiles: readonly CachedFile[],
  body: MapOperation | undefined,
): MapOperation[] {
  const deletes = removedFiles
    .filter(({ reference }) => reference === undefined)
    .map(({ name }) => ({ kind: 'delete', sortKey: bodyKey(id, name) }) as const)
  if (body === undefined) return deletes
  return [...deletes.filter(({ sortKey }) => sortKey !== body.sortKey), body]
}

function shardsOf(cache: string): string[] {
  return Array.from({ length: SHARDS }, (_, shard) => `${cache}/${shard}`)
}

function shardOf({ cache, key }: EntryId): string {
  return `${cache}/${crc32(utf8(key)) % SHARDS}`
}

function entryKey({ key }: EntryId): string {
  return `entry:${key}`
}

function bodyKey({ key }: EntryId, file: string): string {
  return `body:${key}/${file}`
}

function usedKey({ key }: EntryId, { usedMs }: CacheEntry): string {
  const time = String(Math.floor(usedMs)).padStart(TIME_DIGITS, '0')
  return `${USED}${time}:${key}`
}

function parseUsedKey(sortKey: string): Pick<UsedEntry, 'key' | 'usedMs'> {
  const timeEnd = USED.length + TIME_DIGITS
  const time = sortKey.slice(USED.length, timeEnd)
  return { key: sortKey.slice(timeEnd + ':'.length), usedMs: Number(time) }
}
