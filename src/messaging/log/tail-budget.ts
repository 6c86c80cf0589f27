/** Above this the largest tails are sealed early. A takeover reads as much from the map. */
const SEAL_BYTES = 32 * 1_024 ** 2

/** Above this writes wait for the seals. */
const THROTTLE_BYTES = 64 * 1_024 ** 2

/** Appends that wait to be written; further ones are refused. Two buffers of a Java producer. */
const WAITING_BYTES_MAX = 64 * 1_024 ** 2

/** Enough to keep the disk busy, and few beside the uploads of builds. */
const EARLY_SEALS_MAX = 4

type Sealable = { readonly tailBytes: number; seal(): Promise<unknown> }

/** Bounds the memory that the tails of all logs of a process take together. */
export class TailBudget {
  tailBytes = 0
  waitingBytes = 0
  readonly logs = new Set<Sealable>()
  readonly #seals = new Map<Sealable, Promise<unknown>>()

  hasRoomFor(sizeBytes: number): boolean {
    return this.waitingBytes + sizeBytes <= WAITING_BYTES_MAX
  }

  /** Begins the seals that are due. If writes have to wait, the result is what they wait for. */
  relieve(): Promise<unknown> | undefined {
    if (this.tailBytes <= SEAL_BYTES) return undefined
    const largest = this.#seals.size < EARLY_SEALS_MAX ? this.#largest() : undefined
    if (largest !== undefined) {
      const sealed = largest.seal().finally(() => this.#seals.delete(largest))
      this.#seals.set(largest, sealed)
    }
    const mustWait = this.tailBytes > THROTTLE_BYTES && this.#seals.size > 0
    return mustWait ? Promise.race(this.#seals.values()) : undefined
  }

  /** While seals fail, the tails must not grow without end. */
  get isExhausted(): boolean {
    return this.tailBytes > 2 * THROTTLE_BYTES
  }

  /** The largest of the tails that are not being sealed, if those alone are too much. */
  #largest(): Sealable | undefined {
    let largest: Sealable | undefined
    let unsealedBytes = 0
    for (const log of this.logs) {
      if (this.#seals.has(log)) continue
      unsealedBytes += log.tailBytes
      if (log.tailBytes > (largest?.tailBytes ?? 0)) largest = log
    }
    return unsealedBytes > SEAL_BYTES || this.#seals.size === 0 ? largest : undefined
  }
}
