import { UseOrder } from './use-order.ts'

/** Decides which entry a full cache gives up. */
export interface Eviction {
  added(entry: number): void
  used(entry: number): void
  /** `entry` has taken the place of `before`, which counts as a use. */
  replaced(before: number, entry: number): void
  removed(entry: number): void
  /** The entry to evict next, never `kept`; 0 when there is no other. */
  choose(kept: number): number
  /** Frees what it has in the arena besides the entries. */
  release(): void
}

/** The least recently used one. */
export class LeastRecentlyUsed implements Eviction {
  readonly #order: UseOrder

  constructor(words: Int32Array) {
    this.#order = new UseOrder(words)
  }

  added(entry: number): void {
    this.#order.add(entry)
  }

  used(entry: number): void {
    this.#order.use(entry)
  }

  replaced(before: number, entry: number): void {
    this.#order.remove(before)
    this.#order.add(entry)
  }

  removed(entry: number): void {
    this.#order.remove(entry)
  }

  choose(kept: number): number {
    return this.#order.oldestExcept(kept)
  }

  release(): void {}
}
