import { concat } from '../../base/bytes.ts'
import { giveBack, transientBytes } from '../../base/transient.ts'

/** The length before each piece, most significant byte first. */
export const LENGTH_BYTES = 4

/**
 * Small messages share a frame up to this size, which then costs little beside its bytes; and
 * frames up to this size may share their memory. Longer ones are alone.
 */
export const SHARED_BYTES_MAX = 64 * 1_024

/**
 * Cuts a stream of bytes into its length-prefixed pieces. Holds little more than the pushed bytes
 * that were not taken yet: one piece and a chunk at most, if everything is taken between two
 * pushes.
 */
export class Splitter {
  #chunks: Uint8Array[] = []
  /** Bytes taken from the first chunk. */
  #start = 0
  /** Bytes that are here and not taken yet. */
  #bytes = 0
  /** The length of the next piece, once it was read. */
  #length: number | undefined

  /** Adds `chunk`, which belongs to the splitter from now on. */
  push(chunk: Uint8Array): void {
    this.#bytes += chunk.length
    const last = this.#chunks.at(-1)
    // An array costs more than a few bytes, so small chunks are joined.
    if (last === undefined || last.length + chunk.length > TINY_BYTES) this.#chunks.push(chunk)
    else this.#chunks[this.#chunks.length - 1] = concat([last, chunk])
  }

  /** The next whole piece, owned by the caller, or why there is none. */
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

  /** The length of the incomplete piece and its first `count` bytes, once they are here. */
  peek(count: number): { readonly length: number; readonly start: Uint8Array } | undefined {
    if (this.#length === undefined || this.#bytes < count) return undefined
    const start = new Uint8Array(count)
    for (let at = 0, filled = 0; filled < count; at++) {
      const from = at === 0 ? this.#start : 0
      const part = (this.#chunks[at] as Uint8Array).subarray(from, from + count - filled)
      start.set(part, filled)
      filled += part.length
    }
    return { length: this.#length, start }
  }

  /** Fills `piece` with the next bytes, and frees the chunks. */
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
      giveBack(chunk)
    }
    this.#bytes -= piece.length
    return piece
  }
}

const TINY_BYTES = 1_024
