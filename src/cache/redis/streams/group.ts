import { spanOf } from '../../engine.ts'
import { EMPTY } from '../collections/collection.ts'
import { ID, type StreamId } from './id.ts'
import { RecordReader, recordOf } from './record.ts'
import { headOf, NAME, NUMBER, Section } from './section.ts'
import type { Stream } from './stream.ts'

/** One who reads for a group. */
export type Consumer = {
  readonly name: Uint8Array
  readonly number: number
  /** When it has last asked for something. */
  readonly seenMs: number
  /** When it has last got something; `NEVER_ACTIVE` before that. */
  readonly activeMs: number
}

/** An entry that a consumer has got and not acknowledged. */
export type Delivery = {
  /** The consumer's number. */
  readonly consumer: number
  readonly timeMs: number
  readonly count: number
}

/**
 * The consumers that share the entries of a stream, and what they have still to acknowledge. When
 * this process dies between two changes, a delivery may be missing among those of its consumer,
 * never among those of the group, from which others take it over.
 */
export class Group {
  readonly name: Uint8Array
  /** The last entry that was given to anybody. */
  last: StreamId
  /**
   * How many were, of all that there ever were; `READ_UNKNOWN` when some have been deleted between.
   */
  read: number
  /** The deliveries by the ids of their entries. */
  readonly pending: Section<StreamId>
  readonly #stream: Stream
  readonly #number: number
  #consumersBegun: number
  readonly #consumers: Section<Uint8Array>
  readonly #names: Section<number>

  private constructor(stream: Stream, name: Uint8Array, record: Uint8Array) {
    const reader = new RecordReader(record)
    this.name = name
    this.last = reader.id()
    this.read = reader.number()
    this.#number = reader.number()
    this.#consumersBegun = reader.number()
    this.#stream = stream
    this.pending = new Section(stream.items, headOf('p', this.#number), ID)
    this.#consumers = new Section(stream.items, headOf('c', this.#number), NAME)
    this.#names = new Section(stream.items, headOf('n', this.#number), NUMBER)
  }

  static find(stream: Stream, name: Uint8Array): Group | undefined {
    const record = stream.groups.get(name)
    return record === undefined ? undefined : new Group(stream, name, record)
  }

  /** In the order of their names. */
  static all(stream: Stream): readonly Group[] {
    const { start, end } = stream.groups
    return Array.from({ length: end - start }, (_, at) => {
      const name = stream.groups.keyAt(start + at)
      return (name && Group.find(stream, name)) ?? []
    }).flat()
  }

  /** There must be none of this name. */
  static begin(stream: Stream, name: Uint8Array, last: StreamId, read: number): void {
    const number = stream.groupsBegun++
    stream.save()
    stream.groups.set(name, recordOf(last, read, number, 0))
  }

  /** Call it when `last` or `read` has changed. */
  save(): void {
    const record = recordOf(this.last, this.read, this.#number, this.#consumersBegun)
    this.#stream.groups.set(this.name, record)
  }

  /** Takes as long as it has deliveries. */
  end(): void {
    for (const consumer of this.consumers()) this.dismiss(consumer)
    this.pending.shorten(this.pending.count)
    this.#stream.groups.delete(this.name)
  }

  consumer(name: Uint8Array): Consumer | undefined {
    const record = this.#consumers.get(name)
    if (record === undefined) return undefined
    const reader = new RecordReader(record)
    const [number, seenMs, activeMs] = [reader.number(), reader.number(), reader.number()]
    return { name, number, seenMs, activeMs }
  }

  /** In the order of their names. */
  consumers(): readonly Consumer[] {
    const { start, end } = this.#consumers
    return Array.from({ length: end - start }, (_, at) => {
      const name = this.#consumers.keyAt(start + at)
      return (name && this.consumer(name)) ?? []
    }).flat()
  }

  /** A new one when there is none of this name. */
  welcome(name: Uint8Array, nowMs: number): Consumer {
    const known = this.consumer(name)
    if (known !== undefined) return known
    const number = this.#consumersBegun++
    this.save()
    this.#names.set(number, spanOf(name))
    const consumer = { name, number, seenMs: nowMs, activeMs: NEVER_ACTIVE }
    this.note(consumer)
    return consumer
  }

  /** Remembers when it was there. */
  note({ name, number, seenMs, activeMs }: Consumer): void {
    this.#consumers.set(name, recordOf(number, seenMs, activeMs))
  }

  /** Deletes it and its deliveries, and returns how many these were. */
  dismiss({ name, number }: Consumer): number {
    const own = this.ownOf(number)
    const { start, count } = own
    for (let left = count; left > 0; left--) {
      const id = own.keyAt(start)
      if (id !== undefined) this.acknowledge(id)
    }
    this.#names.delete(number)
    this.#consumers.delete(name)
    return count
  }

  nameOf(consumer: number): Uint8Array | undefined {
    return this.#names.get(consumer)
  }

  /** The ids of what a consumer has still to acknowledge. */
  ownOf(consumer: number): Section<StreamId> {
    return new Section(this.#stream.items, headOf('o', this.#number, consumer), ID)
  }

  delivery(id: StreamId): Delivery | undefined {
    const record = this.pending.get(id)
    if (record === undefined) return undefined
    const reader = new RecordReader(record)
    return { consumer: reader.number(), timeMs: reader.number(), count: reader.number() }
  }

  /** In place of any delivery before, whoever had it. */
  deliver(id: StreamId, { consumer, timeMs, count }: Delivery): void {
    const before = this.delivery(id)?.consumer
    if (before !== undefined && before !== consumer) this.ownOf(before).delete(id)
    this.pending.set(id, recordOf(consumer, timeMs, count))
    const own = this.ownOf(consumer)
    if (before !== consumer || !own.has(id)) own.set(id, EMPTY)
  }

  /** Whether it was delivered. */
  acknowledge(id: StreamId): boolean {
    const delivery = this.delivery(id)
    if (delivery === undefined) return false
    this.ownOf(delivery.consumer).delete(id)
    return this.pending.delete(id)
  }
}

export const NEVER_ACTIVE = -1
export const READ_UNKNOWN = -1
