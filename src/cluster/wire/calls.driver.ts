/**
 * Request-response calls between nodes, over one network channel. The message layout is:
 *
 *     kind (1 byte)  call number (6 bytes)  request or response body
 *
 * A request is sent once, and the caller may retry it. Call numbers start at a random value, so
 * that a response to an earlier process of this node matches no request of this process.
 */
import { randomInt } from 'node:crypto'
import { assert } from '../../base/assert.ts'
import { BinaryReader } from '../../base/binary.ts'
import type { MonotonicClock } from '../../base/clock.ts'
import type { NodeId } from '../../base/ids.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { systemClock } from '../../base/system-clock.driver.ts'
import { transientBytes } from '../../base/transient.ts'
import type { PeerNetwork } from './channels.ts'
import { PAYLOAD_BYTES_MAX } from './frame.ts'
import type { Channel } from './transport.ts'

export class Calls {
  readonly #options: CallsOptions
  readonly #limits: CallLimits
  readonly #peers = new Map<NodeId, PeerLoad>()
  #lastNumber = randomInt(FIRST_NUMBER_MAX)
  #isClosed = false

  /** Registers as the only listener of the channel. */
  constructor(options: CallsOptions) {
    this.#options = options
    this.#limits = { ...DEFAULT_LIMITS, ...options.limits }
    options.network.listen(options.channel, {
      receive: (from, payload) => this.#receive(from, payload),
      disconnected: (peer) => this.#disconnected(peer),
      drained: (peer) => this.#flush(peer),
    })
  }

  /**
   * Allocates a request of `length` bytes for the caller to fill. It can be sent to several nodes
   * without being copied.
   */
  prepare(length: number): PreparedRequest {
    const number = ++this.#lastNumber
    const message = Buffer.allocUnsafeSlow(HEAD_BYTES + length)
    writeHead(message, REQUEST, number)
    return { number, frame: message, bytes: message.subarray(HEAD_BYTES) }
  }

