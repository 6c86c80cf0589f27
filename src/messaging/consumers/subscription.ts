/**
 * A subscription hands each record of a log to one of its consumers until one acknowledges it. A
 * queue is a log with one subscription. Its state is one record of the catalog: how far it has
 * read, and which messages before that are unacknowledged.
 */
import type { MonotonicClock } from '../../base/clock.ts'
import { Mutex } from '../../base/mutex.ts'
import { ok } from '../../base/result.ts'
import { SingleFlight } from '../../base/single-flight.ts'
import type { Outcome, Partition } from '../broker.ts'
import { Listeners } from '../listeners.ts'
import { encodeBatch, type StoredRecord } from '../records/index.ts'
import { NOT_OWNER } from '../refusal.ts'
import {
  backoffMsAfter,
  type Consumable,
  type Delivery,
  type Receive,
  type RetryPolicy,
} from './delivery.ts'
import { withFailure, withoutFailure } from './failure-header.ts'
import { longPoll } from './long-poll.ts'
import { positionOf, redrivenId } from './message-id.ts'
import type { ReadAhead } from './read-ahead.ts'
import { parseReceipts, receiptOf } from './receipt.ts'
import { RecordReader } from './record-reader.ts'
import type { Replies } from './replies.ts'

/** Their list fits into one value of the map. No new message is delivered beyond it. */
const UNACKED_MAX = 10_000

/** Bounds the answer to one `receive` together with the reader's limit. */
const REDELIVERY_BYTES = 512 * 1_024

/** What is stored of a subscription. `message-id.ts` explains the ids. */
export type Progress = {
  /** The first offset that was never delivered. */
  readonly next: number
  /** The same among the dead letters, of which those before `redriveEnd` are sent again. */
  readonly deadNext: number
  readonly redriveEnd: number
  readonly unacked: readonly (readonly [id: number, attempts: number])[]
  /** The retry policy of the consumer that has received last. */
  readonly policy: RetryPolicy
  readonly consumer: string
  /** In its receipts, so that they mean nothing to a later one of its name. Absent up to 0.3.0. */
  readonly instance?: string | undefined
  /** With a consumer that takes one message at a time: whether that one waits for its retry. */
  readonly order?: 'kept' | 'held-up' | undefined
}

export type SubscriptionParts = {
  readonly log: Partition
  readonly timers: MonotonicClock
  readonly readAhead: ReadAhead
  readonly replies: Replies
  /** The log of its dead letters, once there has been one. */
  deadLog(): Partition | undefined
  createDeadLog(): Promise<Outcome<Partition>>
  save(progress: Progress): Promise<Outcome<void>>
  isClosed(): boolean
}

type Unacked = {
  attempts: number
  /** `delivered` until its time-out, `waiting` until its back-off is over. */
  state: 'delivered' | 'waiting' | 'dead'
  dueMs: number
  error?: string
}

export class Subscription implements Consumable {
  /** When a consumer has asked last. */
  usedMs: number
  /** In a backup, a log may be from an earlier moment than the progress, which is moved back. */
  readonly wasAheadOfLog: boolean
  readonly #parts: SubscriptionParts
  readonly #reader: RecordReader
  readonly #unacked = new Map<number, Unacked>()
  readonly #turns = new Mutex()
  readonly #saves = new SingleFlight<Outcome<void>>()
  readonly #changed = new Listeners()
  #next: number
  #deadNext: number
  #redriveEnd: number
  #policy: RetryPolicy
  #consumer: string
  readonly #instance: string | undefined
  /** Each message was taken alone, after the one before was done. A retry then keeps its turn. */
  #isInOrder: boolean

