import { type Span, spanOf } from '../../engine.ts'
import { ID, ID_BYTES, type StreamId } from './id.ts'

/** Encodes a sequence of ids and numbers. Numbers are doubles, and exact up to 2^53. */
export function encodeRecord(...parts: readonly (StreamId | number)[]): Span {
  let size = 0
  for (const part of parts) size += typeof part === 'bigint' ? ID_BYTES : NUMBER_BYTES
  const bytes = new Uint8Array(size)
  let at = 0
  for (const part of parts) {
    if (typeof part === 'number') {
      view.setFloat64(0, part)
      bytes.set(scratch, at)
      at += NUMBER_BYTES
    } else {
      ID.write(part, bytes, at)
      at += ID_BYTES
    }
  }
  return spanOf(bytes)
}

/**
 * A decoder for the output of `encodeRecord`. Fields must be read in the order in which they were
 * written.
 */
export class RecordReader {
  readonly #bytes: Uint8Array
  #at = 0

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes
  }

  id(): StreamId {
    const start = this.#at
    this.#at += ID_BYTES
    return ID.read(this.#bytes.subarray(start, this.#at))
  }

  number(): number {
    for (let at = 0; at < NUMBER_BYTES; at++) scratch[at] = this.#bytes[this.#at + at] as number
    this.#at += NUMBER_BYTES
    return view.getFloat64(0)
  }
}

const NUMBER_BYTES = 8
/** Shared scratch buffer. Creating a `DataView` per record would dominate the run time. */
const scratch = new Uint8Array(NUMBER_BYTES)
const view = new DataView(scratch.buffer)
