import { NEWER, OLDER } from './entry.ts'

/** Entries in the order of their last use, as an intrusive doubly linked list. */
export class UseOrder {
  readonly #words: Int32Array
  /** The least recently used entry; 0 if the list is empty. */
  oldest = 0
  newest = 0
  count = 0

  constructor(words: Int32Array) {
    this.#words = words
  }

  add(entry: number): void {
    const { newest } = this
    this.#words[entry + OLDER] = newest
    this.#words[entry + NEWER] = 0
    if (newest === 0) this.oldest = entry
    else this.#words[newest + NEWER] = entry
    this.newest = entry
    this.count++
  }

  remove(entry: number): void {
    const older = this.#words[entry + OLDER] as number
    const newer = this.#words[entry + NEWER] as number
    if (older === 0) this.oldest = newer
    else this.#words[older + NEWER] = newer
    if (newer === 0) this.newest = older
    else this.#words[newer + OLDER] = older
    this.count--
  }

  /** Returns the least recently used entry other than `kept`, or 0 if there is none. */
  oldestExcept(kept: number): number {
    if (kept !== 0 && this.oldest === kept) return this.#words[kept + NEWER] as number
    return this.oldest
  }

  use(entry: number): void {
    if (entry === this.newest) return
    this.remove(entry)
    this.add(entry)
  }
}
