/**
 * A tenth of a core. Callbacks and network traffic cost CPU time, so extra work causes longer
 * stalls. Every few seconds one step is long, as a garbage collection or a compaction is, so the
 * process is stalled for most of the time.
 */
import type { Random } from '../random.ts'
import { MILLISECOND, SECOND } from '../world.ts'

const SHARE = 0.1
const CALLBACK_US = 100

/** A replica message has about 25 bytes, and takes about 50 µs to send or to handle. */
const BYTE_US = 2

/** Larger packets carry chunks, whose bytes cost next to nothing. */
const CHARGED_BYTES_MAX = 16 * 1_024

/** The node still responds "within a few seconds". */
const STALL_MAX_US = 4 * SECOND

export class SlowCpu {
  readonly #random: Random
  #usedUs = 0
  #nextLongStepUs = 0

  constructor(random: Random) {
    this.#random = random
  }

  chargeCallback(): void {
    this.#usedUs += CALLBACK_US
  }

  chargeBytes(sizeBytes: number): void {
    this.#usedUs += Math.min(sizeBytes, CHARGED_BYTES_MAX) * BYTE_US
  }

  /** Returns how long the work since the last call keeps the process from running. */
  takeStallUs(nowUs: number): number {
    const isLongStep = nowUs >= this.#nextLongStepUs
    if (isLongStep) this.#usedUs += this.#random.int(50, 400) * MILLISECOND
    const stallUs = Math.min(this.#usedUs / SHARE, STALL_MAX_US)
    this.#usedUs = 0
    if (isLongStep)
      this.#nextLongStepUs = nowUs + stallUs + this.#random.int(300, 3_000) * MILLISECOND
    return stallUs
  }
}
