import { concat, utf8 } from '../base/bytes.ts'
import { parseJson } from '../base/json.ts'
import { err, ok, type Result } from '../base/result.ts'
import { MANIFEST_BYTES_MAX, SET_BYTES_MAX } from './manifest.ts'

/**
 * How parts travel between a server and the command line: one line of JSON, then the bytes of files
 * one after the other. The line says which files, and how long they are.
 */
export function frameHead(head: object): Uint8Array {
  return utf8(`${JSON.stringify(head)}\n`)
}

/** Texts within JSON may take twice their length. */
const HEAD_BYTES_MAX = 2 * (MANIFEST_BYTES_MAX + SET_BYTES_MAX)

export type FrameRefusal = { readonly kind: 'no-frame'; readonly detail: string }

/**
 * Reads a frame. Pieces of the source are valid only until the next one is asked for, and so are
 * those that it gives out.
 */
export class Frame {
  readonly #source: AsyncIterator<Uint8Array>
  /** What of the last piece has not been given out. */
  #rest: Uint8Array = EMPTY
  /** Bytes of earlier files that nobody has read. */
  #skippedBytes = 0
  #leftBytes = 0

  constructor(source: AsyncIterable<Uint8Array>) {
    this.#source = source[Symbol.asyncIterator]()
  }

  /**
   * The first line; it needs no end when nothing follows. Call it first. Rejects when the source
   * does.
   */
  async head(bytesMax = HEAD_BYTES_MAX): Promise<Result<unknown, FrameRefusal>> {
    const parts: Uint8Array[] = []
    let sizeBytes = 0
    for (let end = -1; end < 0; ) {
      const next = await this.#source.next()
      if (next.done) break
      end = next.value.indexOf(LINE_FEED)
      const part = next.value.slice(0, end < 0 ? undefined : end)
      sizeBytes += part.length
      if (sizeBytes > bytesMax) {
        return err({ kind: 'no-frame', detail: 'its first line is too long' })
      }
      parts.push(part)
      if (end >= 0) this.#rest = next.value.subarray(end + 1)
    }
    const json = parseJson(concat(parts))
    if (json !== undefined) return ok(json)
    return err({ kind: 'no-frame', detail: 'its first line is not JSON' })
  }

  /**
   * The next file. What nobody has read of the one before is skipped. Throws when the source ends
   * early.
   */
  file(sizeBytes: number): AsyncGenerator<Uint8Array, undefined> {
    this.#skippedBytes += this.#leftBytes
    this.#leftBytes = sizeBytes
    return this.#read()
  }

  async close(): Promise<void> {
    await this.#source.return?.()
  }

  async *#read(): AsyncGenerator<Uint8Array, undefined> {
    while (this.#skippedBytes > 0)
      this.#skippedBytes -= (await this.#next(this.#skippedBytes)).length
    while (this.#leftBytes > 0) {
      const part = await this.#next(this.#leftBytes)
      this.#leftBytes -= part.length
      yield part
    }
  }

  async #next(bytesMax: number): Promise<Uint8Array> {
    while (this.#rest.length === 0) {
      const next = await this.#source.next()
      if (next.done) throw new Error('the body ends before its last file')
      this.#rest = next.value
    }
    const part = this.#rest.subarray(0, bytesMax)
    this.#rest = this.#rest.subarray(part.length)
    return part
  }
}

const EMPTY = new Uint8Array()
const LINE_FEED = 0x0a

/**
 * Fewer and larger pieces: thousands of small files cost as little as one. Each piece is a buffer
 * of its own.
 */
export async function* inBlocks(
  pieces: AsyncIterable<Uint8Array>,
  blockBytes: number,
): AsyncGenerator<Uint8Array, undefined> {
  let block = new Uint8Array(blockBytes)
  let filled = 0
  for await (const piece of pieces) {
    for (let at = 0; at < piece.length; ) {
      const part = piece.subarray(at, at + blockBytes - filled)
      block.set(part, filled)
      filled += part.length
      at += part.length
      if (filled < blockBytes) continue
      yield block
      block = new Uint8Array(blockBytes)
      filled = 0
    }
  }
  if (filled > 0) yield block.subarray(0, filled)
}
