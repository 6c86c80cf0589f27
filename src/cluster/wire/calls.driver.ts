/**
 * Requests and their answers between nodes, over one channel of the network.
 *
 *     kind (1)  number (6)  the bytes of the request or of the answer
 *
 * A request is sent once; the caller may repeat it. Numbers begin at a random value, so that an
 * answer to an earlier process of this node matches no request of this one.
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
  #numberLast = randomInt(2 ** 40)
  #isClosed = false

  /** Listens to the channel from now on, as its only listener. */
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
   * A request of `length` bytes, for the caller to fill, that may be asked of several nodes
   * without being copied.
   */
  prepare(length: number): PreparedRequest {
    const number = ++this.#numberLast
    const whole = Buffer.allocUnsafeSlow(HEAD_BYTES + length)
    writeHead(whole, REQUEST, number)
    return { number, frame: whole, bytes: whole.subarray(HEAD_BYTES) }
  }

  /**
   * Asks `to`. `request` is copied; a prepared one is not and must no longer change, and may be
   * sent to the same node again only if it was not sent. Fails at once when it cannot be sent, and
   * after `timeoutMs` at the latest. `decode` returns undefined for bytes that are no answer to
   * this request; they count as malformed.
   */
  call<T>(
    to: NodeId,
    request: Uint8Array | PreparedRequest,
    { timeoutMs, decode }: CallOptions<T>,
  ): Promise<Result<T, CallFailure>> {
    if (this.#isClosed) return refused('this node has stopped')
    const load = this.#loadOf(to)
    const { number, frame, bytes } = request instanceof Uint8Array ? this.#copy(request) : request
    const { length } = bytes
    assert(length <= CALL_BYTES_MAX, 'the request exceeds the maximum message size')
    const isFull =
      load.asked.size >= this.#limits.asked ||
      (load.asked.size > 0 && load.askedBytes + length > this.#limits.askedBytes)
    if (isFull) return refused(`too many requests to ${to} are pending`)
    const { network, channel, clock = systemClock } = this.#options
    if (!network.send(to, channel, frame)) {
      return refused(
        network.isConnected(to) ? `too much data is queued for ${to}` : `${to} cannot be reached`,
      )
    }
    load.askedBytes += length
    const { promise, resolve } = Promise.withResolvers<Result<T, CallFailure>>()
    const timer = clock.after(timeoutMs, () => end(noAnswer(`${to} is not responding`)))
    const end = (result: Result<T, CallFailure>) => {
      timer.cancel()
      load.asked.delete(number)
      load.askedBytes -= length
      this.#drop(to, load)
      resolve(result)
    }
    const answer = (bytes: Uint8Array) => {
      const decoded = decode(bytes)
      end(decoded === undefined ? noAnswer(`${to} sent an invalid response`) : ok(decoded))
      return decoded !== undefined
    }
    load.asked.set(number, { answer, fail: (failure) => end(err(failure)) })
    return promise
  }

  /** Fails all calls under way, and answers nothing any more. */
  close(): void {
    this.#isClosed = true
    for (const peer of [...this.#peers.keys()]) this.#fail(peer, 'this node has stopped')
    this.#peers.clear()
  }

  #copy(request: Uint8Array): PreparedRequest {
    const number = ++this.#numberLast
    return { number, frame: frame(REQUEST, number, request), bytes: request }
  }

  #receive(from: NodeId, payload: Uint8Array): boolean {
    if (payload.length < HEAD_BYTES) return false
    const reader = new BinaryReader(payload)
    const kind = reader.uint8()
    const number = reader.uint48()
    const bytes = payload.subarray(HEAD_BYTES)
    if (kind === REQUEST) return this.#isClosed || this.#serve(from, number, bytes)
    if (kind !== ANSWER && bytes.length > 0) return false
    // Undefined when the answer comes late.
    const asked = this.#peers.get(from)?.asked.get(number)
    switch (kind) {
      case ANSWER:
        return asked?.answer(bytes) ?? true
      case BUSY:
        asked?.fail({ kind: 'not-sent', reason: `${from} is overloaded` })
        return true
      case LOST:
        asked?.fail({ kind: 'no-answer', reason: `${from} could not handle the request` })
        return true
      default:
        return false
    }
  }

  #serve(from: NodeId, number: number, request: Uint8Array): boolean {
    const load = this.#loadOf(from)
    const { length } = request
    const isFull =
      load.served >= this.#limits.served ||
      (load.served > 0 && load.servedBytes + length > this.#limits.servedBytes)
    if (isFull) {
      this.#options.network.send(from, this.#options.channel, frame(BUSY, number))
      return true
    }
    const answering = this.#options.serve(from, request)
    if (answering === undefined) {
      this.#drop(from, load)
      return false
    }
    load.served++
    load.servedBytes += length
    const end = (payload: Uint8Array) => {
      load.servedBytes -= length
      this.#answer(from, load, payload)
    }
    answering.then(
      (answer) => end(frame(ANSWER, number, answer)),
      () => end(frame(LOST, number)),
    )
    return true
  }

  /** An answer that the network does not take yet counts as being served. */
  #answer(to: NodeId, load: PeerLoad, payload: Uint8Array): void {
    load.unsent.push(payload)
    load.servedBytes += payload.length
    this.#flush(to)
  }

  #flush(to: NodeId): void {
    const load = this.#peers.get(to)
    if (load === undefined) return
    const { network, channel } = this.#options
    for (let head = load.unsent[0]; head !== undefined; head = load.unsent[0]) {
      // Without a connection it is lost; the asking node notices that too, or asks again.
      if (!network.send(to, channel, head) && network.isConnected(to)) break
      load.unsent.shift()
      load.served--
      load.servedBytes -= head.length
    }
    this.#drop(to, load)
  }

  #disconnected(peer: NodeId): void {
    this.#flush(peer)
    this.#fail(peer, `the connection to ${peer} was closed`)
    this.#options.disconnected?.(peer)
  }

  #fail(peer: NodeId, reason: string): void {
    const { asked = [] } = this.#peers.get(peer) ?? {}
    for (const [, { fail }] of [...asked]) fail({ kind: 'no-answer', reason })
  }

  #loadOf(peer: NodeId): PeerLoad {
    const known = this.#peers.get(peer)
    if (known !== undefined) return known
    const load: PeerLoad = {
      asked: new Map(),
      askedBytes: 0,
      served: 0,
      servedBytes: 0,
      unsent: [],
    }
    this.#peers.set(peer, load)
    return load
  }

  #drop(peer: NodeId, load: PeerLoad): void {
    if (load.asked.size === 0 && load.served === 0) this.#peers.delete(peer)
  }
}

