import type { BatchHeader } from './batch-header.ts'
import { WireReader } from './wire-reader.ts'
import { WireWriter } from './wire-writer.ts'

/**
 * Batches kept per producer. An idempotent producer has at most five requests in flight, and may
 * retry any of them.
 */
const RECENT_BATCHES_MAX = 5

/**
 * Maximum number of producers tracked per partition; the least recently active is evicted. The
 * encoded table must fit into one map value.
 */
const PRODUCERS_MAX = 2_000

/** Modulus of sequence numbers, which wrap from the largest int32 to 0. */
const SEQUENCE_MODULUS = 2 ** 31

type Verdict =
  | { readonly kind: 'new' }
  | { readonly kind: 'duplicate'; readonly baseOffset: number }
  | { readonly kind: 'out-of-order' }
  | { readonly kind: 'stale-epoch' }

type Producer = { readonly epoch: number; readonly batches: RecentBatch[] }
type RecentBatch = {
  readonly sequence: number
  readonly count: number
  readonly baseOffset: number
}

/** Recent batches of one partition's idempotent producers, used to deduplicate retries. */
export class ProducerTable {
  /** Producers by id, ordered from least to most recently active. */
  readonly #producers = new Map<number, Producer>()

  /**
   * Checks whether a batch is next in its producer's sequence. An unknown producer may start at any
   * sequence number, since it may have been evicted. A producer with a new epoch must start at 0.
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
    const next = (last.sequence + last.count) % SEQUENCE_MODULUS
    return { kind: header.baseSequence === next ? 'new' : 'out-of-order' }
  }

  /** Records a batch whose base offset has been assigned. Must be called in log order. */
  record(header: BatchHeader): void {
    const { producerId, producerEpoch: epoch, baseSequence: sequence, baseOffset } = header
    if (producerId < 0) return
    const existing = this.#producers.get(producerId)
    const producer = existing?.epoch === epoch ? existing : { epoch, batches: [] }
    producer.batches.push({ sequence, count: offsetCount(header), baseOffset })
    if (producer.batches.length > RECENT_BATCHES_MAX) producer.batches.shift()
    // Reinsert the producer, so that it becomes the most recently active.
    this.#producers.delete(producerId)
    this.#producers.set(producerId, producer)
    if (this.#producers.size > PRODUCERS_MAX) {
      const leastRecentId = this.#producers.keys().next().value as number
      this.#producers.delete(leastRecentId)
    }
  }

  /** Serializes the table into at most 182,000 bytes. */
  encode(): Uint8Array {
    const writer = new WireWriter()
    for (const [id, { epoch, batches }] of this.#producers) {
      writer.int64(id).int16(epoch).int8(batches.length)
      for (const { sequence, count, baseOffset } of batches) {
        writer.int32(sequence).int32(count).int64(baseOffset)
      }
    }
    return writer.toBytes()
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
