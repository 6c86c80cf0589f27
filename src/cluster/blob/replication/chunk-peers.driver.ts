/**
 * Stores chunks on other nodes, reads chunks from them, and serves the same requests for this node.
 */
import { randomInt } from 'node:crypto'
import { setTimeout as pause } from 'node:timers/promises'
import type { Digest, NodeId } from '../../../base/ids.ts'
import type { Result } from '../../../base/result.ts'
import { Semaphore } from '../../../base/semaphore.ts'
import { type ChunkStore, SEGMENT_BYTES } from '../../../storage/index.ts'
import { type CallFailure, Calls, type PreparedRequest } from '../../wire/calls.driver.ts'
import { CHUNK_CHANNEL, freePayload, type PeerNetwork } from '../../wire/index.ts'
import { ChunkReceiver } from './chunk-receiver.driver.ts'
import {
  allocateReadResponse,
  type ChunkRequest,
  decodeHoldsResponse,
  decodeReadResponse,
  decodeRequest,
  decodeStoreResponse,
  encodeAbandon,
  encodeHolds,
  encodeKeep,
  encodeNothing,
  encodeRead,
  encodeStoreResponse,
  type StoreResponse,
} from './chunk-request.ts'

export class ChunkPeers {
  readonly #receiver: ChunkReceiver
  readonly #network: PeerNetwork
  readonly #chunks: ChunkStore
  readonly #isOwn: (digest: Digest) => boolean
  readonly #calls: Calls
  readonly #stores = new PerPeerLimiter(TRANSFERS_MAX, TRANSFERS_WAITING_MAX)
  readonly #reads = new PerPeerLimiter(READS_MAX, READS_WAITING_MAX)
  /** The last transfer id. It starts below 2^40, which leaves room in the 48 bits on the wire. */
  #lastTransfer = randomInt(2 ** 40)
  #isClosed = false

