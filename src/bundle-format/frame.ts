import { concat, utf8 } from '../base/bytes.ts'
import { parseJson } from '../base/json.ts'
import { err, ok, type Result } from '../base/result.ts'
import { MANIFEST_BYTES_MAX, SET_BYTES_MAX } from './manifest.ts'

/**
 * Encodes the first line of a frame. A frame carries a part between a server and the command line:
 * one line of JSON that lists the files and their sizes, followed by the files' bytes.
 */
export function frameHead(head: object): Uint8Array {
  return utf8(`${JSON.stringify(head)}\n`)
}

/** Size limit for the first line. JSON escaping can double the length of the embedded texts. */
const HEAD_BYTES_MAX = 2 * (MANIFEST_BYTES_MAX + SET_BYTES_MAX)

export type FrameRefusal = { readonly kind: 'no-frame'; readonly detail: string }

/**
 * Reader for a frame. Chunks from the source, and the chunks that the reader yields, are valid only
 * until the next chunk is requested.
 */
export class Frame {
  readonly #source: AsyncIterator<Uint8Array>
  /** The unconsumed remainder of the last source chunk. */
  #rest: Uint8Array = EMPTY
  /** Unread bytes of earlier files, which must be skipped. */
  #bytesToSkip = 0
  #remainingBytes = 0

  constructor(source: AsyncIterable<Uint8Array>) {
    this.#source = source[Symbol.asyncIterator]()
  }

  /**
   * Reads and parses the first line, whose line feed is optional if nothing follows. Must be called
   * first. Rejects if the source rejects.
   */
  async head(bytesMax = HEAD_BYTES_MAX): Promise<Result<unknown, FrameRefusal>> {
    const chunks: Uint8Array[] = []
    let sizeBytes = 0
    for (;;) {
      const next = await this.#source.next()
      if (next.done) break
      const lineEnd = next.value.indexOf(LINE_FEED)
      const hasLineEnd = lineEnd >= 0
      const chunk = next.value.slice(0, hasLineEnd ? lineEnd : undefined)
      sizeBytes += chunk.length
      if (sizeBytes > bytesMax) {
        return err({ kind: 'no-frame', detail: 'its first line is too long' })
      }
      chunks.push(chunk)
      if (hasLineEnd) {
        this.#rest = next.value.subarray(lineEnd + 1)
        break
      }
    }
    const json = parseJson(concat(chunks))
    if (json !== undefined) return ok(json)
    return err({ kind: 'no-frame', detail: 'its first line is not JSON' })
  }

  /**
   * Returns the bytes of the next file, skipping any unread rest of the previous file. Throws if
   * the source ends early.
   */
  file(sizeBytes: number): AsyncGenerator<Uint8Array, undefined> {
    this.#bytesToSkip += this.#remainingBytes
    this.#remainingBytes = sizeBytes
    return this.#read()
  }

  async close(): Promise<void> {
    await this.#source.return?.()
  }

  async *#read(): AsyncGenerator<Uint8Array, undefined> {
    while (this.#bytesToSkip > 0) {
      const skipped = await this.#next(this.#bytesToSkip)
      this.#bytesToSkip -= skipped.length
    }
    while (this.#remainingBytes > 0) {
      const chunk = await this.#next(this.#remainingBytes)
      this.#remainingBytes -= chunk.length
      yield chunk
    }
  }

  async #next(bytesMax: number): Promise<Uint8Array> {
    while (this.#rest.length === 0) {
      const next = await this.#source.next()
      if (next.done) throw new Error('the body ends before its last file')
      this.#rest = next.value
    }
    const chunk = this.#rest.subarray(0, bytesMax)
    this.#rest = this.#rest.subarray(chunk.length)
    return chunk
  }
}

const EMPTY = new Uint8Array()
const LINE_FEED = 0x0a
