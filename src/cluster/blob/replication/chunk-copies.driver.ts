import { setTimeout as pause } from 'node:timers/promises'
import { concurrently } from '../../../base/concurrently.ts'
import type { Digest, NodeId } from '../../../base/ids.ts'
import type { NoSpace, Unavailable } from '../../../base/port.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { freeBuffer } from '../../../base/transient.ts'
import type { ChunkStage, StageOutcome } from '../../../storage/index.ts'
import type { ChunkPlacement, ChunkRow } from '../chunk-placement.ts'
import type { ChunkPeers, OutgoingChunk, SegmentRequest } from './chunk-peers.driver.ts'
import { storeLength, writeStore } from './chunk-request.ts'
import type { KeptChunk } from './outgoing-memory.ts'

/**
 * A sealed chunk that is the only chunk in its stage. `ChunkCopies` takes ownership of the stage
 * and the memory.
 */
export type SealedChunk = {
  readonly digest: Digest
  readonly sizeBytes: number
  readonly stage: ChunkStage
  /** The chunk's bytes, if they are still in memory. */
  readonly kept: KeptChunk | undefined
}

/**
 * Copies the chunks of one upload to their replicas while later chunks are still arriving. This
 * node is included wherever it is a replica.
 */
export class ChunkCopies {
  readonly #options: CopiesOptions
  readonly #copies: ChunkCopy[] = []
  /** Index of the first chunk that is not known to be on a majority of its replicas. */
  #firstPending = 0

  constructor(options: CopiesOptions) {
    this.#options = options
  }

  /**
   * Starts copying the chunk, and waits while too many chunks are in flight. Fails if a chunk
   * cannot reach a majority of its replicas.
   */
  async add(chunk: SealedChunk): Promise<Result<void, NoSpace | Unavailable>> {
    this.#copies.push(new ChunkCopy(chunk, this.#options))
    return this.#waitForPending(CHUNKS_IN_FLIGHT_MAX)
  }

  /** Waits until all chunks are durable on a majority of their replicas. */
  durable(): Promise<Result<void, NoSpace | Unavailable>> {
    return this.#waitForPending(0)
  }

  /**
   * Waits until a majority of each chunk's replicas confirms that it has the chunk. Call it after
   * the references were committed in `epochs`; the replicas must be from that epoch or a later
   * epoch.
   */
  async confirm(epochs: ReadonlyMap<Digest, number>): Promise<Result<void, NoSpace | Unavailable>> {
    let outcome: Result<void, NoSpace | Unavailable> = ok(undefined)
    const concurrency = Math.min(this.#copies.length, CONFIRM_CONCURRENCY)
    await concurrently(this.#copies, concurrency, async (copy) => {
      if (!outcome.ok) return
      const confirmed = await copy.confirm(epochs)
      if (!confirmed.ok) outcome = confirmed
    })
    return outcome
  }

  /**
   * Ends the stages; call it once. When it resolves, dropped chunks have been removed from this
   * node and are not being sent, but other nodes may still be removing them. Kept chunks continue
   * to be copied in the background, unless `LINGERING_MAX` uploads already do that.
   */
  async end(outcome: StageOutcome): Promise<void> {
    const { lingering } = this.#options
    if (outcome === 'dropped' || lingering.size >= LINGERING_MAX) {
      this.#stop()
    }
    const ending = Promise.all(this.#copies.map((copy) => copy.end(outcome)))
    if (outcome === 'dropped') {
      await ending
      const stopped = Promise.withResolvers<void>()
      this.#linger(Promise.race([this.#withdraw(), stopped.promise]), stopped.resolve)
    } else if (this.#copies.length > 0) {
      this.#linger(ending, () => this.#stop())
    }
  }

  /** Tracks `work` in the background until it settles. At shutdown, `stop` cuts it short. */
  #linger(work: Promise<unknown>, stop: () => void): void {
    const { lingering } = this.#options
    // A disk failure stops the node separately, so the error is ignored here.
    const ended = work.catch(() => {}).then(() => void lingering.delete(entry))
    const entry = { stop, ended }
    lingering.add(entry)
  }

  /**
   * Requests that the other nodes remove the chunks they have stored. A node that does not respond
   * keeps them.
   */
  async #withdraw(): Promise<void> {
    const stored = Map.groupBy(
      this.#copies.flatMap((copy) => copy.stored),
      ({ to }) => to,
    )
    const withdrawals = [...stored].map(async ([to, copies]) => {
      for (const { transfer } of copies) {
        const hasResponded = await this.#options.peers.abandon(to, transfer)
        if (!hasResponded) return
      }
    })
    await Promise.all(withdrawals)
  }

  #stop(): void {
    for (const copy of this.#copies) copy.stop()
  }

  async #waitForPending(pendingMax: number): Promise<Result<void, NoSpace | Unavailable>> {
    while (this.#copies.length - this.#firstPending > pendingMax) {
      const onMajority = await this.#copies[this.#firstPending]?.onMajority
      if (onMajority?.ok === false) return onMajority
      this.#firstPending++
    }
    return ok(undefined)
  }
}

