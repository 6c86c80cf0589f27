import type { Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Log } from 'aether/slice'
import type { OutcomeUnknown, Unavailable } from '../../../base/port.ts'
import { err, type Result } from '../../../base/result.ts'
import { requestUpgrade } from '../../calls/upgrade.http.ts'
import { Channel, type Encoded, encode, type Incoming, type Outgoing } from '../channel.tcp.ts'
import {
  CONTEXT_MOUNT,
  CONTEXT_PROTOCOL,
  costOf,
  METHODS,
  type Method,
  type MethodTraits,
  WINDOW_BYTES,
} from '../protocol.ts'
import type { Replies } from '../replies.ts'
import type { Request, RequestName } from '../requests.ts'

export type ConnectionOptions = {
  readonly url: string
  readonly token: string
  readonly log: Log
  /**
   * How long a call waits for the node. For a long-lived call, only the time in the queue is
   * limited. Defaults to `WAIT_MS`.
   */
  readonly waitMs?: number
}

export type CallOptions = {
  readonly bytes?: readonly Uint8Array[]
  /** Reports whether the call can still be retried. Called after the connection was lost. */
  readonly mayRepeat?: () => boolean
}

/** The transport errors of a method. Only a write can have an unknown outcome. */
type Failure<M extends Method> = (typeof METHODS)[M] extends { isWrite: true }
  ? Unavailable | OutcomeUnknown
  : Unavailable

type Reply = Incoming<Result<unknown, unknown>>

type Call = CallOptions & {
  readonly method: Method
  readonly traits: MethodTraits
  readonly message: Encoded
  readonly resolve: (reply: Reply) => void
  readonly reject: (cause: unknown) => void
  timer: NodeJS.Timeout | undefined
  wasSent: boolean
  isSettled: boolean
}

/** Default timeout of a call. It covers a node restart and the following failover. */
const WAIT_MS = 30_000
const RECONNECT_MS = 100

/** The status with which a starting node rejects connections. It is expected, and not logged. */
const NODE_STARTING_STATUS = 503

/** Limits of the send queue. Only a caller that does not await its replies exceeds them. */
const QUEUE_CALLS_MAX = 16_384
const QUEUE_BYTES_MAX = 64 * 1_024 ** 2

const NO_BYTES = new Uint8Array(0)

/**
 * A service's connection to its node. Calls are sent in order as the flow-control window allows,
 * and are queued while the node restarts. A call that is retried joins the end of the queue.
 */
export class NodeConnection {
  readonly #options: ConnectionOptions
  readonly #handlers = new Map<string, (json: never) => Promise<Outgoing | undefined>>()
  /** The messages that are sent first on each new connection, by method. */
  readonly #announcements = new Map<RequestName, Encoded>()
  readonly #disconnectListeners: (() => void)[] = []
  readonly #queue = new Set<Call>()
  #queueBytes = 0
  #inFlight = 0
  #inFlightBytes = 0
  #channel: Channel | undefined
  #connecting: Promise<void> | undefined
  /** True once the node has announced that it stops. Calls are queued for the next connection. */
  #isEnding = false
  #isClosed = false

  constructor(options: ConnectionOptions) {
    this.#options = options
  }

  /**
   * Calls a method of the node. Resolves with its result or a transport error, and rejects if the
   * node finds the call invalid.
   */
  call<M extends Method>(
    method: M,
    json: Request<M>,
    options: CallOptions = {},
  ): Promise<Incoming<Replies[M] | Result<never, Failure<M>>>> {
    this.#connecting ??= this.#connect()
    return new Promise((resolve, reject) => {
      const message = encode({ json, bytes: options.bytes })
      const call: Call = {
        ...options,
        method,
        traits: METHODS[method],
        message,
        resolve: resolve as Call['resolve'],
        reject,
        timer: undefined,
        wasSent: false,
        isSettled: false,
      }
      const isFull = this.#queue.size >= QUEUE_CALLS_MAX || this.#queueBytes >= QUEUE_BYTES_MAX
      if (isFull) this.#fail(call, 'this service has too many pending requests to its node')
      else this.#enqueue(call)
      this.#sendQueued()
    })
  }

  /** Sends a message that gets no reply. It is dropped while the node is disconnected. */
  notify<Name extends RequestName>(method: Name, json: Request<Name>): void {
    this.#channel?.notify(method, encode({ json }))
  }

  /** Sends a message like `notify`, and resends the method's latest message on each reconnect. */
  announce<Name extends RequestName>(method: Name, json: Request<Name>): void {
    this.#connecting ??= this.#connect()
    const message = encode({ json })
    this.#announcements.set(method, message)
    this.#channel?.notify(method, message)
  }