  /** Starts listening on `CHUNK_CHANNEL`. `isOwn` reports whether this node must hold a chunk. */
  constructor(network: PeerNetwork, chunks: ChunkStore, isOwn: (digest: Digest) => boolean) {
    this.#isOwn = isOwn
    this.#network = network
    this.#chunks = chunks
    this.#receiver = new ChunkReceiver(chunks, (peer) => network.isConnected(peer))
    this.#calls = new Calls({
      network,
      channel: CHUNK_CHANNEL,
      limits: { served: SERVED_MAX },
      isBulk: true,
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
   * Returns a new transfer id. Ids start at a random value, so they are very unlikely to repeat
   * after a restart.
   */
  nextTransfer(): number {
    return ++this.#lastTransfer
  }

  /** Allocates a request that the caller fills, and that can be sent to several peers. */
  prepare(length: number): PreparedRequest {
    return this.#calls.prepare(length)
  }

  /**
   * Sends a chunk segment by segment, unless it stays queued for longer than `queueTimeoutMs`.
   * Several peers may receive the same transfer. Rejects if the chunk cannot be read locally.
   */
  async store(to: NodeId, transfer: OutgoingChunk, queueTimeoutMs: number): Promise<StoreOutcome> {
    const work = () => this.#store(to, transfer)
    return (await this.#stores.run(to, work, queueTimeoutMs)) ?? 'not-stored'
  }

  /**
   * Requests that the peer remove a transfer's chunk, even if it is complete. Returns false if the
   * peer does not respond; it then drops an incomplete chunk later, and keeps a complete chunk.
   */
  async abandon(to: NodeId, transfer: number): Promise<boolean> {
    return (await this.#send(to, encodeAbandon(transfer), () => this.#isClosed)).ok
  }

  /**
   * Requests that the peer unpin a chunk whose reference is written, and reports whether the peer
   * has the chunk.
   */
  async keep(to: NodeId, transfer: number, digest: Digest): Promise<boolean> {
    const response = await this.#send(to, encodeKeep(transfer, digest), () => this.#isClosed)
    return response.ok && response.value === 'stored'
  }

  /**
   * Returns whether the peer holds each of at most `HOLDS_MAX` chunks, or undefined if it does not
   * respond.
   */
  async holds(peer: NodeId, digests: readonly Digest[]): Promise<readonly boolean[] | undefined> {
    const response = await this.#calls.call(peer, encodeHolds(digests), {
      timeoutMs: STORE_TIMEOUT_MS,
      decode: (bytes) => decodeHoldsResponse(bytes, digests.length),
    })
    return response.ok ? response.value : undefined
  }

  /** Fills `into` from the peer's chunk, starting at `position`. The bytes are not verified. */
  async read(
    from: NodeId,
    digest: Digest,
    into: Uint8Array,
    position: number,
    timeoutMs = READ_TIMEOUT_MS,
  ): Promise<'filled' | 'nothing' | 'unreached'> {
    const { length } = into
    const sendRead = () =>
      this.#calls.call(from, encodeRead({ digest, position, length }), {
        timeoutMs,
        decode: (bytes) => decodeReadResponse(bytes, length),
      })
    const response = await this.#reads.run(from, sendRead, timeoutMs)
    if (!response?.ok) return 'unreached'
    if (response.value === 'nothing') return 'nothing'
    into.set(response.value)
    freePayload(response.value)
    return 'filled'
  }

  /** Stops all outgoing and incoming transfers. No method may be called afterwards. */
  async close(): Promise<void> {
    this.#isClosed = true
    this.#calls.close()
    await this.#receiver.close()
  }

  async #store(to: NodeId, chunk: OutgoingChunk): Promise<StoreOutcome> {
    if (chunk.stopped.isSet()) return 'not-stored'
    // Race once per chunk, not per segment: every waiter on `stopped.promise` stays in memory while
    // that promise is pending.
    const outcome = await Promise.race([this.#sendSegments(to, chunk), chunk.stopped.promise])
    if (outcome === undefined) void this.abandon(to, chunk.transfer)
    return outcome ?? 'not-stored'
  }

  /** Sends the chunk's segments. Returns undefined if the peer may still be waiting for more. */
  async #sendSegments(to: NodeId, chunk: OutgoingChunk): Promise<StoreOutcome | undefined> {
    const { sizeBytes, stopped } = chunk
    for (let position = 0; position < sizeBytes && !stopped.isSet(); position += SEGMENT_BYTES) {
      const request = await chunk.request(position)
      if (stopped.isSet()) break
      const response = await this.#send(to, request, () => stopped.isSet())
      if (!response.ok) break
      request.answered?.()
      if (response.value === 'stored' || response.value === 'no-space') return response.value
      if (response.value !== 'taken') return 'not-stored'
    }
    return undefined
  }

  /**
   * Sends a request. While the send queue is full, retries for up to `QUEUE_FULL_MS_MAX`, or until
   * the transfer is stopped.
   */
  async #send(
    to: NodeId,
    request: Uint8Array | PreparedRequest,
    isStopped: () => boolean,
  ): Promise<Result<StoreResponse, CallFailure>> {
    const deadlineMs = performance.now() + QUEUE_FULL_MS_MAX
    for (;;) {
      const response = await this.#calls.call(to, request, {
        timeoutMs: STORE_TIMEOUT_MS,
        decode: decodeStoreResponse,
      })
      if (response.ok || response.error.kind !== 'not-sent') return response
      const mayRetry = this.#network.isConnected(to) && performance.now() < deadlineMs
      if (!mayRetry) return response
      await pause(QUEUE_FULL_RETRY_MS, undefined, { ref: false })
      // A segment sent after the transfer was abandoned would restart the transfer.
      if (isStopped()) return response
    }
  }

  async #serve(from: NodeId, request: ChunkRequest): Promise<Uint8Array> {
    switch (request.kind) {
      case 'store': {
        const response = this.#receiver.store(from, request)
        freePayload(request.bytes)
        return encodeStoreResponse(await response)
      }
      case 'abandon':
        this.#receiver.abandon(from, request.transfer)
        // The sender only waits for a response, and ignores its value.
        return encodeStoreResponse('unexpected')
      case 'keep': {
        const isPresent = await this.#receiver.keep(from, request.transfer, request.digest)
        return encodeStoreResponse(isPresent ? 'stored' : 'unexpected')
      }
      case 'holds': {
        // A copy that this node is about to remove must not count.
        const checks = request.digests.map(
          (digest) => this.#isOwn(digest) && this.#chunks.has(digest),
        )
        const presence = await Promise.all(checks)
        return Uint8Array.from(presence, (isPresent) => (isPresent ? 1 : 0))
      }
      case 'read': {
        const { response, bytes } = allocateReadResponse(request.length)
        const read = await this.#chunks.read(request.digest, bytes, request.position)
        return read.ok ? response : encodeNothing()
      }
    }
  }
}

