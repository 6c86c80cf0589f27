import type { Digest, NodeId, PartitionId } from '../../../base/ids.ts'
import type { ChunkStore } from '../../../storage/index.ts'
import type { Report } from '../../report.ts'
import { type ChunkPlacement, PARTITIONS } from '../chunk-placement.ts'
import type { ReferencedChunk } from '../chunk-reference.ts'
import type { ChunkIndex } from '../references/chunk-index.driver.ts'
import type { ChunkPeers } from '../replication/chunk-peers.driver.ts'
import { HOLDS_MAX } from '../replication/index.ts'
import type { ChunkCatalog } from './chunk-catalog.ts'

/**
 * A member's chunk state, from its heartbeats. `complete` means that it has all chunks that it
 * should have.
 */
export type MemberChunks = {
  readonly state: 'complete' | 'incomplete' | 'down'
  readonly missing: number
}

/** Counts of the under-replicated chunks in the partitions that one node leads. */
export type ReplicaCounts = {
  /** Number of under-replicated chunks, indexed by how many copies exist on members that are up. */
  readonly byCopies: readonly number[]
  /**
   * For each node, the number of chunks of which it has the only copy. A chunk without a reachable
   * copy counts for every replica that is down or does not respond.
   */
  readonly lastCopies: ReadonlyMap<NodeId, number>
  /** The first `UNREADABLE_MAX` blobs with a chunk that has no reachable copy. */
  readonly unreadable: ReadonlySet<Digest>
}

export type ReplicaCounterOptions = {
  readonly chunks: ChunkStore
  readonly catalog: ChunkCatalog
  readonly placement: ChunkPlacement
  readonly index: ChunkIndex
  /** Client for the chunks on other nodes. Absent on a single node. */
  readonly peers: ChunkPeers | undefined
  readonly members: () => ReadonlyMap<NodeId, MemberChunks>
  readonly report: Report
}

/**
 * Maximum number of listed unreadable blobs. With more, an operator restores a backup instead of
 * redeploying files.
 */
export const UNREADABLE_MAX = 1_000

/** Pause after a count, as a multiple of the count's duration. */
const COOLDOWN_FACTOR = 10

/** Maximum pause after a count once a member has gone down, returned or caught up. */
const COOLDOWN_AFTER_CHANGE_MS = 5_000

/** Recount interval while no member changes. Only deploys and deletes affect the counts then. */
const REFRESH_MS = 60_000

/** Maximum number of unreadable blobs in one log entry. */
const LOGGED_BLOBS_MAX = 10

const UNREADABLE = 'some files have no readable copy; aether cluster status lists them'

/**
 * Counts the copies of chunks. Each primary counts its own partitions, so the sum over all nodes
 * includes each chunk once. Partitions whose replicas all report `complete` are skipped.
 */
export class ReplicaCounter {
  readonly #options: ReplicaCounterOptions
  /**
   * The partitions with under-replicated chunks, each with its count and the count's start time.
   */
  readonly #underReplicated = new Map<
    PartitionId,
    { readonly counted: ReplicaCounts; readonly atMs: number }
  >()
  /** Fingerprint of the partition table and the members' reports at the last count. */
  #inputsKey = ''
  /** Fingerprint of the members' states at the last count. */
  #statesKey = ''
  #endedMs = 0
  #cooldownMs = 0
  #tableChanges = 0

  constructor(options: ReplicaCounterOptions) {
    this.#options = options
  }

  /**
   * The latest counts. A partition is dropped as soon as its replicas are complete, or another node
   * leads it.
   */
  get latest(): ReplicaCounts {
    this.#forgetSettled()
    return this.#sum()
  }

