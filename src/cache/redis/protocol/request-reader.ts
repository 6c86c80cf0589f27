import type { Span } from '../../engine.ts'
import { textIn } from '../values.ts'

/** The state of the next request: complete, incomplete, too large, or malformed. */
export type Reading = 'request' | 'more' | 'too-large' | 'nonsense'

export type ReaderLimits = {
  /** The largest size of a key or value. */
  readonly argumentBytesMax: number
  /** The largest size of all that one request brings. */
  readonly requestBytesMax: number
}

/**
 * Reads requests as Redis clients send them: arrays of byte strings, or a line of words. Copies
 * only what is cut off at the end of the received bytes.
 */
export class RequestReader {
  /**
   * The last request. Valid until the next call of `next` or `feed`; only the first `count` belong
   * to it.
   */
  readonly args: Span[] = []
  count = 0
  /** Why it is nonsense. */
  fault = ''
  readonly #limits: ReaderLimits
  #bytes: Uint8Array = EMPTY
  #end = 0
  /** What has been read of them. */
  #at = 0
  /**
   * Where the current request begins, and how many of its arguments have yet to come; -1 before it
   * begins.
   */
  #start = 0
  #missing = -1
  /** The size of the argument that comes next; -1 before it is known. */
  #size = -1
  /** The bytes of a refused argument, still to come. */
  #skipped = 0
  #isRefused = false
  /** Whether `#bytes` is our own, with room for more. */
  #isOwn = false

  constructor(limits: ReaderLimits) {
    this.#limits = limits
  }

  /** Takes bytes that stay as they are until `next` says `more`. */
  feed(bytes: Uint8Array): void {
    if (this.#at === this.#end && this.#missing < 0) {
      this.#bytes = bytes
      this.#isOwn = false
      this.#at = 0
      this.#end = bytes.length
      return
    }
    this.#keep(bytes)
  }

  /** The memory that it has taken for a request that was cut off. */
  get heldBytes(): number {
    return this.#isOwn ? this.#bytes.length : 0
  }

  next(): Reading {
    for (;;) {
      const reading = (this.#missing < 0 ? this.#begin() : undefined) ?? this.#finish()
      if (reading !== undefined) return reading
    }
  }

  /** Undefined when there is a request to go on with. */
  #begin(): Reading | undefined {
    this.#start = this.#at
    this.count = 0
    if (this.#at === this.#end) {
      if (this.#isOwn) this.#release()
      return 'more'
    }
    if (this.#bytes[this.#at] !== STAR) return this.#line()
    const count = this.#number(ARGUMENTS_MAX, 'invalid multibulk length')
    if (typeof count === 'string') return count
    this.#missing = Math.max(0, count)
    return undefined
  }

  /** Reads the arguments that are missing. Undefined when the request is empty, or was refused. */
  #finish(): Reading | undefined {
    while (this.#missing > 0) {
      const read = this.#argument()
      if (read !== undefined) return read
    }
    const isRequest = this.count > 0 && !this.#isRefused
    this.#missing = -1
    this.#isRefused = false
    return isRequest ? 'request' : undefined
  }

  /** An idle client of a pool keeps nothing of its largest request. */
  #release(): void {
    this.args.length = 0
    this.feed(EMPTY)
  }

