import { concurrently } from '../../base/concurrently.ts'
import { bytesToFree } from '../../base/disk-shortage.ts'
import { ok, type Result } from '../../base/result.ts'
import type { Hosting, Metrics, Reclaim } from '../../slice/index.ts'
import type { Refusal } from '../model/refusal.ts'
import type { CacheRepository, Repositories } from '../repositories/repository.ts'
import type { ArtifactStore } from '../store/store.ts'
import {
  bytesOfEntry,
  type CacheEntry,
  type EntryId,
  type EntryStore,
  type UsedEntry,
} from './entry-store.ts'
import type { RequestCounts } from './request-counts.ts'

export type EvictionParts = {
  readonly entries: EntryStore
  readonly counts: RequestCounts
  readonly repositories: Repositories
  readonly clock: Pick<ArtifactStore, 'nowMs'>
  readonly hosting: Pick<Hosting, 'freeSpace' | 'reclaim'>
  readonly metrics: Metrics
}

/** Precision of an entry's last use time. It is coarse because each update is a write. */
const USE_PRECISION_MS = 60_000

/**
 * Limit on buffered uses, reached only if the store is slow. Further uses are dropped, and are
 * recorded when their entries are used again.
 */
const PENDING_USES_MAX = 10_000

/** Number of concurrent writes, which share their disk syncs. */
const WRITE_CONCURRENCY = 8

/**
 * Fraction of a cache that an eviction frees beyond the minimum, to leave room for the next builds.
 */
const SPARE_FRACTION = 0.1

/**
 * A cache accepts uploads until it exceeds its size by this amount or by `SPARE_FRACTION`,
 * whichever is more. This allows for the uploads between two evictions.
 */
const OVERSHOOT_BYTES_MIN = 256 * 1_024 * 1_024

/** Evicts the least recently used entries when a cache exceeds its size or disk space is low. */
export class Eviction {
  readonly #parts: EvictionParts
  readonly #countEvicted: (labels: { repository: string }) => void
  readonly #pendingUses = new Map<string, UsedEntry>()
  /**
   * Size of each cache that may have entries, as of the last `poll`. Undefined before the first
   * poll.
   */
  #usedBytes: ReadonlyMap<string, number> | undefined
  #isDiskLow = false

