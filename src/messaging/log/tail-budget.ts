/**
 * Total tail size above which the largest tails are sealed early. A takeover reads about this much
 * from the map.
 */
const SEAL_BYTES = 32 * 1_024 ** 2

/** Total tail size above which writes wait for seals. */
const THROTTLE_BYTES = 64 * 1_024 ** 2

/** Total tail size above which appends are rejected. */
const REJECT_BYTES = 2 * THROTTLE_BYTES

/**
 * Size limit for queued appends: twice a Java producer's default buffer. Further appends are
 * rejected.
 */
const WAITING_BYTES_MAX = 64 * 1_024 ** 2

/** Limit on concurrent early seals. It keeps the disk busy without starving Maven uploads. */
const EARLY_SEALS_MAX = 4

type Sealable = { readonly tailBytes: number; seal(): Promise<unknown> }

/** Limits the total memory of all log tails in a process. */
export class TailBudget {
  tailBytes = 0
  waitingBytes = 0
  readonly logs = new Set<Sealable>()
  readonly #seals = new Map<Sealable, Promise<unknown>>()

  hasRoomFor(sizeBytes: number): boolean {
    return this.waitingBytes + sizeBytes <= WAITING_BYTES_MAX
  }

  /** Starts an early seal if needed. Returns a promise to wait for if writes must be throttled. */
  relieve(): Promise<unknown> | undefined {
    if (this.tailBytes <= SEAL_BYTES) return undefined
    const largest = this.#seals.size < EARLY_SEALS_MAX ? this.#nextToSeal() : undefined
    if (largest !== undefined) {
      const sealed = largest.seal().finally(() => this.#seals.delete(largest))
      this.#seals.set(largest, sealed)
    }
    const mustWait = this.tailBytes > THROTTLE_BYTES && this.#seals.size > 0
    return mustWait ? Promise.race(this.#seals.values()) : undefined
  }

  /** True if appends must be rejected, so that tails stay bounded while seals fail. */
  get isExhausted(): boolean {
    return this.tailBytes > REJECT_BYTES
  }

  /**
   * Returns the largest tail that is not being sealed, or undefined if the seals in progress will
   * free enough memory.
   */
  #nextToSeal(): Sealable | undefined {
    let largest: Sealable | undefined
    let unsealedBytes = 0
    for (const log of this.logs) {
      if (this.#seals.has(log)) continue
      unsealedBytes += log.tailBytes
      if (log.tailBytes > (largest?.tailBytes ?? 0)) largest = log
    }
    if (this.#seals.size > 0 && unsealedBytes <= SEAL_BYTES) return undefined
    return largest
  }
}
