import type { MapSpace } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { scanAll } from '../../base/scan.ts'
import type { Metrics } from '../../slice/index.ts'
import { type Refusal, storeRefusal } from '../model/refusal.ts'
import { JsonEntry } from '../store/json-entry.ts'
import type { ArtifactStore } from '../store/store.ts'

export type Outcome = 'hit' | 'miss' | 'stored' | 'discarded'

type Counts = Readonly<Record<Outcome, number>>

const NONE: Counts = { hit: 0, miss: 0, stored: 0, discarded: 0 }

/** The partition key with the counts of each cache. The keys of entries all have a slash. */
const COUNTS = 'counts'

/**
 * What became of the requests to each build cache: on this node for the metrics, and added up for
 * all nodes in the map. A cache keeps its counts until it was removed and its last entry is gone.
 */
export class RequestCounts {
  readonly #store: ArtifactStore
  readonly #space: MapSpace
  readonly #countMetric: (labels: { repository: string; outcome: Outcome }) => void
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

  count(cache: string, outcome: Outcome): void {
    this.#countMetric({ repository: cache, outcome })
    this.#add(cache, { ...NONE, [outcome]: 1 })
  }

  /** Has the cache listed by `caches` after the next `flush`, even if nothing was counted. */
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

  /** Of all nodes. Those of other nodes are some seconds old. */
  async read(cache: string): Promise<Result<Counts, Refusal>> {
    // Counts that are being written are neither in memory nor in the map.
    if (this.#flushing !== undefined) await this.#flushing
    const unwritten = this.#unwritten.get(cache) ?? NONE
    const written = await this.#entry(cache).read()
    return written.ok ? ok(sum(written.value ?? NONE, unwritten)) : written
  }

  /** All caches that may have entries, the removed ones too. */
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