export type CallsOptions = {
  readonly network: PeerNetwork
  readonly channel: Channel
  readonly serve: CallServer
  /** Called when the connection to a peer has ended. */
  readonly disconnected?: (peer: NodeId) => void
  readonly limits?: Partial<CallLimits>
  readonly clock?: MonotonicClock | undefined
}

/**
 * Answers a request of another node. It owns the request's bytes; the answer's bytes belong to
 * the network and must never change again. Undefined when the request is malformed. A rejection
 * signals to the other node that there will be no answer.
 */
export type CallServer = (from: NodeId, request: Uint8Array) => Promise<Uint8Array> | undefined

/** `bytes` is the part of the frame that the caller fills. */
export type PreparedRequest = {
  readonly number: number
  readonly frame: Uint8Array
  readonly bytes: Uint8Array
}

export type CallOptions<T> = {
  readonly timeoutMs: number
  readonly decode: (answer: Uint8Array) => T | undefined
}

/**
 * - `not-sent`: the other node has not seen the request.
 * - `no-answer`: it may have carried it out, or still do so.
 */
export type CallFailure = { readonly kind: 'not-sent' | 'no-answer'; readonly reason: string }

/** Limits for the calls with one peer. One request is always taken, however large. */
export type CallLimits = {
  /** Requests without an answer yet. */
  readonly asked: number
  readonly askedBytes: number
  /**
   * Requests of the peer without an answer, or with one that the network has not taken; more are
   * refused.
   */
  readonly served: number
  readonly servedBytes: number
}

/** Kind and number. */
const HEAD_BYTES = 7

/** The largest request or answer. */
const CALL_BYTES_MAX = PAYLOAD_BYTES_MAX - HEAD_BYTES

/**
 * As many requests as a node has at once under heavy load; together with three peers some 100 MiB
 * at the very most.
 */
const DEFAULT_LIMITS: CallLimits = {
  asked: 1_024,
  askedBytes: 16 * 1_024 * 1_024,
  served: 1_024,
  servedBytes: 16 * 1_024 * 1_024,
}

const REQUEST = 1
const ANSWER = 2
/** The request was not taken. */
const BUSY = 3
/** The request was taken and has no answer. */
const LOST = 4

type Asked = {
  /** False when the bytes are malformed. */
  answer(bytes: Uint8Array): boolean
  fail(failure: CallFailure): void
}

type PeerLoad = {
  /** By number. */
  readonly asked: Map<number, Asked>
  askedBytes: number
  served: number
  servedBytes: number
  /** Answers that the network did not take. */
  readonly unsent: Uint8Array[]
}

function frame(kind: number, number: number, bytes: Uint8Array = NOTHING): Uint8Array {
  const whole = transientBytes(HEAD_BYTES + bytes.length)
  writeHead(whole, kind, number)
  whole.set(bytes, HEAD_BYTES)
  return whole
}

function writeHead(whole: Uint8Array, kind: number, number: number): void {
  const view = new DataView(whole.buffer, whole.byteOffset, HEAD_BYTES)
  view.setUint8(0, kind)
  view.setUint16(1, Math.floor(number / 2 ** 32))
  view.setUint32(3, number % 2 ** 32)
}

const NOTHING = new Uint8Array()

function refused(reason: string): Promise<Result<never, CallFailure>> {
  return Promise.resolve(err({ kind: 'not-sent', reason }))
}

function noAnswer(reason: string): Result<never, CallFailure> {
  return err({ kind: 'no-answer', reason })
}
