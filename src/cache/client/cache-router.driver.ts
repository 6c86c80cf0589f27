import { setTimeout as sleep } from 'node:timers/promises'
import { contextError } from '../../slice/context-error.ts'
import { PARTITIONED, partitionNames, partitionOfKey, UNPARTITIONED } from '../partitions.ts'
import { type Argument, ReplyError, type ReplyValue } from '../redis/index.ts'
import { CacheConnection, type CacheEvent } from './cache-connection.driver.ts'
import { Pipeline } from './pipeline.ts'
import { errorCodeOf, errorDetailOf } from './replies.ts'

export type CacheRouterOptions = {
  readonly url: URL
  readonly name: string
  /** The request that is sent first on each connection, usually `aether.open`. */
  readonly openRequest: readonly Argument[]
  /**
   * The partitioning that the slice requests. The blueprint may override it; the server decides.
   */
  readonly isPartitioned: boolean
}

/** One partition's reply to a multi-key request, and the indexes of the keys that it covers. */
export type PartReply = { readonly indexes: readonly number[]; readonly reply: ReplyValue }

/** Commands that are safe to retry. A repeated claim is recognized by its owner. */
const RETRYABLE_COMMANDS = new Set([
  'get',
  'mget',
  'exists',
  'aether.stats',
  'aether.claim',
  'aether.loaded',
])
const ATTEMPTS_MAX = 3

/** Error codes after which the client cannot tell whether its request was run. */
const OUTCOME_UNKNOWN_CODES = new Set(['LOST', 'UNKNOWN', 'TRYAGAIN'])

/** Time to keep retrying after a partitioning change, which all nodes learn within moments. */
const REPARTITION_TIMEOUT_MS = 5_000
const REPARTITION_RETRY_MS = 20

/** Interval at which a slice that only listens for events checks for a partitioning change. */
const CHECK_INTERVAL_MS = 5_000

/** Thrown when the server rejects a request, without running it, for the wrong partitioning. */
class WrongPartitioning extends Error {}

/** The pipelines of this process by URL and cache name, which all handles of a cache share. */
const pipelines = new Map<string, Pipeline>()

/** Routes a slice's requests to its cache, or to the partitions that hold their keys. */
export class CacheRouter {
  readonly #name: string
  readonly #pipeline: Pipeline
  readonly #whole: readonly CacheConnection[]
  readonly #partitions: readonly CacheConnection[]
  /** The connections in use: either `#whole` or `#partitions`. */
  #current: readonly CacheConnection[]
  #listener: ((event: CacheEvent, key: string) => void) | undefined
  #subscription = new AbortController()
  #timer: NodeJS.Timeout | undefined

  constructor({ url, name, openRequest, isPartitioned }: CacheRouterOptions) {
    const connectionTo = (cache: string) => new CacheConnection(url, cache, openRequest)
    this.#name = name
    this.#pipeline = pipelines.get(`${url} ${name}`) ?? new Pipeline()
    pipelines.set(`${url} ${name}`, this.#pipeline)
    this.#whole = [connectionTo(name)]
    this.#partitions = partitionNames(name).map(connectionTo)
    this.#current = isPartitioned ? this.#partitions : this.#whole
  }

  /** Sends a request for a single key. */
  sendForKey(key: string, ...request: readonly Argument[]): Promise<ReplyValue> {
    return this.#inOrder(() => this.#send(this.#connectionOf(key), request))
  }

  /** Groups the keys by partition, and sends the command to each partition with its keys. */
  sendForKeys(command: string, keys: readonly string[]): Promise<readonly PartReply[]> {
    return this.#inOrder(() => {
      const parts = Map.groupBy(keys.keys(), (index) => this.#connectionOf(keys[index] as string))
      const replies = [...parts].map(async ([connection, indexes]) => {
        const partitionKeys = indexes.map((index) => keys[index] as string)
        return { indexes, reply: await this.#send(connection, [command, ...partitionKeys]) }
      })
      return Promise.all(replies)
    })
  }

  /** Sends a command to every partition. */
  sendToAll(command: string): Promise<readonly ReplyValue[]> {
    return this.#inOrder(() =>
      Promise.all(this.#current.map((connection) => this.#send(connection, [command]))),
    )
  }

  /** Replaces the listener for the events of all partitions. Undefined unsubscribes. */
  listen(listener: ((event: CacheEvent, key: string) => void) | undefined): void {
    this.#listener = listener
    this.#subscription.abort()
    clearInterval(this.#timer)
    if (listener === undefined) return
    this.#subscription = new AbortController()
    const { signal } = this.#subscription
    // Each connection gets a derived signal, since a signal with over ten listeners logs a warning.
    for (const connection of this.#current) {
      void connection.listen(listener, AbortSignal.any([signal]))
    }
    // Any request detects a partitioning change, and `#switchTo` then subscribes again.
    const checkPartitioning = () => this.sendForKey('', 'exists', '').catch(() => {})
    this.#timer = setInterval(checkPartitioning, CHECK_INTERVAL_MS).unref()
    void checkPartitioning()
  }

  close(): void {
    for (const connection of [...this.#whole, ...this.#partitions]) connection.close()
  }

  #connectionOf(key: string): CacheConnection {
    const index = this.#current === this.#whole ? 0 : partitionOfKey(key)
    return this.#current[index] as CacheConnection
  }

  #inOrder<T>(attempt: () => Promise<T>): Promise<T> {
    return this.#pipeline.run(
      () => this.#current,
      () => this.#withRerouting(attempt),
    )
  }

  /** Runs `attempt`, and retries it while the server reports the wrong partitioning. */
  async #withRerouting<T>(attempt: () => Promise<T>): Promise<T> {
    let deadlineMs: number | undefined
    for (;;) {
      try {
        return await attempt()
      } catch (cause) {
        if (!(cause instanceof WrongPartitioning)) throw cause
        // The first retry is immediate, which keeps requests in order.
        if (deadlineMs !== undefined) await sleep(REPARTITION_RETRY_MS)
        deadlineMs ??= performance.now() + REPARTITION_TIMEOUT_MS
        if (performance.now() < deadlineMs) continue
        throw contextError(
          'no-instance',
          `cache '${this.#name}': the nodes have different settings for this cache`,
        )
      }
    }
  }

  async #send(connection: CacheConnection, request: readonly Argument[]): Promise<ReplyValue> {
    for (let attempt = 1; ; attempt++) {
      const reply = await connection.send(request)
      if (!(reply instanceof ReplyError)) return reply
      const code = errorCodeOf(reply)
      if (code === PARTITIONED || code === UNPARTITIONED) {
        this.#switchTo(code === PARTITIONED ? this.#partitions : this.#whole)
        throw new WrongPartitioning()
      }
      const message = `cache '${this.#name}': ${errorDetailOf(reply)}`
      if (!OUTCOME_UNKNOWN_CODES.has(code)) throw contextError('refused-input', message)
      const canRetry = attempt < ATTEMPTS_MAX && RETRYABLE_COMMANDS.has(`${request[0]}`)
      if (!canRetry) throw contextError('outcome-unknown', message)
    }
  }

  #switchTo(connections: readonly CacheConnection[]): void {
    if (connections === this.#current) return
    this.#current = connections
    this.listen(this.#listener)
  }
}
