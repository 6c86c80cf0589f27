import { EXPIRY, KEY, LATER, SOONER } from './entry.ts'

/**
 * Finds what has expired without looking at what has not (hierarchical timing wheels, Varghese and
 * Lauck, SOSP '87). A time is read as digits of five bits. An entry waits in the slot of the
 * highest digit in which its time differs from now; when that digit comes, it moves on to a slot of
 * a lower one, or has expired.
 */
export class ExpiryQueue {
  readonly #words: Int32Array
  readonly #heads = new Int32Array(LEVELS * SLOTS)
  /** Which slots of each level have entries. */
  readonly #slots = new Int32Array(LEVELS)
  #nowLow = 0
  #nowHigh = 0
  /** The slot whose time has come, and which was not emptied yet; -1 without one. */
  #due = -1

  /** `words` has the entries; times are at least `nowMs`. */
  constructor(words: Int32Array, nowMs: number) {
    this.#words = words
    this.#turnTo(nowMs)
  }

  /** The time at which it expires; 0 for never. */
  timeOf(entry: number): number {
    const low = this.#at(entry + EXPIRY)
    const high = this.#at(entry + KEY) >>> 16
    return high * LOW_RANGE + low
  }

  /** Adds an entry that is not waiting. `timeMs` is 0 for never. */
  add(entry: number, timeMs: number): void {
    const time = Math.min(timeMs, TIME_MAX)
    const high = Math.floor(time / LOW_RANGE)
    this.#words[entry + EXPIRY] = time % LOW_RANGE
    this.#words[entry + KEY] = (this.#at(entry + KEY) & 0xffff) | (high << 16)
    if (time !== 0) this.#wait(entry)
  }

  /** Removes any entry, which then never expires. */
  remove(entry: number): void {
    if (this.#at(entry + EXPIRY) === 0 && this.#at(entry + KEY) >>> 16 === 0) return
    this.#leave(entry)
    this.#words[entry + EXPIRY] = 0
    this.#words[entry + KEY] = this.#at(entry + KEY) & 0xffff
  }

  /**
   * Calls `expire`, which removes the entry, for what has expired by `nowMs`. Examines at most
   * `most` entries, and returns true if more remain.
   */
  advance(nowMs: number, most: number, expire: (entry: number) => void): boolean {
    let left = most
    for (;;) {
      const slot = this.#due < 0 ? this.#nextSlot() : this.#due
      const startMs = slot < 0 ? Number.POSITIVE_INFINITY : this.#startOf(slot)
      if (startMs > nowMs) {
        if (nowMs > this.#nowMs) this.#turnTo(nowMs)
        return false
      }
      if (startMs > this.#nowMs) this.#turnTo(startMs)
      this.#due = slot
      while (this.#heads[slot] !== 0) {
        if (left-- === 0) return true
        const entry = this.#heads[slot] as number
        if (this.timeOf(entry) <= this.#nowMs) {
          expire(entry)
        } else {
          this.#leave(entry)
          this.#wait(entry)
        }
      }
      this.#due = -1
    }
  }

  get #nowMs(): number {
    return this.#nowHigh * LOW_RANGE + this.#nowLow
  }

  #turnTo(timeMs: number): void {
    this.#nowHigh = Math.floor(timeMs / LOW_RANGE)
    this.#nowLow = timeMs % LOW_RANGE
  }

  /** The next one in time, -1 without any. Lower levels come before higher ones. */
  #nextSlot(): number {
    for (let level = 0; level < LEVELS; level++) {
      const slots = this.#slots[level] as number
      if (slots !== 0) return level * SLOTS + 31 - Math.clz32(slots & -slots)
    }
    return -1
  }

  #startOf(slot: number): number {
    const level = slot >> 5
    const isLow = level < LOW_LEVELS
    const shift = (isLow ? level : level - LOW_LEVELS) * 5
    const now = isLow ? this.#nowLow : this.#nowHigh
    // The digits above stay, those below are zero.
    const start = (((now >> shift) >> 5) * SLOTS + (slot & 31)) * 2 ** shift
    return isLow ? this.#nowHigh * LOW_RANGE + start : start * LOW_RANGE
  }

  #wait(entry: number): void {
    const slot = this.#slotFor(entry)
    const head = this.#heads[slot] as number
    this.#words[entry + SOONER] = -1 - slot
    this.#words[entry + LATER] = head
    if (head !== 0) this.#words[head + SOONER] = entry
    this.#heads[slot] = entry
    const level = slot >> 5
    this.#slots[level] = (this.#slots[level] as number) | (1 << (slot & 31))
  }

  #leave(entry: number): void {
    const before = this.#at(entry + SOONER)
    const next = this.#at(entry + LATER)
    if (next !== 0) this.#words[next + SOONER] = before
    if (before > 0) {
      this.#words[before + LATER] = next
      return
    }
    const slot = -1 - before
    this.#heads[slot] = next
    const level = slot >> 5
    if (next === 0) this.#slots[level] = (this.#slots[level] as number) & ~(1 << (slot & 31))
  }

  /** What has expired already waits at the current millisecond. */
  #slotFor(entry: number): number {
    if (this.timeOf(entry) <= this.#nowMs) return this.#nowLow & 31
    const high = this.#at(entry + KEY) >>> 16
    if (high !== this.#nowHigh) return LOW_LEVELS * SLOTS + slotIn(high, this.#nowHigh)
    return slotIn(this.#at(entry + EXPIRY), this.#nowLow)
  }

  #at(place: number): number {
    return this.#words[place] as number
  }
}

function slotIn(time: number, now: number): number {
  const level = Math.floor((31 - Math.clz32(time ^ now)) / 5)
  return level * SLOTS + ((time >> (level * 5)) & 31)
}

const SLOTS = 32
/** The levels of the lower 30 bits, and of the upper 16. */
const LOW_LEVELS = 6
const LEVELS = LOW_LEVELS + 4
const LOW_RANGE = 2 ** 30

/** In the year 4199. */
const TIME_MAX = 2 ** 46 - 1
