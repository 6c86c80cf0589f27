import { setTimeout as sleep } from 'node:timers/promises'

/** Callers may run this far ahead, since shorter sleeps are imprecise. */
const BURST_MS = 50

/** Limits the bytes per second of all who share it. */
export class RateLimit {
  readonly #bytesPerMs: number
  /** When the bytes so far are paid for. */
  #paidMs = 0

  constructor(bytesPerSecond: number) {
    this.#bytesPerMs = bytesPerSecond / 1_000
  }

  /** Resolves when the caller may go on after this many bytes. */
  async spend(sizeBytes: number): Promise<void> {
    const nowMs = performance.now()
    this.#paidMs = Math.max(this.#paidMs, nowMs) + sizeBytes / this.#bytesPerMs
    const aheadMs = this.#paidMs - nowMs
    if (aheadMs > BURST_MS) await sleep(aheadMs - BURST_MS)
  }
}
