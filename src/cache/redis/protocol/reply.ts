import { UTF8_BYTES_PER_UNIT } from '../../../base/bytes.ts'
import { bytesOfText } from '../../byte-text.ts'
import type { Engine, Entry, Span } from '../../engine.ts'
import { doubleText } from './number.ts'

/** A buffer that encodes consecutive replies in the client's protocol, RESP2 or RESP3. */
export class Reply {
  version: 2 | 3 = 2
  /** The output buffer. Its first `size` bytes are in use. */
  bytes = new Uint8Array(BYTES_MIN)
  size = 0
  /** Set by `limitError`, and reset by the caller that reads it. */
  hasReachedLimit = false
  /** Offset at which the current request's reply begins, or -1 between requests. */
  #start = -1
  #isTooLarge = false

  /** Starts a request's reply. Its size is limited, since a short request can produce gigabytes. */
  begin(): undefined {
    this.#start = this.size
  }

  /** Finishes the reply, and replaces it with an error if it has exceeded the size limit. */
  finish(): undefined {
    if (this.#isTooLarge) {
      this.size = this.#start
      this.limitError(TOO_LARGE)
    }
    this.#start = -1
    this.#isTooLarge = false
  }

  /** Writes a simple string such as `+OK`. The text must not contain line breaks. */
  status(text: string): undefined {
    this.#writeLine(PLUS, text)
  }

  /**
   * Writes an error that begins with an uppercase code. Line breaks from user input are replaced.
   */
  error(text: string): undefined {
    this.#writeLine(MINUS, text.replace(/[\r\n]/g, ' '))
  }

  /**
   * Writes an error for a memory or size limit. Unlike other errors, it rolls back the script that
   * it stops.
   */
  limitError(text: string): undefined {
    this.hasReachedLimit = true
    this.error(text)
  }

  integer(value: number | bigint): undefined {
    this.#writeHeader(COLON, value)
  }

  /** Writes a double, which is a bulk string in RESP2. */
  double(value: number): undefined {
    const text = doubleText(value)
    if (this.version !== 3) this.#writeHeader(DOLLAR, text.length)
    this.#reserve(text.length + LINE_OVERHEAD_BYTES)
    if (this.version === 3) this.bytes[this.size++] = COMMA
    for (let at = 0; at < text.length; at++) this.bytes[this.size++] = text.charCodeAt(at)
    this.#writeCrlf()
  }

  doubleOrNull(value: number | undefined): undefined {
    if (value === undefined) this.null()
    else this.double(value)
  }

  /** Writes a boolean, which is 0 or 1 in RESP2. */
  boolean(value: boolean): undefined {
    if (this.version === 3) this.#writeLine(HASH_SIGN, value ? 't' : 'f')
    else this.zeroOrOne(value)
  }

  /** Writes a big number, which is a bulk string in RESP2. */
  bigNumber(digits: string): undefined {
    if (this.version === 3) this.#writeLine(PARENTHESIS, digits)
    else this.text(digits)
  }

  /** Writes a verbatim string. RESP2 omits the three-letter format, such as `txt`. */
  verbatim(format: string, text: Uint8Array): undefined {
    if (this.version !== 3) return this.bulk(text)
    const prefix = `${format.slice(0, 3).padEnd(3)}:`
    const bytes = new Uint8Array(prefix.length + text.length)
    bytes.set(bytesOfText(prefix))
    bytes.set(text, prefix.length)
    const start = this.size
    this.bulk(bytes)
    // Only the type byte differs from a bulk string. Nothing was written if the reply is too large.
    if (this.size > start) this.bytes[start] = EQUALS
  }

  /** Writes the integer 1 or 0, in both protocol versions. */
  zeroOrOne(value: boolean): undefined {
    this.raw(value ? ONE : ZERO)
  }

  /** Writes an already encoded reply, such as `OK`. */
  raw(bytes: Uint8Array): undefined {
    this.#reserve(bytes.length)
    for (let at = 0; at < bytes.length; at++) this.bytes[this.size + at] = bytes[at] as number
    this.size += bytes.length
  }

  null(): undefined {
    this.raw(this.version === 3 ? NULL : NULL_BULK)
  }

  /** Writes a null in place of an array. */
  nullArray(): undefined {
    this.raw(this.version === 3 ? NULL : NULL_ARRAY)
  }

