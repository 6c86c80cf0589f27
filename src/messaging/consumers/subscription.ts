/**
 * A subscription delivers each record of a log to one consumer at a time until the record is
 * acknowledged. A queue is a log with one subscription. The state is one catalog record, which
 * holds the read position and the unacknowledged messages before it.
 */
import type { MonotonicClock } from '../../base/clock.ts'
import { Mutex } from '../../base/mutex.ts'
import { ok } from '../../base/result.ts'
import { SingleFlight } from '../../base/single-flight.ts'
import type { BrokerResult, Partition } from '../broker.ts'
import { Listeners } from '../listeners.ts'
import { encodeBatch, type StoredRecord } from '../records/index.ts'
import { NOT_OWNER } from '../refusal.ts'
import {
  backoffMsAfter,
  type Consumable,
  type Delivery,
  type ReceiveRequest,
  type RetryPolicy,
} from './delivery.ts'
import { withFailure, withoutFailure } from './failure-header.ts'
import { longPoll } from './long-poll.ts'
import { positionOf, redrivenId } from './message-id.ts'
import type { ReadAhead } from './read-ahead.ts'
import { parseReceipts, receiptOf } from './receipt.ts'
import { RecordReader } from './record-reader.ts'
import type { Replies } from './replies.ts'

/**
 * Limit on unacknowledged messages, so that their list fits into one map value. New deliveries
 * pause at the limit.
 */
const UNACKED_MAX = 10_000

/** Size limit for the redeliveries in one `receive`. The reader limits other messages. */
const REDELIVERY_BYTES = 512 * 1_024

/** A subscription's stored state. `message-id.ts` explains the ids. */
export type Progress = {
  /** The first offset that was never delivered. */
  readonly next: number
  /** Next dead letter to redrive. Dead letters before `redriveEnd` are delivered again. */
  readonly deadNext: number
  readonly redriveEnd: number
  readonly unacked: readonly (readonly [id: number, attempts: number])[]
  /** Retry policy of the most recent consumer. */
  readonly policy: RetryPolicy
  /** Blueprint of the most recent consumer, or of the subscription's creator before that. */
  readonly consumer: string
  /**
   * Random id in receipts, which makes them invalid for a recreated subscription with the same
   * name. Absent in records of 0.3.0 and earlier.
   */
  readonly instance?: string | undefined
  /**
   * Ordering state, set while a consumer takes one message at a time. `held-up` means that the
   * current message awaits a retry, and blocks later messages.
   */
  readonly order?: 'kept' | 'held-up' | undefined
}

export type SubscriptionParts = {
  readonly log: Partition
  readonly timers: MonotonicClock
  readonly readAhead: ReadAhead
  readonly replies: Replies
  /** Returns the dead-letter log, or undefined until the first dead letter. */
  deadLog(): Partition | undefined
  createDeadLog(): Promise<BrokerResult<Partition>>
  save(progress: Progress): Promise<BrokerResult<void>>
  isClosed(): boolean
}

type Unacked = {
  attempts: number
  /**
   * A message is `delivered` until a nack or its ack timeout, and then `waiting` during its
   * backoff. After its last attempt it is `dead` instead, until it has been moved to the
   * dead-letter log.
   */
  state: 'delivered' | 'waiting' | 'dead'
  dueMs: number
  error?: string
}

