import type { Span } from '../../engine.ts'
import { decodeUtf8 } from '../values.ts'

/** The state of the next request: complete, incomplete, too large, or malformed. */
export type ReadStatus = 'request' | 'more' | 'too-large' | 'nonsense'

type MutableSpan = { bytes: Uint8Array; start: number; end: number }

export type ReaderLimits = {
  /** Maximum size of a key or value. */
  readonly argumentBytesMax: number
  /** Maximum total size of a request. */
  readonly requestBytesMax: number
}

/**
 * Parses Redis requests: RESP arrays of bulk strings, or inline commands. Bytes are copied only
 * when a request spans several received chunks.
 */
export class RequestReader {
  /**
   * Arguments of the last request, valid until the next call of `next` or `feed`. The array is
   * reused, so only its first `count` elements belong to the request.
   */
  readonly args: Span[] = []
  count = 0
  /** Description of the protocol error, set when `next` returns `nonsense`. */
  fault = ''
  readonly #limits: ReaderLimits
  #bytes: Uint8Array = EMPTY
  #end = 0
  /** Read position in `#bytes`. */
  #at = 0
  /** Offset at which the current request begins. */
  #start = 0
  /** Number of arguments still to be read, or -1 before the request's header is read. */
  #remainingArgs = -1
  /** Size of the next argument, or -1 until its header is read. */
  #argSize = -1
  /** Remaining bytes of an argument that is being discarded. */
  #bytesToSkip = 0
  #isDiscarding = false
  /** Whether `#bytes` was allocated by this reader, so that more bytes can be appended to it. */
  #ownsBuffer = false

  constructor(limits: ReaderLimits) {
    this.#limits = limits
  }

  /**
   * Adds received bytes. The reader keeps a reference to them, so the caller must not reuse them.
   */
  feed(bytes: Uint8Array): void {
    if (this.#at === this.#end && this.#remainingArgs < 0) {
      this.#bytes = bytes
      this.#ownsBuffer = false
      this.#at = 0
      this.#end = bytes.length
      return
    }
    this.#append(bytes)
  }

  /** Size of the buffer that was allocated for an incomplete request. */
  get bufferedBytes(): number {
    return this.#ownsBuffer ? this.#bytes.length : 0
  }

  next(): ReadStatus {
    for (;;) {
      if (this.#remainingArgs < 0) {
        const status = this.#readHeader()
        if (status !== undefined) return status
      }
      const status = this.#readArguments()
      if (status !== undefined) return status
    }
  }

  /**
   * Reads the start of a request. Returns undefined if the caller should read the arguments next.
   */
  #readHeader(): ReadStatus | undefined {
    this.#start = this.#at
    this.count = 0
    if (this.#at === this.#end) {
      if (this.#ownsBuffer) this.#release()
      return 'more'
    }
    if (this.#bytes[this.#at] !== STAR) return this.#readInline()
    const count = this.#readLength(ARGUMENTS_MAX, 'invalid multibulk length')
    if (typeof count === 'string') return count
    this.#remainingArgs = Math.max(0, count)
    return undefined
  }

  /** Reads the remaining arguments. Returns undefined if the request is empty or was discarded. */
  #readArguments(): ReadStatus | undefined {
    while (this.#remainingArgs > 0) {
      const status = this.#readArgument()
      if (status !== undefined) return status
    }
    const isRequest = this.count > 0 && !this.#isDiscarding
    this.#remainingArgs = -1
    this.#isDiscarding = false
    return isRequest ? 'request' : undefined
  }

