import type { NodeHistory, RequestStep } from '../../api-types/request-history.ts'

/** Length of one history step, the same as a typical Prometheus scrape interval. */
export const HISTORY_STEP_MS = 15_000

export const HISTORY_WINDOW_MS = 3_600_000

/**
 * Duration of the lowest histogram bucket. Each bucket is about a fifth wider than the previous
 * bucket, and together they cover 50 µs to over an hour.
 */
const SHORTEST_MS = 0.05
const BUCKETS_PER_DOUBLING = 4
const BUCKET_COUNT = 108

/**
 * This node's request count, error count and latency over the last hour, for the console's charts.
 * It needs no timer, and its memory use does not grow with the request rate.
 */
export class RequestHistory {
  readonly #sinceMs: number
  /** Completed steps, oldest first. */
  readonly #steps: RequestStep[] = []
  #stepStartMs = 0
  #requests = 0
  #errors = 0
  readonly #durations = new Uint32Array(BUCKET_COUNT)

  constructor(nowMs: number) {
    this.#sinceMs = nowMs
  }

  /** Counts a request. This is a hot path. Status 0 means that the client disconnected first. */
  record(status: number, durationMs: number, nowMs: number): void {
    const elapsedMs = nowMs - this.#stepStartMs
    if (elapsedMs < 0 || elapsedMs >= HISTORY_STEP_MS) this.#beginStep(nowMs)
    this.#requests++
    if (status >= 500) this.#errors++
    // Skip the duration: it shows how long the client stayed, as when following a log, not the
    // latency.
    if (status === 0) return
    const doublings = Math.log2(Math.max(durationMs / SHORTEST_MS, 1))
    const bucket = Math.min(Math.round(doublings * BUCKETS_PER_DOUBLING), BUCKET_COUNT - 1)
    this.#durations[bucket] = (this.#durations[bucket] ?? 0) + 1
  }

  read(nowMs: number): NodeHistory {
    const steps = [...this.#steps, this.#currentStep()].filter(({ timeMs, requests }) => {
      return requests > 0 && timeMs > nowMs - HISTORY_WINDOW_MS
    })
    return { sinceMs: this.#sinceMs, steps }
  }

  #beginStep(nowMs: number): void {
    const timeMs = nowMs - (nowMs % HISTORY_STEP_MS)
    const steps = this.#steps
    steps.push(this.#currentStep())
    if (steps.length > HISTORY_WINDOW_MS / HISTORY_STEP_MS) steps.shift()
    // Drop steps that lie in the future because the clock was set back.
    while ((steps.at(-1)?.timeMs ?? -1) >= timeMs) steps.pop()
    this.#stepStartMs = timeMs
    this.#requests = 0
    this.#errors = 0
    this.#durations.fill(0)
  }

  #currentStep(): RequestStep {
    return {
      timeMs: this.#stepStartMs,
      requests: this.#requests,
      errors: this.#errors,
      p50Ms: this.#percentileMs(0.5),
      p95Ms: this.#percentileMs(0.95),
    }
  }

  #percentileMs(share: number): number | undefined {
    const totalCount = this.#durations.reduce((sum, count) => sum + count, 0)
    if (totalCount === 0) return undefined
    const rank = Math.ceil(share * totalCount)
    let cumulativeCount = 0
    for (const [bucket, count] of this.#durations.entries()) {
      cumulativeCount += count
      if (cumulativeCount >= rank) return bucketDurationMs(bucket)
    }
    return undefined
  }
}

/** Returns the duration that a histogram bucket represents, to three significant digits. */
function bucketDurationMs(bucket: number): number {
  const doublings = bucket / BUCKETS_PER_DOUBLING
  return Number((SHORTEST_MS * 2 ** doublings).toPrecision(3))
}