export class Subscription implements Consumable {
  /** Time at which a `receive` last looked for messages, or of the last `extend`. */
  usedMs: number
  /**
   * True if the stored progress was past the end of a log and had to be moved back. This happens
   * when a backup captured the log earlier than the progress.
   */
  readonly wasAheadOfLog: boolean
  readonly #parts: SubscriptionParts
  readonly #reader: RecordReader
  readonly #unacked = new Map<number, Unacked>()
  readonly #mutex = new Mutex()
  readonly #saves = new SingleFlight<BrokerResult<void>>()
  readonly #changeListeners = new Listeners()
  #next: number
  #deadNext: number
  #redriveEnd: number
  #policy: RetryPolicy
  #consumer: string
  readonly #instance: string | undefined
  /**
   * True while messages are taken and finished one at a time. A retry then blocks later messages.
   */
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
    // Restored messages count as delivered, since consumers may still process and acknowledge them.
    // A message that was awaiting an in-order retry starts a new backoff instead.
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
    const undelivered = log.endOffset - Math.max(this.#next, log.startOffset)
    const redriven = Math.max(0, this.#redriveEnd - Math.max(this.#deadNext, dead.startOffset))
    return {
      lag: undelivered + redriven + this.#unacked.size,
      inFlight: [...this.#unacked.values()].filter(({ state }) => state === 'delivered').length,
      deadLetters: dead.endOffset - Math.max(this.#redriveEnd, dead.startOffset),
    }
  }

  /** The lowest offsets that the subscription still needs in its log and its dead-letter log. */
  get floors(): { readonly log: number; readonly dead: number } {
    const floors = { log: this.#next, dead: this.#deadNext }
    for (const id of this.#unacked.keys()) {
      const { log, offset } = positionOf(id)
      floors[log] = Math.min(floors[log], offset)
    }
    return floors
  }

  receive(request: ReceiveRequest): Promise<BrokerResult<readonly Delivery[]>> {
    return longPoll(this.#parts.timers, {
      caller: request.caller,
      waitMs: request.waitMs,
      watch: (wake) => [this.#parts.log.onAppend(wake), this.#changeListeners.add(wake)],
      attempt: () => this.#mutex.run(() => this.#take(request)),
      dueMs: () => this.#firstDueMs(),
    })
  }

  /** Acknowledges messages, even after their timeout, since the work has been done. */
  ack(receipts: readonly string[]): Promise<BrokerResult<void>> {
    const wasBlocked = this.#unacked.size >= UNACKED_MAX || this.#isBlockedByRetry
    for (const { id } of parseReceipts(receipts, this.#instance)) this.#unacked.delete(id)
    if (wasBlocked) this.#changeListeners.notify()
    return this.save()
  }

  async nack(receipts: readonly string[], error: string): Promise<BrokerResult<void>> {
    for (const message of this.#matchDeliveries(receipts)) this.#fail(message, error)
    this.#changeListeners.notify()
    const expired = await this.expire()
    if (expired.ok && this.#isBlockedByRetry) return this.save()
    return expired
  }

  extend(receipts: readonly string[], ackTimeoutMs: number): void {
    this.usedMs = this.#parts.timers.nowMs()
    for (const message of this.#matchDeliveries(receipts)) {
      message.dueMs = this.usedMs + ackTimeoutMs
    }
  }

  /** Handles expired ack timeouts, and moves exhausted messages to the dead-letter log. */
  expire(): Promise<BrokerResult<void>> {
    return this.#mutex.run(() => this.#expire())
  }

  /** Returns the oldest dead letters that have not been redriven. */
  async deadLetters(max: number): Promise<BrokerResult<readonly StoredRecord[]>> {
    const dead = this.#parts.deadLog()
    if (dead === undefined) return ok([])
    return new RecordReader(dead).read(Math.max(this.#redriveEnd, dead.startOffset), max)
  }

  /** Redelivers all dead letters to this subscription only, and returns their count. */
  async redrive(): Promise<BrokerResult<number>> {
    const { deadLetters } = this.counts
    this.#redriveEnd = this.#parts.deadLog()?.endOffset ?? 0
    const saved = await this.save()
    this.#changeListeners.notify()
    return saved.ok ? ok(deadLetters) : saved
  }

  save(): Promise<BrokerResult<void>> {
    return this.#saves.run('', () =>
      this.#parts.save({
        next: this.#next,
        deadNext: this.#deadNext,
        redriveEnd: this.#redriveEnd,
        unacked: [...this.#unacked].map(([id, { attempts }]) => [id, attempts]),
        policy: this.#policy,
        consumer: this.#consumer,
        instance: this.#instance,
        order: this.#order,
      }),
    )
  }

  get #order(): Progress['order'] {
    if (this.#isBlockedByRetry) return 'held-up'
    return this.#isInOrder ? 'kept' : undefined
  }

  /**
   * True if an in-order message awaits a retry. In that mode at most one message is unacknowledged.
   */
  get #isBlockedByRetry(): boolean {
    if (!this.#isInOrder) return false
    const [message] = this.#unacked.values()
    return message?.state === 'waiting'
  }

  async #take(request: ReceiveRequest): Promise<BrokerResult<readonly Delivery[]>> {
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
        // Advance the position together with `#unacked`, so that `floors` and `save` never miss the
        // message.
        if (positionOf(id).log === 'dead') {
          this.#deadNext = Math.max(this.#deadNext, record.offset + 1)
        } else {
          this.#next = Math.max(this.#next, record.offset + 1)
        }
        const attempt = (this.#unacked.get(id)?.attempts ?? 0) + 1
        const isAbandoned = replies.isAbandoned(record)
        if (isAbandoned || request.isAtMostOnce) this.#unacked.delete(id)
        else this.#unacked.set(id, { attempts: attempt, state: 'delivered', dueMs })
        if (isAbandoned) continue
        const isOnlyUnacked = this.#unacked.size === 1 && this.#unacked.has(id)
        this.#isInOrder = request.max === 1 && isOnlyUnacked
        const receipt = receiptOf({ id, attempt }, this.#instance)
        deliveries.push({ record: withoutFailure(record), partition: 0, receipt, attempt })
      }
      // If this write is lost, messages are delivered again. Only at-most-once delivery has to wait
      // for it.
      const saving = this.save()
      if (request.isAtMostOnce) {
        const saved = await saving
        if (!saved.ok) return saved
      }
    }
    return ok(deliveries)
  }

  /**
   * Finds messages to deliver: due retries first, then redriven dead letters, then new messages.
   */
  async #find(max: number): Promise<BrokerResult<readonly Deliverable[]>> {
    const due = await this.#findDue(max)
    if (!due.ok || due.value.length > 0) return due
    const capacity = Math.min(max, UNACKED_MAX - this.#unacked.size)
    if (this.#isBlockedByRetry || capacity <= 0) return ok([])
    const dead = this.#parts.deadLog()
    const deadFrom = Math.max(this.#deadNext, dead?.startOffset ?? 0)
    if (dead !== undefined && deadFrom < this.#redriveEnd) {
      const count = Math.min(capacity, this.#redriveEnd - deadFrom)
      const read = await new RecordReader(dead).read(deadFrom, count)
      if (!read.ok) return read
      return ok(read.value.map((record) => [redrivenId(record.offset), record]))
    }
    const from = Math.max(this.#next, this.#parts.log.startOffset)
    const read = await this.#reader.read(from, capacity)
    if (!read.ok) return read
    return ok(read.value.map((record) => [record.offset, record]))
  }

  async #findDue(max: number): Promise<BrokerResult<readonly Deliverable[]>> {
    const nowMs = this.#parts.timers.nowMs()
    const found: Deliverable[] = []
    const readers = new Map<Partition, RecordReader>()
    let sizeBytes = 0
    for (const [id, { state, dueMs }] of this.#unacked) {
      if (found.length >= max || sizeBytes >= REDELIVERY_BYTES) break
      if (state !== 'waiting' || dueMs > nowMs) continue
      const read = await this.#readRecord(id, readers)
      if (!read.ok) return read
      const record = read.value
      if (record === undefined) {
        this.#unacked.delete(id)
      } else {
        found.push([id, record])
        sizeBytes += record.value?.length ?? 0
      }
    }
    // Skip the messages that were acknowledged during the reads.
    return ok(found.filter(([id]) => this.#unacked.has(id)))
  }

  /** Reads the record of a message. Returns undefined if retention has deleted it. */
  async #readRecord(
    id: number,
    readers: Map<Partition, RecordReader>,
  ): Promise<BrokerResult<StoredRecord | undefined>> {
    const { log: logName, offset } = positionOf(id)
    const log = logName === 'dead' ? this.#parts.deadLog() : this.#parts.log
    if (log === undefined || offset < log.startOffset) return ok(undefined)
    const reader = readers.get(log) ?? new RecordReader(log)
    readers.set(log, reader)
    const read = await reader.read(offset, 1)
    return read.ok ? ok(read.value[0]) : read
  }

  async #expire(): Promise<BrokerResult<void>> {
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

  /**
   * Moves messages to the dead-letter log. Stops at the first failure, and requeues that message so
   * that it is tried last next time.
   */
  async #moveToDeadLetters(dead: readonly [number, Unacked][]): Promise<BrokerResult<void>> {
    const readers = new Map<Partition, RecordReader>()
    for (const [index, [id, message]] of dead.entries()) {
      if (!this.#unacked.has(id)) continue
      const record = await this.#readRecord(id, readers)
      const moved = record.ok ? await this.#appendDeadLetter(record.value, message) : record
      const wasUnacked = this.#unacked.delete(id)
      if (moved.ok) continue
      // Setting the entry again moves it to the end of the iteration order.
      if (wasUnacked) this.#unacked.set(id, message)
      if (index > 0) await this.save()
      return moved
    }
    return dead.length > 0 ? this.save() : ok(undefined)
  }

  async #appendDeadLetter(
    record: StoredRecord | undefined,
    { attempts, error = '' }: Unacked,
  ): Promise<BrokerResult<unknown>> {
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

  /** Returns the messages whose current delivery matches one of the receipts. */
  #matchDeliveries(receipts: readonly string[]): Unacked[] {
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

type Deliverable = readonly [id: number, record: StoredRecord]
