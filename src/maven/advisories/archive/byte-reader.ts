/** Reads a stream forwards, with a look ahead. All formats of archives are read through it. */
import { concat } from '../../../base/bytes.ts'

/** The pieces stay valid, since a reader keeps some of them. */
export type Pieces = AsyncIterable<Uint8Array>

/** A file in an archive. A small one comes whole; pieces are read before the next entry, or never. */
export type ArchiveEntry = { readonly name: string; readonly content: Uint8Array | Pieces }

/** Throws `Unreadable` for damaged bytes. Reads `packed` only while it is read itself. */
export type Inflate = (packed: Pieces, format: 'deflate' | 'gzip') => Pieces

/** A file cannot be read. The message completes a sentence that begins with the file's name. */
export class Unreadable extends Error {}

export const DAMAGED = 'is damaged'
export const CUT_OFF = 'is truncated or damaged'

export class ByteReader {
  readonly #pieces: AsyncIterator<Uint8Array>
  #ahead: Uint8Array = new Uint8Array()
  #position = 0
  #hasEnded = false
  /** A failure is thrown again, or the next read would take it for the end. */
  #failure: unknown

  constructor(pieces: Pieces) {
    this.#pieces = pieces[Symbol.asyncIterator]()
  }

  get position(): number {
    return this.#position
  }

  /** At least the next `length` bytes, unless the stream ends before. Does not move on. */
  async peek(length: number): Promise<Uint8Array> {
    if (this.#ahead.length >= length || this.#hasEnded) return this.#ahead
    if (this.#failure !== undefined) throw this.#failure
    const parts = this.#ahead.length > 0 ? [this.#ahead] : []
    try {
      for (let total = this.#ahead.length; total < length && !this.#hasEnded; ) {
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
    this.#ahead = parts.length === 1 && parts[0] ? parts[0] : concat(parts)
    return this.#ahead
  }

  /** Moves past at most `length` of the bytes that `peek` has given, and returns them. */
  take(length: number): Uint8Array {
    const taken = this.#ahead.subarray(0, length)
    this.#ahead = this.#ahead.subarray(taken.length)
    this.#position += taken.length
    return taken
  }

  /** The bytes up to a position, or all. Throws `Unreadable` when that position is never reached. */
  async *until(end = Infinity): Pieces {
    while (this.#position < end && (await this.peek(1)).length > 0) {
      yield this.take(end - this.#position)
    }
    if (end !== Infinity && this.#position < end) throw new Unreadable(CUT_OFF)
  }

  async close(): Promise<void> {
    await this.#pieces.return?.()
  }
}

export async function discard(pieces: Pieces): Promise<void> {
  for await (const _ of pieces);
}
