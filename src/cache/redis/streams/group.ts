import { spanOf } from '../../engine.ts'
import { EMPTY } from '../collections/collection.ts'
import { ID, type StreamId } from './id.ts'
import { encodeRecord, RecordReader } from './record.ts'
import { NAME, NUMBER, prefixOf, Section } from './section.ts'
import type { Stream } from './stream.ts'

/** A consumer in a group. */
export type Consumer = {
  readonly name: Uint8Array
  readonly number: number
  /** Time of the consumer's last read or claim attempt. */
  readonly seenMs: number
  /**
   * Time at which the consumer last claimed an entry or read a new entry without NOACK, or
   * `NEVER_ACTIVE`.
   */
  readonly activeMs: number
}

/** A pending entry: delivered to a consumer, but not yet acknowledged. */
export type Delivery = {
  /** The consumer's number. */
  readonly consumer: number
  /** Time of the last delivery. */
  readonly timeMs: number
  /** Number of times that the entry was delivered. */
  readonly count: number
}

/**
 * A consumer group and its pending entries. If this process dies between two item writes, a
 * delivery may be missing from its consumer's list. It is never missing from the group's list, from
 * which other consumers can claim it.
 */
export class Group {
  readonly name: Uint8Array
  /** Id after which entries are new to the group. Usually that of the last delivered entry. */
  lastId: StreamId
  /**
   * Number of entries that the group has passed since the stream began. It may be `READ_UNKNOWN`,
   * as in a new group or after deletions.
   */
  readCount: number
  /** The pending deliveries by entry id. */
  readonly pending: Section<StreamId>
  readonly #stream: Stream
  readonly #number: number
  #nextConsumerNumber: number
  readonly #consumers: Section<Uint8Array>
  readonly #consumerNames: Section<number>

  private constructor(stream: Stream, name: Uint8Array, record: Uint8Array) {
    const reader = new RecordReader(record)
    this.name = name
    this.lastId = reader.id()
    this.readCount = reader.number()
    this.#number = reader.number()
    this.#nextConsumerNumber = reader.number()
    this.#stream = stream
    this.pending = new Section(stream.items, prefixOf('p', this.#number), ID)
    this.#consumers = new Section(stream.items, prefixOf('c', this.#number), NAME)
    this.#consumerNames = new Section(stream.items, prefixOf('n', this.#number), NUMBER)
  }

  static find(stream: Stream, name: Uint8Array): Group | undefined {
    const record = stream.groups.get(name)
    return record === undefined ? undefined : new Group(stream, name, record)
  }

  /** Returns a stream's groups, ordered by name. */
  static all(stream: Stream): readonly Group[] {
    const { start, end } = stream.groups
    const groups: Group[] = []
    for (let index = start; index < end; index++) {
      const name = stream.groups.keyAt(index)
      const group = name && Group.find(stream, name)
      if (group !== undefined) groups.push(group)
    }
    return groups
  }

  /** Creates a group. The name must not be in use. */
  static create(stream: Stream, name: Uint8Array, lastId: StreamId, readCount: number): void {
    const number = stream.nextGroupNumber++
    stream.save()
    stream.groups.set(name, encodeRecord(lastId, readCount, number, 0))
  }

  /** Stores the group's record. Must be called after changing `lastId` or `readCount`. */
  save(): void {
    const record = encodeRecord(this.lastId, this.readCount, this.#number, this.#nextConsumerNumber)
    this.#stream.groups.set(this.name, record)
  }

  /** Deletes the group, in time proportional to its number of consumers and pending entries. */
  destroy(): void {
    for (const consumer of this.consumers()) this.deleteConsumer(consumer)
    this.pending.deleteFirst(this.pending.count)
    this.#stream.groups.delete(this.name)
  }

  consumer(name: Uint8Array): Consumer | undefined {
    const record = this.#consumers.get(name)
    if (record === undefined) return undefined
    const reader = new RecordReader(record)
    const [number, seenMs, activeMs] = [reader.number(), reader.number(), reader.number()]
    return { name, number, seenMs, activeMs }
  }

  /** Returns the consumers, ordered by name. */
  consumers(): readonly Consumer[] {
    const { start, end } = this.#consumers
    const consumers: Consumer[] = []
    for (let index = start; index < end; index++) {
      const name = this.#consumers.keyAt(index)
      const consumer = name && this.consumer(name)
      if (consumer !== undefined) consumers.push(consumer)
    }
    return consumers
  }

  /** Returns the consumer with this name, and creates it if it does not exist. */
  ensureConsumer(name: Uint8Array, nowMs: number): Consumer {
    const existing = this.consumer(name)
    if (existing !== undefined) return existing
    const number = this.#nextConsumerNumber++
    this.save()
    this.#consumerNames.set(number, spanOf(name))
    const consumer = { name, number, seenMs: nowMs, activeMs: NEVER_ACTIVE }
    this.saveConsumer(consumer)
    return consumer
  }

  /** Stores a consumer's record with its activity times. */
  saveConsumer({ name, number, seenMs, activeMs }: Consumer): void {
    this.#consumers.set(name, encodeRecord(number, seenMs, activeMs))
  }

  /** Deletes a consumer and its pending entries, and returns the number of those entries. */
  deleteConsumer({ name, number }: Consumer): number {
    const consumerPending = this.pendingOf(number)
    const { start, count } = consumerPending
    for (let remaining = count; remaining > 0; remaining--) {
      const id = consumerPending.keyAt(start)
      if (id !== undefined) this.acknowledge(id)
    }
    this.#consumerNames.delete(number)
    this.#consumers.delete(name)
    return count
  }

  nameOf(consumer: number): Uint8Array | undefined {
    return this.#consumerNames.get(consumer)
  }

  /** Returns the ids of a consumer's pending entries. */
  pendingOf(consumer: number): Section<StreamId> {
    return new Section(this.#stream.items, prefixOf('o', this.#number, consumer), ID)
  }

  delivery(id: StreamId): Delivery | undefined {
    const record = this.pending.get(id)
    if (record === undefined) return undefined
    const reader = new RecordReader(record)
    return { consumer: reader.number(), timeMs: reader.number(), count: reader.number() }
  }

  /** Records a delivery, which replaces any earlier delivery of the entry to any consumer. */
  deliver(id: StreamId, { consumer, timeMs, count }: Delivery): void {
    const previousOwner = this.delivery(id)?.consumer
    if (previousOwner !== undefined && previousOwner !== consumer) {
      this.pendingOf(previousOwner).delete(id)
    }
    this.pending.set(id, encodeRecord(consumer, timeMs, count))
    const consumerPending = this.pendingOf(consumer)
    if (previousOwner !== consumer || !consumerPending.has(id)) consumerPending.set(id, EMPTY)
  }

  /** Removes an entry from the pending lists, and reports whether it was pending. */
  acknowledge(id: StreamId): boolean {
    const delivery = this.delivery(id)
    if (delivery === undefined) return false
    this.pendingOf(delivery.consumer).delete(id)
    return this.pending.delete(id)
  }
}

export const NEVER_ACTIVE = -1
export const READ_UNKNOWN = -1
