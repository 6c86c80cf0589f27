import type { BatchHeader } from './batch-header.ts'
import { WireReader } from './wire-reader.ts'
import { WireWriter } from './wire-writer.ts'

/** An idempotent producer has at most five requests in flight, and may repeat any of them. */
const BATCHES_REMEMBERED = 5

/** Those that have written last to one partition. Encoded they fit into one value of the map. */
const PRODUCERS_MAX = 2_000

/** Sequences go from the largest int32 back to 0. */
const SEQUENCES = 2 ** 31

type Verdict =
  | { readonly kind: 'new' }
  | { readonly kind: 'duplicate'; readonly baseOffset: number }
  | { readonly kind: 'out-of-order' }
  | { readonly kind: 'stale-epoch' }

type Producer = { readonly epoch: number; readonly batches: Remembered[] }
type Remembered = { readonly sequence: number; readonly count: number; readonly baseOffset: number }

/** The last batches of the idempotent producers of one partition, to store a repetition once. */
export class ProducerTable {
  /** The one that has written last comes last. */
  readonly #producers = new Map<number, Producer>()

  /**
   * Whether the batch is the next of its producer. An unknown producer may begin anywhere, since it
   * may have been forgotten; one that has raised its epoch begins at 0.
   */
  check(header: BatchHeader): Verdict {
    const producer = this.#producers.get(header.producerId)
    const last = producer?.batches.at(-1)
    if (producer === undefined || last === undefined) return { kind: 'new' }
    if (header.producerEpoch < producer.epoch) return { kind: 'stale-epoch' }
    if (header.producerEpoch > producer.epoch) {
      return { kind: header.baseSequence === 0 ? 'new' : 'out-of-order' }
    }
    const original = producer.batches.find(
      ({ sequence, count }) => sequence === header.baseSequence && count === offsetCount(header),
    )
    if (original !== undefined) return { kind: 'duplicate', baseOffset: original.baseOffset }
    const next = (last.sequence + last.count) % SEQUENCES
    return { kind: header.baseSequence === next ? 'new' : 'out-of-order' }
  }

  /** Remembers a batch that has its base offset. Call it in the order of the log. */
  record(header: BatchHeader): void {
    const { producerId, producerEpoch: epoch, baseSequence: sequence, baseOffset } = header
    if (producerId < 0) return
    const known = this.#producers.get(producerId)
    const producer = known?.epoch === epoch ? known : { epoch, batches: [] }
    producer.batches.push({ sequence, count: offsetCount(header), baseOffset })
    if (producer.batches.length > BATCHES_REMEMBERED) producer.batches.shift()
    this.#producers.delete(producerId)
    this.#producers.set(producerId, producer)
    if (this.#producers.size > PRODUCERS_MAX) {
      this.#producers.delete(this.#producers.keys().next().value as number)
    }
  }

  /** At most 182,000 bytes. */
  encode(): Uint8Array {
    const writer = new WireWriter()
    for (const [id, { epoch, batches }] of this.#producers) {
      writer.int64(id).int16(epoch).int8(batches.length)
      for (const { sequence, count, baseOffset } of batches) {
        writer.int32(sequence).int32(count).int64(baseOffset)
      }
    }
    return writer.whole()
  }

  static decode(bytes: Uint8Array): ProducerTable {
    const table = new ProducerTable()
    const reader = new WireReader(bytes)
    while (reader.remaining > 0) {
      const id = reader.int64()
      const epoch = reader.int16()
      const batches = Array.from({ length: reader.int8() }, () => ({
        sequence: reader.int32(),
        count: reader.int32(),
        baseOffset: reader.int64(),
      }))
      table.#producers.set(id, { epoch, batches })
    }
    return table
  }
}

function offsetCount({ baseOffset, lastOffset }: BatchHeader): number {
  return lastOffset - baseOffset + 1
}