  /** Registers the handler for the node's calls of a method. */
  handle<Json>(method: string, handler: (json: Json) => Promise<Outgoing | undefined>): void {
    this.#handlers.set(method, handler)
  }

  onDisconnect(listener: () => void): void {
    this.#disconnectListeners.push(listener)
  }

  get isClosed(): boolean {
    return this.#isClosed
  }

  close(): void {
    this.#isClosed = true
    this.#channel?.close()
    this.#sendQueued()
  }

  async #connect(): Promise<void> {
    const { url, token, log } = this.#options
    const headers = { Authorization: `Bearer ${token}` }
    const target = { url, method: 'GET', path: CONTEXT_MOUNT, headers }
    let suppressedStatus = NODE_STARTING_STATUS
    while (!this.#isClosed) {
      const upgraded = await requestUpgrade(target, CONTEXT_PROTOCOL)
      if ('socket' in upgraded) {
        suppressedStatus = NODE_STARTING_STATUS
        await this.#runChannel(upgraded.socket, upgraded.head)
      } else if ('status' in upgraded && upgraded.status !== suppressedStatus) {
        suppressedStatus = upgraded.status
        log.warn({ status: upgraded.status }, "the node rejected this service's connection")
      }
      await sleep(RECONNECT_MS)
    }
  }

  /** Uses a connected socket, and resolves when the connection is lost. */
  async #runChannel(socket: Socket, head: Buffer): Promise<void> {
    const closed = Promise.withResolvers<void>()
    const channel = new Channel(socket, head, {
      serve: async (method, { json }) => {
        const handler = this.#handlers.get(method)
        if (handler === undefined) throw new Error(`this service has no handler for ${method}`)
        return handler(json as never)
      },
      ending: () => {
        this.#isEnding = true
        this.#sendQueued()
      },
      closed: () => {
        this.#channel = undefined
        for (const listener of this.#disconnectListeners) listener()
        closed.resolve()
      },
    })
    this.#channel = channel
    this.#isEnding = false
    if (this.#isClosed) channel.close()
    for (const [method, message] of this.#announcements) channel.notify(method, message)
    this.#sendQueued()
    await closed.promise
  }

  #enqueue(call: Call): void {
    const { waitMs = WAIT_MS } = this.#options
    call.timer ??= setTimeout(() => this.#fail(call, 'the node is not responding'), waitMs)
    this.#queue.add(call)
    this.#queueBytes += call.message.sizeBytes
  }

  #dequeue(call: Call): void {
    if (this.#queue.delete(call)) this.#queueBytes -= call.message.sizeBytes
  }

  #sendQueued(): void {
    if (this.#isClosed) {
      for (const call of this.#queue) this.#fail(call, 'the service is stopping')
    }
    const channel = this.#channel
    if (channel === undefined) return
    if (this.#isEnding) {
      if (this.#inFlight === 0) channel.close()
      return
    }
    for (const call of this.#queue) {
      const costBytes = costOf(call.traits, call.message.sizeBytes)
      if (this.#inFlightBytes + costBytes > WINDOW_BYTES) return
      this.#dequeue(call)
      void this.#send(channel, call, costBytes)
    }
  }

  async #send(channel: Channel, call: Call, costBytes: number): Promise<void> {
    call.wasSent = true
    this.#inFlight++
    this.#inFlightBytes += costBytes
    if (call.traits.isLongLived) {
      clearTimeout(call.timer)
      call.timer = undefined
    }
    try {
      const reply = await channel.call<Reply['json']>(call.method, call.message)
      if (reply !== undefined) {
        this.#markSettled(call)
        call.resolve(reply)
      } else if (call.traits.isSentOnce || call.mayRepeat?.() === false) {
        this.#fail(call, 'the connection to the node was lost')
      } else if (!call.isSettled) {
        this.#enqueue(call)
      }
    } catch (cause) {
      this.#markSettled(call)
      call.reject(cause)
    }
    this.#inFlight--
    this.#inFlightBytes -= costBytes
    this.#sendQueued()
  }

  #fail(call: Call, reason: string): void {
    const kind = call.wasSent && call.traits.isWrite ? 'outcome-unknown' : 'unavailable'
    this.#dequeue(call)
    this.#markSettled(call)
    call.resolve({ json: err({ kind, reason }), bytes: NO_BYTES })
  }

  #markSettled(call: Call): void {
    call.isSettled = true
    clearTimeout(call.timer)
  }
}
