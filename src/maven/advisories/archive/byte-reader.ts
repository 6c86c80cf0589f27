/** A forward-only stream reader with lookahead, used for all archive formats. */
import { concat } from '../../../base/bytes.ts'

/**
 * A byte stream. The source must not reuse its buffers, because `ByteReader` keeps some of them.
 */
export type Pieces = AsyncIterable<Uint8Array>

/**
 * A file in an archive. Small content is a single array. Streamed content can be read only until
 * the next entry is requested.
 */
export type ArchiveEntry = { readonly name: string; readonly content: Uint8Array | Pieces }

/**
 * Decompresses a stream, without reading ahead in `packed`. Throws `Unreadable` for damaged data.
 */
export type Inflate = (packed: Pieces, format: 'deflate' | 'gzip') => Pieces

/**
 * Error for an unreadable file. The message completes a sentence that begins with the file name.
 */
export class Unreadable extends Error {}

export const DAMAGED = 'is damaged'
export const TRUNCATED_OR_DAMAGED = 'is truncated or damaged'

export class ByteReader {
  readonly #pieces: AsyncIterator<Uint8Array>
  #buffered: Uint8Array = new Uint8Array()
  #position = 0
  #hasEnded = false
  /**
   * The stream's error. It is thrown again on later reads, which would otherwise see a normal end.
   */
  #failure: unknown

  constructor(pieces: Pieces) {
    this.#pieces = pieces[Symbol.asyncIterator]()
  }

  get position(): number {
    return this.#position
  }

  /**
   * Returns at least the next `length` bytes without consuming them, or fewer if the stream ends.
   */
  async peek(length: number): Promise<Uint8Array> {
    if (this.#buffered.length >= length || this.#hasEnded) return this.#buffered
    if (this.#failure !== undefined) throw this.#failure
    const parts = this.#buffered.length > 0 ? [this.#buffered] : []
    try {
      let total = this.#buffered.length
      while (total < length && !this.#hasEnded) {
        const next = await this.#pieces.next()
        this.#hasEnded = next.done === true
        if (next.done) break
        parts.push(next.value)
        total += next.value.length
      }
    } catch (cause) {
      this.#failure = cause
      throw cause
    }
    this.#buffered = parts.length === 1 && parts[0] ? parts[0] : concat(parts)
    return this.#buffered
  }

  /** Consumes and returns up to `length` of the bytes that `peek` has buffered. */
  take(length: number): Uint8Array {
    const taken = this.#buffered.subarray(0, length)
    this.#buffered = this.#buffered.subarray(taken.length)
    this.#position += taken.length
    return taken
  }

  /**
   * Yields the bytes up to position `end`, or all remaining bytes. Throws `Unreadable` if the
   * stream ends before `end`.
   */
  async *until(end = Infinity): Pieces {
    while (this.#position < end && (await this.peek(1)).length > 0) {
      yield this.take(end - this.#position)
    }
    if (end !== Infinity && this.#position < end) throw new Unreadable(TRUNCATED_OR_DAMAGED)
  }

  async close(): Promise<void> {
    await this.#pieces.return?.()
  }
}

export async function discard(pieces: Pieces): Promise<void> {
  for await (const _ of pieces);
}
