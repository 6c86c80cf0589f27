const LINE_FEED = 0x0a

type Decoded<Bytes> = { readonly data: readonly Bytes[]; readonly taken: number }

/** Decodes a chunked body (RFC 9112 §7.1) as it arrives, in pieces of any size. */
export class ChunkedBody {
  #state: 'size' | 'data' | 'data-end' | 'trailer' | 'done' = 'size'
  #line = ''
  #remainingBytes = 0

  get isDone(): boolean {
    return this.#state === 'done'
  }

  /**
   * Decodes `bytes`. Returns the payload as views of `bytes`, and the number of bytes consumed. Any
   * remaining bytes belong to the next response. Returns undefined if the encoding is invalid.
   */
  take<Bytes extends Uint8Array>(bytes: Bytes): Decoded<Bytes> | undefined {
    const data: Bytes[] = []
    let at = 0
    while (at < bytes.length && this.#state !== 'done') {
      if (this.#state === 'data') {
        const end = Math.min(bytes.length, at + this.#remainingBytes)
        data.push(bytes.subarray(at, end) as Bytes)
        this.#remainingBytes -= end - at
        at = end
        if (this.#remainingBytes === 0) this.#state = 'data-end'
        continue
      }
      const lineFeedAt = bytes.indexOf(LINE_FEED, at)
      const isLineComplete = lineFeedAt >= 0
      const end = isLineComplete ? lineFeedAt + 1 : bytes.length
      if (end - at > LINE_LENGTH_MAX) return undefined
      this.#line += String.fromCharCode(...bytes.subarray(at, end))
      at = end
      if (this.#line.length > LINE_LENGTH_MAX) return undefined
      if (!isLineComplete) break
      const isValid = this.#processLine()
      if (!isValid) return undefined
    }
    return { data, taken: at }
  }

  /** Processes a complete line. Returns false if it is invalid. */
  #processLine(): boolean {
    if (!this.#line.endsWith('\r\n')) return false
    const line = this.#line.slice(0, -2)
    this.#line = ''
    if (this.#state === 'size') {
      const digits = SIZE_LINE.exec(line)?.[1]
      if (digits === undefined) return false
      this.#remainingBytes = Number.parseInt(digits, 16)
      this.#state = this.#remainingBytes === 0 ? 'trailer' : 'data'
      return true
    }
    if (this.#state === 'data-end') {
      this.#state = 'size'
      return line === ''
    }
    if (line !== '') return TRAILER_LINE.test(line)
    this.#state = 'done'
    return true
  }
}

/**
 * A chunk size line. Twelve hex digits fit a safe integer. Some servers pad the size with spaces.
 */
const SIZE_LINE = /^0*([0-9a-f]{1,12})[ \t]*(?:;[\t -~\x80-\xff]*)?$/i

const TRAILER_LINE = /^[\w!#$%&'*+.^`|~-]+:[\t -~\x80-\xff]*$/

/** Length limit of a chunk size line or a trailer line. Extensions and trailers are discarded. */
const LINE_LENGTH_MAX = 16 * 1_024