  /** Writes an entry's value as a bulk string. */
  value(engine: Engine, entry: Entry): undefined {
    const size = engine.valueSizeOf(entry)
    if (!this.#checkSize(size)) return
    this.#writeHeader(DOLLAR, size)
    this.#reserve(size + CRLF_BYTES)
    engine.copyValue(entry, this.bytes, this.size)
    this.size += size
    this.#writeCrlf()
  }

  span({ bytes, start, end }: Span): undefined {
    this.#writeBulk(bytes, start, end)
  }

  bulk(bytes: Uint8Array): undefined {
    this.#writeBulk(bytes, 0, bytes.length)
  }

  bulkOrNull(bytes: Uint8Array | undefined): undefined {
    if (bytes === undefined) this.null()
    else this.bulk(bytes)
  }

  text(text: string): undefined {
    this.bulk(encoder.encode(text))
  }

  array(count: number): undefined {
    this.#writeHeader(STAR, count)
  }

  /** Writes the header of a set. The caller then writes `count` distinct elements. */
  set(count: number): undefined {
    this.#writeHeader(this.version === 3 ? TILDE : STAR, count)
  }

  /** Writes the header of a map. The caller then writes `pairCount` keys with their values. */
  map(pairCount: number): undefined {
    if (this.version === 3) this.#writeHeader(PERCENT, pairCount)
    else this.#writeHeader(STAR, pairCount * 2)
  }

  /** Writes the header of a push message, which is an array in RESP2. */
  push(count: number): undefined {
    this.#writeHeader(this.version === 3 ? GREATER : STAR, count)
  }

  /** Removes the output between two offsets. */
  remove(start: number, end: number): undefined {
    this.bytes.copyWithin(start, end, this.size)
    this.size -= end - start
  }

  /**
   * Returns the output, which the caller then owns, and empties the buffer. Short output is copied,
   * so that the buffer can be reused.
   */
  take(): Uint8Array {
    const { bytes, size } = this
    this.size = 0
    if (bytes.length === BYTES_MIN && size <= COPIED_BYTES_MAX) return bytes.slice(0, size)
    this.renew()
    return bytes.subarray(0, size)
  }

  /** Starts a new, empty buffer, and leaves the old buffer to whoever still references it. */
  renew(): undefined {
    this.bytes = new Uint8Array(BYTES_MIN)
    this.size = 0
  }

  #writeBulk(bytes: Uint8Array, start: number, end: number): undefined {
    const size = end - start
    if (!this.#checkSize(size)) return
    this.#writeHeader(DOLLAR, size)
    this.#reserve(size + CRLF_BYTES)
    if (size > LOOP_COPY_BYTES_MAX) {
      this.bytes.set(bytes.subarray(start, end), this.size)
    } else {
      for (let at = 0; at < size; at++) this.bytes[this.size + at] = bytes[start + at] as number
    }
    this.size += size
    this.#writeCrlf()
  }

  /** Reports whether `size` more bytes fit into the reply. If not, marks the reply as too large. */
  #checkSize(size: number): boolean {
    const isLimited = this.#start >= 0
    if (isLimited && this.size - this.#start + size > REPLY_BYTES_MAX) this.#isTooLarge = true
    return !this.#isTooLarge
  }

  #writeLine(type: number, text: string): undefined {
    this.#reserve(text.length * UTF8_BYTES_PER_UNIT + LINE_OVERHEAD_BYTES)
    this.bytes[this.size++] = type
    this.size += encoder.encodeInto(text, this.bytes.subarray(this.size)).written
    this.#writeCrlf()
  }

  #writeHeader(type: number, number: number | bigint): undefined {
    this.#reserve(NUMBER_BYTES + LINE_OVERHEAD_BYTES)
    this.bytes[this.size++] = type
    if (typeof number === 'number' && number >= 0 && number < 2 ** 31) {
      this.#writeDigits(number)
    } else {
      for (const digit of `${number}`) this.bytes[this.size++] = digit.charCodeAt(0)
    }
    this.#writeCrlf()
  }

  /** Writes a non-negative number below 2^31 in decimal, without allocating a string. */
  #writeDigits(number: number): undefined {
    let count = 1
    for (let rest = number; rest > 9; rest = (rest / 10) | 0) count++
    let rest = number
    for (let at = this.size + count - 1; at >= this.size; at--) {
      this.bytes[at] = DIGIT_ZERO + (rest % 10)
      rest = (rest / 10) | 0
    }
    this.size += count
  }

  #writeCrlf(): undefined {
    this.bytes[this.size++] = CR
    this.bytes[this.size++] = LF
  }

  #reserve(size: number): undefined {
    if (this.size + size <= this.bytes.length) return
    const grown = new Uint8Array(Math.max(this.size + size, this.bytes.length * 2))
    grown.set(this.bytes.subarray(0, this.size))
    this.bytes = grown
  }
}

const encoder = new TextEncoder()

/** Maximum size of one reply: the largest collection that fits into the default cache memory. */
const REPLY_BYTES_MAX = 128 * 1_024 ** 2
const TOO_LARGE = `ERR the command ran, but its reply exceeds ${REPLY_BYTES_MAX / 1_024 ** 2} MB: request less data at a time`

/** Initial buffer size. Most replies fit, and each of thousands of clients has a buffer. */
const BYTES_MIN = 4 * 1_024
/** Largest output that `take` copies. Above this, a copy costs about as much as a new buffer. */
const COPIED_BYTES_MAX = BYTES_MIN / 2
/** Largest string that is copied byte by byte. Above this, `set` with a subarray is faster. */
const LOOP_COPY_BYTES_MAX = 64
/** Maximum length of a 64-bit integer in decimal, including its sign. */
const NUMBER_BYTES = 20
const CRLF_BYTES = 2
/** Size of a line's type byte and CRLF. */
const LINE_OVERHEAD_BYTES = 1 + CRLF_BYTES

const CR = 0x0d
const LF = 0x0a
const DIGIT_ZERO = 0x30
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
