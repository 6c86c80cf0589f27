import type { Bounds, Removal } from '../engine.ts'
import { type Arena, WORD_BYTES } from './arena.ts'
import { OWNER, PRIORITY_MASK, PRIORITY_SHIFT } from './entry.ts'
import { type Eviction, LeastRecentlyUsed } from './eviction.ts'
import type { ExpiryQueue } from './expiry-queue.ts'
import { HIGH, HIGH_SHARE_MAX, LOW, NORMAL, type Priority } from './priority.ts'
import { WindowTinyLfu } from './tiny-lfu.ts'

/** The state that the contents of all caches share. */
type SharedMemory = {
  readonly arena: Arena
  readonly expiries: ExpiryQueue
  readonly nowMs: number
  countWords(words: number): void
  free(entry: number): number
}

/** The entries of one priority. */
type Tier = { eviction: Eviction; count: number; words: number }

/** The entries of one cache. Clearing a cache replaces its `Content` with a new one. */
export class Content {
  /** The cache number that this content's entries store in `OWNER`. */
  readonly number: number
  readonly #memory: SharedMemory
  readonly #tiers: readonly [Tier, Tier, Tier]
  #bounds: Bounds
  #beforeRemoval: (reason: Removal, entry: number) => void
  count = 0
  words = 0
  /** Number of entries with an expiry time, and the sum of those times relative to `#originMs`. */
  expiringCount = 0
  #expirySumMs = 0
  #originMs = 0

  /** Creates an empty content. `beforeRemoval` is called before an entry is evicted or expires. */
  constructor(
    memory: SharedMemory,
    bounds: Bounds,
    number: number,
    beforeRemoval: (reason: Removal, entry: number) => void,
  ) {
    this.number = number
    this.#memory = memory
    this.#bounds = bounds
    this.#beforeRemoval = beforeRemoval
    const tier = () => ({ eviction: this.#newEviction(), count: 0, words: 0 })
    this.#tiers = [tier(), tier(), tier()]
  }

  /** True if the cache never evicts: entries are removed only when they are deleted or expire. */
  get neverEvicts(): boolean {
    return this.#bounds.eviction === 'none'
  }

  /** Size of the high-priority entries, in words. */
  get highWords(): number {
    return this.#tiers[HIGH].words
  }

  /** Average expiry time of the entries that have one; 0 if there are none. */
  get averageExpiryMs(): number {
    return this.expiringCount === 0 ? 0 : this.#originMs + this.#expirySumMs / this.expiringCount
  }

  /**
   * Changes the bounds and keeps all entries. A new policy roughly preserves their eviction order.
   */
  configure(bounds: Bounds): void {
    const previous = this.#bounds
    this.#bounds = bounds
    if (previous.eviction === bounds.eviction && previous.entriesMax === bounds.entriesMax) return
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

  /** Adds a new entry of size `words`. It replaces `old`, unless that is 0. */
  add(entry: number, priority: Priority, words: number, old: number): void {
    const arenaWords = this.#memory.arena.words
    arenaWords[entry + OWNER] = (arenaWords[entry + OWNER] as number) | (priority << PRIORITY_SHIFT)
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

  /** Accounts for a change of an entry's size by `words`, which may be negative. */
  grow(entry: number, words: number): void {
    if (words === 0) return
    this.#tierOf(entry).words += words
    this.words += words
    this.#memory.countWords(words)
  }

  /** Sets an entry's expiry time. 0 means that it never expires. */
  setExpiry(entry: number, expiryMs: number): void {
    const { expiries } = this.#memory
    this.#uncountExpiry(entry)
    expiries.remove(entry)
    expiries.add(entry, expiryMs)
    if (expiryMs === 0) return
    if (this.expiringCount === 0) {
      this.#originMs = this.#memory.nowMs
      this.#expirySumMs = 0
    }
    this.expiringCount++
    this.#expirySumMs += expiries.timeOf(entry) - this.#originMs
  }

  /** Evicts entries other than `kept` until the cache is within its bounds. */
  enforceBounds(kept: number): void {
    const { entriesMax = Number.POSITIVE_INFINITY, bytesMax = Number.POSITIVE_INFINITY } =
      this.#bounds
    while (this.count > entriesMax || this.words * WORD_BYTES > bytesMax) {
      const { count, words } = this.#tiers[HIGH]
      const highShare = Math.max(count / entriesMax, (words * WORD_BYTES) / bytesMax)
      const sparesHigh = highShare <= HIGH_SHARE_MAX
      if (!this.evict(kept, sparesHigh)) return
    }
  }

  /**
   * Evicts one entry other than `kept`, and returns false if there is none. High-priority entries
   * are evicted last if `sparesHigh` is true, and otherwise first.
   */
  evict(kept: number, sparesHigh: boolean): boolean {
    if (this.neverEvicts) return false
    const [low, normal, high] = this.#tiers
    const isLowFirst = low.words >= (low.words + normal.words) * LOW_SHARE_MIN
    const first = isLowFirst ? low : normal
    const second = isLowFirst ? normal : low
    let entry = sparesHigh ? 0 : high.eviction.choose(kept)
    if (entry === 0) entry = first.eviction.choose(kept)
    if (entry === 0) entry = second.eviction.choose(kept)
    if (entry === 0) entry = high.eviction.choose(kept)
    if (entry === 0) return false
    this.#beforeRemoval('evicted', entry)
    this.remove(entry)
    return true
  }

  expire(entry: number): void {
    this.#beforeRemoval('expired', entry)
    this.remove(entry)
  }

  /** Marks this content as cleared. Later removals are not reported. */
  retire(): void {
    for (const { eviction } of this.#tiers) eviction.release()
    this.#beforeRemoval = () => {}
    this.#bounds = { eviction: 'lru' }
  }

  /** Removes an arbitrary entry. */
  drop(): void {
    let tier = this.#tiers[LOW]
    if (tier.count === 0) tier = this.#tiers[NORMAL]
    if (tier.count === 0) tier = this.#tiers[HIGH]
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

/**
 * While low-priority entries take less than this share of the low and normal tiers, normal entries
 * are evicted first. Otherwise unread normal entries would crowd out all low-priority entries.
 */
const LOW_SHARE_MIN = 1 / 4