export type CopiesOptions = {
  readonly peers: ChunkPeers
  readonly placement: ChunkPlacement
  /** Time allowed for reaching a majority of the replicas. */
  readonly waitMs: number
  /** Finished uploads whose remaining copies are still being made in the background. */
  readonly lingering: Set<Lingering>
}

export type Lingering = { stop(): void; readonly ended: Promise<void> }

/**
 * Number of chunks that may still be short of a majority when an upload continues with its next
 * chunk. Each chunk queues at most one segment for each peer, so two segments in total, or three if
 * this node is not a replica.
 */
const CHUNKS_IN_FLIGHT_MAX = 4

/** Number of chunks confirmed concurrently. Each takes one short request per replica. */
const CONFIRM_CONCURRENCY = 16

/**
 * Maximum number of uploads that keep copying in the background. Reaching it means that a replica
 * is slow, and that replica fetches the missing chunks later.
 */
const LINGERING_MAX = 64

/** Retry delay for a failed copy. It is short because a restarting node is back within seconds. */
const RETRY_MS = 250

/** Polling interval for a new partition table, which reaches all nodes within milliseconds. */
const TABLE_POLL_MS = 20

const NO_ROW = err({ kind: 'unavailable', reason: 'the partitions are not assigned yet' } as const)

/** One attempt to store the chunk on a majority of its replicas. */
type Round = { readonly deadlineMs: number; hasMajority: boolean }

class ChunkCopy {
  /**
   * Resolves with ok when the chunk is on a majority of its replicas, which may include this node.
   */
  readonly onMajority: Promise<Result<void, NoSpace | Unavailable>>
  /** Successful transfers. */
  readonly stored: { readonly to: NodeId; readonly transfer: number }[] = []
  readonly #chunk: SealedChunk
  readonly #options: CopiesOptions
  readonly #stop = Promise.withResolvers<undefined>()
  /**
   * The latest attempt for each peer. It resolves with the transfer id if the peer has the chunk.
   */
  readonly #attempts = new Map<NodeId, Promise<number | undefined>>()
  /** The local publish of the chunk. Undefined unless this node is a replica. */
  #published: Promise<Result<void, NoSpace>> | undefined
  #isStopped = false

  constructor(chunk: SealedChunk, options: CopiesOptions) {
    this.#chunk = chunk
    this.#options = options
    const row = options.placement.rowOf(chunk.digest)
    const others = row?.replicas.filter((id) => id !== options.placement.self) ?? []
    const round = this.#newRound()
    const first = this.#newTransfer(others.length)
    for (const to of others) this.#attempts.set(to, this.#copyTo(to, first, round))
    this.onMajority = row === undefined ? Promise.resolve(NO_ROW) : this.#awaitMajority(row, round)
    // Prevent an unhandled rejection. The error is seen when the promise is awaited later.
    this.onMajority.catch(() => {})
  }

