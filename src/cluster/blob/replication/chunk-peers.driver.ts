/** Stores chunks on other nodes, reads them from there, and serves the same requests here. */
import { randomInt } from 'node:crypto'
import { setTimeout as pause } from 'node:timers/promises'
import type { Digest, NodeId } from '../../../base/ids.ts'
import type { Result } from '../../../base/result.ts'
import { Semaphore } from '../../../base/semaphore.ts'
import { type ChunkStore, SEGMENT_BYTES } from '../../../storage/index.ts'
import { type CallFailure, Calls, type PreparedRequest } from '../../wire/calls.driver.ts'
import { CHUNK_CHANNEL, giveBackPayload, type PeerNetwork } from '../../wire/index.ts'
import { ChunkReceiver } from './chunk-receiver.driver.ts'
import {
  type ChunkRequest,
  decodeHoldsAnswer,
  decodeReadAnswer,
  decodeRequest,
  decodeStoreAnswer,
  encodeAbandon,
  encodeHolds,
  encodeKeep,
  encodeNothing,
  encodeRead,
  encodeStoreAnswer,
  readAnswer,
  type StoreAnswer,
} from './chunk-request.ts'

export class ChunkPeers {
  readonly #receiver: ChunkReceiver
  readonly #network: PeerNetwork
  readonly #chunks: ChunkStore
  readonly #isOwn: (digest: Digest) => boolean
  readonly #calls: Calls
  readonly #stores = new TurnsByPeer(TRANSFERS_MAX, TRANSFERS_WAITING_MAX)
  readonly #reads = new TurnsByPeer(READS_MAX, READS_WAITING_MAX)
  #transferLast = randomInt(2 ** 40)
  #isClosed = false

  /** Listens to the channel of chunks from now on. `isOwn`: this node must hold the chunk. */
  constructor(network: PeerNetwork, chunks: ChunkStore, isOwn: (digest: Digest) => boolean) {
    this.#isOwn = isOwn
    this.#network = network
    this.#chunks = chunks
    this.#receiver = new ChunkReceiver(chunks, (peer) => network.isConnected(peer))
    this.#calls = new Calls({
      network,
      channel: CHUNK_CHANNEL,
      limits: { served: SERVED_MAX },
      serve: (from, request) => {
        const decoded = decodeRequest(request)
        return decoded && this.#serve(from, decoded)
      },
      disconnected: (peer) => this.#receiver.disconnected(peer),
    })
  }

  isConnected(peer: NodeId): boolean {
    return this.#network.isConnected(peer)
  }

  /**
   * The name of a transfer. It begins at a random value, so that it repeats none from before a
   * restart.
   */
  nextTransfer(): number {
    return ++this.#transferLast
  }

  /** A request for several peers, which the caller fills. */
  prepare(length: number): PreparedRequest {
    return this.#calls.prepare(length)
  }

  /**
   * Sends a chunk segment by segment, unless its turn takes longer than `patienceMs`. Several peers
   * may get the same transfer. Rejects when it cannot be read here.
   */
  async store(to: NodeId, transfer: OutgoingChunk, patienceMs: number): Promise<StoreOutcome> {
    const work = () => this.#store(to, transfer)
    return (await this.#stores.take(to, work, patienceMs)) ?? 'not-stored'
  }

  /**
   * Has the peer remove the chunk of a transfer, even a complete one. False when it does not
   * answer: then it drops an incomplete chunk later, and keeps a complete one.
   */
  async abandon(to: NodeId, transfer: number): Promise<boolean> {
    return (await this.#ask(to, encodeAbandon(transfer), () => this.#isClosed)).ok
  }

  /** Has the peer unpin a chunk that has its reference; resolves with whether it has the chunk. */
  async keep(to: NodeId, transfer: number, digest: Digest): Promise<boolean> {
    const answer = await this.#ask(to, encodeKeep(transfer, digest), () => this.#isClosed)
    return answer.ok && answer.value === 'stored'
  }

  /** Whether the peer holds each of at most `HOLDS_MAX` chunks; undefined without an answer. */
  async holds(peer: NodeId, digests: readonly Digest[]): Promise<readonly boolean[] | undefined> {
    const answer = await this.#calls.call(peer, encodeHolds(digests), {
      timeoutMs: STORE_MS,
      decode: (bytes) => decodeHoldsAnswer(bytes, digests.length),
    })
    return answer.ok ? answer.value : undefined
  }

  /** Fills `into` from `position` on of the peer's chunk; nothing is verified. */
  async read(
    from: NodeId,
    digest: Digest,
    into: Uint8Array,
    position: number,
  ): Promise<'filled' | 'nothing' | 'unreached'> {
    const { length } = into
    const ask = () =>
      this.#calls.call(from, encodeRead({ digest, position, length }), {
        timeoutMs: READ_MS,
        decode: (bytes) => decodeReadAnswer(bytes, length),
      })
    const answer = await this.#reads.take(from, ask, READ_MS)
    if (!answer?.ok) return 'unreached'
    if (answer.value === 'nothing') return 'nothing'
    into.set(answer.value)
    giveBackPayload(answer.value)
    return 'filled'
  }

  /** Ends everything under way in both directions. No call may follow. */
  async close(): Promise<void> {
    this.#isClosed = true
    this.#calls.close()
    await this.#receiver.close()
  }

  async #store(to: NodeId, chunk: OutgoingChunk): Promise<StoreOutcome> {
    if (chunk.stopped.isSet()) return 'not-stored'
    // Subscribed once for the chunk: each waiter of `stopped` would stay in memory as long as it is
    // pending.
    const outcome = await Promise.race([this.#sendSegments(to, chunk), chunk.stopped.promise])
    if (outcome === undefined) void this.abandon(to, chunk.transfer)
    return outcome ?? 'not-stored'
  }

  /** Undefined when the peer may still wait for more. */
  async #sendSegments(to: NodeId, chunk: OutgoingChunk): Promise<StoreOutcome | undefined> {
    const { sizeBytes, stopped } = chunk
    for (let position = 0; position < sizeBytes && !stopped.isSet(); position += SEGMENT_BYTES) {
      const request = await chunk.request(position)
      if (stopped.isSet()) break
      const answer = await this.#ask(to, request, () => stopped.isSet())
      if (!answer.ok) break
      request.answered?.()
      if (answer.value === 'stored' || answer.value === 'no-space') return answer.value
      if (answer.value !== 'taken') return 'not-stored'
    }
    return undefined
  }

  /**
   * Waits for room in the send queue, for as long as an answer may take and the transfer is not
   * stopped.
   */
  async #ask(
    to: NodeId,
    request: Uint8Array | PreparedRequest,
    isStopped: () => boolean,
  ): Promise<Result<StoreAnswer, CallFailure>> {
    const deadlineMs = performance.now() + STORE_MS
    for (;;) {
      const timeoutMs = STORE_MS
      const answer = await this.#calls.call(to, request, { timeoutMs, decode: decodeStoreAnswer })
      const mayWait = this.#network.isConnected(to) && performance.now() < deadlineMs
      if (answer.ok || answer.error.kind !== 'not-sent' || !mayWait) return answer
      await pause(ROOM_MS, undefined, { ref: false })
      // A segment that is sent after the transfer was abandoned would begin it again.
      if (isStopped()) return answer
    }
  }

  async #serve(from: NodeId, request: ChunkRequest): Promise<Uint8Array> {
    switch (request.kind) {
      case 'store': {
        const answer = this.#receiver.store(from, request)
        giveBackPayload(request.bytes)
        return encodeStoreAnswer(await answer)
      }
      case 'abandon':
        this.#receiver.abandon(from, request.transfer)
        return encodeStoreAnswer('unexpected')
      case 'keep': {
        const isHere = await this.#receiver.keep(from, request.transfer, request.digest)
        return encodeStoreAnswer(isHere ? 'stored' : 'unexpected')
      }
      case 'holds': {
        // A copy that this node is about to remove must not count.
        const held = request.digests.map((it) => this.#isOwn(it) && this.#chunks.has(it))
        return Uint8Array.from(await Promise.all(held), Number)
      }
      case 'read': {
        const { answer, bytes } = readAnswer(request.length)
        const read = await this.#chunks.read(request.digest, bytes, request.position)
        return read.ok ? answer : encodeNothing()
      }
    }
  }
}

