import { assert } from '../../base/assert.ts'
import { backOffMs } from '../../base/back-off.ts'
import type { MapOperation, MapSpace, Unavailable } from '../../base/port.ts'
import { ok } from '../../base/result.ts'
import { retryOnConflict } from '../../base/retry-on-conflict.ts'
import { refuse, type S3Result, storeFailure } from '../refusal.ts'
import type { Host } from './host.ts'
import { Transaction } from './transaction.ts'

/** Body of a transaction. It may run several times, so it must have no other side effects. */
export type Work<Value> = (transaction: Transaction) => Promise<S3Result<Value>>

type QueuedTransaction = {
  readonly expectedReads: readonly string[]
  readonly work: Work<unknown>
  resolve(outcome: S3Result<unknown>): void
  reject(cause: unknown): void
}

/**
 * Maximum number of transactions per write. A write has at most 64 operations: each new inline
 * object needs two, for its record and its bytes, and the bucket and its usage counter need two
 * more.
 */
const GROUP_SIZE_MAX = 31

/** Queue limit, which amounts to a few seconds of work. */
const QUEUE_LENGTH_MAX = 16_384

/** Upper bounds for the random delay after a conflict with another node's write. */
const BACK_OFF = { firstMs: 2, maxMs: 100 }

/**
 * Maximum number of retries for an unconfirmed write. Each attempt already waits out a failover.
 */
const RETRIES_MAX = 2

const BUSY = refuse('SlowDown', 'Too many requests are changing the same objects. Try again.')

/**
 * Runs serializable transactions on one partition key. An instance has only one write in flight at
 * a time. Transactions that arrive in the meantime run in order, and share the next write. The
 * writes of different nodes conflict only if they use the same entries.
 */
export class GroupCommit {
  readonly #space: MapSpace
  readonly #partitionKey: string
  readonly #host: Host
  readonly #queue: QueuedTransaction[] = []
  #isRunning = false

  constructor(space: MapSpace, partitionKey: string, host: Host) {
    this.#space = space
    this.#partitionKey = partitionKey
    this.#host = host
  }

  /**
   * Runs `work` as a transaction. `expectedReads` lists sort keys to prefetch, concurrently for the
   * whole group. After `ServiceUnavailable`, the transaction may have committed or may still
   * commit. After any other error, it has not committed.
   */
  run<Value>(expectedReads: readonly string[], work: Work<Value>): Promise<S3Result<Value>> {
    if (this.#queue.length >= QUEUE_LENGTH_MAX) return Promise.resolve(BUSY)
    return new Promise((resolve, reject) => {
      this.#queue.push({
        expectedReads,
        work,
        resolve: resolve as QueuedTransaction['resolve'],
        reject,
      })
      if (!this.#isRunning) void this.#drain()
    })
  }

  async #drain(): Promise<void> {
    this.#isRunning = true
    while (this.#queue.length > 0) {
      const group = this.#queue.splice(0, GROUP_SIZE_MAX)
      try {
        const committed = await this.#commit(group)
        if (committed.ok) {
          for (const outcome of committed.value) group.shift()?.resolve(outcome)
          // Requeue the transactions that did not fit into the write.
          this.#queue.unshift(...group)
          continue
        }
        // Fail the whole queue. Otherwise each waiting group would time out in turn.
        if (committed.error.kind === 'ServiceUnavailable') group.push(...this.#queue.splice(0))
        for (const queued of group) queued.resolve(committed)
      } catch (cause) {
        for (const queued of group) queued.reject(cause)
      }
    }
    this.#isRunning = false
  }

  /** Commits as many leading transactions as fit into one write, and returns their outcomes. */
  async #commit(group: readonly QueuedTransaction[]): Promise<S3Result<S3Result<unknown>[]>> {
    return retryOnConflict(BUSY, async (conflicts) => {
      const prepared = await this.#prepare(group)
      if (!prepared.ok) return prepared
      const written = await this.#write(prepared.value.operations)
      if (written === 'conflict') {
        await this.#host.backOff(backOffMs(BACK_OFF, conflicts + 1))
        return 'conflict'
      }
      return written.ok ? ok(prepared.value.outcomes) : written
    })
  }

  /** Runs the transactions in order while they fit into one write, and returns its operations. */
  async #prepare(group: readonly QueuedTransaction[]) {
    const reads = new Map<string, ReturnType<MapSpace['get']>>()
    const readOnce = (sortKey: string) => {
      const reading = reads.get(sortKey) ?? this.#space.get(this.#partitionKey, sortKey)
      reads.set(sortKey, reading)
      return reading
    }
    let failure: Unavailable | undefined
    const read = async (sortKey: string) => {
      const found = await readOnce(sortKey)
      if (!found.ok) failure = found.error
      return found.ok ? found.value : undefined
    }
    await Promise.all(group.flatMap(({ expectedReads }) => expectedReads.map(readOnce)))

    let combined = new Transaction(read)
    const outcomes: S3Result<unknown>[] = []
    for (const { work } of group) {
      const transaction = new Transaction(read, combined)
      const outcome = await work(transaction)
      if (failure !== undefined) return storeFailure(failure)
      if (!outcome.ok) transaction.rollBack()
      if (!transaction.fitsInOneWrite) break
      combined = transaction
      outcomes.push(outcome)
    }
    assert(outcomes.length > 0, 'the transaction is too large for one write')
    return ok({ operations: combined.operations(), outcomes })
  }

  async #write(operations: readonly MapOperation[]): Promise<S3Result | 'conflict'> {
    if (operations.length === 0) return ok(undefined)
    const options = { requestId: this.#host.newRequestId() }
    const write = () => this.#space.write(this.#partitionKey, operations, options)
    const first = await write()
    if (first.ok) return ok(undefined)
    const { error } = first
    if (error.kind === 'conflict') return 'conflict'
    if (error.kind !== 'outcome-unknown') return storeFailure(error)
    for (let retry = 0; retry < RETRIES_MAX; retry++) {
      const retried = await write()
      if (retried.ok) return ok(undefined)
      // The conflict may be with the first attempt, so the transactions must not be rerun.
      if (retried.error.kind === 'conflict') break
    }
    return storeFailure(error)
  }
}