  /**
   * Confirms the chunk; see `ChunkCopies.confirm`. Replicas that are new or have lost the chunk
   * receive it now.
   */
  async confirm(epochs: ReadonlyMap<Digest, number>): Promise<Result<void, NoSpace | Unavailable>> {
    const round = this.#newRound()
    const row = await this.#awaitRowOfEpoch(epochs.get(this.#chunk.digest) ?? 0, round)
    if (row === undefined) return NO_ROW
    for (const to of new Set([...this.#attempts.keys(), ...row.replicas])) {
      if (to === this.#options.placement.self) continue
      const isReplica = row.replicas.includes(to)
      const attempt = this.#confirmOrResend(to, isReplica ? round : undefined)
      attempt.catch(() => {})
      this.#attempts.set(to, attempt)
    }
    return this.#awaitMajority(row, round)
  }

  /** Stops sending. */
  stop(): void {
    this.#isStopped = true
    this.#stop.resolve(undefined)
  }

  async end(outcome: StageOutcome): Promise<void> {
    await Promise.allSettled(this.#attempts.values())
    this.#chunk.kept?.release()
    await this.#published?.catch(() => {})
    await this.#chunk.stage.end(this.#published === undefined ? 'dropped' : outcome)
  }

  #newRound(): Round {
    return { deadlineMs: performance.now() + this.#options.waitMs, hasMajority: false }
  }

  async #awaitRowOfEpoch(epoch: number, { deadlineMs }: Round): Promise<ChunkRow | undefined> {
    for (;;) {
      const row = this.#options.placement.rowOf(this.#chunk.digest)
      if (row !== undefined && row.epoch >= epoch) return row
      if (performance.now() > deadlineMs) return undefined
      await pause(TABLE_POLL_MS)
    }
  }

  async #awaitMajority(
    { replicas }: ChunkRow,
    round: Round,
  ): Promise<Result<void, NoSpace | Unavailable>> {
    const isReplica = replicas.includes(this.#options.placement.self)
    if (isReplica) this.#published ??= this.#chunk.stage.publish()
    this.#published?.catch(() => {})
    const majority = Math.floor(replicas.length / 2) + 1
    let missingCopies = isReplica ? majority - 1 : majority
    const majorityReached = Promise.withResolvers<void>()
    if (missingCopies <= 0) majorityReached.resolve()
    const attempts = replicas.map(async (id) => {
      const transfer = await this.#attempts.get(id)
      if (transfer === undefined) return
      missingCopies--
      if (missingCopies === 0) majorityReached.resolve()
    })
    await Promise.race([majorityReached.promise, Promise.all(attempts)])
    const published = await this.#published
    if (published?.ok === false) return published
    round.hasMajority = missingCopies <= 0
    if (round.hasMajority) return ok(undefined)
    // A row of two replicas shrinks to one if a joining node fails. Retry with the new row then.
    const row = this.#options.placement.rowOf(this.#chunk.digest)
    const hasShrunk = replicas.length === 2 && row?.replicas.length === 1
    if (hasShrunk && replicas.includes(row.primary)) return this.#awaitMajority(row, round)
    const reason = `a chunk could not be stored on enough of its ${replicas.length} replica nodes`
    return err({ kind: 'unavailable', reason })
  }

  /**
   * Confirms the chunk on a peer, and sends it again if needed. `round` is undefined for a former
   * replica, which only has to unpin the chunk.
   */
  async #confirmOrResend(to: NodeId, round: Round | undefined): Promise<number | undefined> {
    const kept = await this.#requestKeep(to, await this.#attempts.get(to))
    if (kept !== undefined) return kept
    if (round === undefined || round.hasMajority) return undefined
    do {
      const transfer = await this.#copyTo(to, this.#newTransfer(1), round)
      if (transfer === undefined) return undefined
      if ((await this.#requestKeep(to, transfer)) !== undefined) return transfer
    } while (await this.#waitToRetry(round))
    return undefined
  }

  /** Sends a `keep` request. Returns the transfer id if the peer confirms that it has the chunk. */
  async #requestKeep(to: NodeId, transfer: number | undefined): Promise<number | undefined> {
    if (transfer === undefined) return undefined
    const keeping = this.#options.peers.keep(to, transfer, this.#chunk.digest)
    const isConfirmed = await Promise.race([keeping, this.#stop.promise])
    return isConfirmed ? transfer : undefined
  }

  /**
   * Sends the chunk to a peer, with retries. The first attempt uses the transfer `first`, which all
   * peers share. A replica that cannot be reached fetches the chunk later.
   */
  async #copyTo(to: NodeId, first: OutgoingChunk, round: Round): Promise<number | undefined> {
    const { peers } = this.#options
    for (let chunk = first; ; chunk = this.#newTransfer(1)) {
      const queueTimeoutMs = Math.max(0, round.deadlineMs - performance.now())
      const outcome = await peers.store(to, chunk, queueTimeoutMs)
      if (outcome === 'stored') {
        this.stored.push({ to, transfer: chunk.transfer })
        return chunk.transfer
      }
      if (outcome === 'no-space' || !(await this.#waitToRetry(round))) return undefined
    }
  }

  /** Waits for the next attempt. Returns false immediately if the round is over. */
  async #waitToRetry({ hasMajority, deadlineMs }: Round): Promise<boolean> {
    if (hasMajority || this.#isStopped || performance.now() > deadlineMs) return false
    await Promise.race([pause(RETRY_MS, undefined, { ref: false }), this.#stop.promise])
    return true
  }

  /**
   * Creates a transfer for the given number of peers. Peers that progress at a similar pace share
   * the segments that are read.
   */
  #newTransfer(peerCount: number): OutgoingChunk {
    const { digest, sizeBytes, stage, kept } = this.#chunk
    const transfer = this.#options.peers.nextTransfer()
    const read = async (position: number): Promise<SegmentRequest> => {
      const request = this.#options.peers.prepare(storeLength(sizeBytes, position))
      const segment = writeStore(request.bytes, { transfer, digest, sizeBytes, position })
      if (kept === undefined) await stage.read(digest, segment, position)
      else kept.copy(segment, position)
      let pendingResponses = peerCount
      const answered = () => {
        pendingResponses--
        if (pendingResponses === 0) freeBuffer(request.frame)
      }
      return { ...request, answered }
    }
    const recentSegments: {
      readonly position: number
      readonly request: Promise<SegmentRequest>
    }[] = []
    return {
      transfer,
      sizeBytes,
      stopped: { isSet: () => this.#isStopped, promise: this.#stop.promise },
      request(position) {
        const cached = recentSegments.find((each) => each.position === position)
        if (cached !== undefined) return cached.request
        const request = read(position)
        recentSegments.push({ position, request })
        if (recentSegments.length > SHARED_SEGMENTS_MAX) recentSegments.shift()
        return request
      },
    }
  }
}

/**
 * Number of recent segments kept for the slower of two peers. A peer that is further behind causes
 * them to be read again.
 */
const SHARED_SEGMENTS_MAX = 2