  /**
   * Sends a request to `to`, and resolves with the decoded response. The call fails immediately if
   * the request cannot be sent, and otherwise after `timeoutMs` (see `isBulk`). `decode` returns
   * undefined for an invalid response, which is counted as malformed.
   *
   * A plain `request` is copied. A prepared request is not copied and must not be modified. It may
   * be passed for the same node again only if the earlier attempt was not sent.
   */
  call<T>(
    to: NodeId,
    request: Uint8Array | PreparedRequest,
    { timeoutMs, decode }: CallOptions<T>,
  ): Promise<Result<T, CallFailure>> {
    if (this.#isClosed) return notSent('this node has stopped')
    const load = this.#getOrCreateLoad(to)
    const { number, frame, bytes } =
      request instanceof Uint8Array ? this.#prepareCopy(request) : request
    const { length } = bytes
    assert(length <= CALL_BYTES_MAX, 'the request exceeds the maximum message size')
    const exceedsBytes =
      load.pending.size > 0 && load.pendingBytes + length > this.#limits.pendingBytes
    const isFull = load.pending.size >= this.#limits.pending || exceedsBytes
    if (isFull) return notSent(`too many requests to ${to} are pending`)
    const { network, channel, clock = systemClock } = this.#options
    if (!network.send(to, channel, frame)) {
      return notSent(
        network.isConnected(to) ? `too much data is queued for ${to}` : `${to} cannot be reached`,
      )
    }
    load.pendingBytes += length
    const { promise, resolve } = Promise.withResolvers<Result<T, CallFailure>>()
    const timeOut = () => finish(noResponse(`${to} is not responding`))
    let timer = clock.after(timeoutMs, timeOut)
    const restartTimeout = () => {
      timer.cancel()
      timer = clock.after(timeoutMs, timeOut)
    }
    const finish = (result: Result<T, CallFailure>) => {
      timer.cancel()
      load.pending.delete(number)
      load.pendingBytes -= length
      this.#dropIfIdle(to, load)
      resolve(result)
    }
    const complete = (bytes: Uint8Array) => {
      const decoded = decode(bytes)
      finish(decoded === undefined ? noResponse(`${to} sent an invalid response`) : ok(decoded))
      return decoded !== undefined
    }
    load.pending.set(number, { complete, restartTimeout, fail: (failure) => finish(err(failure)) })
    return promise
  }

  /** Fails all pending calls, and stops serving requests. */
  close(): void {
    this.#isClosed = true
    for (const peer of [...this.#peers.keys()])
      this.#failPendingCalls(peer, 'this node has stopped')
    this.#peers.clear()
  }

  #prepareCopy(request: Uint8Array): PreparedRequest {
    const number = ++this.#lastNumber
    return { number, frame: encodeMessage(REQUEST, number, request), bytes: request }
  }

  /** Handles a message from the network. Returns false if it is malformed. */
  #receive(from: NodeId, payload: Uint8Array): boolean {
    if (payload.length < HEAD_BYTES) return false
    const reader = new BinaryReader(payload)
    const kind = reader.uint8()
    const number = reader.uint48()
    const bytes = payload.subarray(HEAD_BYTES)
    if (kind === REQUEST) {
      // After `close`, a request is valid but ignored.
      if (this.#isClosed) return true
      return this.#serve(from, number, bytes)
    }
    if (kind !== RESPONSE && bytes.length > 0) return false
    // The call is undefined if the response arrives late.
    const call = this.#peers.get(from)?.pending.get(number)
    switch (kind) {
      case RESPONSE:
        if (this.#options.isBulk) this.#restartTimeoutsBehind(from, call)
        return call?.complete(bytes) ?? true
      case BUSY:
        call?.fail({ kind: 'not-sent', reason: `${from} is overloaded` })
        return true
      case FAILED:
        call?.fail({ kind: 'no-answer', reason: `${from} could not handle the request` })
        return true
      default:
        return false
    }
  }

  /** Restarts the timeouts of the calls sent after `answered`, or of all if it has timed out. */
  #restartTimeoutsBehind(peer: NodeId, answered: PendingCall | undefined): void {
    let isBehind = answered === undefined
    for (const call of this.#peers.get(peer)?.pending.values() ?? []) {
      if (isBehind) call.restartTimeout()
      isBehind ||= call === answered
    }
  }

  #serve(from: NodeId, number: number, request: Uint8Array): boolean {
    const load = this.#getOrCreateLoad(from)
    const { length } = request
    const exceedsBytes = load.served > 0 && load.servedBytes + length > this.#limits.servedBytes
    const isFull = load.served >= this.#limits.served || exceedsBytes
    if (isFull) {
      this.#options.network.send(from, this.#options.channel, encodeMessage(BUSY, number))
      return true
    }
    const handling = this.#options.serve(from, request)
    if (handling === undefined) {
      this.#dropIfIdle(from, load)
      return false
    }
    load.served++
    load.servedBytes += length
    const finish = (payload: Uint8Array) => {
      load.servedBytes -= length
      this.#respond(from, load, payload)
    }
    handling.then(
      (response) => finish(encodeMessage(RESPONSE, number, response)),
      () => finish(encodeMessage(FAILED, number)),
    )
    return true
  }

  /**
   * Queues a response. The request counts as being served until the network accepts the response.
   */
  #respond(to: NodeId, load: PeerLoad, payload: Uint8Array): void {
    load.unsent.push(payload)
    load.servedBytes += payload.length
    this.#flush(to)
  }

  #flush(to: NodeId): void {
    const load = this.#peers.get(to)
    if (load === undefined) return
    const { network, channel } = this.#options
    for (let head = load.unsent[0]; head !== undefined; head = load.unsent[0]) {
      // Without a connection the response is dropped. The caller sees the disconnect, or retries.
      const isSent = network.send(to, channel, head)
      if (!isSent && network.isConnected(to)) break
      load.unsent.shift()
      load.served--
      load.servedBytes -= head.length
    }
    this.#dropIfIdle(to, load)
  }

  #disconnected(peer: NodeId): void {
    this.#flush(peer)
    this.#failPendingCalls(peer, `the connection to ${peer} was closed`)
    this.#options.disconnected?.(peer)
  }

  #failPendingCalls(peer: NodeId, reason: string): void {
    const load = this.#peers.get(peer)
    if (load === undefined) return
    for (const call of [...load.pending.values()]) call.fail({ kind: 'no-answer', reason })
  }

  #getOrCreateLoad(peer: NodeId): PeerLoad {
    const existing = this.#peers.get(peer)
    if (existing !== undefined) return existing
    const load: PeerLoad = {
      pending: new Map(),
      pendingBytes: 0,
      served: 0,
      servedBytes: 0,
      unsent: [],
    }
    this.#peers.set(peer, load)
    return load
  }

  #dropIfIdle(peer: NodeId, load: PeerLoad): void {
    if (load.pending.size === 0 && load.served === 0) this.#peers.delete(peer)
  }
}

