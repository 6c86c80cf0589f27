import { createHash } from 'node:crypto'
import type { Digest, NodeId } from '../../../base/ids.ts'
import type { NoSpace } from '../../../base/port.ts'
import type { Result } from '../../../base/result.ts'
import {
  type ChunkStage,
  type ChunkStore,
  SegmentPool,
  type StageOutcome,
} from '../../../storage/index.ts'
import type { StoreAnswer, StoreRequest } from './chunk-request.ts'

/**
 * Stores chunks for other nodes: staged while they arrive, published when their SHA-256 is right.
 * Unfinished chunks are dropped after some silence at the latest.
 *
 * A stored chunk is pinned, so that no sweep takes it while it has no reference. The pin ends when
 * the sender keeps or abandons the chunk, or is gone.
 */
export class ChunkReceiver {
  readonly #chunks: ChunkStore
  readonly #segments = new SegmentPool()
  readonly #isConnected: (peer: NodeId) => boolean
  readonly #storedMax: number
  readonly #arrivals = new Map<string, Arrival>()
  /** The stored chunks that can be abandoned, the oldest first. */
  readonly #stored = new Map<string, StoredChunk>()
  readonly #ending = new Set<Promise<void>>()
  #timer: NodeJS.Timeout | undefined
  #isClosed = false

  /** `storedMax`: the number of newest stored chunks that can still be abandoned. */
  constructor(chunks: ChunkStore, isConnected: (peer: NodeId) => boolean, storedMax = STORED_MAX) {
    this.#chunks = chunks
    this.#isConnected = isConnected
    this.#storedMax = storedMax
  }

