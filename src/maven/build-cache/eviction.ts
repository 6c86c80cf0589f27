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
  readonly hosting: Pick<Hosting, 'freeSpace' | 'reclaim'> | undefined
  readonly metrics: Metrics
}

/** When an entry was last used is known to this precision, since each update is a write. */
const USE_PERIOD_MS = 60_000

/** Uses to be written down. More mean that the store is slow; these entries are used again. */
const USES_MAX = 10_000

/** Writes at a time; they share their syncs. */
const WRITES_AT_ONCE = 8

/** An eviction frees this share of a cache more than it must, as room for the next builds. */
const SPARE_SHARE = 0.1

/** What a small cache may take beyond its size: the uploads between two evictions. */
const OVERSHOOT_BYTES_MIN = 256 * 1_024 * 1_024

/** Keeps build caches within their size and off full disks. The least recently used entries go. */
export class Eviction {
  readonly #parts: EvictionParts
  readonly #countEvicted: (labels: { repository: string }) => void
  readonly #uses = new Map<string, UsedEntry>()
  /** As of the last `poll`, for all caches that may have entries. Undefined before the first. */
  #usedBytes: ReadonlyMap<string, number> | undefined
  #isDiskShort = false

  constructor(parts: EvictionParts) {
    this.#parts = parts
    this.#countEvicted = parts.metrics.counter(
      'aether_build_cache_evictions_total',
      'Build cache entries that this node has evicted to free space.',
      ['repository'],
    )
  }

  /** As of the last `poll`, so that nothing waits for other nodes. */
  usedBytes(cache: string): number | undefined {
    return this.#usedBytes?.get(cache)
  }

  /** False while disks are short, or the eviction is far behind, as during a long backup. */
  hasRoom({ name, size }: CacheRepository): boolean {
    const overshootBytes = Math.max(size * SPARE_SHARE, OVERSHOOT_BYTES_MIN)
    return !this.#isDiskShort && (this.usedBytes(name) ?? 0) <= size + overshootBytes
  }

  /** A build got the entry. Cheap: the next `poll` writes it down. */
  use({ cache, key }: EntryId, entry: CacheEntry): void {
    const usedMs = this.#parts.clock.nowMs()
    if (usedMs - entry.usedMs < USE_PERIOD_MS || this.#uses.size >= USES_MAX) return
    this.#uses.set(`${cache}/${key}`, { cache, key, usedMs })
  }

  /** Call it every few seconds. One node of a cluster evicts; without caches it reads nothing. */
  async poll(signal: AbortSignal): Promise<Result<void, Refusal>> {
    const { entries, counts, repositories, hosting } = this.#parts
    const configured = repositories.caches
    if (configured.size === 0 && this.#usedBytes?.size === 0 && !counts.hasUnwritten) {
      return ok(undefined)
    }
    this.#isDiskShort = hosting !== undefined && bytesToFree(await hosting.freeSpace()) > 0
    await Promise.all([counts.flush(), this.#writeUses(signal)])
    const counted = await counts.caches()
    if (!counted.ok) return counted
    const isEvictor = (await hosting?.reclaim?.isAllowed()) ?? true
    const usedBytes = new Map<string, number>()
    for (const name of new Set([...configured.keys(), ...counted.value])) {
      const usage = await entries.usage(name)
      if (!usage.ok) return usage
      usedBytes.set(name, usage.value.bytes)
    }
    this.#usedBytes = usedBytes
    if (!isEvictor) return ok(undefined)
    for (const [name, bytes] of usedBytes) {
      const size = repositories.caches.get(name)?.size
      if (size === undefined) await this.#dropRemoved(name, signal)
      else if (bytes > size) {
        await this.#evict([name], bytes - size * (1 - SPARE_SHARE), () => signal.aborted)
      }
    }
    return ok(undefined)
  }

  /** Evicts from all caches since disks are short, and resolves with the bytes that this frees. */
  async freeDisk(
    missingBytes: number,
    freesDisk: Reclaim['freesDisk'],
    isStopping: () => boolean,
  ): Promise<number> {
    const usedBytes = this.#usedBytes ?? new Map<string, number>()
    const names = new Set([...this.#parts.repositories.caches.keys(), ...usedBytes.keys()])
    const spareBytes = SPARE_SHARE * [...usedBytes.values()].reduce((a, b) => a + b, 0)
    return this.#evict([...names], missingBytes + spareBytes, isStopping, async ({ files }) => {
      let bytes = 0
      for (const { reference, sha256, sizeBytes } of files) {
        if (reference === undefined || (await freesDisk(sha256))) bytes += sizeBytes
      }
      return bytes > 0 ? bytes : undefined
    })
  }

  async #writeUses(signal: AbortSignal): Promise<void> {
    const uses = [...this.#uses.values()]
    this.#uses.clear()
    await concurrently(uses, WRITES_AT_ONCE, async (use) => {
      if (!signal.aborted) await this.#parts.entries.touch(use, use.usedMs)
    })
  }

  async #dropRemoved(name: string, signal: AbortSignal): Promise<void> {
    const { entries, counts, repositories } = this.#parts
    const isStopping = () => signal.aborted || repositories.caches.has(name)
    await this.#evict([name], Infinity, isStopping)
    const left = await entries.usage(name)
    if (left.ok && left.value.entries === 0 && !isStopping()) await counts.forget(name)
  }

  /** `gainOf` gives the bytes that an entry's removal frees, or undefined if it should stay. */
  async #evict(
    caches: readonly string[],
    wantedBytes: number,
    isStopping: () => boolean,
    gainOf = async (entry: CacheEntry): Promise<number | undefined> => bytesOfEntry(entry),
  ): Promise<number> {
    const { entries } = this.#parts
    const oldestFirst = entries.leastRecentlyUsed(caches)
    let freedBytes = 0
    const isDone = () => freedBytes >= wantedBytes || isStopping()
    const evictSome = async () => {
      while (!isDone()) {
        const { done, value: oldest } = await oldestFirst.next()
        if (done) return
        const found = await entries.entry(oldest)
        const gain = found.ok && found.value ? await gainOf(found.value) : undefined
        if (gain === undefined || isDone()) continue
        // Counted before the write, so that the concurrent ones do not evict too much.
        freedBytes += gain
        const removed = await entries.remove(oldest, ({ usedMs }) => usedMs <= oldest.usedMs)
        if (removed.ok && removed.value) this.#countEvicted({ repository: oldest.cache })
        else freedBytes -= gain
      }
    }
    await Promise.all(Array.from({ length: WRITES_AT_ONCE }, evictSome))
    return freedBytes
  }
}
