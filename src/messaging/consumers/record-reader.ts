import { ok } from '../../base/result.ts'
import type { Outcome, Partition } from '../broker.ts'
import { batchesOf } from '../log/batches.ts'
import { decodeRecords, type StoredRecord } from '../records/index.ts'
import { ReadAhead, retainedBytesOf } from './read-ahead.ts'

/** Bounds an answer, but for one batch that is larger. */
const READ_BYTES = 512 * 1_024

/** Reads single records. It keeps the rest of a batch, so that no batch is unpacked twice. */
export class RecordReader {
  readonly #log: Partition
  readonly #readAhead: ReadAhead
  readonly #key = Symbol()

  /** A reader that outlives a request has to use the `ReadAhead` of the process. */
  constructor(log: Partition, readAhead = new ReadAhead()) {
    this.#log = log
    this.#readAhead = readAhead
  }

  /** Up to `max` records from `offset` on; none only at the end of the log. */
  async read(offset: number, max: number): Promise<Outcome<readonly StoredRecord[]>> {
    const kept = this.#readAhead.take(this.#key)
    const ahead = kept?.records[kept.at]?.offset === offset ? kept : undefined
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

  async #unpack(offset: number, max: number): Promise<Outcome<readonly StoredRecord[]>> {
    const pieces = await this.#log.read(offset, READ_BYTES)
    if (!pieces.ok) return pieces
    const records: StoredRecord[] = []
    let endOffset = offset
    for (const piece of pieces.value) {
      for (const [batch, header] of batchesOf(piece)) {
        if (records.length >= max) return ok(records)
        for (const record of decodeRecords(batch)) if (record.offset >= offset) records.push(record)
        endOffset = header.lastOffset + 1
      }
    }
    // Compaction may have removed all that the batches had from `offset` on.
    return records.length === 0 && endOffset > offset ? this.#unpack(endOffset, max) : ok(records)
  }
}
