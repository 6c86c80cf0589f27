import { ownValue } from '../../../base/own-value.ts'
import { type Span, spanOf } from '../../engine.ts'
import { identityOf } from '../commands/client.ts'
import { RedisConnection } from '../protocol/connection.tcp.ts'
import { decodeLatin1 } from '../protocol/number.ts'
import { ReplyCounter } from '../protocol/reply-counter.ts'
import { ReplyError } from '../protocol/reply-reader.ts'
import { RequestWriter } from '../protocol/request-writer.ts'
import { copyOf } from '../values.ts'
import type { Client } from './client.ts'
import type { Locations, PeerAddress } from './locations.ts'

export type ForwardingConnectionOptions = {
  readonly place: PeerAddress
  readonly links: Locations['links']
  readonly client: Client
  /** Receives the raw bytes of replies and messages. */
  readonly onData: (bytes: Buffer) => void
  /** Called when the connection is ready for requests. */
  readonly onOpen: () => void
  /** Called when the write buffer has drained. */
  readonly onDrain: () => void
  /** Called when all requests have received their replies. */
  readonly onAllReplied: () => void
  /**
   * Called when the connection closes, with the number of pending requests. `isAtBoundary` is false
   * if a reply was received only in part.
   */
  readonly onLost: (pendingCount: number, isAtBoundary: boolean) => void
}

/** Forwards one client's requests to its cache's primary, and relays the replies unchanged. */
export class ForwardingConnection {
  /** The target and client state at connection time. A change needs a new connection. */
  readonly key: string
  readonly #options: ForwardingConnectionOptions
  readonly #connection: RedisConnection
  readonly #writer = new RequestWriter()
  readonly #counter = new ReplyCounter()
  readonly #startMs = performance.now()
  isOpen = false
  #isFlushScheduled = false
  /** Number of requests that have no reply yet. */
  pendingCount = 0
  /**
   * The last request, if no other was pending when it was sent, and it may be sent again because it
   * is a read or one of `BLOCKING_COMMANDS`.
   */
  repeatable: readonly Span[] | undefined
  #isSubscribed = false
  #isWatching = false
  #isInTransaction = false
  /** Whether only the primary knows the client's current database, user or reply mode. */
  #hasSessionState = false

