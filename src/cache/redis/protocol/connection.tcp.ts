import { connect, type Socket } from 'node:net'
import type { PeerConnection } from 'aether/slice/service'
import { errorMessage } from '../../../base/text.ts'
import { ReplyCounter } from './reply-counter.ts'
import { ReplyError, type ReplyValue, readReply } from './reply-reader.ts'
import { type Argument, RequestWriter } from './request-writer.ts'

type ConnectToPeer = (signal: AbortSignal) => Promise<PeerConnection>

export type ConnectionOptions = {
  /** A TCP address, or a function that connects to another node's process. */
  readonly to: { readonly host: string; readonly port: number } | ConnectToPeer
  /** Called once, when the connection closes or cannot be established. */
  readonly closed?: (reason: string) => void
  /** Called when the socket's write buffer has drained. */
  readonly drained?: () => void
  /** Called with each RESP3 push message. */
  readonly pushed?: (value: ReplyValue) => void
}

/**
 * A pipelined connection to a Redis server. The requests of one event loop turn are sent in one
 * write, and replies arrive in request order.
 */
export class RedisConnection {
  /**
   * For a peer connection, resolves with the other process's boot id, or with undefined if the
   * connection or handshake fails. Send no request before it resolves.
   */
  readonly authenticated: Promise<string | undefined> | undefined
  readonly #closing = new AbortController()
  #socket: Socket | undefined
  readonly #options: ConnectionOptions
  readonly #writer = new RequestWriter()
  #callbacks: ((reply: ReplyValue) => void)[] = []
  #finishedCount = 0
  /** The received pieces of an incomplete reply, and the counter that finds its end. */
  #partial: { readonly pieces: Buffer[]; readonly counter: ReplyCounter } | undefined
  #isFlushScheduled = false
  #closeReason = 'the connection was closed'
  isOpen = true
  #onRawData: ((bytes: Buffer) => void) | undefined

  constructor(options: ConnectionOptions) {
    const { to } = options
    this.#options = options
    if (typeof to === 'function') this.authenticated = this.#authenticate(to)
    else this.#attach(connect({ ...to, noDelay: true }))
  }

  /** Undefined until the connection to a peer is established. */
  get socket(): Socket | undefined {
    return this.#socket
  }

  /** Number of request bytes that are buffered and not yet sent. */
  get waitingBytes(): number {
    return this.#writer.size + (this.#socket?.writableLength ?? 0)
  }

  /** Whether the write buffer is full. It stays true until `drained` is called. */
  get isBehind(): boolean {
    return this.#socket?.writableNeedDrain === true
  }

  /**
   * Sends a request, and resolves with its reply. If the connection closes first, the reply is a
   * `ReplyError` that begins with LOST.
   */
  ask(...args: readonly Argument[]): Promise<ReplyValue> {
    return new Promise((resolve) => this.request(args, resolve))
  }

  /** Sends a request, and passes its reply to a callback. This saves a promise per request. */
  request(args: readonly Argument[], onReply: (reply: ReplyValue) => void): void {
    if (!this.isOpen) {
      onReply(new ReplyError(`LOST ${this.#closeReason}`))
      return
    }
    this.#writer.add(args)
    this.#callbacks.push(onReply)
    if (this.#isFlushScheduled) return
    this.#isFlushScheduled = true
    setImmediate(() => {
      this.#isFlushScheduled = false
      if (this.isOpen) this.#socket?.write(this.#writer.take())
    })
  }

  /**
   * Switches to raw mode: `onData` receives all further bytes unparsed, and the caller writes
   * complete requests with `send`.
   */
  startRawMode(onData: (bytes: Buffer) => void): void {
    this.#onRawData = onData
  }

  send(bytes: Uint8Array): void {
    this.#socket?.write(bytes)
  }

  pause(): void {
    this.#socket?.pause()
  }

  resume(): void {
    this.#socket?.resume()
  }

  close(): void {
    this.#closing.abort()
    this.#socket?.destroy()
  }

  async #authenticate(connectToPeer: ConnectToPeer): Promise<string | undefined> {
    try {
      const peer = await connectToPeer(this.#closing.signal)
      this.#attach(peer.socket)
      return peer.boot
    } catch (cause) {
      this.#closeReason = errorMessage(cause)
      this.#onClose()
      return undefined
    }
  }

  #attach(socket: Socket): void {
    this.#socket = socket
    socket.on('data', (bytes: Buffer) => this.#receive(bytes))
    socket.on('drain', () => this.#options.drained?.())
    socket.on('error', ({ message }) => {
      this.#closeReason = message
    })
    socket.on('close', () => this.#onClose())
  }

  #onClose(): void {
    this.isOpen = false
    const lostError = new ReplyError(`LOST ${this.#closeReason}`)
    const pending = this.#callbacks.slice(this.#finishedCount)
    this.#callbacks = []
    for (const onReply of pending) onReply(lostError)
    this.#options.closed?.(this.#closeReason)
  }

  #receive(bytes: Buffer): void {
    if (this.#onRawData !== undefined) {
      this.#onRawData(bytes)
      return
    }
    const received = this.#reassemble(bytes)
    if (received === undefined) return
    let at = 0
    while (at < received.length) {
      const reply = readReply(received, at)
      if (reply === undefined) break
      at = reply.end
      if (reply.isPush) {
        this.#options.pushed?.(reply.value)
      } else {
        const onReply = this.#callbacks[this.#finishedCount]
        this.#finishedCount++
        onReply?.(reply.value)
      }
    }
    if (at < received.length) {
      this.#partial = { pieces: [], counter: new ReplyCounter() }
      this.#reassemble(received.subarray(at))
    }
    // Drop finished callbacks in batches. A `shift` per reply would copy the array each time.
    if (
      this.#finishedCount > FINISHED_CALLBACKS_MAX ||
      this.#finishedCount === this.#callbacks.length
    ) {
      this.#callbacks = this.#callbacks.slice(this.#finishedCount)
      this.#finishedCount = 0
    }
  }

  /**
   * Returns all unparsed bytes. While a reply is incomplete, collects its pieces and returns
   * undefined, so that it is concatenated and parsed only once.
   */
  #reassemble(bytes: Buffer): Buffer | undefined {
    if (this.#partial === undefined) return bytes
    const { pieces, counter } = this.#partial
    pieces.push(bytes)
    const replyCount = counter.push(bytes)
    if (replyCount === 0 && counter.pushCount === 0) return undefined
    this.#partial = undefined
    return Buffer.concat(pieces)
  }
}

/** Number of finished callbacks above which they are dropped from the array. */
const FINISHED_CALLBACKS_MAX = 1_024
