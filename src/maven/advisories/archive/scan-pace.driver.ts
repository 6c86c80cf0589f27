/** Has the scans of a node give way to its requests, with which they share one thread. */
import { setImmediate, setTimeout } from 'node:timers/promises'

/** After so much work, the scans stop for a moment to see whether the node has anything else to do. */
const WORK_MS = 20
const PROBE_MS = 2

/** An idle node works for less than this share of a probe, and one that serves a build for more. */
const BUSY_SHARE = 0.15

/** On a busy node, the scans get a tenth of the time. */
const REST_MS = 9 * WORK_MS

/** A scan of this size ends within one spell of work, and the indexer pauses between such scans. */
const SHORT_SCAN_BYTES = 1_024 * 1_024

export class ScanPace {
  #workingSinceMs = 0
  #wasBusy = false
  /** All scans rest together, or each would take the other for a request. */
  #resting: Promise<void> | undefined

  pause(unpackedBytes: number): Promise<void> {
    if (unpackedBytes < SHORT_SCAN_BYTES) return setImmediate()
    if (performance.now() - this.#workingSinceMs > WORK_MS) this.#resting ??= this.#rest()
    return this.#resting ?? setImmediate()
  }

  async #rest(): Promise<void> {
    // The first probe may see only what the scans themselves have left to do.
    const seemsBusy = this.#wasBusy || ((await isBusyFor(PROBE_MS)) && (await isBusyFor(PROBE_MS)))
    // A short probe misses a deploy that waits for the disk, so only a quiet rest ends the resting.
    this.#wasBusy = seemsBusy && (await isBusyFor(REST_MS))
    this.#workingSinceMs = performance.now()
    this.#resting = undefined
  }
}

async function isBusyFor(ms: number): Promise<boolean> {
  const before = performance.eventLoopUtilization()
  await setTimeout(ms)
  return performance.eventLoopUtilization(before).utilization > BUSY_SHARE
}