  #argument(): Reading | undefined {
    if (this.#size < 0) {
      if (this.#at === this.#end) return 'more'
      const first = this.#bytes[this.#at] as number
      if (first !== DOLLAR) return this.#refuse(`expected '$', got '${String.fromCharCode(first)}'`)
      const size = this.#number(Number.MAX_SAFE_INTEGER, 'invalid bulk length')
      if (typeof size === 'string') return size
      if (size < 0) return this.#refuse('invalid bulk length')
      this.#size = size
      const { argumentBytesMax, requestBytesMax } = this.#limits
      const isTooLarge = size > argumentBytesMax || this.#at - this.#start + size > requestBytesMax
      if (isTooLarge || this.#isRefused) {
        this.#skipped = size + 2
        this.#size = 0
        if (!this.#isRefused) {
          this.#isRefused = true
          return 'too-large'
        }
      }
    }
    if (this.#skipped > 0) return this.#skip()
    const end = this.#at + this.#size
    if (end + 2 > this.#end) return 'more'
    this.#add(this.#at, end)
    this.#at = end + 2
    this.#size = -1
    this.#missing--
    return undefined
  }

  #skip(): Reading | undefined {
    const size = Math.min(this.#skipped, this.#end - this.#at)
    this.#skipped -= size
    this.#at += size
    // Nothing of this request is needed any more.
    this.#start = this.#at
    if (this.#skipped > 0) return 'more'
    this.#size = -1
    this.#missing--
    return undefined
  }

  /** The number after a letter, with its line end. */
  #number(most: number, fault: string): number | Reading {
    const bytes = this.#bytes
    let at = this.#at + 1
    const isNegative = bytes[at] === MINUS
    if (isNegative) at++
    let number = 0
    for (; at < this.#end; at++) {
      const digit = (bytes[at] as number) - ZERO
      if (digit < 0 || digit > 9) break
      number = number * 10 + digit
    }
    if (at - this.#at > LINE_BYTES_MAX || number > most) return this.#refuse(fault)
    if (at + 2 > this.#end) return 'more'
    if (bytes[at] !== CR || bytes[at + 1] !== LF) return this.#refuse(fault)
    this.#at = at + 2
    return isNegative ? -number : number
  }

  /** Words that somebody typed. */
  #line(): Reading | undefined {
    const end = this.#bytes.subarray(0, this.#end).indexOf(LF, this.#at)
    if (end < 0) {
      const isLong = this.#end - this.#at > INLINE_BYTES_MAX
      return isLong ? this.#refuse('too big inline request') : 'more'
    }
    let start = this.#at
    for (let at = this.#at; at <= end; at++) {
      if ((this.#bytes[at] as number) > SPACE) continue
      if (at > start) this.#add(start, at)
      start = at + 1
    }
    this.#at = end + 1
    // Any page in a browser may post to loopback, and the lines of its body would be taken for
    // commands.
    const isHttp = this.count === 3 && /^HTTP\/\d/.test(textIn(this.args[2] as Span))
    return isHttp ? this.#refuse('this port is for Redis clients, not for HTTP') : undefined
  }

  #add(start: number, end: number): void {
    const span = this.args[this.count] as { bytes: Uint8Array; start: number; end: number }
    if (span === undefined) {
      this.args.push({ bytes: this.#bytes, start, end })
    } else {
      span.bytes = this.#bytes
      span.start = start
      span.end = end
    }
    this.count++
  }

  #refuse(fault: string): Reading {
    this.fault = fault
    return 'nonsense'
  }

  /**
   * Joins the unread bytes and `more`, in memory of our own with room for the argument that is
   * under way.
   */
  #keep(more: Uint8Array): void {
    const left = this.#end - this.#start
    const needed = left + more.length
    if (!this.#isOwn || this.#end + more.length > this.#bytes.length) {
      const wanted = this.#at - this.#start + Math.max(0, this.#size) + 2
      // Growing by half keeps the copying linear for a request of many arguments.
      const room = new Uint8Array(Math.max(needed + (needed >> 1), wanted + more.length))
      room.set(this.#bytes.subarray(this.#start, this.#end))
      for (let place = 0; place < this.count; place++) {
        const span = this.args[place] as { bytes: Uint8Array; start: number; end: number }
        span.bytes = room
        span.start -= this.#start
        span.end -= this.#start
      }
      this.#at -= this.#start
      this.#start = 0
      this.#bytes = room
      this.#isOwn = true
    }
    this.#bytes.set(more, this.#start + left)
    this.#end = this.#start + needed
  }
}

const EMPTY: Uint8Array = new Uint8Array(0)

/** As in Redis. */
const ARGUMENTS_MAX = 1_024 * 1_024
const INLINE_BYTES_MAX = 64 * 1_024
/** A letter, a sign and digits. */
const LINE_BYTES_MAX = 32

const STAR = 0x2a
const DOLLAR = 0x24
const MINUS = 0x2d
const ZERO = 0x30
const SPACE = 0x20
const CR = 0x0d
const LF = 0x0a
