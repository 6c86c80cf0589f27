import { ok } from '../../base/result.ts'
import type { BrokerResult, Partition } from '../broker.ts'
import { batchesOf } from '../log/batches.ts'
import { decodeRecords, type StoredRecord } from '../records/index.ts'
import { ReadAhead, retainedBytesOf } from './read-ahead.ts'

/** Size limit for one read. A single larger batch is still returned. */
const READ_BYTES = 512 * 1_024

/**
 * Reads individual records. It caches the rest of a decoded batch, so that consecutive reads need
 * not decode the batch again.
 */
export class RecordReader {
  readonly #log: Partition
  readonly #readAhead: ReadAhead
  readonly #key = Symbol()

  /** A reader that outlives a request must be given the process-wide `ReadAhead`. */
  constructor(log: Partition, readAhead = new ReadAhead()) {
    this.#log = log
    this.#readAhead = readAhead
  }

  /**
   * Returns up to `max` records starting at `offset`. The list is empty only at the end of the log.
   */
  async read(offset: number, max: number): Promise<BrokerResult<readonly StoredRecord[]>> {
    const cached = this.#readAhead.take(this.#key)
    if (cached !== undefined && cached.records[cached.nextIndex]?.offset === offset) {
      const { records, nextIndex, sizeBytes } = cached
      const endIndex = nextIndex + max
      if (endIndex < records.length) {
        this.#readAhead.keep(this.#key, { records, nextIndex: endIndex, sizeBytes })
      }
      return ok(records.slice(nextIndex, endIndex))
    }
    const read = await this.#unpack(offset, max)
    if (!read.ok) return read
    const records = read.value
    if (max < records.length) {
      const sizeBytes = retainedBytesOf(records)
      this.#readAhead.keep(this.#key, { records, nextIndex: max, sizeBytes })
    }
    return ok(records.slice(0, max))
  }

  async #unpack(offset: number, max: number): Promise<BrokerResult<readonly StoredRecord[]>> {
    const pieces = await this.#log.read(offset, READ_BYTES)
    if (!pieces.ok) return pieces
    const records: StoredRecord[] = []
    let endOffset = offset
    for (const piece of pieces.value) {
      for (const [batch, header] of batchesOf(piece)) {
        if (records.length >= max) return ok(records)
        for (const record of decodeRecords(batch)) {
          if (record.offset >= offset) records.push(record)
        }
        endOffset = header.lastOffset + 1
      }
    }
    // Compaction may have removed all of these batches' records from `offset` on.
    if (records.length === 0 && endOffset > offset) return this.#unpack(endOffset, max)
    return ok(records)
  }
}
