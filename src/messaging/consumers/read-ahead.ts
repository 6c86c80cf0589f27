import { boundedMap } from '../../base/bounded-map.ts'
import type { StoredRecord } from '../records/index.ts'

/** Two of the largest batches unpacked, or thirty of those that clients build by default. */
const READ_AHEAD_BYTES_MAX = 32 * 1_024 ** 2

/** Roughly what the objects of a record, or of one of its headers, take on the heap. */
const OBJECT_BYTES = 256

/** Unpacked records, of which a reader has given out those before the index `at`. */
export type Unpacked = {
  readonly records: readonly StoredRecord[]
  readonly at: number
  readonly sizeBytes: number
}

/** The records that readers have unpacked and not given out yet. The longest unused are dropped. */
export class ReadAhead {
  /** The newest stays whatever its size, or its batch would be unpacked for every read. */
  readonly #kept = boundedMap<symbol, Unpacked>(READ_AHEAD_BYTES_MAX, ({ sizeBytes }) =>
    Math.min(sizeBytes, READ_AHEAD_BYTES_MAX),
  )

  get sizeBytes(): number {
    return this.#kept.calculatedSize
  }

  take(reader: symbol): Unpacked | undefined {
    const unpacked = this.#kept.get(reader)
    this.#kept.delete(reader)
    return unpacked
  }

  keep(reader: symbol, unpacked: Unpacked): void {
    this.#kept.set(reader, unpacked)
  }
}

/** The fields of records are views, which keep their whole buffers in memory. */
export function retainedBytesOf(records: readonly StoredRecord[]): number {
  const buffers = new Set<ArrayBufferLike | undefined>()
  let sizeBytes = 0
  for (const { key, value, headers } of records) {
    buffers.add(key?.buffer).add(value?.buffer)
    sizeBytes += OBJECT_BYTES
    for (const header of headers) {
      buffers.add(header.value?.buffer)
      sizeBytes += OBJECT_BYTES + header.key.length
    }
  }
  for (const buffer of buffers) sizeBytes += buffer?.byteLength ?? 0
  return sizeBytes
}
