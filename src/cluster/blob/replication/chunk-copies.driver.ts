import { setTimeout as pause } from 'node:timers/promises'
import { concurrently } from '../../../base/concurrently.ts'
import type { Digest, NodeId } from '../../../base/ids.ts'
import type { NoSpace, Unavailable } from '../../../base/port.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { giveBack } from '../../../base/transient.ts'
import type { ChunkStage, StageOutcome } from '../../../storage/index.ts'
import type { ChunkPlacement, ChunkRow } from '../chunk-placement.ts'
import type { ChunkPeers, OutgoingChunk, SegmentRequest } from './chunk-peers.driver.ts'
import { storeLength, writeStore } from './chunk-request.ts'
import type { KeptChunk } from './outgoing-memory.ts'

/** A sealed chunk, alone in its stage. The copies own all of it from now on. */
export type SealedChunk = {
  readonly digest: Digest
  readonly sizeBytes: number
  readonly stage: ChunkStage
  /** The chunk's bytes, if they are still in memory. */
  readonly kept: KeptChunk | undefined
}

/**
 * Copies the chunks of one upload to their replicas while later ones arrive, including this node
 * where it is a replica.
 */
export class ChunkCopies {
  readonly #options: CopiesOptions
  readonly #copies: ChunkCopy[] = []
  /** The first chunk that is not known to be on enough replicas. */
  #firstOpen = 0

  constructor(options: CopiesOptions) {
    this.#options = options
  }

  /**
   * Begins to copy the chunk; waits while too many chunks are on too few replicas. Fails when one
   * cannot reach enough.
   */
  async add(chunk: SealedChunk): Promise<Result<void, NoSpace | Unavailable>> {
    this.#copies.push(new ChunkCopy(chunk, this.#options))
    return this.#wait(CHUNKS_UNDER_WAY_MAX)
  }

  /** Resolves with ok when all chunks are durable on a majority of their replicas. */
  durable(): Promise<Result<void, NoSpace | Unavailable>> {
    return this.#wait(0)
  }

  /**
   * Call it once the chunks have their references, which were committed in these epochs. Resolves
   * with ok when a majority of the replicas of that epoch or a later one has confirmed each chunk.
   */
  async confirm(epochs: ReadonlyMap<Digest, number>): Promise<Result<void, NoSpace | Unavailable>> {
    let outcome: Result<void, NoSpace | Unavailable> = ok(undefined)
    const atOnce = Math.min(this.#copies.length, CONFIRMS_AT_ONCE)
    await concurrently(this.#copies, atOnce, async (copy) => {
      const confirmed = outcome.ok ? await copy.confirm(epochs) : outcome
      if (!confirmed.ok) outcome = confirmed
    })
    return outcome
  }

  /**
   * Ends the stages; call it once. When it resolves, dropped chunks are gone from this node and no
   * longer sent, while other nodes are still removing them; kept ones are still being copied.
   */
  async end(outcome: StageOutcome): Promise<void> {
    const { lingering } = this.#options
    if (outcome === 'dropped' || lingering.size >= LINGERING_MAX) {
      this.#stop()
    }
    const ending = Promise.all(this.#copies.map((copy) => copy.end(outcome)))
    if (outcome === 'dropped') {
      await ending
      const { promise, resolve } = Promise.withResolvers<void>()
      this.#linger(Promise.race([this.#withdraw(), promise]), resolve)
    } else if (this.#copies.length > 0) {
      this.#linger(ending, () => this.#stop())
    }
  }

  #linger(work: Promise<unknown>, stop: () => void): void {
    const { lingering } = this.#options
    // A disk that has failed stops the node by itself.
    const ended = work.catch(() => {}).then(() => void lingering.delete(entry))
    const entry = { stop, ended }
    lingering.add(entry)
  }