  /** Takes one segment, whose bytes it has copied when it returns. Rejects when the disk fails. */
  async store(from: NodeId, segment: StoreRequest): Promise<StoreAnswer> {
    const name = `${segment.transfer} ${from}`
    const arrival = this.#arrivals.get(name) ?? this.#begin(from, name, segment)
    if (arrival === 'busy' || arrival === 'unexpected') return arrival
    if (arrival.isBusy || segment.position !== arrival.receivedBytes || !isSame(arrival, segment)) {
      this.#drop(name, arrival)
      return 'unexpected'
    }
    arrival.isBusy = true
    arrival.heardMs = performance.now()
    const taking = this.#take(arrival, segment.bytes)
    arrival.work = taking.then(
      () => {},
      () => {},
    )
    try {
      const answer = await taking
      arrival.isBusy = false
      // The transfer was dropped meanwhile, with its sender's connection, so what was written is
      // removed.
      if (this.#arrivals.get(name) !== arrival) return 'unexpected'
      if (answer === 'stored') this.#hold(name, arrival)
      else if (answer !== 'taken') this.#drop(name, arrival)
      return answer
    } catch (fault) {
      this.#drop(name, arrival)
      throw fault
    }
  }

  /**
   * Drops the chunk, even if it is stored, unless another upload has brought it too or a reader has
   * seen it.
   */
  abandon(from: NodeId, transfer: number): void {
    const name = `${transfer} ${from}`
    const arrival = this.#arrivals.get(name)
    if (arrival !== undefined) this.#drop(name, arrival)
    this.#release(name, 'dropped')
  }

  /** Unpins a chunk that has got its reference, and resolves with whether it is here. */
  async keep(from: NodeId, transfer: number, digest: Digest): Promise<boolean> {
    const isHere = !this.#isClosed && (await this.#chunks.has(digest))
    this.#release(`${transfer} ${from}`, 'kept')
    return isHere
  }

  /**
   * Ends the transfers of a sender. The periodic check alone would miss a sender that restarts
   * between two checks, and keep its chunks pinned for `STORED_MS`.
   */
  disconnected(peer: NodeId): void {
    for (const [name, arrival] of [...this.#arrivals]) {
      if (arrival.from === peer) this.#drop(name, arrival)
    }
    for (const [name, { from }] of [...this.#stored]) {
      if (from === peer) this.#release(name, 'unknown')
    }
  }

  /** Drops incomplete chunks. No call may follow. */
  async close(): Promise<void> {
    this.#isClosed = true
    clearInterval(this.#timer)
    for (const [name, arrival] of [...this.#arrivals]) this.#drop(name, arrival)
    for (const name of [...this.#stored.keys()]) this.#release(name, 'unknown')
    await Promise.all(this.#ending)
  }

  #begin(from: NodeId, name: string, segment: StoreRequest): Arrival | 'busy' | 'unexpected' {
    if (segment.position !== 0 || this.#stored.has(name)) return 'unexpected'
    const open = [...this.#arrivals.values()].filter((arrival) => arrival.from === from)
    if (this.#isClosed || open.length >= ARRIVALS_PER_PEER_MAX) return 'busy'
    const { digest, sizeBytes } = segment
    const arrival: Arrival = {
      from,
      digest,
      sizeBytes,
      stage: this.#chunks.stage(),
      hash: createHash('sha256'),
      work: Promise.resolve(),
      receivedBytes: 0,
      isBusy: false,
      heardMs: performance.now(),
    }
    this.#arrivals.set(name, arrival)
    this.#timer ??= setInterval(() => this.#check(), CHECK_MS).unref()
    return arrival
  }

  async #take(arrival: Arrival, bytes: Uint8Array): Promise<StoreAnswer> {
    const { length } = bytes
    const appended = await this.#append(arrival, bytes)
    if (!appended.ok) return appended.error.kind
    arrival.receivedBytes += length
    if (arrival.receivedBytes < arrival.sizeBytes) return 'taken'
    if (arrival.hash.digest('hex') !== arrival.digest) return 'unexpected'
    const sealed = await arrival.stage.seal(arrival.digest)
    const published = sealed.ok ? await arrival.stage.publish() : sealed
    return published.ok ? 'stored' : published.error.kind
  }

  /**
   * Writes from page-aligned memory: copying bytes there costs less than writing them as they
   * arrived.
   */
  async #append({ stage, hash }: Arrival, bytes: Uint8Array): Promise<Result<void, NoSpace>> {
    const segment = this.#segments.take()
    try {
      segment.set(bytes)
      const appending = stage.append(segment.subarray(0, bytes.length))
      // Hashed while it is written.
      hash.update(bytes)
      return await appending
    } finally {
      this.#segments.give(segment)
    }
  }

  #drop(name: string, arrival: Arrival): void {
    if (this.#arrivals.get(name) !== arrival) return
    this.#arrivals.delete(name)
    this.#end(arrival.work.then(() => arrival.stage.end('dropped')))
  }

  #hold(name: string, { from, stage, heardMs }: Arrival): void {
    this.#arrivals.delete(name)
    this.#stored.set(name, { from, stage, heardMs })
    const [oldest] = this.#stored.keys()
    if (oldest !== undefined && this.#stored.size > this.#storedMax)
      this.#release(oldest, 'unknown')
  }

  #release(name: string, outcome: StageOutcome): void {
    const stored = this.#stored.get(name)
    if (stored === undefined) return
    this.#stored.delete(name)
    this.#end(stored.stage.end(outcome))
  }

  #end(ending: Promise<void>): void {
    // A disk that has failed stops the node by itself.
    const ended = ending.catch(() => {})
    this.#ending.add(ended)
    void ended.then(() => this.#ending.delete(ended))
  }

  /** Ends chunks whose sender is silent or gone. */
  #check(): void {
    const nowMs = performance.now()
    for (const [name, arrival] of [...this.#arrivals]) {
      const isSilent = !arrival.isBusy && arrival.heardMs < nowMs - SILENT_MS
      if (isSilent || !this.#isConnected(arrival.from)) this.#drop(name, arrival)
    }
    for (const [name, { from, heardMs }] of [...this.#stored]) {
      const isOld = heardMs < nowMs - STORED_MS
      if (isOld || !this.#isConnected(from)) this.#release(name, 'unknown')
    }
    if (this.#arrivals.size + this.#stored.size > 0) return
    clearInterval(this.#timer)
    this.#timer = undefined
  }
}

/** More than a peer sends at once. */
const ARRIVALS_PER_PEER_MAX = 64

/** A sender pauses only for its disk. This is longer than it waits for an answer. */
const SILENT_MS = 15_000
const CHECK_MS = 1_000

/**
 * 32 GiB of uploads that may still fail, more than the largest artifacts; about a kilobyte of
 * memory each.
 */
const STORED_MAX = 8_192

/** Longer than all but the slowest uploads. */
const STORED_MS = 3_600_000

type StoredChunk = Pick<Arrival, 'from' | 'stage' | 'heardMs'>

type Arrival = {
  readonly from: NodeId
  readonly digest: Digest
  readonly sizeBytes: number
  readonly stage: ChunkStage
  readonly hash: ReturnType<typeof createHash>
  /** The segment being written. */
  work: Promise<void>
  receivedBytes: number
  isBusy: boolean
  heardMs: number
}

function isSame(arrival: Arrival, { digest, sizeBytes }: StoreRequest): boolean {
  return arrival.digest === digest && arrival.sizeBytes === sizeBytes
}
