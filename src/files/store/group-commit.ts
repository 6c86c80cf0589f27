import { assert } from '../../base/assert.ts'
import { backOffMs } from '../../base/back-off.ts'
import type { MapOperation, MapSpace, Unavailable } from '../../base/port.ts'
import { ok } from '../../base/result.ts'
import { retryOnConflict } from '../../base/retry-on-conflict.ts'
import { type Outcome, refuse, storeFailure } from '../refusal.ts'
import type { Host } from './host.ts'
import { Transaction } from './transaction.ts'

/** May run several times, so it has no effects but those on the transaction. */
export type Work<Value> = (transaction: Transaction) => Promise<Outcome<Value>>

type Queued = {
  readonly expectedReads: readonly string[]
  readonly work: Work<unknown>
  resolve(outcome: Outcome<unknown>): void
  reject(cause: unknown): void
}

/** A small object takes two of a write's 64 operations, and its bucket two for all of them. */
const GROUP_SIZE_MAX = 31

/** Some seconds of work. */
const QUEUE_LENGTH_MAX = 16_384

/** The longest random pause after a conflict with another node's write. */
const BACK_OFF = { firstMs: 2, maxMs: 100 }

/** An unconfirmed write is sent again this often. Each attempt waits for a failover by itself. */
const REPEATS_MAX = 2

const BUSY = refuse('SlowDown', 'Too many requests are changing the same objects. Try again.')

/**
 * Runs the transactions of one partition key, serializably. One write is in flight; the
 * transactions that arrive meanwhile run in their order and share the next one. Other nodes do the
 * same, and conflict only where they use the same entries.
 */
export class GroupCommit {
  readonly #space: MapSpace
  readonly #partitionKey: string
  readonly #host: Host
  readonly #queue: Queued[] = []
  #isRunning = false

  constructor(space: MapSpace, partitionKey: string, host: Host) {
    this.#space = space
    this.#partitionKey = partitionKey
    this.#host = host
  }

  /**
   * `expectedReads` are sort keys that are fetched ahead, for the whole group at once. After
   * `ServiceUnavailable` the transaction may have taken effect, or still do so; after any other
   * refusal it has not.
   */
  run<Value>(expectedReads: readonly string[], work: Work<Value>): Promise<Outcome<Value>> {
    if (this.#queue.length >= QUEUE_LENGTH_MAX) return Promise.resolve(BUSY)
    return new Promise((resolve, reject) => {
      this.#queue.push({ expectedReads, work, resolve: resolve as Queued['resolve'], reject })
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
          this.#queue.unshift(...group)
          continue
        }
        // Otherwise each waiting group would take its own time to find the cluster unavailable.
        if (committed.error.kind === 'ServiceUnavailable') group.push(...this.#queue.splice(0))
        for (const queued of group) queued.resolve(committed)
      } catch (cause) {
        for (const queued of group) queued.reject(cause)
      }
    }
    this.#isRunning = false
  }

  /** The outcomes of the first transactions, as many as fit into one write. */
  async #commit(group: readonly Queued[]): Promise<Outcome<Outcome<unknown>[]>> {
    return retryOnConflict(BUSY, async (conflicts) => {
      const prepared = await this.#prepare(group)
      if (!prepared.ok) return prepared
      const written = await this.#write(prepared.value.operations)
      if (written !== 'conflict') return written.ok ? ok(prepared.value.outcomes) : written
      await this.#host.backOff(backOffMs(BACK_OFF, conflicts + 1))
      return 'conflict'
    })
  }

  async #prepare(group: readonly Queued[]) {
    const reads = new Map<string, ReturnType<MapSpace['get']>>()
    const request = (sortKey: string) => {
      const reading = reads.get(sortKey) ?? this.#space.get(this.#partitionKey, sortKey)
      reads.set(sortKey, reading)
      return reading
    }
    let failure: Unavailable | undefined
    const read = async (sortKey: string) => {
      const found = await request(sortKey)
      if (!found.ok) failure = found.error
      return found.ok ? found.value : undefined
    }
    await Promise.all(group.flatMap(({ expectedReads }) => expectedReads.map(request)))

    let all = new Transaction(read)
    const outcomes: Outcome<unknown>[] = []
    for (const { work } of group) {
      const transaction = new Transaction(read, all)
      const outcome = await work(transaction)
      if (failure !== undefined) return storeFailure(failure)
      if (!outcome.ok) transaction.rollBack()
      if (!transaction.fits) break
      all = transaction
      outcomes.push(outcome)
    }
    assert(outcomes.length > 0, 'the transaction is too large for one write')
    return ok({ operations: all.operations(), outcomes })
  }

  async #write(operations: readonly MapOperation[]): Promise<Outcome | 'conflict'> {
    if (operations.length === 0) return ok(undefined)
    const options = { requestId: this.#host.newRequestId() }
    const write = () => this.#space.write(this.#partitionKey, operations, options)
    const first = await write()
    if (first.ok) return ok(undefined)
    const { error } = first
    if (error.kind === 'conflict') return 'conflict'
    for (let repeat = 0; error.kind === 'outcome-unknown' && repeat < REPEATS_MAX; repeat++) {
      const again = await write()
      if (again.ok) return ok(undefined)
      // The conflict may be with the first attempt, so the transactions must not run again.
      if (again.error.kind === 'conflict') break
    }
    return storeFailure(error)
  }
}
