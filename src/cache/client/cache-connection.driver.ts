import { setTimeout as sleep } from 'node:timers/promises'
import { contextError } from '../../slice/context-error.ts'
import { type Argument, ReplyError, type ReplyValue } from '../redis/index.ts'
import { RedisConnection } from '../redis/protocol/connection.tcp.ts'
import { errorDetailOf, textIn } from './replies.ts'

export type CacheEvent = 'evict' | 'expire'

type WaitingRequest = {
  readonly request: readonly Argument[]
  readonly resolve: (reply: ReplyValue) => void
  readonly reject: (cause: unknown) => void
}

/** Time to wait for the caching process, which normally starts in half a second. */
const CONNECT_TIMEOUT_MS = 10_000
const RETRY_MS = 50

/**
 * A slice's connections to one cache or partition. They are opened on demand, and reopened after a
 * failure.
 */
export class CacheConnection {
  readonly #url: URL
  readonly #name: string
  readonly #openRequest: readonly Argument[]
  #connection: RedisConnection | undefined
  /** The requests that wait for the connection to open. */
  readonly #waiting: WaitingRequest[] = []

  /** `openRequest` is the `aether.open` request that is sent first on each connection. */
  constructor(url: URL, name: string, openRequest: readonly Argument[]) {
    this.#url = url
    this.#name = name
    this.#openRequest = openRequest
  }

  /** Sends a request. Requests are sent in call order. Rejects if the cache cannot be opened. */
  send(request: readonly Argument[]): Promise<ReplyValue> {
    return new Promise((resolve, reject) => {
      if (this.#connection?.isOpen) this.#connection.request(request, resolve)
      else if (this.#waiting.push({ request, resolve, reject }) === 1) void this.#openAndSend()
    })
  }

  /** Closes the request connection. The next request reopens it. */
  close(): void {
    this.#connection?.close()
  }

  /** Passes events to `listener` until `signal` aborts. Resubscribes after a lost connection. */
  async listen(listener: (event: CacheEvent, key: string) => void, signal: AbortSignal) {
    const channels = ['evicted', 'expired'].map((reason) => `__keyevent@${this.#name}__:${reason}`)
    const onPush = (value: ReplyValue) => {
      const [kind, channel, key] = Array.isArray(value) ? value.map(textIn) : []
      if (kind !== 'message' || channel === undefined || key === undefined) return
      listener(channel.endsWith('evicted') ? 'evict' : 'expire', key)
    }
    let current: RedisConnection | undefined
    signal.addEventListener('abort', () => current?.close(), { once: true })
    while (!signal.aborted) {
      try {
        const { connection, closed } = await this.#connect(onPush)
        current = connection
        if (signal.aborted) connection.close()
        await connection.ask('subscribe', ...channels)
        await closed
      } catch {
        // Retry silently. Regular requests report why the caching service is unavailable.
      }
      await sleep(RETRY_MS)
    }
  }

  async #openAndSend(): Promise<void> {
    try {
      const connection = await this.#open()
      this.#connection = connection
      for (const { request, resolve } of this.#waiting.splice(0))
        connection.request(request, resolve)
    } catch (cause) {
      for (const { reject } of this.#waiting.splice(0)) reject(cause)
    }
  }

  async #open(): Promise<RedisConnection> {
    const { connection } = await this.#connect()
    const replies = [connection.ask(...this.#openRequest), connection.ask('select', this.#name)]
    const error = (await Promise.all(replies)).find((reply) => reply instanceof ReplyError)
    if (error === undefined) return connection
    connection.close()
    const kind = isConnectionLost(error) ? 'no-instance' : 'refused-input'
    throw contextError(kind, errorDetailOf(error))
  }

  /** Connects and authenticates to the node's caching service. Waits while the service restarts. */
  async #connect(onPush: (value: ReplyValue) => void = () => {}) {
    const deadlineMs = performance.now() + CONNECT_TIMEOUT_MS
    for (;;) {
      const closed = Promise.withResolvers<string>()
      const connection = new RedisConnection({
        to: { host: this.#url.hostname, port: Number(this.#url.port) },
        closed: closed.resolve,
        pushed: onPush,
      })
      const { username, password } = this.#url
      const hello = await connection.ask('hello', '3', 'auth', username, password)
      if (!(hello instanceof ReplyError)) return { connection, closed: closed.promise }
      connection.close()
      if (!isConnectionLost(hello) || performance.now() > deadlineMs) {
        throw contextError(
          'no-instance',
          `the caching service on this node is not responding: ${hello.message}`,
        )
      }
      await sleep(RETRY_MS)
    }
  }
}

/** Reports whether an error has the code LOST: the connection closed before the reply arrived. */
function isConnectionLost(error: ReplyError): boolean {
  return error.message.startsWith('LOST')
}
