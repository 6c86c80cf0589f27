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
  #firstChunkOffset = 0
  /** Buffered bytes that are not consumed yet. */
  #bufferedBytes = 0
  /** Length of the next piece, once its prefix has been read. */
  #length: number | undefined

  /** Appends `chunk`, and takes ownership of it. */
  push(chunk: Uint8Array): void {
    this.#bufferedBytes += chunk.length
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
      if (this.#bufferedBytes < LENGTH_BYTES) return 'incomplete'
      const { buffer, byteOffset } = this.#readInto(transientBytes(LENGTH_BYTES))
      this.#length = new DataView(buffer, byteOffset).getUint32(0)
    }
    const length = this.#length
    if (length > bytesMax) return 'oversized'
    if (this.#bufferedBytes < length) return 'incomplete'
    this.#length = undefined
    return this.#readInto(transientBytes(length))
  }

  /**
   * Returns the length and the first `count` bytes of the incomplete piece, if they have arrived.
   */
  peek(count: number): { readonly length: number; readonly start: Uint8Array } | undefined {
    if (this.#length === undefined || this.#bufferedBytes < count) return undefined
    const start = new Uint8Array(count)
    let filled = 0
    for (let index = 0; filled < count; index++) {
      const chunk = this.#chunks[index] as Uint8Array
      const offset = index === 0 ? this.#firstChunkOffset : 0
      const missingBytes = count - filled
      const part = chunk.subarray(offset, offset + missingBytes)
      start.set(part, filled)
      filled += part.length
    }
    return { length: this.#length, start }
  }

  /** Returns the bytes after the last piece. Call it directly after `take` has returned a piece. */
  takeRest(): Uint8Array {
    return this.#readInto(new Uint8Array(this.#bufferedBytes))
  }

  /** Fills `piece` with the next bytes, and frees the chunks that are fully consumed. */
  #readInto(piece: Uint8Array): Uint8Array {
    for (let filled = 0; filled < piece.length;) {
      const chunk = this.#chunks[0] as Uint8Array
      const missingBytes = piece.length - filled
      const part = chunk.subarray(this.#firstChunkOffset, this.#firstChunkOffset + missingBytes)
      piece.set(part, filled)
      filled += part.length
      this.#firstChunkOffset += part.length
      if (this.#firstChunkOffset < chunk.length) break
      this.#chunks.shift()
      this.#firstChunkOffset = 0
      freeBuffer(chunk)
    }
    this.#bufferedBytes -= piece.length
    return piece
  }
}

/** Size up to which consecutive chunks are merged. */
const TINY_BYTES = 1_024
