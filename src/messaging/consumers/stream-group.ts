/**
 * A consumer group for HTTP clients. It has no members: each `receive` leases one partition, which
 * preserves the order within a partition and makes rebalancing unnecessary.
 */
import type { MonotonicClock } from '../../base/clock.ts'
import { Mutex } from '../../base/mutex.ts'
import { ok } from '../../base/result.ts'
import type { BrokerResult, Partition, Topic } from '../broker.ts'
import { Listeners } from '../listeners.ts'
import type { Stores } from '../log/stores.ts'
import type { Offsets } from '../offsets.ts'
import {
  backoffMsAfter,
  type Consumable,
  type Delivery,
  type ReceiveRequest,
  type RetryPolicy,
} from './delivery.ts'
import { longPoll } from './long-poll.ts'
import type { ReadAhead } from './read-ahead.ts'
import { RecordReader } from './record-reader.ts'

export type Position = number | 'earliest' | 'latest' | { readonly timestampMs: number }

/** Length of a lease id in hex digits. 48 random bits keep stale receipts from matching. */
const LEASE_ID_LENGTH = 12

type Lease = {
  /** Lease id, which receipts contain. Undefined during the backoff after a nack. */
  id: string | undefined
  dueMs: number
  readonly endOffset: number
  /** First unacknowledged offset. `attempt` counts its deliveries. */
  offset: number
  attempt: number
  readonly policy: RetryPolicy
}

export class StreamGroup implements Consumable {
  /** Time at which a `receive` last looked for messages, or of the last `extend`. */
  usedMs: number
  readonly #timers: MonotonicClock
  readonly #newId: () => string
  readonly #readAhead: ReadAhead
  readonly #offsets: Offsets
  readonly #topic: Topic
  readonly #group: string
  readonly #leases = new Map<number, Lease>()
  readonly #readers = new Map<number, RecordReader>()
  readonly #mutex = new Mutex()
  readonly #releaseListeners = new Listeners()
  #lastPartition = -1

  constructor(stores: Stores, offsets: Offsets, topic: Topic, group: string) {
    this.#timers = stores.timers
    this.#newId = stores.newId
    this.#readAhead = stores.readAhead
    this.#offsets = offsets
    this.#topic = topic
    this.#group = group
    this.usedMs = stores.timers.nowMs()
  }

  /** Sets the initial offsets if the group has no offsets yet. */
  initialize(from: Position): Promise<BrokerResult<void>> {
    return this.#mutex.run(async () => {
      const indexes = [...this.#topic.partitions.keys()]
      const isNew = indexes.every((index) => this.#committedOffset(index) === undefined)
      return isNew ? this.#seek(from, indexes) : ok(undefined)
    })
  }

  /** Moves the group's offsets. Acknowledgements of earlier deliveries are then ignored. */
  seek(to: Position, indexes: readonly number[]): Promise<BrokerResult<void>> {
    return this.#mutex.run(() => this.#seek(to, indexes))
  }

