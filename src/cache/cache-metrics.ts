import type { CacheReport } from './control/administration.ts'
import { wholeCacheOf } from './partitions.ts'

type Labels = { readonly cache: string }

type CounterField = 'hits' | 'misses' | 'evictions'
type GaugeField = 'entries' | 'sizeBytes' | 'fillRatio'

/** The metrics API of a slice context. */
export type Metrics = {
  counter(name: string, help: string): (labels: Labels, by: number) => void
  gauge(name: string, help: string): (value: number, labels: Labels) => void
}

/** Reports the caches for which this process is the primary to the node's `/metrics`. */
export class CacheMetrics {
  readonly #counters: readonly (readonly [CounterField, ReturnType<Metrics['counter']>])[]
  readonly #gauges: readonly (readonly [GaugeField, ReturnType<Metrics['gauge']>])[]
  /** Values of the `cache` label that are in use. */
  readonly #labels = new Set<string>()
  readonly #previousReports = new Map<string, CacheReport>()

  constructor(metrics: Metrics) {
    this.#counters = [
      ['hits', metrics.counter('cache_hits_total', 'Cache hits.')],
      ['misses', metrics.counter('cache_misses_total', 'Cache misses.')],
      ['evictions', metrics.counter('cache_evictions_total', 'Entries evicted to free memory.')],
    ]
    this.#gauges = [
      ['entries', metrics.gauge('cache_entries', 'Number of entries in a cache.')],
      ['sizeBytes', metrics.gauge('cache_bytes', 'Memory used by all entries in a cache.')],
      ['fillRatio', metrics.gauge('cache_fill_ratio', FILL_HELP)],
    ]
  }

  /** Updates the metrics. Call it regularly with the reports of all caches. */
  update(reports: readonly CacheReport[]): void {
    const sums = new Map([...this.#labels].map((cache) => [cache, EMPTY]))
    for (const report of reports) {
      const cache = this.#assignLabel(wholeCacheOf(report.name))
      this.#updateCounters(report, cache)
      const { entries, sizeBytes, fillRatio } = sums.get(cache) ?? EMPTY
      sums.set(cache, {
        entries: entries + report.entries,
        sizeBytes: sizeBytes + report.sizeBytes,
        fillRatio: Math.max(fillRatio, report.fillRatio),
      })
    }
    for (const [cache, sum] of sums) {
      for (const [key, set] of this.#gauges) set(sum[key], { cache })
    }
  }

  /** Adds the increase since the previous report to the counters with the given label. */
  #updateCounters(report: CacheReport, label: string): void {
    const previous = this.#previousReports.get(report.name)
    this.#previousReports.set(report.name, report)
    for (const [key, add] of this.#counters) {
      const current = report[key]
      const last = previous?.[key] ?? 0
      // A count that has decreased was reset, so all of its current value is new.
      add({ cache: label }, current < last ? current : current - last)
    }
  }

  /** Returns a cache's label: its name, or `OVERFLOW_LABEL` if too many labels are in use. */
  #assignLabel(name: string): string {
    const hasOwnLabel = this.#labels.has(name) || this.#labels.size < LABELED_CACHES_MAX
    const label = hasOwnLabel ? name : OVERFLOW_LABEL
    this.#labels.add(label)
    return label
  }
}

const EMPTY = { entries: 0, sizeBytes: 0, fillRatio: 0 }

const FILL_HELP = 'How full a cache without eviction is. At 1, it refuses writes.'

/**
 * Maximum number of caches with their own label. A node accepts 1,000 series from a slice, and each
 * cache has six.
 */
const LABELED_CACHES_MAX = 165
/** Label shared by all caches beyond that limit. */
const OVERFLOW_LABEL = 'others'
