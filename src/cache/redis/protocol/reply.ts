import { bytesOfText } from '../../byte-text.ts'
import type { Engine, Entry, Span } from '../../engine.ts'
import { doubleText } from './number.ts'

/**
 * Replies in the form that the client understands, RESP2 or RESP3, one after the other in one
 * buffer.
 */
export class Reply {
  version: 2 | 3 = 2
  /** What was written: the first `size` bytes. */
  bytes = new Uint8Array(BYTES_MIN)
  size = 0
  /** Set by `limitError`, and reset by the caller that reads it. */
  hasReachedLimit = false
  /** Where the reply to the current request begins; -1 between requests. */
  #start = -1
  #isTooLarge = false

  /** Begins the reply to one request. A few words can ask for gigabytes, so its size is limited. */
  begin(): undefined {
    this.#start = this.size
  }

  /** Puts an error in the place of a reply that has become too large. */
  finish(): undefined {
    if (this.#isTooLarge) {
      this.size = this.#start
      this.limitError(TOO_LARGE)
    }
    this.#start = -1
    this.#isTooLarge = false
  }

  /** `+OK`, and other single words of our own. */
  status(text: string): undefined {
    this.#line(PLUS, text)
  }

  /** Begins with a code in capitals. Users' text in it stays on its line. */
  error(text: string): undefined {
    this.#line(MINUS, text.replace(/[\r\n]/g, ' '))
  }

  /** Reports a memory or size limit. Unlike other errors, it rolls back the script that it stops. */
  limitError(text: string): undefined {
    this.hasReachedLimit = true
    this.error(text)
  }

  integer(value: number | bigint): undefined {
    this.#head(COLON, value)
  }

  /** A text in RESP2. */
  double(value: number): undefined {
    const text = doubleText(value)
    if (this.version !== 3) this.#head(DOLLAR, text.length)
    this.#reserve(text.length + 3)
    if (this.version === 3) this.bytes[this.size++] = COMMA
    for (let at = 0; at < text.length; at++) this.bytes[this.size++] = text.charCodeAt(at)
    this.#end()
  }

  doubleOrNull(value: number | undefined): undefined {
    if (value === undefined) this.null()
    else this.double(value)
  }

  /** A number in RESP2. */
  boolean(value: boolean): undefined {
    if (this.version === 3) this.#line(HASH_SIGN, value ? 't' : 'f')
    else this.isTrue(value)
  }

  /** A text in RESP2. */
  bigNumber(digits: string): undefined {
    if (this.version === 3) this.#line(PARENTHESIS, digits)
    else this.text(digits)
  }

  /** A text with three letters for its format, such as `txt`, which RESP2 leaves out. */
  verbatim(format: string, text: Uint8Array): undefined {
    if (this.version !== 3) return this.bulk(text)
    const bytes = new Uint8Array(4 + text.length)
    bytes.set(bytesOfText(`${format.slice(0, 3).padEnd(3)}:`))
    bytes.set(text, 4)
    const start = this.size
    this.bulk(bytes)
    if (this.size > start) this.bytes[start] = EQUALS
  }

  isTrue(value: boolean): undefined {
    this.ready(value ? ONE : ZERO)
  }

  /** One of the constants below. */
  ready(bytes: Uint8Array): undefined {
    this.#reserve(bytes.length)
    for (let at = 0; at < bytes.length; at++) this.bytes[this.size + at] = bytes[at] as number
    this.size += bytes.length
  }

  null(): undefined {
    this.ready(this.version === 3 ? NULL : NULL_BULK)
  }

  /** Where an array is missing. */
  nullArray(): undefined {
    this.ready(this.version === 3 ? NULL : NULL_ARRAY)
  }

