import type { CacheReport } from './control/administration.ts'
import { wholeCacheOf } from './partitions.ts'

type Labels = { readonly cache: string }

type Counted = 'hits' | 'misses' | 'evictions'
type Measured = 'entries' | 'sizeBytes'

/** What a slice's context offers. */
export type Metrics = {
  counter(name: string, help: string): (labels: Labels, by: number) => void
  gauge(name: string, help: string): (value: number, labels: Labels) => void
}

/** The caches that this process leads, for the `/metrics` of its node. */
export class CacheMetrics {
  readonly #counters: readonly (readonly [Counted, ReturnType<Metrics['counter']>])[]
  readonly #gauges: readonly (readonly [Measured, ReturnType<Metrics['gauge']>])[]
  /** The labels in use. */
  readonly #labels = new Set<string>()
  readonly #before = new Map<string, CacheReport>()

  constructor(metrics: Metrics) {
    this.#counters = [
      ['hits', metrics.counter('cache_hits_total', 'Cache hits.')],
      ['misses', metrics.counter('cache_misses_total', 'Cache misses.')],
      ['evictions', metrics.counter('cache_evictions_total', 'Entries evicted to free memory.')],
    ]
    this.#gauges = [
      ['entries', metrics.gauge('cache_entries', 'Number of entries in a cache.')],
      ['sizeBytes', metrics.gauge('cache_bytes', 'Memory used by all entries in a cache.')],
    ]
  }

  /** Call it regularly, with all of them. */
  show(reports: readonly CacheReport[]): void {
    const sums = new Map([...this.#labels].map((cache) => [cache, { entries: 0, sizeBytes: 0 }]))
    for (const report of reports) {
      const cache = this.#labelOf(wholeCacheOf(report.name))
      const before = this.#before.get(report.name)
      this.#before.set(report.name, report)
      for (const [key, add] of this.#counters) {
        const [now, last] = [report[key], before?.[key] ?? 0]
        // With other settings a cache counts from zero.
        add({ cache }, now < last ? now : now - last)
      }
      const { entries = 0, sizeBytes = 0 } = sums.get(cache) ?? {}
      sums.set(cache, {
        entries: entries + report.entries,
        sizeBytes: sizeBytes + report.sizeBytes,
      })
    }
    for (const [cache, sum] of sums) for (const [key, set] of this.#gauges) set(sum[key], { cache })
  }

  #labelOf(name: string): string {
    const label = this.#labels.has(name) || this.#labels.size < CACHES_SHOWN ? name : OTHERS
    this.#labels.add(label)
    return label
  }
}

/** The node takes 1,000 values from a slice, and each cache has five. */
const CACHES_SHOWN = 199
/** All further ones together. */
const OTHERS = 'others'