  /** Has the other nodes remove what they have stored. A node that does not answer keeps it. */
  async #withdraw(): Promise<void> {
    const stored = Map.groupBy(
      this.#copies.flatMap((copy) => copy.stored),
      ({ to }) => to,
    )
    const withdrawals = [...stored].map(async ([to, copies]) => {
      for (const { transfer } of copies) {
        if (!(await this.#options.peers.abandon(to, transfer))) return
      }
    })
    await Promise.all(withdrawals)
  }

  #stop(): void {
    for (const copy of this.#copies) copy.stop()
  }

  async #wait(openMax: number): Promise<Result<void, NoSpace | Unavailable>> {
    while (this.#copies.length - this.#firstOpen > openMax) {
      const enough = await this.#copies[this.#firstOpen]?.enough
      if (enough?.ok === false) return enough
      this.#firstOpen++
    }
    return ok(undefined)
  }
}

export type CopiesOptions = {
  readonly peers: ChunkPeers
  readonly placement: ChunkPlacement
  /** How long to try to reach enough replicas. */
  readonly waitMs: number
  /** Answered uploads whose last copies are still being made. */
  readonly lingering: Set<Lingering>
}

export type Lingering = { stop(): void; readonly ended: Promise<void> }

/**
 * Chunks of one upload that are copied at a time. Each has at most one segment per peer waiting for
 * the network: two, or three when this node is no replica.
 */
const CHUNKS_UNDER_WAY_MAX = 4

/** Each is one short request per replica. */
const CONFIRMS_AT_ONCE = 16

/** More of them mean that a replica is slow; it will fetch missing chunks later. */
const LINGERING_MAX = 64

/** A node that restarts is back within seconds. */
const RETRY_MS = 250

/** A new table reaches all nodes within milliseconds. */
const TABLE_POLL_MS = 20

const NO_ROW = err({ kind: 'unavailable', reason: 'the partitions are not assigned yet' } as const)

/** One attempt to have the chunk on a majority of a row. */
type Round = { readonly deadlineMs: number; hasMajority: boolean }

class ChunkCopy {
  /** On a majority of the replicas, this node included where it is one. */
  readonly enough: Promise<Result<void, NoSpace | Unavailable>>
  /** Successful transfers. */
  readonly stored: { readonly to: NodeId; readonly transfer: number }[] = []
  readonly #chunk: SealedChunk
  readonly #options: CopiesOptions
  readonly #stop = Promise.withResolvers<undefined>()
  /** The latest attempt with each peer. Resolves with the transfer if the peer has the chunk. */
  readonly #attempts = new Map<NodeId, Promise<number | undefined>>()
  /** Undefined unless this node is a replica. */
  #published: Promise<Result<void, NoSpace>> | undefined
  #isStopped = false

  constructor(chunk: SealedChunk, options: CopiesOptions) {
    this.#chunk = chunk
    this.#options = options
    const row = options.placement.rowOf(chunk.digest)
    const others = row?.replicas.filter((id) => id !== options.placement.self) ?? []
    const round = this.#newRound()
    const first = this.#outgoing(others.length)
    for (const to of others) this.#attempts.set(to, this.#copyTo(to, first, round))
    this.enough = row === undefined ? Promise.resolve(NO_ROW) : this.#awaitMajority(row, round)
    // The next await sees the failure; until then it must not count as unhandled.
    this.enough.catch(() => {})
  }

