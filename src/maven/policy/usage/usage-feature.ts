import type { Jobs } from '../../../base/jobs.ts'
import { err } from '../../../base/result.ts'
import type { DownloadCounter } from './download-counter.ts'

type Parts = { readonly counter: DownloadCounter; readonly jobs: Jobs }

/**
 * Flush interval. Counts up to this age are lost in a crash, and are not visible on other nodes.
 */
const FLUSH_INTERVAL_MS = 10_000

const NOT_WRITTEN = err({ reason: 'the disk is full, or too few nodes are responding' })

/** Flushes the download counts periodically and at shutdown. */
export function usageFeature({ counter, jobs }: Parts) {
  const job = jobs.add({
    name: 'download-counts',
    intervalMs: FLUSH_INTERVAL_MS,
    run: async () => ((await counter.flush()) ? undefined : NOT_WRITTEN),
    failure: 'download counts could not be saved; will retry',
    backOff: { firstMs: FLUSH_INTERVAL_MS, maxMs: 3 * FLUSH_INTERVAL_MS },
  })
  return { open: () => job.start(), close: () => counter.flush() }
}
