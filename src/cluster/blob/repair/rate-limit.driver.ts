import { setTimeout as sleep } from 'node:timers/promises'

/** Time by which callers may run ahead of the rate, since shorter sleeps are imprecise. */
const BURST_MS = 50

/** Limits the combined bytes per second of all callers. */
export class RateLimit {
  readonly #bytesPerMs: number
  /** Time by which the bytes spent so far would have been transferred at the allowed rate. */
  #availableAtMs = 0

  constructor(bytesPerSecond: number) {
    this.#bytesPerMs = bytesPerSecond / 1_000
  }

  /** Accounts for `sizeBytes`, and waits until the caller may continue. */
  async spend(sizeBytes: number): Promise<void> {
    const nowMs = performance.now()
    this.#availableAtMs = Math.max(this.#availableAtMs, nowMs) + sizeBytes / this.#bytesPerMs
    const aheadMs = this.#availableAtMs - nowMs
    if (aheadMs > BURST_MS) await sleep(aheadMs - BURST_MS)
  }
}