  /** Deletes the group's offsets. Acknowledgements of earlier deliveries are then ignored. */
  delete(): Promise<BrokerResult<void>> {
    return this.#mutex.run(async () => {
      this.#leases.clear()
      const deleted = await this.#offsets.delete(
        ({ group, topicId }) => group === this.#group && topicId === this.#topic.id,
      )
      this.#releaseListeners.notify()
      return deleted
    })
  }

  receive(request: ReceiveRequest): Promise<BrokerResult<readonly Delivery[]>> {
    return longPoll(this.#timers, {
      caller: request.caller,
      waitMs: request.waitMs,
      watch: (wake) => [
        ...this.#topic.partitions.map((log) => log.onAppend(wake)),
        this.#releaseListeners.add(wake),
      ],
      attempt: () => this.#mutex.run(() => this.#take(request)),
      dueMs: (attemptMs) => {
        const dueTimes = [...this.#leases.values()].map(({ dueMs }) => dueMs)
        return Math.min(...dueTimes.filter((dueMs) => dueMs > attemptMs))
      },
    })
  }

  /** Commits each partition up to and including its last acknowledged message. */
  async ack(receipts: readonly string[]): Promise<BrokerResult<void>> {
    const advancedLeases = new Map<number, Lease>()
    for (const { partition, offset, lease } of this.#matchLeases(receipts)) {
      if (offset >= lease.offset) lease.attempt = 1
      lease.offset = Math.max(lease.offset, offset + 1)
      advancedLeases.set(partition, lease)
    }
    const committed = await this.#commit(
      [...advancedLeases].map(([partition, lease]) => [partition, lease.offset]),
    )
    for (const [partition, lease] of advancedLeases) {
      const isDone = lease.offset >= lease.endOffset && this.#leases.get(partition) === lease
      if (isDone) this.#leases.delete(partition)
    }
    this.#releaseListeners.notify()
    return committed
  }

  /** Redelivers the unacknowledged messages of the receipts' partitions after the backoff. */
  async nack(receipts: readonly string[]): Promise<BrokerResult<void>> {
    for (const { lease } of this.#matchLeases(receipts)) {
      lease.id = undefined
      lease.dueMs = this.#timers.nowMs() + backoffMsAfter(lease.attempt, lease.policy)
    }
    this.#releaseListeners.notify()
    return ok(undefined)
  }

  extend(receipts: readonly string[], ackTimeoutMs: number): void {
    this.usedMs = this.#timers.nowMs()
    for (const { lease } of this.#matchLeases(receipts)) lease.dueMs = this.usedMs + ackTimeoutMs
  }

  /** Reports whether the group has been unused since `sinceMs`, and can be unloaded safely. */
  isIdle(sinceMs: number): boolean {
    return this.usedMs < sinceMs && [...this.#leases.values()].every(({ dueMs }) => dueMs < sinceMs)
  }

  /** Leases the next free partition that has messages, in round-robin order, and delivers them. */
  async #take({ max, policy, caller }: ReceiveRequest): Promise<BrokerResult<readonly Delivery[]>> {
    const { partitions } = this.#topic
    this.usedMs = this.#timers.nowMs()
    for (let step = 1; step <= partitions.length && !caller.isGone; step++) {
      const partition = (this.#lastPartition + step) % partitions.length
      const log = partitions[partition]
      const previousLease = this.#leases.get(partition)
      const isLeased = previousLease !== undefined && previousLease.dueMs > this.usedMs
      if (log === undefined || isLeased) continue
      const committed = Math.min(this.#committedOffset(partition) ?? 0, log.endOffset)
      const reader = this.#readers.get(partition) ?? new RecordReader(log, this.#readAhead)
      this.#readers.set(partition, reader)
      const read = await reader.read(Math.max(committed, log.startOffset), max)
      if (!read.ok) return read
      const [first] = read.value
      if (first === undefined) continue
      const id = this.#newId().slice(0, LEASE_ID_LENGTH)
      const attempt = previousLease === undefined ? 1 : previousLease.attempt + 1
      const last = read.value.at(-1) ?? first
      const endOffset = last.offset + 1
      const dueMs = this.#timers.nowMs() + policy.ackTimeoutMs
      this.#leases.set(partition, { id, dueMs, endOffset, offset: first.offset, attempt, policy })
      this.#lastPartition = partition
      return ok(
        read.value.map((record) => {
          const receipt = `${partition}.${record.offset}.${id}`
          return { record, partition, receipt, attempt: record === first ? attempt : 1 }
        }),
      )
    }
    return ok([])
  }

  async #seek(to: Position, indexes: readonly number[]): Promise<BrokerResult<void>> {
    const offsets: [number, number][] = []
    for (const [index, log] of this.#topic.partitions.entries()) {
      if (!indexes.includes(index)) continue
      const offset = await resolveOffset(log, to)
      if (!offset.ok) return offset
      offsets.push([index, Math.min(offset.value, log.endOffset)])
    }
    for (const index of indexes) this.#leases.delete(index)
    const committed = await this.#commit(offsets)
    this.#releaseListeners.notify()
    return committed
  }

  /** Parses receipts (`<partition>.<offset>.<lease id>`), and keeps those of current leases. */
  #matchLeases(receipts: readonly string[]) {
    return receipts.flatMap((receipt) => {
      const [, index, offset, id] = /^(\d+)\.(\d+)\.(\w+)$/.exec(receipt) ?? []
      const partition = Number(index)
      const lease = this.#leases.get(partition)
      const isCurrent = lease !== undefined && lease.id === id && Number(offset) < lease.endOffset
      return isCurrent ? { partition, offset: Number(offset), lease } : []
    })
  }

  #committedOffset(partition: number): number | undefined {
    return this.#offsets.get(this.#group, this.#topic.id, partition)
  }

  #commit(offsets: readonly (readonly [number, number])[]): Promise<BrokerResult<void>> {
    const scope = { group: this.#group, topicId: this.#topic.id }
    return this.#offsets.commit(
      offsets.map(([partition, offset]) => ({ ...scope, partition, offset })),
    )
  }
}

/**
 * Resolves a position to an offset. A timestamp after the last record resolves to the end offset.
 */
export async function resolveOffset(
  log: Partition,
  position: Position,
): Promise<BrokerResult<number>> {
  if (position === 'earliest') return ok(log.startOffset)
  if (position === 'latest') return ok(log.endOffset)
  if (typeof position === 'number') return ok(position)
  const { endOffset } = log
  const found = await log.offsetAt(position.timestampMs)
  return found.ok ? ok(found.value?.offset ?? endOffset) : found
}
