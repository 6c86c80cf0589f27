import type { Bounds, Removal } from '../engine.ts'
import type { Arena } from './arena.ts'
import { OWNER } from './entry.ts'
import { type Eviction, LeastRecentlyUsed } from './eviction.ts'
import type { ExpiryQueue } from './expiry-queue.ts'
import { HIGH, HIGH_SHARE_MAX, LOW, NORMAL, type Priority } from './priority.ts'
import { WindowTinyLfu } from './tiny-lfu.ts'

/** What the contents of all caches share. */
type SharedMemory = {
  readonly arena: Arena
  readonly expiries: ExpiryQueue
  readonly nowMs: number
  countWords(words: number): void
  free(entry: number): number
}

/** The entries of one priority. */
type Tier = { eviction: Eviction; count: number; words: number }

/** The entries that a cache has between two times that it is cleared. */
export class Content {
  readonly number: number
  readonly #memory: SharedMemory
  readonly #tiers: readonly [Tier, Tier, Tier]
  #bounds: Bounds
  #removed: (why: Removal, entry: number) => void
  count = 0
  words = 0
  /** How many entries expire, and the sum of their times, counted from `#originMs`. */
  expiringCount = 0
  #expirySumMs = 0
  #originMs = 0

  /** `removed` is called before an entry goes by itself. */
  constructor(
    memory: SharedMemory,
    bounds: Bounds,
    number: number,
    removed: (why: Removal, entry: number) => void,
  ) {
    this.number = number
    this.#memory = memory
    this.#bounds = bounds
    this.#removed = removed
    const tier = () => ({ eviction: this.#newEviction(), count: 0, words: 0 })
    this.#tiers = [tier(), tier(), tier()]
  }

  /** The cache evicts nothing: entries go only when they are deleted or expire. */
  get isKept(): boolean {
    return this.#bounds.eviction === 'none'
  }

  /** What its entries of high priority take. */
  get highWords(): number {
    return this.#tiers[HIGH].words
  }

  /** The mean expiry of the entries that expire; 0 without any. */
  get averageExpiryMs(): number {
    return this.expiringCount === 0 ? 0 : this.#originMs + this.#expirySumMs / this.expiringCount
  }

  /** Keeps its entries. Under another policy they are evicted in about the same order. */
  configure(bounds: Bounds): void {
    const before = this.#bounds
    this.#bounds = bounds
    if (before.eviction === bounds.eviction && before.entriesMax === bounds.entriesMax) return
    for (const tier of this.#tiers) {
      const old = tier.eviction
      tier.eviction = this.#newEviction()
      for (let entry = old.choose(0); entry !== 0; entry = old.choose(0)) {
        old.removed(entry)
        tier.eviction.added(entry)
      }
      old.release()
    }
  }

  priorityOf(entry: number): Priority {
    const owner = this.#memory.arena.words[entry + OWNER] as number
    return ((owner >>> PRIORITY_SHIFT) & PRIORITY_MASK) as Priority
  }

  /** Takes a new entry of so many words, in the place of `old` unless that is 0. */
  add(entry: number, priority: Priority, words: number, old: number): void {
    const all = this.#memory.arena.words
    all[entry + OWNER] = (all[entry + OWNER] as number) | (priority << PRIORITY_SHIFT)
    const tier = this.#tiers[priority]
    if (old !== 0 && this.priorityOf(old) === priority) {
      tier.eviction.replaced(old, entry)
      this.#free(old)
    } else {
      if (old !== 0) this.remove(old)
      tier.eviction.added(entry)
    }
    tier.count++
    this.count++
    this.grow(entry, words)
  }

  used(entry: number): void {
    this.#tierOf(entry).eviction.used(entry)
  }

  /** The entry takes so many words more, or fewer. */
  grow(entry: number, words: number): void {
    if (words === 0) return
    this.#tierOf(entry).words += words
    this.words += words
    this.#memory.countWords(words)
  }

  /** `expiryMs` is 0 for never. */
  setExpiry(entry: number, expiryMs: number): void {
    const { expiries } = this.#memory
    this.#uncountExpiry(entry)
    expiries.remove(entry)
    expiries.add(entry, expiryMs)
    if (expiryMs === 0) return
    if (this.expiringCount++ === 0) {
      this.#originMs = this.#memory.nowMs
      this.#expirySumMs = 0
    }
    this.#expirySumMs += expiries.timeOf(entry) - this.#originMs
  }

  /** Evicts until it is within its own bounds, but not `kept`. */
  keepBounds(kept: number): void {
    const { entriesMax = Number.POSITIVE_INFINITY, bytesMax = Number.POSITIVE_INFINITY } =
      this.#bounds
    while (this.count > entriesMax || this.words * 4 > bytesMax) {
      const { count, words } = this.#tiers[HIGH]
      const share = Math.max(count / entriesMax, (words * 4) / bytesMax)
      if (!this.evict(kept, share <= HIGH_SHARE_MAX)) return
    }
  }

  /**
   * Evicts one entry: one of high priority last if `sparesHigh`, and otherwise first. False when
   * there is nothing left to evict but `kept`.
   */
  evict(kept: number, sparesHigh: boolean): boolean {
    if (this.isKept) return false
    const [low, normal, high] = this.#tiers
    const isLowFirst = low.words >= (low.words + normal.words) * LOW_SHARE_MIN
    const entry =
      (sparesHigh ? 0 : high.eviction.choose(kept)) ||
      (isLowFirst ? low : normal).eviction.choose(kept) ||
      (isLowFirst ? normal : low).eviction.choose(kept) ||
      high.eviction.choose(kept)
    if (entry === 0) return false
    this.#removed('evicted', entry)
    this.remove(entry)
    return true
  }

  expire(entry: number): void {
    this.#removed('expired', entry)
    this.remove(entry)
  }

  /** The cache was cleared: removals are no longer reported. */
  retire(): void {
    for (const { eviction } of this.#tiers) eviction.release()
    this.#removed = () => {}
    this.#bounds = { eviction: 'lru' }
  }

  /** Removes any entry. */
  drop(): void {
    const tiers = this.#tiers
    const tier = tiers[tiers[LOW].count > 0 ? LOW : tiers[NORMAL].count > 0 ? NORMAL : HIGH]
    this.remove(tier.eviction.choose(0))
  }

  remove(entry: number): void {
    this.#tierOf(entry).eviction.removed(entry)
    this.#free(entry)
  }

  #free(entry: number): void {
    const tier = this.#tierOf(entry)
    this.#uncountExpiry(entry)
    const words = this.#memory.free(entry)
    tier.words -= words
    tier.count--
    this.words -= words
    this.count--
    this.#memory.countWords(-words)
  }

  #uncountExpiry(entry: number): void {
    const expiryMs = this.#memory.expiries.timeOf(entry)
    if (expiryMs === 0) return
    this.expiringCount--
    this.#expirySumMs -= expiryMs - this.#originMs
  }

  #tierOf(entry: number): Tier {
    return this.#tiers[this.priorityOf(entry)]
  }

  #newEviction(): Eviction {
    const { arena } = this.#memory
    return this.#bounds.eviction === 'lfu'
      ? new WindowTinyLfu(arena, this.#bounds.entriesMax)
      : new LeastRecentlyUsed(arena.words)
  }
}

const PRIORITY_SHIFT = 24
const PRIORITY_MASK = 3

/** Values that nobody reads any more must not leave `@Cacheable` without room. */
const LOW_SHARE_MIN = 1 / 4
