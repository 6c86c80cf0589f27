import { STALL_MS, STALL_WINDOW_MS, type Stalls } from '../../base/stalls.ts'

/** Measures this node's stalls from the gaps between its ticks. Sans-IO. */
export class StallMeter {
  /** The stalls within the last `STALL_WINDOW_MS`, oldest first. */
  #stalls: readonly { readonly endMs: number; readonly durationMs: number }[] = []
  #recent: Stalls | undefined
  #lastTickMs: number | undefined

  /**
   * A summary of the recent stalls; undefined if there are none. The same object is returned until
   * a stall is added or expires.
   */
  get recent(): Stalls | undefined {
    return this.#recent
  }

  /** Whether a stall has ended within `SHARED_STALL_MS` before the last tick. */
  get hasJustStalled(): boolean {
    const endMs = this.#stalls.at(-1)?.endMs
    return endMs !== undefined && (this.#lastTickMs ?? endMs) - endMs < SHARED_STALL_MS
  }

  /** On average, a stall begins halfway through the `restMs` that the node has chosen to wait. */
  tick(nowMs: number, restMs = 0): void {
    const durationMs = Math.round(nowMs - restMs / 2 - (this.#lastTickMs ?? nowMs))
    this.#lastTickMs = nowMs
    const stalls = this.#stalls.filter(({ endMs }) => nowMs - endMs < STALL_WINDOW_MS)
    const isStall = durationMs >= STALL_MS
    const hasExpired = stalls.length < this.#stalls.length
    if (!isStall && !hasExpired) return
    if (isStall) stalls.push({ endMs: nowMs, durationMs })
    this.#stalls = stalls
    const durations = stalls.map((stall) => stall.durationMs)
    const totalMs = durations.reduce((sum, each) => sum + each, 0)
    const longestMs = Math.max(...durations)
    this.#recent = stalls.length === 0 ? undefined : { count: stalls.length, totalMs, longestMs }
  }
}

/**
 * Time after a node's stall in which its peers may still be stalled by the same cause, such as a
 * surge of load or a busy host. A stall of a starved node lasts up to a few seconds.
 */
const SHARED_STALL_MS = 5_000