/** A chunk on its way to other nodes. */
export type OutgoingChunk = {
  readonly transfer: number
  readonly sizeBytes: number
  /**
   * The store request for the segment at `position`, which no longer changes. Not called after a
   * stop.
   */
  request(position: number): Promise<SegmentRequest>
  /** Set when the chunk is not to be sent any further. */
  readonly stopped: Stop
}

/** `answered` is called once for each peer that no longer needs its bytes. */
export type SegmentRequest = PreparedRequest & { readonly answered?: () => void }

/** `promise` resolves when it is set. */
export type Stop = { isSet(): boolean; readonly promise: Promise<undefined> }

export type StoreOutcome = 'stored' | 'no-space' | 'not-stored'

/** Limits the concurrent work with each peer. */
class TurnsByPeer {
  readonly #turns = new Map<NodeId, Semaphore>()
  readonly #turnsMax: number
  readonly #waitingMax: number

  constructor(turnsMax: number, waitingMax: number) {
    this.#turnsMax = turnsMax
    this.#waitingMax = waitingMax
  }

  /** Undefined when it was not done: too many wait already, or its turn has not come in time. */
  async take<T>(peer: NodeId, work: () => Promise<T>, patienceMs: number): Promise<T | undefined> {
    const turns = this.#turns.get(peer) ?? new Semaphore(this.#turnsMax, this.#waitingMax)
    this.#turns.set(peer, turns)
    const { promise, resolve } = Promise.withResolvers<void>()
    const timer = setTimeout(resolve, patienceMs)
    const begun = () => {
      clearTimeout(timer)
      return work()
    }
    return turns.take(begun, promise).finally(() => clearTimeout(timer))
  }
}

/**
 * Segments that are read from one peer at a time, 8 MiB. Clients come first, so these must not fill
 * the connection.
 */
const READS_MAX = 32

/** More than a node serves at once. */
const READS_WAITING_MAX = 1_024

/**
 * Requests of one peer that are unanswered, or answered and not sent: more than a peer asks. The
 * answers are 32 MiB at most.
 */
const SERVED_MAX = 128

/**
 * Chunks on their way to one peer: each has one segment in flight, and its sync at the end takes a
 * while.
 */
const TRANSFERS_MAX = 16

/**
 * Queued transfers wait on the disk and cost no memory. Enough for all uploads of a node, with a
 * few chunks of each.
 */
const TRANSFERS_WAITING_MAX = 1_024

/** A disk may take seconds to sync under load. */
const STORE_MS = 10_000

/** A client waits meanwhile, and another replica may answer at once. */
const READ_MS = 3_000

/** The connection sends some hundred kilobytes meanwhile. */
const ROOM_MS = 5