  /** Drops the buffer, so that an idle pooled connection does not retain its largest request. */
  #release(): void {
    this.args.length = 0
    this.feed(EMPTY)
  }

  #readArgument(): ReadStatus | undefined {
    if (this.#argSize < 0) {
      if (this.#at === this.#end) return 'more'
      const first = this.#bytes[this.#at] as number
      if (first !== DOLLAR) {
        return this.#protocolError(`expected '$', got '${String.fromCharCode(first)}'`)
      }
      const size = this.#readLength(Number.MAX_SAFE_INTEGER, 'invalid bulk length')
      if (typeof size === 'string') return size
      if (size < 0) return this.#protocolError('invalid bulk length')
      this.#argSize = size
      const { argumentBytesMax, requestBytesMax } = this.#limits
      const requestBytes = this.#at - this.#start + size
      const isTooLarge = size > argumentBytesMax || requestBytes > requestBytesMax
      if (isTooLarge || this.#isDiscarding) {
        this.#bytesToSkip = size + CRLF_BYTES
        this.#argSize = 0
        if (!this.#isDiscarding) {
          this.#isDiscarding = true
          return 'too-large'
        }
      }
    }
    if (this.#bytesToSkip > 0) return this.#skip()
    const end = this.#at + this.#argSize
    if (end + CRLF_BYTES > this.#end) return 'more'
    this.#addArgument(this.#at, end)
    this.#at = end + CRLF_BYTES
    this.#argSize = -1
    this.#remainingArgs--
    return undefined
  }

  #skip(): ReadStatus | undefined {
    const size = Math.min(this.#bytesToSkip, this.#end - this.#at)
    this.#bytesToSkip -= size
    this.#at += size
    // The request is being discarded, so none of its bytes need to be kept.
    this.#start = this.#at
    if (this.#bytesToSkip > 0) return 'more'
    this.#argSize = -1
    this.#remainingArgs--
    return undefined
  }

  /** Reads the number in a `*` or `$` header line, and consumes the line. */
  #readLength(max: number, errorText: string): number | ReadStatus {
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
    if (at - this.#at > LINE_BYTES_MAX || number > max) return this.#protocolError(errorText)
    if (at + CRLF_BYTES > this.#end) return 'more'
    if (bytes[at] !== CR || bytes[at + 1] !== LF) return this.#protocolError(errorText)
    this.#at = at + CRLF_BYTES
    return isNegative ? -number : number
  }

  /** Reads an inline command: one line of words separated by spaces. */
  #readInline(): ReadStatus | undefined {
    const end = this.#bytes.subarray(0, this.#end).indexOf(LF, this.#at)
    if (end < 0) {
      const isLong = this.#end - this.#at > INLINE_BYTES_MAX
      return isLong ? this.#protocolError('too big inline request') : 'more'
    }
    let start = this.#at
    for (let at = this.#at; at <= end; at++) {
      if ((this.#bytes[at] as number) > SPACE) continue
      if (at > start) this.#addArgument(start, at)
      start = at + 1
    }
    this.#at = end + 1
    // Any web page can make a browser POST to loopback, and the lines of the body would run as
    // commands.
    const isHttp = this.count === 3 && /^HTTP\/\d/.test(decodeUtf8(this.args[2] as Span))
    return isHttp ? this.#protocolError('this port is for Redis clients, not for HTTP') : undefined
  }

  #addArgument(start: number, end: number): void {
    const span: MutableSpan | undefined = this.args[this.count]
    if (span === undefined) {
      this.args.push({ bytes: this.#bytes, start, end })
    } else {
      span.bytes = this.#bytes
      span.start = start
      span.end = end
    }
    this.count++
  }

  #protocolError(message: string): ReadStatus {
    this.fault = message
    return 'nonsense'
  }

  /**
   * Appends `more` to the current request's bytes, in an owned buffer that has room for the
   * argument being read.
   */
  #append(more: Uint8Array): void {
    const keptBytes = this.#end - this.#start
    const neededBytes = keptBytes + more.length
    if (!this.#ownsBuffer || this.#end + more.length > this.#bytes.length) {
      const argumentEnd = this.#at - this.#start + Math.max(0, this.#argSize) + CRLF_BYTES
      // Growing by half keeps the copying linear for a request of many arguments.
      const grownBytes = neededBytes + (neededBytes >> 1)
      const buffer = new Uint8Array(Math.max(grownBytes, argumentEnd + more.length))
      buffer.set(this.#bytes.subarray(this.#start, this.#end))
      for (let index = 0; index < this.count; index++) {
        const span = this.args[index] as MutableSpan
        span.bytes = buffer
        span.start -= this.#start
        span.end -= this.#start
      }
      this.#at -= this.#start
      this.#start = 0
      this.#bytes = buffer
      this.#ownsBuffer = true
    }
    this.#bytes.set(more, this.#start + keptBytes)
    this.#end = this.#start + neededBytes
  }
}

const EMPTY: Uint8Array = new Uint8Array(0)

/** Limits on the argument count and on inline commands, as in Redis. */
const ARGUMENTS_MAX = 1_024 * 1_024
const INLINE_BYTES_MAX = 64 * 1_024
/** Maximum length of a header line: a type byte, a sign and digits. */
const LINE_BYTES_MAX = 32

const STAR = 0x2a
const DOLLAR = 0x24
const MINUS = 0x2d
const ZERO = 0x30
const SPACE = 0x20
const CR = 0x0d
const LF = 0x0a
const CRLF_BYTES = 2
