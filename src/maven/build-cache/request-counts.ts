import type { MapSpace } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { scanAll } from '../../base/scan.ts'
import type { Metrics } from '../../slice/index.ts'
import { type Refusal, storeRefusal } from '../model/refusal.ts'
import { JsonEntry } from '../store/json-entry.ts'
import type { ArtifactStore } from '../store/store.ts'

export type CacheRequestOutcome = 'hit' | 'miss' | 'stored' | 'discarded'

type Counts = Readonly<Record<CacheRequestOutcome, number>>

const NONE: Counts = { hit: 0, miss: 0, stored: 0, discarded: 0 }

/**
 * Partition key of the counts of all caches. It cannot collide with entry shards, whose keys
 * contain a slash.
 */
const COUNTS = 'counts'

/**
 * Counts build cache requests by outcome: per node in the metrics, and cluster-wide in the map. A
 * cache's counts are kept until the cache is removed and its last entry is deleted.
 */
export class RequestCounts {
  readonly #store: ArtifactStore
  readonly #space: MapSpace
  readonly #countMetric: (labels: { repository: string; outcome: CacheRequestOutcome }) => void
  readonly #unwritten = new Map<string, Counts>()
  #flushing: Promise<void> | undefined

  constructor(store: ArtifactStore, space: MapSpace, metrics: Metrics) {
    this.#store = store
    this.#space = space
    this.#countMetric = metrics.counter(
      'aether_build_cache_requests_total',
      'Build cache requests by outcome: hit or miss for downloads, stored or discarded for uploads.',
      ['repository', 'outcome'],
    )
  }

  get hasUnwritten(): boolean {
    return this.#unwritten.size > 0
  }

  count(cache: string, outcome: CacheRequestOutcome): void {
    this.#countMetric({ repository: cache, outcome })
    this.#add(cache, { ...NONE, [outcome]: 1 })
  }

  /** Makes `caches` list this cache after the next `flush`, even if it has had no requests. */
  register(cache: string): void {
    this.#add(cache, NONE)
  }

  async flush(): Promise<void> {
    this.#flushing = this.#write()
    try {
      await this.#flushing
    } finally {
      this.#flushing = undefined
    }
  }

  /** Returns the cluster-wide counts. The counts of other nodes lag by a few seconds. */
  async read(cache: string): Promise<Result<Counts, Refusal>> {
    // Wait for a running flush, because its counts are neither in memory nor in the map.
    if (this.#flushing !== undefined) await this.#flushing
    const unwritten = this.#unwritten.get(cache) ?? NONE
    const written = await this.#entry(cache).read()
    return written.ok ? ok(sum(written.value ?? NONE, unwritten)) : written
  }

  /** Returns the names of the caches that have stored counts, including removed caches. */
  async caches(): Promise<Result<readonly string[], Refusal>> {
    const all = await scanAll(this.#space, COUNTS)
    return all.ok ? ok(all.value.map(({ sortKey }) => sortKey)) : err(storeRefusal(all.error))
  }

  async forget(cache: string): Promise<void> {
    await this.#store.write(this.#space, COUNTS, [{ kind: 'delete', sortKey: cache }])
  }

  async #write(): Promise<void> {
    for (const cache of [...this.#unwritten.keys()]) {
      const counts = this.#unwritten.get(cache) ?? NONE
      this.#unwritten.delete(cache)
      const written = await this.#entry(cache).update((before = NONE) => sum(before, counts))
      // Retry with the next flush, unless the counts may have been added already.
      if (!written.ok && written.error.kind !== 'outcome-unknown') this.#add(cache, counts)
    }
  }

  #add(cache: string, counts: Counts): void {
    this.#unwritten.set(cache, sum(this.#unwritten.get(cache) ?? NONE, counts))
  }

  #entry(cache: string): JsonEntry<Counts> {
    return new JsonEntry(this.#store, this.#space, COUNTS, cache)
  }
}

function sum(a: Counts, b: Counts): Counts {
  return {
    hit: a.hit + b.hit,
    miss: a.miss + b.miss,
    stored: a.stored + b.stored,
    discarded: a.discarded + b.discarded,
  }
}