  constructor(options: ForwardingConnectionOptions) {
    this.#options = options
    const { place, links, client, onLost, onDrain } = options
    this.key = forwardingKey(place, client)
    this.#connection = new RedisConnection({
      to: (signal) => links.connect(place, { signal }),
      drained: onDrain,
      closed: () => onLost(this.pendingCount, this.#counter.isAtBoundary),
    })
    void this.#open()
  }

  /**
   * Whether the client is pinned to this connection, because the primary holds state that its next
   * requests depend on, such as a transaction or subscriptions.
   */
  get isBound(): boolean {
    return this.#hasSessionState || this.#isSubscribed || this.#isWatching || this.#isInTransaction
  }

  /** Whether the connection goes through a third node needlessly, and can be replaced. */
  get isDraining(): boolean {
    const { socket } = this.#connection
    return socket !== undefined && this.#options.links.isDraining(socket) && !this.isBound
  }

  /** Whether the relayed bytes end at a reply boundary. */
  get isBetween(): boolean {
    return this.#counter.isAtBoundary
  }

  /** Whether the write buffer is full. `onDrain` is called when it has emptied. */
  get isBehind(): boolean {
    return this.#connection.isBehind
  }

  get bufferedBytes(): number {
    return this.#writer.size + this.#connection.waitingBytes
  }

  /** Whether opening the connection has timed out. */
  get hasOpenTimedOut(): boolean {
    return !this.isOpen && performance.now() - this.#startMs > OPEN_TIMEOUT_MS
  }

  /** Forwards the client's current request. The connection must be open. */
  send(client: Client): void {
    if (client.replyMode !== 'on') {
      this.#writer.add(['client', 'reply', client.replyMode])
      this.#hasSessionState = true
      client.replyMode = 'on'
    }
    client.isForwarding = true
    this.#writer.add(client.args.slice(0, client.count))
    const name = decodeLatin1(client.arg(0)).toLowerCase()
    const command = ownValue(client.service.commands, name)
    const isReadOnly = command?.keys !== undefined && command.isWrite !== true
    const isRepeatable = this.pendingCount === 0 && (isReadOnly || BLOCKING_COMMANDS.has(name))
    this.repeatable = isRepeatable
      ? client.args.slice(0, client.count).map((arg) => spanOf(copyOf(arg)))
      : undefined
    this.pendingCount++
    this.#trackState(name)
    if (this.#isFlushScheduled) return
    this.#isFlushScheduled = true
    setImmediate(() => this.#flush())
  }

  /** Stops relaying replies until `resume`. */
  pause(): void {
    this.#connection.pause()
  }

  resume(): void {
    this.#connection.resume()
  }

  close(): void {
    this.#connection.close()
  }

  async #open(): Promise<void> {
    const { client } = this.#options
    const peerBootId = await this.#connection.authenticated
    if (peerBootId === undefined) return
    const { space, user, database, reply, hops } = client
    const session = [space, user?.name ?? '', database, reply.version, hops + 1]
    void this.#connection.ask('aether.client', JSON.stringify(identityOf(client)))
    const response = await this.#connection.ask('aether.as', ...session)
    if (response instanceof ReplyError) return this.close()
    this.#connection.startRawMode((bytes) => this.#receive(bytes))
    this.isOpen = true
    this.#options.onOpen()
  }

  /** Tracks the state that a forwarded command leaves on the primary. */
  #trackState(name: string): void {
    if (SUBSCRIBE_COMMANDS.has(name)) {
      this.#isSubscribed = true
    } else if (SESSION_COMMANDS.has(name)) {
      this.#hasSessionState = true
    } else if (name === 'watch') {
      this.#isWatching = true
    } else if (name === 'multi') {
      this.#isInTransaction = true
    } else if (name === 'exec' || name === 'discard') {
      this.#isInTransaction = false
      this.#isWatching = false
    } else if (name === 'unwatch' && !this.#isInTransaction) {
      this.#isWatching = false
    }
  }

  #flush(): void {
    this.#isFlushScheduled = false
    if (this.#connection.isOpen) this.#connection.send(this.#writer.take())
  }

  #receive(bytes: Buffer): void {
    // In RESP2, a subscriber's messages look like replies, so the count can exceed the requests.
    const replyCount = this.#counter.push(bytes)
    this.pendingCount = Math.max(0, this.pendingCount - replyCount)
    this.#options.onData(bytes)
    if (this.pendingCount === 0) this.#options.onAllReplied()
  }
}

/** Returns a key that changes whenever the client needs a new forwarding connection. */
export function forwardingKey({ address }: PeerAddress, client: Client): string {
  const { space, user, database, reply, name } = client
  return `${address} ${space} ${user?.name} ${database} ${reply.version} ${name}`
}

/** Timeout for opening a connection. A healthy process needs only a few milliseconds. */
const OPEN_TIMEOUT_MS = 2_000

/**
 * Blocking commands, which are retried after a failover. An element that the old primary had
 * already popped is lost.
 */
const BLOCKING_COMMANDS = new Set([
  'blpop',
  'brpop',
  'blmpop',
  'blmove',
  'brpoplpush',
  'bzpopmin',
  'bzpopmax',
  'bzmpop',
  'xread',
  'xreadgroup',
])
/**
 * Commands that change the connection's state. They are forwarded only while the client is already
 * pinned to the connection (see `isBound`).
 */
const SESSION_COMMANDS = new Set(['select', 'auth', 'hello', 'reset', 'client'])
const SUBSCRIBE_COMMANDS = new Set(['subscribe', 'psubscribe', 'ssubscribe'])
