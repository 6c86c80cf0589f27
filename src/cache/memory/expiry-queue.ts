import { lowBit, topBit } from './bits.ts'
import { EXPIRY, EXPIRY_HIGH_SHIFT, KEY, KEY_SIZE_MASK, LATER, SOONER } from './entry.ts'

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
  readonly #slotBitmaps = new Int32Array(LEVELS)
  /** The lower 30 bits and the upper 16 bits of the current time. */
  #nowLow = 0
  #nowHigh = 0
  /** The slot that is due but not yet empty, or -1. */
  #dueSlot = -1

  /** Creates a queue for the entries in the arena `words`, with its clock set to `nowMs`. */
  constructor(words: Int32Array, nowMs: number) {
    this.#words = words
    this.#setTime(nowMs)
  }

  /** Returns an entry's expiry time, or 0 if it never expires. */
  timeOf(entry: number): number {
    return this.#highOf(entry) * LOW_RANGE + this.#lowOf(entry)
  }

  /** Sets the expiry time of an entry that is not in the queue. A `timeMs` of 0 means never. */
  add(entry: number, timeMs: number): void {
    const time = Math.min(timeMs, TIME_MAX)
    this.#storeExpiry(entry, Math.floor(time / LOW_RANGE), time % LOW_RANGE)
    if (time !== 0) this.#link(entry)
  }

  /** Removes an entry from the queue if it is there, so that it never expires. */
  remove(entry: number): void {
    if (this.#lowOf(entry) === 0 && this.#highOf(entry) === 0) return
    this.#unlink(entry)
    this.#storeExpiry(entry, 0, 0)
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
      const slots = this.#slotBitmaps[level] as number
      if (slots !== 0) return level * SLOTS + lowBit(slots)
    }
    return -1
  }

  /** Returns the time at which a slot is due. */
  #startOf(slot: number): number {
    const level = levelOf(slot)
    const digit = digitOf(slot)
    if (level < LOW_LEVELS) return this.#nowHigh * LOW_RANGE + withDigit(this.#nowLow, level, digit)
    return withDigit(this.#nowHigh, level - LOW_LEVELS, digit) * LOW_RANGE
  }

  #link(entry: number): void {
    const slot = this.#slotFor(entry)
    const head = this.#heads[slot] as number
    // The first entry of a slot has no predecessor, and stores the slot as a negative number.
    this.#words[entry + SOONER] = -1 - slot
    this.#words[entry + LATER] = head
    if (head !== 0) this.#words[head + SOONER] = entry
    this.#heads[slot] = entry
    const level = levelOf(slot)
    const bitmap = this.#slotBitmaps[level] as number
    this.#slotBitmaps[level] = bitmap | (1 << digitOf(slot))
  }

  #unlink(entry: number): void {
    const previous = this.#word(entry + SOONER)
    const next = this.#word(entry + LATER)
    if (next !== 0) this.#words[next + SOONER] = previous
    if (previous > 0) {
      this.#words[previous + LATER] = next
      return
    }
    const slot = -1 - previous
    this.#heads[slot] = next
    if (next !== 0) return
    const level = levelOf(slot)
    const bitmap = this.#slotBitmaps[level] as number
    this.#slotBitmaps[level] = bitmap & ~(1 << digitOf(slot))
  }

  /** Returns an entry's slot. An expired entry goes into the slot of the current millisecond. */
  #slotFor(entry: number): number {
    if (this.timeOf(entry) <= this.#nowMs) return this.#nowLow & DIGIT_MASK
    const high = this.#highOf(entry)
    if (high !== this.#nowHigh) return LOW_LEVELS * SLOTS + slotOfTime(high, this.#nowHigh)
    return slotOfTime(this.#lowOf(entry), this.#nowLow)
  }

  /** Returns the lower 30 bits of an entry's expiry time. */
  #lowOf(entry: number): number {
    return this.#word(entry + EXPIRY)
  }

  /** Returns the upper 16 bits of an entry's expiry time. */
  #highOf(entry: number): number {
    return this.#word(entry + KEY) >>> EXPIRY_HIGH_SHIFT
  }

  #storeExpiry(entry: number, high: number, low: number): void {
    const keySize = this.#word(entry + KEY) & KEY_SIZE_MASK
    this.#words[entry + KEY] = keySize | (high << EXPIRY_HIGH_SHIFT)
    this.#words[entry + EXPIRY] = low
  }

  #word(address: number): number {
    return this.#words[address] as number
  }
}

/** Returns the slot for the highest digit in which `time` differs from `now`. */
function slotOfTime(time: number, now: number): number {
  const level = Math.floor(topBit(time ^ now) / DIGIT_BITS)
  const digit = (time >> (level * DIGIT_BITS)) & DIGIT_MASK
  return level * SLOTS + digit
}

/** Returns `time` with `digit` at `level`, and with all lower digits set to zero. */
function withDigit(time: number, level: number, digit: number): number {
  const shift = level * DIGIT_BITS
  const higherDigits = time >> (shift + DIGIT_BITS)
  return (higherDigits * SLOTS + digit) * 2 ** shift
}

function levelOf(slot: number): number {
  return slot >> DIGIT_BITS
}

function digitOf(slot: number): number {
  return slot & DIGIT_MASK
}

const DIGIT_BITS = 5
/** Slots per level: one for each value of a digit. */
const SLOTS = 1 << DIGIT_BITS
const DIGIT_MASK = SLOTS - 1
/** Number of levels for the lower 30 bits of a time. Four more levels cover the upper 16 bits. */
const LOW_LEVELS = 6
const LEVELS = LOW_LEVELS + 4
const LOW_RANGE = 2 ** 30

/** Latest supported time, in the year 4199. */
const TIME_MAX = 2 ** 46 - 1
