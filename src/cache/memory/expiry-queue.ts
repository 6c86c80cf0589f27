import { EXPIRY, KEY, LATER, SOONER } from './entry.ts'

/**
 * Finds expired entries without visiting the others (hierarchical timing wheels, Varghese and
 * Lauck, SOSP '87). A time is split into five-bit digits, one for each level. An entry is stored in
 * the slot of the highest digit in which its expiry time differs from the current time. When the
 * clock reaches that slot, the entry either expires or moves to a lower level.
 */
export class ExpiryQueue {
  readonly #words: Int32Array
  readonly #heads = new Int32Array(LEVELS * SLOTS)
  /** Bitmap of the non-empty slots of each level. */
  readonly #slots = new Int32Array(LEVELS)
  #nowLow = 0
  #nowHigh = 0
  /** The slot that is due but not yet empty, or -1. */
  #dueSlot = -1

  /** `words` is the arena that holds the entries. `nowMs` is the initial time of the clock. */
  constructor(words: Int32Array, nowMs: number) {
    this.#words = words
    this.#setTime(nowMs)
  }

  /** Returns an entry's expiry time, or 0 if it never expires. */
  timeOf(entry: number): number {
    const low = this.#at(entry + EXPIRY)
    const high = this.#at(entry + KEY) >>> 16
    return high * LOW_RANGE + low
  }

  /** Sets the expiry time of an entry that is not in the queue. A `timeMs` of 0 means never. */
  add(entry: number, timeMs: number): void {
    const time = Math.min(timeMs, TIME_MAX)
    const high = Math.floor(time / LOW_RANGE)
    this.#words[entry + EXPIRY] = time % LOW_RANGE
    this.#words[entry + KEY] = (this.#at(entry + KEY) & 0xffff) | (high << 16)
    if (time !== 0) this.#link(entry)
  }

  /** Removes an entry from the queue if it is there, so that it never expires. */
  remove(entry: number): void {
    if (this.#at(entry + EXPIRY) === 0 && this.#at(entry + KEY) >>> 16 === 0) return
    this.#unlink(entry)
    this.#words[entry + EXPIRY] = 0
    this.#words[entry + KEY] = this.#at(entry + KEY) & 0xffff
  }

  /**
   * Calls `expire` for each entry that has expired by `nowMs`; `expire` must remove the entry.
   * Examines at most `limit` entries, and returns true if more remain.
   */
  advance(nowMs: number, limit: number, expire: (entry: number) => void): boolean {
    let remaining = limit
    for (;;) {
      const slot = this.#dueSlot < 0 ? this.#nextSlot() : this.#dueSlot
      const startMs = slot < 0 ? Number.POSITIVE_INFINITY : this.#startOf(slot)
      if (startMs > nowMs) {
        if (nowMs > this.#nowMs) this.#setTime(nowMs)
        return false
      }
      if (startMs > this.#nowMs) this.#setTime(startMs)
      this.#dueSlot = slot
      while (this.#heads[slot] !== 0) {
        if (remaining === 0) return true
        remaining--
        const entry = this.#heads[slot] as number
        if (this.timeOf(entry) <= this.#nowMs) {
          expire(entry)
        } else {
          this.#unlink(entry)
          this.#link(entry)
        }
      }
      this.#dueSlot = -1
    }
  }

  get #nowMs(): number {
    return this.#nowHigh * LOW_RANGE + this.#nowLow
  }

  #setTime(timeMs: number): void {
    this.#nowHigh = Math.floor(timeMs / LOW_RANGE)
    this.#nowLow = timeMs % LOW_RANGE
  }

  /** Returns the earliest non-empty slot, or -1. Lower levels are due before higher levels. */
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
    // Keep the digits above this level, and zero the digits below it.
    const start = (((now >> shift) >> 5) * SLOTS + (slot & 31)) * 2 ** shift
    return isLow ? this.#nowHigh * LOW_RANGE + start : start * LOW_RANGE
  }

  #link(entry: number): void {
    const slot = this.#slotFor(entry)
    const head = this.#heads[slot] as number
    // The first entry of a slot has no predecessor, and stores the slot as a negative number.
    this.#words[entry + SOONER] = -1 - slot
    this.#words[entry + LATER] = head
    if (head !== 0) this.#words[head + SOONER] = entry
    this.#heads[slot] = entry
    const level = slot >> 5
    this.#slots[level] = (this.#slots[level] as number) | (1 << (slot & 31))
  }

  #unlink(entry: number): void {
    const previous = this.#at(entry + SOONER)
    const next = this.#at(entry + LATER)
    if (next !== 0) this.#words[next + SOONER] = previous
    if (previous > 0) {
      this.#words[previous + LATER] = next
      return
    }
    const slot = -1 - previous
    this.#heads[slot] = next
    const level = slot >> 5
    if (next === 0) this.#slots[level] = (this.#slots[level] as number) & ~(1 << (slot & 31))
  }

  /** Returns an entry's slot. An expired entry goes into the slot of the current millisecond. */
  #slotFor(entry: number): number {
    if (this.timeOf(entry) <= this.#nowMs) return this.#nowLow & 31
    const high = this.#at(entry + KEY) >>> 16
    if (high !== this.#nowHigh) return LOW_LEVELS * SLOTS + slotIn(high, this.#nowHigh)
    return slotIn(this.#at(entry + EXPIRY), this.#nowLow)
  }

  #at(address: number): number {
    return this.#words[address] as number
  }
}

function slotIn(time: number, now: number): number {
  const level = Math.floor((31 - Math.clz32(time ^ now)) / 5)
  return level * SLOTS + ((time >> (level * 5)) & 31)
}

const SLOTS = 32
/** Number of levels for the lower 30 bits of a time. Four more levels cover the upper 16 bits. */
const LOW_LEVELS = 6
const LEVELS = LOW_LEVELS + 4
const LOW_RANGE = 2 ** 30

/** Latest supported time, in the year 4199. */
const TIME_MAX = 2 ** 46 - 1
