import { ok } from '../../base/result.ts'
import type { BrokerResult, Partition } from '../broker.ts'
import { batchesOf } from '../log/batches.ts'
import { decodeRecords, type StoredRecord } from '../records/index.ts'
import { ReadAhead, retainedBytesOf } from './read-ahead.ts'

/** Size limit for one read. A single larger batch is still returned. */
const READ_BYTES = 512 * 1_024

/** Reads individual records. It caches the rest of a batch, so that no batch is decoded twice. */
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
    const ahead = cached?.records[cached.at]?.offset === offset ? cached : undefined
    const read = ahead === undefined ? await this.#unpack(offset, max) : ok(ahead.records)
    if (!read.ok) return read
    const records = read.value
    const first = ahead?.at ?? 0
    if (first + max < records.length) {
      const sizeBytes = ahead?.sizeBytes ?? retainedBytesOf(records)
      this.#readAhead.keep(this.#key, { records, at: first + max, sizeBytes })
    }
    return ok(records.slice(first, first + max))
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
    return records.length === 0 && endOffset > offset ? this.#unpack(endOffset, max) : ok(records)
  }
}