/** A chunk that is being sent to other nodes. */
export type OutgoingChunk = {
  readonly transfer: number
  readonly sizeBytes: number
  /**
   * Returns the store request for the segment at `position`. The request is not modified
   * afterwards. Not called after a stop.
   */
  request(position: number): Promise<SegmentRequest>
  /** Signal that sending must stop. */
  readonly stopped: Stop
}

/**
 * A store request. `answered` is called once for each peer that has finished with the request's
 * bytes.
 */
export type SegmentRequest = PreparedRequest & { readonly answered?: () => void }

/** A stop signal. `promise` resolves when the signal is set. */
export type Stop = { isSet(): boolean; readonly promise: Promise<undefined> }

export type StoreOutcome = 'stored' | 'no-space' | 'not-stored'

/** Limits the number of concurrent operations per peer. */
class PerPeerLimiter {
  readonly #semaphores = new Map<NodeId, Semaphore>()
  readonly #concurrencyMax: number
  readonly #waitingMax: number

  constructor(concurrencyMax: number, waitingMax: number) {
    this.#concurrencyMax = concurrencyMax
    this.#waitingMax = waitingMax
  }

  /**
   * Runs `work` when a slot is free. Returns undefined without running it if the queue is full, or
   * if no slot is free within `queueTimeoutMs`.
   */
  async run<T>(
    peer: NodeId,
    work: () => Promise<T>,
    queueTimeoutMs: number,
  ): Promise<T | undefined> {
    const semaphore =
      this.#semaphores.get(peer) ?? new Semaphore(this.#concurrencyMax, this.#waitingMax)
    this.#semaphores.set(peer, semaphore)
    const queueTimeout = Promise.withResolvers<void>()
    const timer = setTimeout(queueTimeout.resolve, queueTimeoutMs)
    const run = () => {
      clearTimeout(timer)
      return work()
    }
    return semaphore.run(run, queueTimeout.promise).finally(() => clearTimeout(timer))
  }
}

/**
 * Maximum number of concurrent segment reads from one peer (8 MiB). Client traffic has priority, so
 * these reads must not saturate the connection.
 */
const READS_MAX = 32

/**
 * Maximum number of queued reads per peer. It exceeds the number of a node's download buffers, each
 * of which waits for at most one read.
 */
const READS_WAITING_MAX = 1_024

/**
 * Maximum number of one peer's requests whose response has not been sent yet. It exceeds
 * `READS_MAX` and `TRANSFERS_MAX` together, and limits the responses to 32 MiB.
 */
const SERVED_MAX = 128

/**
 * Maximum number of concurrent transfers to one peer. Each has one segment in flight, and waits for
 * a slow sync at the end.
 */
const TRANSFERS_MAX = 16

/**
 * Maximum number of queued transfers per peer, enough for a few chunks from each of a node's
 * uploads. Queuing a chunk does not load it into memory.
 */
const TRANSFERS_WAITING_MAX = 1_024

/** Timeout of all requests except reads. A disk may take seconds to sync under load. */
const STORE_TIMEOUT_MS = 10_000

/**
 * Timeout of a read. It is short because a client is waiting, and another replica may respond
 * immediately.
 */
const READ_TIMEOUT_MS = 3_000

/**
 * Longest wait for room in the send queue. At 4 Mbit/s, the segments of `TRANSFERS_MAX` transfers to
 * each of three peers need 25 seconds.
 */
const QUEUE_FULL_MS_MAX = 30_000

/**
 * Retry delay when the send queue is full. The connection sends a few hundred kilobytes in this
 * time.
 */
const QUEUE_FULL_RETRY_MS = 5