  /** The value of an entry. */
  value(cache: Engine, entry: Entry): undefined {
    const size = cache.valueSizeOf(entry)
    if (!this.#admits(size)) return
    this.#head(DOLLAR, size)
    this.#reserve(size + 2)
    cache.copyValue(entry, this.bytes, this.size)
    this.size += size
    this.#end()
  }

  span({ bytes, start, end }: Span): undefined {
    this.#copy(bytes, start, end)
  }

  bulk(bytes: Uint8Array): undefined {
    this.#copy(bytes, 0, bytes.length)
  }

  bulkOrNull(bytes: Uint8Array | undefined): undefined {
    if (bytes === undefined) this.null()
    else this.bulk(bytes)
  }

  text(text: string): undefined {
    this.bulk(encoder.encode(text))
  }

  array(count: number): undefined {
    this.#head(STAR, count)
  }

  /** Begins a set of so many different items, which follow. */
  set(count: number): undefined {
    this.#head(this.version === 3 ? TILDE : STAR, count)
  }

  /** Begins a map of so many pairs of a key and a value, which follow. */
  map(pairCount: number): undefined {
    if (this.version === 3) this.#head(PERCENT, pairCount)
    else this.#head(STAR, pairCount * 2)
  }

  /** What comes without having been asked for. */
  push(count: number): undefined {
    this.#head(this.version === 3 ? GREATER : STAR, count)
  }

  /** Takes back what was written between two sizes. */
  remove(start: number, end: number): undefined {
    this.bytes.copyWithin(start, end, this.size)
    this.size -= end - start
  }

  /** All that was written, for the caller to keep. A copy of a few bytes spares a new buffer. */
  take(): Uint8Array {
    const { bytes, size } = this
    this.size = 0
    if (bytes.length === BYTES_MIN && size <= COPIED_BYTES_MAX) return bytes.slice(0, size)
    this.renew()
    return bytes.subarray(0, size)
  }

  /** For the next replies, when the buffer was given away. */
  renew(): undefined {
    this.bytes = new Uint8Array(BYTES_MIN)
    this.size = 0
  }

  #copy(bytes: Uint8Array, start: number, end: number): undefined {
    const size = end - start
    if (!this.#admits(size)) return
    this.#head(DOLLAR, size)
    this.#reserve(size + 2)
    if (size > FEW_BYTES) this.bytes.set(bytes.subarray(start, end), this.size)
    else for (let at = 0; at < size; at++) this.bytes[this.size + at] = bytes[start + at] as number
    this.size += size
    this.#end()
  }

  #admits(size: number): boolean {
    this.#isTooLarge ||= this.#start >= 0 && this.size - this.#start + size > REPLY_BYTES_MAX
    return !this.#isTooLarge
  }

  #line(letter: number, text: string): undefined {
    this.#reserve(text.length * 3 + 3)
    this.bytes[this.size++] = letter
    this.size += encoder.encodeInto(text, this.bytes.subarray(this.size)).written
    this.#end()
  }

  #head(letter: number, number: number | bigint): undefined {
    this.#reserve(NUMBER_BYTES + 3)
    this.bytes[this.size++] = letter
    if (typeof number === 'number' && number >= 0 && number < 2 ** 31) this.#digits(number)
    else for (const digit of `${number}`) this.bytes[this.size++] = digit.charCodeAt(0)
    this.#end()
  }

  #digits(number: number): undefined {
    let count = 1
    for (let rest = number; rest > 9; rest = (rest / 10) | 0) count++
    let rest = number
    for (let at = this.size + count - 1; at >= this.size; at--) {
      const next = (rest / 10) | 0
      this.bytes[at] = 0x30 + rest - next * 10
      rest = next
    }
    this.size += count
  }

  #end(): undefined {
    this.bytes[this.size++] = 0x0d
    this.bytes[this.size++] = 0x0a
  }

  #reserve(size: number): undefined {
    if (this.size + size <= this.bytes.length) return
    const grown = new Uint8Array(Math.max(this.size + size, this.bytes.length * 2))
    grown.set(this.bytes.subarray(0, this.size))
    this.bytes = grown
  }
}

const encoder = new TextEncoder()

/** The largest collection that fits into the memory that caches have by default. */
const REPLY_BYTES_MAX = 128 * 1_024 ** 2
const TOO_LARGE = `ERR the command ran, but its reply exceeds ${REPLY_BYTES_MAX / 1_024 ** 2} MB: request less data at a time`

/** Most answers fit, and thousands of clients have one each. */
const BYTES_MIN = 4 * 1_024
/** Above this, a copy costs about as much as a new buffer. */
const COPIED_BYTES_MAX = BYTES_MIN / 2
/** From here on copying with a view of the memory is faster. */
const FEW_BYTES = 64
/** The longest text of a 64-bit number with its sign. */
const NUMBER_BYTES = 20

const PLUS = 0x2b
const MINUS = 0x2d
const COLON = 0x3a
const COMMA = 0x2c
const DOLLAR = 0x24
const STAR = 0x2a
const PERCENT = 0x25
const GREATER = 0x3e
const HASH_SIGN = 0x23
const PARENTHESIS = 0x28
const EQUALS = 0x3d
const TILDE = 0x7e

export const OK = encoder.encode('+OK\r\n')
export const QUEUED = encoder.encode('+QUEUED\r\n')
const ZERO = encoder.encode(':0\r\n')
const ONE = encoder.encode(':1\r\n')
const NULL = encoder.encode('_\r\n')
const NULL_BULK = encoder.encode('$-1\r\n')
const NULL_ARRAY = encoder.encode('*-1\r\n')