  /** As `ChunkCopies.confirm`. Replicas that are new, or have lost the chunk, get it now. */
  async confirm(epochs: ReadonlyMap<Digest, number>): Promise<Result<void, NoSpace | Unavailable>> {
    const round = this.#newRound()
    const row = await this.#rowSince(epochs.get(this.#chunk.digest) ?? 0, round)
    if (row === undefined) return NO_ROW
    for (const to of new Set([...this.#attempts.keys(), ...row.replicas])) {
      if (to === this.#options.placement.self) continue
      const attempt = this.#keepOn(to, row.replicas.includes(to) ? round : undefined)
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

  async #rowSince(epoch: number, { deadlineMs }: Round): Promise<ChunkRow | undefined> {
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
    let missing = Math.floor(replicas.length / 2) + 1 - (isReplica ? 1 : 0)
    const { promise, resolve } = Promise.withResolvers<void>()
    if (missing <= 0) resolve()
    const counted = replicas.map(async (id) => {
      if ((await this.#attempts.get(id)) !== undefined && --missing === 0) resolve()
    })
    await Promise.race([promise, Promise.all(counted)])
    const published = await this.#published
    if (published?.ok === false) return published
    round.hasMajority = missing <= 0
    if (round.hasMajority) return ok(undefined)
    // The row has dropped a joining node that failed.
    const row = this.#options.placement.rowOf(this.#chunk.digest)
    const hasShrunk = replicas.length === 2 && row?.replicas.length === 1
    if (hasShrunk && replicas.includes(row.primary)) return this.#awaitMajority(row, round)
    const reason = `a chunk could not be stored on enough of its ${replicas.length} replica nodes`
    return err({ kind: 'unavailable', reason })
  }

  /** `round` is undefined for a node that is no replica any more, and only has to unpin. */
  async #keepOn(to: NodeId, round: Round | undefined): Promise<number | undefined> {
    const kept = await this.#keep(to, await this.#attempts.get(to))
    if (kept !== undefined || round === undefined || round.hasMajority) return kept
    return this.#keep(to, await this.#copyTo(to, this.#outgoing(1), round))
  }

  async #keep(to: NodeId, transfer: number | undefined): Promise<number | undefined> {
    if (transfer === undefined) return undefined
    const keeping = this.#options.peers.keep(to, transfer, this.#chunk.digest)
    return (await Promise.race([keeping, this.#stop.promise])) ? transfer : undefined
  }

  /** `first` is the transfer that all peers share at first. A replica that fails fetches later. */
  async #copyTo(to: NodeId, first: OutgoingChunk, round: Round): Promise<number | undefined> {
    const { peers } = this.#options
    for (let chunk = first; ; chunk = this.#outgoing(1)) {
      const patienceMs = Math.max(0, round.deadlineMs - performance.now())
      const outcome = await peers.store(to, chunk, patienceMs)
      if (outcome === 'stored') {
        this.stored.push({ to, transfer: chunk.transfer })
        return chunk.transfer
      }
      const isLate = performance.now() > round.deadlineMs
      if (outcome === 'no-space' || round.hasMajority || this.#isStopped || isLate) return undefined
      await Promise.race([pause(RETRY_MS, undefined, { ref: false }), this.#stop.promise])
    }
  }

  /**
   * A transfer for this many peers. Peers with nearly the same pace share the bytes that are read.
   */
  #outgoing(peers: number): OutgoingChunk {
    const { digest, sizeBytes, stage, kept } = this.#chunk
    const transfer = this.#options.peers.nextTransfer()
    const read = async (position: number): Promise<SegmentRequest> => {
      const request = this.#options.peers.prepare(storeLength(sizeBytes, position))
      const segment = writeStore(request.bytes, { transfer, digest, sizeBytes, position })
      if (kept === undefined) await stage.read(digest, segment, position)
      else kept.copy(segment, position)
      let waiting = peers
      const answered = () => {
        if (--waiting === 0) giveBack(request.frame)
      }
      return { ...request, answered }
    }
    const latest: { readonly position: number; readonly request: Promise<SegmentRequest> }[] = []
    return {
      transfer,
      sizeBytes,
      stopped: { isSet: () => this.#isStopped, promise: this.#stop.promise },
      request(position) {
        const known = latest.find((each) => each.position === position)
        if (known !== undefined) return known.request
        const request = read(position)
        latest.push({ position, request })
        if (latest.length > SHARED_SEGMENTS_MAX) latest.shift()
        return request
      },
    }
  }
}

/** Segments kept for the slower of two peers; for one further behind they are read again. */
const SHARED_SEGMENTS_MAX = 2
