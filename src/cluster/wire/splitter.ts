import { concat } from '../../base/bytes.ts'
import { freeBuffer, transientBytes } from '../../base/transient.ts'

/** Size of the big-endian length prefix of each piece. */
export const LENGTH_BYTES = 4

/**
 * Size up to which small messages share a frame, which makes the frame overhead negligible. Frames
 * up to this size may also share a buffer. A longer frame has one message and its own buffer.
 */
export const SHARED_BYTES_MAX = 64 * 1_024

/**
 * Splits a byte stream into its length-prefixed pieces. It holds little more than the unconsumed
 * bytes. That is at most one piece and one chunk, if the caller takes all complete pieces between
 * two pushes.
 */
export class Splitter {
  #chunks: Uint8Array[] = []
  /** Bytes already consumed from the first chunk. */
  #start = 0
  /** Buffered bytes that are not consumed yet. */
  #bytes = 0
  /** Length of the next piece, once its prefix has been read. */
  #length: number | undefined

  /** Appends `chunk`, and takes ownership of it. */
  push(chunk: Uint8Array): void {
    this.#bytes += chunk.length
    const last = this.#chunks.at(-1)
    // Merge tiny chunks, because each array has more overhead than a few bytes of content.
    if (last === undefined || last.length + chunk.length > TINY_BYTES) this.#chunks.push(chunk)
    else this.#chunks[this.#chunks.length - 1] = concat([last, chunk])
  }

  /**
   * Returns the next complete piece, which the caller then owns, or the reason why there is none.
   */
  take(bytesMax: number): Uint8Array | 'incomplete' | 'oversized' {
    if (this.#length === undefined) {
      if (this.#bytes < LENGTH_BYTES) return 'incomplete'
      const { buffer, byteOffset } = this.#moveTo(transientBytes(LENGTH_BYTES))
      this.#length = new DataView(buffer, byteOffset).getUint32(0)
    }
    const length = this.#length
    if (length > bytesMax) return 'oversized'
    if (this.#bytes < length) return 'incomplete'
    this.#length = undefined
    return this.#moveTo(transientBytes(length))
  }

  /**
   * Returns the length and the first `count` bytes of the incomplete piece, if they have arrived.
   */
  peek(count: number): { readonly length: number; readonly start: Uint8Array } | undefined {
    if (this.#length === undefined || this.#bytes < count) return undefined
    const start = new Uint8Array(count)
    for (let index = 0, filled = 0; filled < count; index++) {
      const from = index === 0 ? this.#start : 0
      const part = (this.#chunks[index] as Uint8Array).subarray(from, from + count - filled)
      start.set(part, filled)
      filled += part.length
    }
    return { length: this.#length, start }
  }

  /** Fills `piece` with the next bytes, and frees the chunks that are fully consumed. */
  #moveTo(piece: Uint8Array): Uint8Array {
    for (let filled = 0; filled < piece.length; ) {
      const chunk = this.#chunks[0] as Uint8Array
      const part = chunk.subarray(this.#start, this.#start + piece.length - filled)
      piece.set(part, filled)
      filled += part.length
      this.#start += part.length
      if (this.#start < chunk.length) break
      this.#chunks.shift()
      this.#start = 0
      freeBuffer(chunk)
    }
    this.#bytes -= piece.length
    return piece
  }
}

/** Size up to which consecutive chunks are merged. */
const TINY_BYTES = 1_024
