import type { NodeHistory, RequestStep } from '../../api-types/request-history.ts'

/** As often as Prometheus is usually set to read a node. */
export const HISTORY_STEP_MS = 15_000

export const HISTORY_WINDOW_MS = 3_600_000

/** The buckets of durations: each is a fifth wider than the last, from 50 µs to over an hour. */
const SHORTEST_MS = 0.05
const BUCKETS_PER_DOUBLING = 4
const BUCKET_COUNT = 108

/**
 * The requests, errors and latency of this node in the last hour, for the console's plots. It has
 * no timer, and takes a few kilobytes however many requests there are.
 */
export class RequestHistory {
  readonly #sinceMs: number
  /** The steps before the present one, oldest first. */
  readonly #steps: RequestStep[] = []
  #timeMs = 0
  #requests = 0
  #errors = 0
  readonly #durations = new Uint32Array(BUCKET_COUNT)

  constructor(nowMs: number) {
    this.#sinceMs = nowMs
  }

  /** Called for each request, so it only counts. Status 0: the client left first. */
  record(status: number, durationMs: number, nowMs: number): void {
    if (nowMs < this.#timeMs || nowMs >= this.#timeMs + HISTORY_STEP_MS) this.#beginStep(nowMs)
    this.#requests++
    if (status >= 500) this.#errors++
    // Such as a log that was followed: how long its client stayed says nothing about the node.
    if (status === 0) return
    const doublings = Math.log2(Math.max(durationMs / SHORTEST_MS, 1))
    const bucket = Math.min(Math.round(doublings * BUCKETS_PER_DOUBLING), BUCKET_COUNT - 1)
    this.#durations[bucket] = (this.#durations[bucket] ?? 0) + 1
  }

  read(nowMs: number): NodeHistory {
    const steps = [...this.#steps, this.#presentStep()].filter(({ timeMs, requests }) => {
      return requests > 0 && timeMs > nowMs - HISTORY_WINDOW_MS
    })
    return { sinceMs: this.#sinceMs, steps }
  }

  #beginStep(nowMs: number): void {
    const timeMs = nowMs - (nowMs % HISTORY_STEP_MS)
    const steps = this.#steps
    steps.push(this.#presentStep())
    if (steps.length > HISTORY_WINDOW_MS / HISTORY_STEP_MS) steps.shift()
    // After the clock was set back, these would be in the future.
    while ((steps.at(-1)?.timeMs ?? -1) >= timeMs) steps.pop()
    this.#timeMs = timeMs
    this.#requests = 0
    this.#errors = 0
    this.#durations.fill(0)
  }

  #presentStep(): RequestStep {
    return {
      timeMs: this.#timeMs,
      requests: this.#requests,
      errors: this.#errors,
      p50Ms: this.#percentileMs(0.5),
      p95Ms: this.#percentileMs(0.95),
    }
  }

  #percentileMs(share: number): number | undefined {
    let left = Math.ceil(share * this.#durations.reduce((sum, count) => sum + count, 0))
    if (left === 0) return undefined
    const bucket = this.#durations.findIndex((count) => {
      left -= count
      return left <= 0
    })
    return Number((SHORTEST_MS * 2 ** (bucket / BUCKETS_PER_DOUBLING)).toPrecision(3))
  }
}