  /** Age of the oldest count in `latest`, or undefined if no chunk is under-replicated. */
  get ageMs(): number | undefined {
    this.#forgetSettled()
    if (this.#underReplicated.size === 0) return undefined
    const startTimesMs = Array.from(this.#underReplicated.values(), ({ atMs }) => atMs)
    const oldestMs = Math.min(...startTimesMs)
    return Math.round(performance.now() - oldestMs)
  }

  tableChanged(): void {
    this.#tableChanges++
  }

  /** Recounts if a count is due. Call it regularly, once all chunks have references. */
  async advance(signal: AbortSignal): Promise<void> {
    const startMs = performance.now()
    const members = this.#options.members()
    const statesKey = JSON.stringify([...members].map(([id, { state }]) => [id, state]))
    const inputsKey = JSON.stringify([this.#tableChanges, ...members])
    if (startMs - this.#endedMs < this.#pauseMs(statesKey, inputsKey)) return
    await this.#count(members, signal)
    this.#statesKey = statesKey
    this.#inputsKey = inputsKey
    this.#endedMs = performance.now()
    this.#cooldownMs = COOLDOWN_FACTOR * (this.#endedMs - startMs)
  }

  /**
   * Counts immediately, and queries every replica that is up instead of trusting its last
   * heartbeat.
   */
  async recount(signal: AbortSignal): Promise<ReplicaCounts> {
    const members = new Map(this.#options.members())
    for (const [id, member] of members) {
      if (member.state === 'complete') members.set(id, { ...member, state: 'incomplete' })
    }
    const counted = await this.#count(members, signal)
    // Schedule another count, since this count may have seen copies that were still in transit as
    // missing.
    this.#inputsKey = ''
    return counted
  }

  #pauseMs(statesKey: string, inputsKey: string): number {
    if (statesKey !== this.#statesKey) return Math.min(this.#cooldownMs, COOLDOWN_AFTER_CHANGE_MS)
    return inputsKey === this.#inputsKey ? Math.max(this.#cooldownMs, REFRESH_MS) : this.#cooldownMs
  }

  #forgetSettled(): void {
    if (this.#underReplicated.size === 0) return
    const members = this.#options.members()
    for (const partition of this.#underReplicated.keys()) {
      if (!this.#isSuspect(partition, members)) this.#underReplicated.delete(partition)
    }
  }

  /** Reports whether this node leads the partition, and one of its replicas is not complete. */
  #isSuspect(partition: PartitionId, members: CountContext['members']): boolean {
    const { placement } = this.#options
    if (!placement.leads(partition)) return false
    const replicas = placement.row(partition)?.replicas ?? []
    return replicas.some((id) => members.get(id)?.state !== 'complete')
  }

  #sum(): ReplicaCounts {
    return sumOf([...this.#underReplicated.values()].map(({ counted }) => counted))
  }

  async #count(members: CountContext['members'], signal: AbortSignal): Promise<ReplicaCounts> {
    const { catalog, placement, report } = this.#options
    const previouslyUnreadable = this.#sum().unreadable
    const isSuspect = (partition: PartitionId) => this.#isSuspect(partition, members)
    const used = PARTITIONS.some(isSuspect) ? await catalog.partitions() : []
    const suspects = new Set(used.filter(isSuspect))
    for (const partition of this.#underReplicated.keys()) {
      if (!suspects.has(partition)) this.#underReplicated.delete(partition)
    }
    const unresponsive = new Set<NodeId>()
    const counts: ReplicaCounts[] = []
    for (const partition of suspects) {
      const atMs = performance.now()
      const replicas = placement.row(partition)?.replicas ?? []
      const counted = emptyReplicaCounts()
      for await (const batch of inBatches(catalog.chunksIn(partition), HOLDS_MAX)) {
        signal.throwIfAborted()
        await this.#countBatch(batch, { replicas, members, unresponsive, counted })
      }
      counts.push(counted)
      if (counted.byCopies.length > 0) this.#underReplicated.set(partition, { counted, atMs })
      else this.#underReplicated.delete(partition)
    }
    const sum = sumOf(counts)
    const newlyUnreadable = [...sum.unreadable].filter((blob) => !previouslyUnreadable.has(blob))
    if (newlyUnreadable.length > 0) {
      report('warn', UNREADABLE, { sha256: newlyUnreadable.slice(0, LOGGED_BLOBS_MAX) })
    }
    return sum
  }

  async #countBatch(batch: readonly ReferencedChunk[], context: CountContext): Promise<void> {
    const { replicas, members, counted } = context
    const digests = batch.map(({ entry }) => entry.digest)
    const responses = await Promise.all(
      replicas.map((id) => this.#queryPresence(id, context, digests)),
    )
    const presenceByNode = new Map(replicas.map((id, at) => [id, responses[at]]))
    const unreachable = replicas.filter(
      (id) => members.has(id) && presenceByNode.get(id) === undefined,
    )
    for (const [position, chunk] of batch.entries()) {
      const holders = replicas.filter((id) => presenceByNode.get(id)?.[position])
      if (holders.length === replicas.length) continue
      if (holders.length === 0) {
        const blobs = await this.#options.index.pruneAndListBlobs(chunk)
        if (blobs.length === 0) continue
        for (const blob of blobs) {
          if (counted.unreadable.size < UNREADABLE_MAX) counted.unreadable.add(blob)
        }
      }
      countUnderReplicated(counted, holders, unreachable)
    }
  }

  /**
   * Returns whether the node has each chunk, or undefined if the node is down, was removed or does
   * not respond.
   */
  async #queryPresence(
    id: NodeId,
    { members, unresponsive }: CountContext,
    digests: readonly Digest[],
  ): Promise<readonly boolean[] | undefined> {
    const { chunks, placement, peers } = this.#options
    const state = members.get(id)?.state ?? 'down'
    if (state === 'down') return undefined
    if (state === 'complete') return digests.map(() => true)
    if (id === placement.self) return Promise.all(digests.map((digest) => chunks.has(digest)))
    const presence = unresponsive.has(id) ? undefined : await peers?.holds(id, digests)
    if (presence === undefined) unresponsive.add(id)
    return presence
  }
}

type CountContext = {
  readonly replicas: readonly NodeId[]
  readonly members: ReadonlyMap<NodeId, MemberChunks>
  /** Members that did not respond. Querying them again would cost a timeout per partition. */
  readonly unresponsive: Set<NodeId>
  readonly counted: ReturnType<typeof emptyReplicaCounts>
}

function emptyReplicaCounts() {
  return {
    byCopies: [] as number[],
    lastCopies: new Map<NodeId, number>(),
    unreadable: new Set<Digest>(),
  }
}

/** Adds one under-replicated chunk, which only `holders` are known to have, to the counts. */
function countUnderReplicated(
  { byCopies, lastCopies }: CountContext['counted'],
  holders: readonly NodeId[],
  unreachable: readonly NodeId[],
): void {
  const copies = holders.length
  while (byCopies.length <= copies) byCopies.push(0)
  byCopies[copies] = (byCopies[copies] ?? 0) + 1
  if (copies > 1) return
  const lastHolders = copies === 1 ? holders : unreachable
  for (const id of lastHolders) lastCopies.set(id, (lastCopies.get(id) ?? 0) + 1)
}

function sumOf(counts: readonly ReplicaCounts[]): ReplicaCounts {
  const sum = emptyReplicaCounts()
  for (const { byCopies, lastCopies, unreadable } of counts) {
    for (const [copies, chunks] of byCopies.entries()) {
      sum.byCopies[copies] = (sum.byCopies[copies] ?? 0) + chunks
    }
    for (const [id, chunks] of lastCopies) {
      sum.lastCopies.set(id, (sum.lastCopies.get(id) ?? 0) + chunks)
    }
    for (const blob of unreadable) {
      if (sum.unreadable.size < UNREADABLE_MAX) sum.unreadable.add(blob)
    }
  }
  return sum
}

async function* inBatches<T>(items: AsyncIterable<T>, size: number): AsyncGenerator<T[]> {
  let batch: T[] = []
  for await (const item of items) {
    batch.push(item)
    if (batch.length < size) continue
    yield batch
    batch = []
  }
  if (batch.length > 0) yield batch
}
