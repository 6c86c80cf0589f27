const LINE_FEED = 0x0a

type Part<Bytes> = { readonly data: readonly Bytes[]; readonly taken: number }

/** Decodes a chunked body (RFC 9112 §7.1) as it arrives, in pieces of any size. */
export class ChunkedBody {
  #state: 'size' | 'data' | 'data-end' | 'trailer' | 'done' = 'size'
  #line = ''
  #left = 0

  get isDone(): boolean {
    return this.#state === 'done'
  }

  /**
   * The data in `bytes`, as views of it, and how many bytes of it belong to the body: the rest is
   * of the next answer. Undefined for what is not chunked.
   */
  take<Bytes extends Uint8Array>(bytes: Bytes): Part<Bytes> | undefined {
    const data: Bytes[] = []
    let at = 0
    while (at < bytes.length && this.#state !== 'done') {
      if (this.#state === 'data') {
        const end = Math.min(bytes.length, at + this.#left)
        data.push(bytes.subarray(at, end) as Bytes)
        this.#left -= end - at
        at = end
        if (this.#left === 0) this.#state = 'data-end'
        continue
      }
      const end = bytes.indexOf(LINE_FEED, at)
      const until = end < 0 ? bytes.length : end + 1
      if (until - at > LINE_LENGTH_MAX) return undefined
      this.#line += String.fromCharCode(...bytes.subarray(at, until))
      at = until
      if (this.#line.length > LINE_LENGTH_MAX) return undefined
      if (end >= 0 && !this.#endLine()) return undefined
    }
    return { data, taken: at }
  }

  #endLine(): boolean {
    if (!this.#line.endsWith('\r\n')) return false
    const line = this.#line.slice(0, -2)
    this.#line = ''
    if (this.#state === 'size') {
      const digits = SIZE.exec(line)?.[1]
      if (digits === undefined) return false
      this.#left = Number.parseInt(digits, 16)
      this.#state = this.#left === 0 ? 'trailer' : 'data'
    } else if (this.#state === 'data-end') {
      this.#state = 'size'
      return line === ''
    } else if (line === '') this.#state = 'done'
    else return TRAILER.test(line)
    return true
  }
}

/** Twelve digits are an exact number. Some servers pad it with spaces. */
const SIZE = /^0*([0-9a-f]{1,12})[ \t]*(?:;[\t -~\x80-\xff]*)?$/i

const TRAILER = /^[\w!#$%&'*+.^`|~-]+:[\t -~\x80-\xff]*$/

/** Sizes with their extensions, and trailers, which are dropped. */
const LINE_LENGTH_MAX = 16 * 1_024