  constructor(parts: SubscriptionParts, progress: Progress) {
    this.#parts = parts
    this.#reader = new RecordReader(parts.log, parts.readAhead)
    this.usedMs = parts.timers.nowMs()
    this.#next = Math.min(progress.next, parts.log.endOffset)
    this.#redriveEnd = Math.min(progress.redriveEnd, parts.deadLog()?.endOffset ?? 0)
    this.#deadNext = Math.min(progress.deadNext, this.#redriveEnd)
    this.wasAheadOfLog = this.#next < progress.next || this.#redriveEnd < progress.redriveEnd
    this.#policy = progress.policy
    this.#consumer = progress.consumer
    this.#instance = progress.instance
    this.#isInOrder = progress.order !== undefined
    // Their consumers may still be at work, and acknowledge them here.
    const state = progress.order === 'held-up' ? 'waiting' : 'delivered'
    const { ackTimeoutMs, backoffMs } = progress.policy
    const dueMs = this.usedMs + (state === 'waiting' ? backoffMs : ackTimeoutMs)
    for (const [id, attempts] of progress.unacked) {
      const { log, offset } = positionOf(id)
      const isInLog = offset < (log === 'dead' ? this.#deadNext : this.#next)
      if (isInLog) this.#unacked.set(id, { attempts, state, dueMs })
    }
  }

  get consumer(): string {
    return this.#consumer
  }

  get counts() {
    const { log } = this.#parts
    const dead = this.#parts.deadLog() ?? { startOffset: 0, endOffset: 0 }
    const fresh = log.endOffset - Math.max(this.#next, log.startOffset)
    const redriven = Math.max(0, this.#redriveEnd - Math.max(this.#deadNext, dead.startOffset))
    return {
      lag: fresh + redriven + this.#unacked.size,
      inFlight: [...this.#unacked.values()].filter(({ state }) => state === 'delivered').length,
      deadLetters: dead.endOffset - Math.max(this.#redriveEnd, dead.startOffset),
    }
  }

  /** The offsets before which it needs no record of its log, and none of its dead letters. */
  get floors(): { readonly log: number; readonly dead: number } {
    const floors = { log: this.#next, dead: this.#deadNext }
    for (const id of this.#unacked.keys()) {
      const { log, offset } = positionOf(id)
      floors[log] = Math.min(floors[log], offset)
    }
    return floors
  }

  receive(request: Receive): Promise<Outcome<readonly Delivery[]>> {
    return longPoll(this.#parts.timers, {
      caller: request.caller,
      waitMs: request.waitMs,
      watch: (wake) => [this.#parts.log.onAppend(wake), this.#changed.add(wake)],
      attempt: () => this.#turns.run(() => this.#take(request)),
      dueMs: () => this.#firstDueMs(),
    })
  }

  /** An acknowledgement counts even after its time-out: the work is done. */
  ack(receipts: readonly string[]): Promise<Outcome<void>> {
    const wasBlocked = this.#unacked.size >= UNACKED_MAX || this.#isHeldUp
    for (const { id } of parseReceipts(receipts, this.#instance)) this.#unacked.delete(id)
    if (wasBlocked) this.#changed.notify()
    return this.save()
  }

  async nack(receipts: readonly string[], error: string): Promise<Outcome<void>> {
    for (const message of this.#delivered(receipts)) this.#fail(message, error)
    this.#changed.notify()
    const expired = await this.expire()
    return expired.ok && this.#isHeldUp ? this.save() : expired
  }

  extend(receipts: readonly string[], ackTimeoutMs: number): void {
    this.usedMs = this.#parts.timers.nowMs()
    for (const message of this.#delivered(receipts)) message.dueMs = this.usedMs + ackTimeoutMs
  }

  /** Handles the time-outs that are due, and moves messages to the dead letters. */
  expire(): Promise<Outcome<void>> {
    return this.#turns.run(() => this.#expire())
  }

  /** The oldest dead letters. */
  async deadLetters(max: number): Promise<Outcome<readonly StoredRecord[]>> {
    const dead = this.#parts.deadLog()
    if (dead === undefined) return ok([])
    return new RecordReader(dead).read(Math.max(this.#redriveEnd, dead.startOffset), max)
  }

  /** Delivers all dead letters again, to this subscription alone. Gives their number. */
  async redrive(): Promise<Outcome<number>> {
    const { deadLetters } = this.counts
    this.#redriveEnd = this.#parts.deadLog()?.endOffset ?? 0
    const saved = await this.save()
    this.#changed.notify()
    return saved.ok ? ok(deadLetters) : saved
  }

  save(): Promise<Outcome<void>> {
    return this.#saves.run('', () =>
      this.#parts.save({
        next: this.#next,
        deadNext: this.#deadNext,
        redriveEnd: this.#redriveEnd,
        unacked: [...this.#unacked].map(([id, { attempts }]) => [id, attempts]),
        policy: this.#policy,
        consumer: this.#consumer,
        instance: this.#instance,
        order: this.#isHeldUp ? 'held-up' : this.#isInOrder ? 'kept' : undefined,
      }),
    )
  }

  /** In order there is at most one unacknowledged message. */
  get #isHeldUp(): boolean {
    return this.#isInOrder && this.#unacked.values().next().value?.state === 'waiting'
  }

  async #take(request: Receive): Promise<Outcome<readonly Delivery[]>> {
    if (this.#parts.isClosed()) return NOT_OWNER
    const { timers, replies } = this.#parts
    this.usedMs = timers.nowMs()
    this.#policy = request.policy
    this.#consumer = request.blueprint
    if (request.max > 1) this.#isInOrder = false
    await this.#expire()
    const deliveries: Delivery[] = []
    while (deliveries.length === 0 && !request.caller.isGone) {
      const found = await this.#find(request.max)
      if (!found.ok) return found
      if (found.value.length === 0) return ok([])
      const dueMs = timers.nowMs() + request.policy.ackTimeoutMs
      for (const [id, record] of found.value) {
        // In one step with `#unacked`, so that `floors` and `save` never miss the message.
        if (positionOf(id).log === 'dead')
          this.#deadNext = Math.max(this.#deadNext, record.offset + 1)
        else this.#next = Math.max(this.#next, record.offset + 1)
        const attempt = (this.#unacked.get(id)?.attempts ?? 0) + 1
        const isAbandoned = replies.isAbandoned(record)
        if (isAbandoned || request.isAtMostOnce) this.#unacked.delete(id)
        else this.#unacked.set(id, { attempts: attempt, state: 'delivered', dueMs })
        if (isAbandoned) continue
        this.#isInOrder = request.max === 1 && this.#unacked.size === 1 && this.#unacked.has(id)
        const receipt = receiptOf({ id, attempt }, this.#instance)
        deliveries.push({ record: withoutFailure(record), partition: 0, receipt, attempt })
      }
      // Losing this write repeats deliveries, which only at-least-once allows.
      const saving = this.save()
      const saved = request.isAtMostOnce ? await saving : undefined
      if (saved?.ok === false) return saved
    }
    return ok(deliveries)
  }

  /** Messages whose back-off is over come first, then dead letters, then new messages. */
  async #find(max: number): Promise<Outcome<readonly Found[]>> {
    const due = await this.#findDue(max)
    const room = this.#isHeldUp ? 0 : Math.min(max, UNACKED_MAX - this.#unacked.size)
    if (!due.ok || due.value.length > 0 || room <= 0) return due
    const dead = this.#parts.deadLog()
    const deadFrom = Math.max(this.#deadNext, dead?.startOffset ?? 0)
    if (dead !== undefined && deadFrom < this.#redriveEnd) {
      const count = Math.min(room, this.#redriveEnd - deadFrom)
      const read = await new RecordReader(dead).read(deadFrom, count)
      if (!read.ok) return read
      return ok(read.value.map((record) => [redrivenId(record.offset), record]))
    }
    const from = Math.max(this.#next, this.#parts.log.startOffset)
    const read = await this.#reader.read(from, room)
    if (!read.ok) return read
    return ok(read.value.map((record) => [record.offset, record]))
  }

  async #findDue(max: number): Promise<Outcome<readonly Found[]>> {
    const nowMs = this.#parts.timers.nowMs()
    const found: Found[] = []
    const readers = new Map<Partition, RecordReader>()
    let sizeBytes = 0
    for (const [id, { state, dueMs }] of this.#unacked) {
      if (found.length >= max || sizeBytes >= REDELIVERY_BYTES) break
      if (state !== 'waiting' || dueMs > nowMs) continue
      const record = await this.#recordOf(id, readers)
      if (!record.ok) return record
      if (record.value === undefined) this.#unacked.delete(id)
      else found.push([id, record.value])
      sizeBytes += record.value?.value?.length ?? 0
    }
    return ok(found.filter(([id]) => this.#unacked.has(id)))
  }

  /** Undefined when retention has deleted it. */
  async #recordOf(
    id: number,
    readers: Map<Partition, RecordReader>,
  ): Promise<Outcome<StoredRecord | undefined>> {
    const { log: which, offset } = positionOf(id)
    const log = which === 'dead' ? this.#parts.deadLog() : this.#parts.log
    if (log === undefined || offset < log.startOffset) return ok(undefined)
    const reader = readers.get(log) ?? new RecordReader(log)
    readers.set(log, reader)
    const read = await reader.read(offset, 1)
    return read.ok ? ok(read.value[0]) : read
  }

  async #expire(): Promise<Outcome<void>> {
    const nowMs = this.#parts.timers.nowMs()
    const dead: [number, Unacked][] = []
    for (const [id, message] of this.#unacked) {
      if (message.state === 'delivered' && message.dueMs <= nowMs) {
        this.#fail(message, 'The message was not acknowledged in time.')
      }
      if (message.state === 'dead') dead.push([id, message])
    }
    return this.#moveToDeadLetters(dead)
  }

  /** Stops at one that cannot be stored, which is the last to be tried the next time. */
  async #moveToDeadLetters(dead: readonly [number, Unacked][]): Promise<Outcome<void>> {
    const readers = new Map<Partition, RecordReader>()
    for (const [index, [id, message]] of dead.entries()) {
      if (!this.#unacked.has(id)) continue
      const record = await this.#recordOf(id, readers)
      const moved = record.ok ? await this.#appendDeadLetter(record.value, message) : record
      const isUnacked = this.#unacked.delete(id)
      if (moved.ok) continue
      if (isUnacked) this.#unacked.set(id, message)
      if (index > 0) await this.save()
      return moved
    }
    return dead.length > 0 ? this.save() : ok(undefined)
  }

  async #appendDeadLetter(
    record: StoredRecord | undefined,
    { attempts, error = '' }: Unacked,
  ): Promise<Outcome<unknown>> {
    if (record === undefined || this.#parts.replies.isAbandoned(record)) return ok(undefined)
    const dead = await this.#parts.createDeadLog()
    if (!dead.ok) return dead
    return dead.value.append(encodeBatch([withFailure(record, { error, attempts })]))
  }

  #fail(message: Unacked, error: string): void {
    message.state = message.attempts >= this.#policy.maxAttempts ? 'dead' : 'waiting'
    message.dueMs = this.#parts.timers.nowMs() + backoffMsAfter(message.attempts, this.#policy)
    if (message.state === 'dead') message.error = error
  }

  /** The messages that are still with the consumer that has these receipts. */
  #delivered(receipts: readonly string[]): Unacked[] {
    return parseReceipts(receipts, this.#instance).flatMap(({ id, attempt }) => {
      const message = this.#unacked.get(id)
      return message?.state === 'delivered' && message.attempts === attempt ? message : []
    })
  }

  #firstDueMs(): number {
    let firstMs = Number.POSITIVE_INFINITY
    for (const { state, dueMs } of this.#unacked.values()) {
      if (state !== 'dead') firstMs = Math.min(firstMs, dueMs)
    }
    return firstMs
  }
}

type Found = readonly [id: number, record: StoredRecord]
