import { UseOrder } from './use-order.ts'

/** An eviction policy, which chooses the entry that a full cache removes. */
export interface Eviction {
  added(entry: number): void
  used(entry: number): void
  /** Records that `entry` has replaced `previous`. This counts as a use. */
  replaced(previous: number, entry: number): void
  removed(entry: number): void
  /** Returns the next entry to evict, which is never `kept`, or 0 if there is none. */
  choose(kept: number): number
  /** Frees the policy's own memory in the arena. */
  release(): void
}

/** Evicts the least recently used entry. */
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

  replaced(previous: number, entry: number): void {
    this.#order.remove(previous)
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
