import { setTimeout as sleep } from 'node:timers/promises'
import { contextError } from '../../slice/context-error.ts'
import { PARTITIONED, partitionNames, partitionOfKey, UNPARTITIONED } from '../partitions.ts'
import { type Argument, ReplyError, type ReplyValue } from '../redis/index.ts'
import { CacheConnection, type CacheEvent } from './cache-connection.driver.ts'

export type CacheRouterOptions = {
  readonly url: URL
  readonly name: string
  /** As in `CacheConnection`. */
  readonly openRequest: readonly Argument[]
  /** What the slice asks for. The blueprint may say otherwise, and the server decides. */
  readonly isPartitioned: boolean
}

/** The reply of one partition, to a request for the keys at these indexes. */
export type PartReply = { readonly indexes: readonly number[]; readonly reply: ReplyValue }

/** May be sent twice; a claim is then known to be of the same owner. */
const REPEATABLE = new Set([
  'get',
  'mget',
  'exists',
  'aether.stats',
  'aether.claim',
  'aether.loaded',
])
const ATTEMPTS = 3

/** All nodes learn within moments that a cache has become partitioned, or whole. */
const CHANGE_MS = 5_000
const CHANGE_RETRY_MS = 20

/** How often a slice that only listens checks whether that has happened. */
const CHECK_INTERVAL_MS = 5_000

/** The server has refused a request, without running it, for the wrong partitioning. */
class WrongPartitioning extends Error {}

/** Sends the requests of a slice to its cache, or to the partitions of their keys. */
export class CacheRouter {
  readonly #name: string
  readonly #whole: readonly CacheConnection[]
  readonly #partitions: readonly CacheConnection[]
  /** One of those two. */
  #current: readonly CacheConnection[]
  #listener: ((event: CacheEvent, key: string) => void) | undefined
  #listening = new AbortController()
  #timer: NodeJS.Timeout | undefined

  constructor({ url, name, openRequest, isPartitioned }: CacheRouterOptions) {
    const connectionTo = (cache: string) => new CacheConnection(url, cache, openRequest)
    this.#name = name
    this.#whole = [connectionTo(name)]
    this.#partitions = partitionNames(name).map(connectionTo)
    this.#current = isPartitioned ? this.#partitions : this.#whole
  }

  /** Sends a request that concerns one key. */
  askFor(key: string, ...request: readonly Argument[]): Promise<ReplyValue> {
    return this.#routed(() => this.#send(this.#connectionOf(key), request))
  }

  /** Sends a command to each partition that has some of the keys, with these as its arguments. */
  askForEach(command: string, keys: readonly string[]): Promise<readonly PartReply[]> {
    return this.#routed(() => {
      const parts = Map.groupBy(keys.keys(), (index) => this.#connectionOf(keys[index] as string))
      const replies = [...parts].map(async ([connection, indexes]) => {
        const own = indexes.map((index) => keys[index] as string)
        return { indexes, reply: await this.#send(connection, [command, ...own]) }
      })
      return Promise.all(replies)
    })
  }

  /** Sends a command to every partition. */
  askAll(command: string): Promise<readonly ReplyValue[]> {
    return this.#routed(() => Promise.all(this.#current.map((it) => this.#send(it, [command]))))
  }

  /** Replaces the listener for the events of all partitions; undefined ends the subscription. */
  listen(listener: ((event: CacheEvent, key: string) => void) | undefined): void {
    this.#listener = listener
    this.#listening.abort()
    clearInterval(this.#timer)
    if (listener === undefined) return
    this.#listening = new AbortController()
    const { signal } = this.#listening
    // A signal of its own for each, since one takes only ten listeners without a warning.
    for (const it of this.#current) void it.listen(listener, AbortSignal.any([signal]))
    const check = () => this.askFor('', 'exists', '').catch(() => {})
    this.#timer = setInterval(check, CHECK_INTERVAL_MS).unref()
    void check()
  }

  close(): void {
    for (const connection of [...this.#whole, ...this.#partitions]) connection.close()
  }

  #connectionOf(key: string): CacheConnection {
    return this.#current[this.#current === this.#whole ? 0 : partitionOfKey(key)] as CacheConnection
  }

  /** Repeats `attempt` for as long as the server says that it has used the wrong caches. */
  async #routed<T>(attempt: () => Promise<T>): Promise<T> {
    let endMs: number | undefined
    for (;;) {
      try {
        return await attempt()
      } catch (cause) {
        if (!(cause instanceof WrongPartitioning)) throw cause
        // The first time at once, which keeps requests in their order.
        if (endMs !== undefined) await sleep(CHANGE_RETRY_MS)
        endMs ??= performance.now() + CHANGE_MS
        if (performance.now() < endMs) continue
        throw contextError(
          'no-instance',
          `cache '${this.#name}': the nodes have different settings for this cache`,
        )
      }
    }
  }

  async #send(connection: CacheConnection, request: readonly Argument[]): Promise<ReplyValue> {
    for (let attempt = 1; ; attempt++) {
      const reply = await connection.ask(request)
      if (!(reply instanceof ReplyError)) return reply
      const [code = ''] = reply.message.split(' ', 1)
      if (code === PARTITIONED || code === UNPARTITIONED) {
        this.#use(code === PARTITIONED ? this.#partitions : this.#whole)
        throw new WrongPartitioning()
      }
      const isLost = code === 'LOST' || code === 'UNKNOWN' || code === 'TRYAGAIN'
      if (isLost && attempt < ATTEMPTS && REPEATABLE.has(`${request[0]}`)) continue
      const kind = isLost ? 'outcome-unknown' : 'refused-input'
      throw contextError(kind, `cache '${this.#name}': ${reply.message.replace(/^[A-Z]+ /, '')}`)
    }
  }

  #use(connections: readonly CacheConnection[]): void {
    if (connections === this.#current) return
    this.#current = connections
    this.listen(this.#listener)
  }
}
