import { ok } from '../../base/result.ts'
import type { Outcome, Partition } from '../broker.ts'
import { batchesOf } from '../log/batches.ts'
import { decodeRecords, type StoredRecord } from '../records/index.ts'

/** Bounds an answer, but for one batch that is larger. */
const READ_BYTES = 512 * 1_024

/** Reads single records. It keeps the rest of a batch, so that no batch is unpacked twice. */
export class RecordReader {
  readonly #log: Partition
  #ahead: { readonly offset: number; readonly records: readonly StoredRecord[] } | undefined

  constructor(log: Partition) {
    this.#log = log
  }

  /** Up to `max` records from `offset` on; none only at the end of the log. */
  async read(offset: number, max: number): Promise<Outcome<readonly StoredRecord[]>> {
    const ahead = this.#ahead?.offset === offset ? this.#ahead.records : []
    const read = ahead.length > 0 ? ok(ahead) : await this.#unpack(offset, max)
    if (!read.ok) return read
    const records = read.value.slice(0, max)
    const next = (records.at(-1)?.offset ?? offset) + 1
    this.#ahead = { offset: next, records: read.value.slice(max) }
    return ok(records)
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