export type CallsOptions = {
  readonly network: PeerNetwork
  readonly channel: Channel
  readonly serve: CallServer
  /** Called when the connection to a peer has closed. */
  readonly disconnected?: (peer: NodeId) => void
  readonly limits?: Partial<CallLimits>
  /**
   * Whether requests or responses are large, and so wait for each other on a slow link. A timeout
   * then counts from the last response to an earlier call.
   */
  readonly isBulk?: boolean
  readonly clock?: MonotonicClock | undefined
}

/**
 * Handles a request from another node, or returns undefined if the request is malformed. The
 * handler owns the request's bytes, and the response's bytes are copied. If the promise rejects,
 * the caller is notified that there will be no response.
 */
export type CallServer = (from: NodeId, request: Uint8Array) => Promise<Uint8Array> | undefined

/** A request with its header. `bytes` is the part of `frame` that the caller fills. */
export type PreparedRequest = {
  readonly number: number
  readonly frame: Uint8Array
  readonly bytes: Uint8Array
}

export type CallOptions<T> = {
  readonly timeoutMs: number
  readonly decode: (response: Uint8Array) => T | undefined
}

/**
 * The reason why a call failed.
 *
 * - `not-sent`: the other node has not processed the request.
 * - `no-answer`: the other node may have executed the request, or may still execute it.
 */
export type CallFailure = { readonly kind: 'not-sent' | 'no-answer'; readonly reason: string }

/**
 * Limits for the calls with one peer. A byte limit does not apply to the only outstanding request
 * in its direction.
 */
export type CallLimits = {
  /** Maximum outgoing requests that are waiting for a response. */
  readonly pending: number
  readonly pendingBytes: number
  /**
   * Maximum incoming requests that are being handled, or whose response is not sent yet. Further
   * requests are rejected.
   */
  readonly served: number
  readonly servedBytes: number
}

/** Size of the header, which holds the kind and the call number. */
const HEAD_BYTES = 7

/** Maximum size of a request or response. */
const CALL_BYTES_MAX = PAYLOAD_BYTES_MAX - HEAD_BYTES

/**
 * The default limits allow as many concurrent requests as a node has under heavy load. With three
 * peers, the requests of one channel use about 100 MiB at most. Unsent responses may add to that.
 */
const DEFAULT_LIMITS: CallLimits = {
  pending: 1_024,
  pendingBytes: 16 * 1_024 * 1_024,
  served: 1_024,
  servedBytes: 16 * 1_024 * 1_024,
}

/** Upper bound of the first call number. It leaves nearly all 48 bits for counting up. */
const FIRST_NUMBER_MAX = 2 ** 40

const REQUEST = 1
const RESPONSE = 2
/** Message kind for a request that was rejected because of overload. */
const BUSY = 3
/** Message kind for a request that was accepted, but whose handler failed. */
const FAILED = 4

type PendingCall = {
  /** Completes the call with a response. Returns false if the response is malformed. */
  complete(bytes: Uint8Array): boolean
  fail(failure: CallFailure): void
  restartTimeout(): void
}

type PeerLoad = {
  /** Outgoing calls that are waiting for a response, by call number. */
  readonly pending: Map<number, PendingCall>
  pendingBytes: number
  served: number
  servedBytes: number
  /** Responses that the network has not accepted yet. */
  readonly unsent: Uint8Array[]
}

function encodeMessage(kind: number, number: number, bytes: Uint8Array = EMPTY_BODY): Uint8Array {
  const message = transientBytes(HEAD_BYTES + bytes.length)
  writeHead(message, kind, number)
  message.set(bytes, HEAD_BYTES)
  return message
}

function writeHead(message: Uint8Array, kind: number, number: number): void {
  const view = new DataView(message.buffer, message.byteOffset, HEAD_BYTES)
  view.setUint8(0, kind)
  // `DataView` has no 48-bit setter, so write the high 16 and the low 32 bits separately.
  view.setUint16(1, Math.floor(number / 2 ** 32))
  view.setUint32(3, number % 2 ** 32)
}

const EMPTY_BODY = new Uint8Array()

function notSent(reason: string): Promise<Result<never, CallFailure>> {
  return Promise.resolve(err({ kind: 'not-sent', reason }))
}

function noResponse(reason: string): Result<never, CallFailure> {
  return err({ kind: 'no-answer', reason })
}
