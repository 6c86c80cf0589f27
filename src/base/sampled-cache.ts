export type SampledCacheOptions<Value> = {
  /** The greatest sum of all sizes. One entry that is larger still stays, alone. */
  readonly sizeMax: number
  readonly onRemoved: (value: Value) => void
}

/** `cost` is the work to compute the value again, in any unit. */
export type Weight = { readonly size: number; readonly cost: number }

type Slot<Value> = {
  readonly key: string
  readonly value: Value
  weight: Weight
  usedAt: number
  index: number
}

/** More candidates would find better victims, and bring back the weakness of an LRU cache. */
const CANDIDATES = 3

/**
 * A cache whose hit rate declines gradually when it is too small. An LRU cache has no hits at all
 * once a cycle of keys exceeds it, and builds request their modules in a cycle. This cache compares
 * a few pseudo-random entries, and evicts the entry that saves the least work for its size and age.
 */
export class SampledCache<Value> {
  readonly #options: SampledCacheOptions<Value>
  readonly #byKey = new Map<string, Slot<Value>>()
  readonly #slots: Slot<Value>[] = []
  #size = 0
  #uses = 0
  #random = 1

  constructor(options: SampledCacheOptions<Value>) {
    this.#options = options
  }

  get(key: string): Value | undefined {
    const slot = this.#byKey.get(key)
    if (slot !== undefined) slot.usedAt = ++this.#uses
    return slot?.value
  }

  /** Adds the value, or updates its weight if it is cached already. */
  set(key: string, value: Value, weight: Weight): void {
    let slot = this.#byKey.get(key)
    if (slot?.value === value) {
      this.#size -= slot.weight.size
      slot.weight = weight
    } else {
      this.delete(key)
      slot = { key, value, weight, usedAt: ++this.#uses, index: this.#slots.length }
      this.#byKey.set(key, slot)
      this.#slots.push(slot)
    }
    this.#size += weight.size
    while (this.#size > this.#options.sizeMax && this.#slots.length > 1) this.#evictBeside(slot)
  }

  delete(key: string): void {
    const slot = this.#byKey.get(key)
    if (slot === undefined) return
    const last = this.#slots.pop()
    if (last !== undefined && last !== slot) {
      last.index = slot.index
      this.#slots[slot.index] = last
    }
    this.#byKey.delete(key)
    this.#size -= slot.weight.size
    this.#options.onRemoved(slot.value)
  }

  #evictBeside(kept: Slot<Value>): void {
    let victim: Slot<Value> | undefined
    for (let count = 0; count < CANDIDATES; count++) {
      const candidate = this.#slots[this.#nextRandom() % this.#slots.length]
      if (candidate === undefined || candidate === kept) continue
      if (victim === undefined || this.#worth(candidate) < this.#worth(victim)) victim = candidate
    }
    if (victim !== undefined) this.delete(victim.key)
  }

  #worth({ weight, usedAt }: Slot<Value>): number {
    return weight.cost / weight.size / (1 + this.#uses - usedAt)
  }

  /** Uses the MINSTD generator, so that a simulation is repeatable. */
  #nextRandom(): number {
    this.#random = (this.#random * 48_271) % 2_147_483_647
    return this.#random
  }
}
