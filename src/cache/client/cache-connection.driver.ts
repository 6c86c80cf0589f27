import { setTimeout as sleep } from 'node:timers/promises'
import { contextError } from '../../slice/context-error.ts'
import { type Argument, ReplyError, type ReplyValue } from '../redis/index.ts'
import { RedisConnection } from '../redis/protocol/connection.tcp.ts'

export type CacheEvent = 'evict' | 'expire'

/** The process of the caches starts in half a second. */
const CONNECT_MS = 10_000
const RETRY_MS = 50

/** The connections of a slice to one cache or partition. They are made when needed, and remade. */
export class CacheConnection {
  readonly #url: URL
  readonly #name: string
  readonly #openRequest: readonly Argument[]
  #connection: RedisConnection | undefined
  #opening: Promise<RedisConnection> | undefined

  /** `openRequest` is the `aether.open` that each connection begins with. */
  constructor(url: URL, name: string, openRequest: readonly Argument[]) {
    this.#url = url
    this.#name = name
    this.#openRequest = openRequest
  }

  /** Requests leave in the order of the calls. Rejects when the cache cannot be opened. */
  async ask(request: readonly Argument[]): Promise<ReplyValue> {
    const connection = await this.#opened()
    return new Promise<ReplyValue>((take) => connection.request(request, take))
  }

  /** Closes the connection for requests. The next request would open it again. */
  close(): void {
    this.#connection?.close()
  }

  /** Passes events to `listener` until `signal` aborts, also after the caches have restarted. */
  async listen(listener: (event: CacheEvent, key: string) => void, signal: AbortSignal) {
    const channels = ['evicted', 'expired'].map((why) => `__keyevent@${this.#name}__:${why}`)
    const pushed = (value: ReplyValue) => {
      const [kind, channel, key] = Array.isArray(value) ? value.map(textIn) : []
      if (kind !== 'message' || channel === undefined || key === undefined) return
      listener(channel.endsWith('evicted') ? 'evict' : 'expire', key)
    }
    let current: RedisConnection | undefined
    signal.addEventListener('abort', () => current?.close(), { once: true })
    while (!signal.aborted) {
      try {
        const { connection, closed } = await this.#connect(pushed)
        current = connection
        if (signal.aborted) connection.close()
        await connection.ask('subscribe', ...channels)
        await closed
      } catch {
        // Requests report why the caches do not answer.
      }
      await sleep(RETRY_MS)
    }
  }

  async #opened(): Promise<RedisConnection> {
    if (this.#connection?.isOpen) return this.#connection
    this.#opening ??= this.#open().finally(() => {
      this.#opening = undefined
    })
    this.#connection = await this.#opening
    return this.#connection
  }

  async #open(): Promise<RedisConnection> {
    const { connection } = await this.#connect()
    const opened = [connection.ask(...this.#openRequest), connection.ask('select', this.#name)]
    const refused = (await Promise.all(opened)).find((reply) => reply instanceof ReplyError)
    if (refused === undefined) return connection
    connection.close()
    throw contextError('refused-input', refused.message.replace(/^[A-Z]+ /, ''))
  }

  /** Resolves when the node's caches answer. While they restart, this waits. */
  async #connect(pushed: (value: ReplyValue) => void = () => {}) {
    const endMs = performance.now() + CONNECT_MS
    for (;;) {
      const closed = Promise.withResolvers<string>()
      const connection = new RedisConnection({
        to: { host: this.#url.hostname, port: Number(this.#url.port) },
        closed: closed.resolve,
        pushed,
      })
      const { username, password } = this.#url
      const hello = await connection.ask('hello', '3', 'auth', username, password)
      if (!(hello instanceof ReplyError)) return { connection, closed: closed.promise }
      connection.close()
      if (!hello.message.startsWith('LOST') || performance.now() > endMs) {
        throw contextError(
          'no-instance',
          `the caching service on this node is not responding: ${hello.message}`,
        )
      }
      await sleep(RETRY_MS)
    }
  }
}

export function textIn(reply: ReplyValue): string | undefined {
  return reply instanceof Uint8Array ? `${Buffer.from(reply)}` : undefined
}
