import { boundedMap } from '../../base/bounded-map.ts'
import type { StoredRecord } from '../records/index.ts'

/**
 * Cache size limit. It fits about two decoded batches of the largest size (16 MiB), or thirty of
 * the largest that clients build by default (1 MiB).
 */
const READ_AHEAD_BYTES_MAX = 32 * 1_024 ** 2

/** Approximate heap overhead of one record or header. */
const OBJECT_BYTES = 256

/** Decoded records. The reader has already returned the records before `nextIndex`. */
export type Unpacked = {
  readonly records: readonly StoredRecord[]
  readonly nextIndex: number
  readonly sizeBytes: number
}

/** An LRU cache of the records that readers have decoded but not yet returned. */
export class ReadAhead {
  /**
   * Decoded records by reader. An entry's size is capped at the limit, so that an oversized batch
   * is cached too, instead of decoded on every read.
   */
  readonly #cache = boundedMap<symbol, Unpacked>(READ_AHEAD_BYTES_MAX, ({ sizeBytes }) =>
    Math.min(sizeBytes, READ_AHEAD_BYTES_MAX),
  )

  get sizeBytes(): number {
    return this.#cache.calculatedSize
  }

  take(reader: symbol): Unpacked | undefined {
    const unpacked = this.#cache.get(reader)
    this.#cache.delete(reader)
    return unpacked
  }

  keep(reader: symbol, unpacked: Unpacked): void {
    this.#cache.set(reader, unpacked)
  }
}

/**
 * Estimates the memory that records retain. Their fields are views, which keep whole buffers alive.
 */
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
