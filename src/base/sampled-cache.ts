export type SampledCacheOptions<Value> = {
  /** Maximum total size. A single larger entry is kept, but evicts all others. */
  readonly sizeMax: number
  readonly onRemoved: (value: Value) => void
}

/** Size and cost of an entry. `cost` is the work to recompute the value, in any unit. */
export type Weight = { readonly size: number; readonly cost: number }

type Slot<Value> = {
  readonly key: string
  readonly value: Value
  weight: Weight
  /** The cache's access count at the entry's latest use. */
  usedAt: number
  /** Position in the cache's array of slots. */
  index: number
}

/**
 * Entries sampled per eviction. A larger sample would choose better entries to evict, but would
 * behave more like an LRU cache.
 */
const CANDIDATES = 3

/**
 * A cache whose hit rate declines gradually when it is too small. An LRU cache has no hits at all
 * once a cycle of keys exceeds its size, and builds request their modules in a cycle. This cache
 * samples a few pseudo-random entries, and evicts the entry that saves the least work for its size
 * and age.
 */
export class SampledCache<Value> {
  readonly #options: SampledCacheOptions<Value>
  readonly #byKey = new Map<string, Slot<Value>>()
  readonly #slots: Slot<Value>[] = []
  #size = 0
  #accessCount = 0
  #random = 1

  constructor(options: SampledCacheOptions<Value>) {
    this.#options = options
  }

  get(key: string): Value | undefined {
    const slot = this.#byKey.get(key)
    if (slot === undefined) return undefined
    this.#accessCount++
    slot.usedAt = this.#accessCount
    return slot.value
  }

  /** Adds the value, or updates its weight if it is cached already. */
  set(key: string, value: Value, weight: Weight): void {
    let slot = this.#byKey.get(key)
    if (slot?.value === value) {
      this.#size -= slot.weight.size
      slot.weight = weight
    } else {
      this.delete(key)
      this.#accessCount++
      slot = { key, value, weight, usedAt: this.#accessCount, index: this.#slots.length }
      this.#byKey.set(key, slot)
      this.#slots.push(slot)
    }
    this.#size += weight.size
    while (this.#size > this.#options.sizeMax && this.#slots.length > 1) this.#evictExcept(slot)
  }

  delete(key: string): void {
    const slot = this.#byKey.get(key)
    if (slot === undefined) return
    // Fill the gap with the last slot, so that the array stays dense for sampling.
    const last = this.#slots.pop()
    if (last !== undefined && last !== slot) {
      last.index = slot.index
      this.#slots[slot.index] = last
    }
    this.#byKey.delete(key)
    this.#size -= slot.weight.size
    this.#options.onRemoved(slot.value)
  }

  #evictExcept(kept: Slot<Value>): void {
    let victim: Slot<Value> | undefined
    for (let count = 0; count < CANDIDATES; count++) {
      const candidate = this.#slots[this.#nextRandom() % this.#slots.length]
      if (candidate === undefined || candidate === kept) continue
      if (victim === undefined || this.#worth(candidate) < this.#worth(victim)) victim = candidate
    }
    if (victim !== undefined) this.delete(victim.key)
  }

  #worth({ weight, usedAt }: Slot<Value>): number {
    const age = 1 + this.#accessCount - usedAt
    return weight.cost / weight.size / age
  }

  /**
   * Returns the next pseudo-random number. It uses the MINSTD generator, so that simulations are
   * repeatable.
   */
  #nextRandom(): number {
    this.#random = (this.#random * 48_271) % 2_147_483_647
    return this.#random
  }
}
