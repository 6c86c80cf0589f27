import { Counter, Histogram, type Registry } from 'prom-client'
import type { Cluster } from '../../cluster/cluster.driver.ts'
import type { ReadMeter } from '../../storage/reads.disk.ts'

/** Registers the disk read histogram, and returns a function that records one read. */
export function readMeter(registry: Registry): ReadMeter {
  const reads = new Histogram({
    name: 'aether_disk_read_duration_seconds',
    help:
      'Duration of the reads in the data directory that may have missed the page cache, by thread. ' +
      'A read on the thread `main` delays all other requests, and a read in the `pool` does not.',
    labelNames: ['thread'],
    buckets: [0.000_3, 0.001, 0.003, 0.01, 0.03, 0.1, 0.3, 1, 10],
    registers: [registry],
  })
  const byThread = { main: reads.labels('main'), pool: reads.labels('pool') }
  return (thread, durationMs) => byThread[thread].observe(durationMs / 1_000)
}

/** Registers the hits and misses of the memory cache. */
export function registerCacheMetrics(registry: Registry, cache: Cluster['cache']): void {
  new Counter({
    name: 'aether_memory_cache_reads_total',
    help: "Reads of a file's content, by result: a `hit` in the memory cache, or a `miss`.",
    labelNames: ['result'],
    registers: [registry],
    collect() {
      this.reset()
      this.inc({ result: 'hit' }, cache.hitCount)
      this.inc({ result: 'miss' }, cache.missCount)
    },
  })
}