  constructor(parts: EvictionParts) {
    this.#parts = parts
    this.#countEvicted = parts.metrics.counter(
      'aether_build_cache_evictions_total',
      'Build cache entries that this node has evicted to free space.',
      ['repository'],
    )
  }

  /** Returns the cache's size as of the last `poll`, without contacting other nodes. */
  usedBytes(cache: string): number | undefined {
    return this.#usedBytes?.get(cache)
  }

  /**
   * Reports whether the cache accepts uploads. It does not while disk space is low or eviction is
   * far behind, such as during a long backup.
   */
  hasRoom({ name, size }: CacheRepository): boolean {
    const overshootBytes = Math.max(size * SPARE_FRACTION, OVERSHOOT_BYTES_MIN)
    return !this.#isDiskLow && (this.usedBytes(name) ?? 0) <= size + overshootBytes
  }

  /** Notes a cache hit in memory. The next `poll` stores the new use time. */
  use({ cache, key }: EntryId, entry: CacheEntry): void {
    const usedMs = this.#parts.clock.nowMs()
    if (usedMs - entry.usedMs < USE_PRECISION_MS) return
    if (this.#pendingUses.size >= PENDING_USES_MAX) return
    this.#pendingUses.set(`${cache}/${key}`, { cache, key, usedMs })
  }

  /**
   * Stores buffered uses and counts, refreshes the sizes, and evicts. Call it every few seconds.
   * Only one node of a cluster evicts, and none during a backup. Once a poll has found no caches,
   * later polls read nothing until there is one.
   */
  async poll(signal: AbortSignal): Promise<Result<void, Refusal>> {
    const { entries, counts, repositories, hosting } = this.#parts
    const configured = repositories.caches
    const hasNoCaches = configured.size === 0 && this.#usedBytes?.size === 0
    if (hasNoCaches && !counts.hasUnwritten) return ok(undefined)
    this.#isDiskLow = bytesToFree(await hosting.freeSpace()) > 0
    await Promise.all([counts.flush(), this.#writeUses(signal)])
    const countedCaches = await counts.caches()
    if (!countedCaches.ok) return countedCaches
    const isEvictor = await hosting.reclaim.isAllowed()
    const usedBytes = new Map<string, number>()
    for (const name of new Set([...configured.keys(), ...countedCaches.value])) {
      const usage = await entries.usage(name)
      if (!usage.ok) return usage
      usedBytes.set(name, usage.value.bytes)
    }
    this.#usedBytes = usedBytes
    if (!isEvictor) return ok(undefined)
    for (const [name, bytes] of usedBytes) {
      const size = repositories.caches.get(name)?.size
      if (size === undefined) {
        await this.#purgeRemovedCache(name, signal)
      } else if (bytes > size) {
        const targetBytes = size * (1 - SPARE_FRACTION)
        await this.#evict([name], bytes - targetBytes, () => signal.aborted)
      }
    }
    return ok(undefined)
  }

  /** Evicts from all caches to relieve low disk space. Returns the number of bytes freed. */
  async freeDisk(
    missingBytes: number,
    freesDisk: Reclaim['freesDisk'],
    isStopping: () => boolean,
  ): Promise<number> {
    const usedBytes = this.#usedBytes ?? new Map<string, number>()
    const names = new Set([...this.#parts.repositories.caches.keys(), ...usedBytes.keys()])
    const spareBytes = SPARE_FRACTION * [...usedBytes.values()].reduce((a, b) => a + b, 0)
    const measureDiskGain = async ({ files }: CacheEntry): Promise<number | undefined> => {
      let bytes = 0
      for (const { reference, sha256, sizeBytes } of files) {
        if (reference === undefined || (await freesDisk(sha256))) bytes += sizeBytes
      }
      return bytes > 0 ? bytes : undefined
    }
    return this.#evict([...names], missingBytes + spareBytes, isStopping, measureDiskGain)
  }

  async #writeUses(signal: AbortSignal): Promise<void> {
    const uses = [...this.#pendingUses.values()]
    this.#pendingUses.clear()
    await concurrently(uses, WRITE_CONCURRENCY, async (use) => {
      if (!signal.aborted) await this.#parts.entries.touch(use, use.usedMs)
    })
  }

  async #purgeRemovedCache(name: string, signal: AbortSignal): Promise<void> {
    const { entries, counts, repositories } = this.#parts
    const isStopping = () => signal.aborted || repositories.caches.has(name)
    await this.#evict([name], Infinity, isStopping)
    const remaining = await entries.usage(name)
    if (remaining.ok && remaining.value.entries === 0 && !isStopping()) await counts.forget(name)
  }

  /**
   * Evicts the oldest entries until `wantedBytes` are freed. `measureGain` returns the bytes that
   * removing an entry frees, or undefined to keep the entry.
   */
  async #evict(
    caches: readonly string[],
    wantedBytes: number,
    isStopping: () => boolean,
    measureGain = async (entry: CacheEntry): Promise<number | undefined> => bytesOfEntry(entry),
  ): Promise<number> {
    const { entries } = this.#parts
    const oldestFirst = entries.leastRecentlyUsed(caches)
    let freedBytes = 0
    const isDone = () => freedBytes >= wantedBytes || isStopping()
    const runWorker = async () => {
      while (!isDone()) {
        const { done, value: oldest } = await oldestFirst.next()
        if (done) return
        const found = await entries.entry(oldest)
        const gainBytes = found.ok && found.value ? await measureGain(found.value) : undefined
        if (gainBytes === undefined || isDone()) continue
        // Count before the write, so that concurrent workers do not evict too much.
        freedBytes += gainBytes
        const removed = await entries.remove(oldest, ({ usedMs }) => usedMs <= oldest.usedMs)
        if (removed.ok && removed.value) this.#countEvicted({ repository: oldest.cache })
        else freedBytes -= gainBytes
      }
    }
    await Promise.all(Array.from({ length: WRITE_CONCURRENCY }, runWorker))
    return freedBytes
  }
}
