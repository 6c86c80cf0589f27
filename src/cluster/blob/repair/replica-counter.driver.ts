import type { Digest, NodeId, PartitionId } from '../../../base/ids.ts'
import type { ChunkStore } from '../../../storage/index.ts'
import type { Report } from '../../report.ts'
import { type ChunkPlacement, PARTITIONS } from '../chunk-placement.ts'
import type { ReferencedChunk } from '../chunk-reference.ts'
import type { ChunkIndex } from '../references/chunk-index.driver.ts'
import type { ChunkPeers } from '../replication/chunk-peers.driver.ts'
import { HOLDS_MAX } from '../replication/index.ts'
import type { ChunkCatalog } from './chunk-catalog.ts'

/** A member as its heartbeats describe it. `complete`: it has all chunks that it should have. */
export type MemberChunks = {
  readonly state: 'complete' | 'incomplete' | 'down'
  readonly missing: number
}

/** The chunks that lack copies, in the partitions that one node leads. */
export type ReplicaCounts = {
  /** How many such chunks have no copy, one copy, and so on, on the members that are up. */
  readonly byCopies: readonly number[]
  /** For how many chunks each node has the only copy, or may have it and is down. */
  readonly lastCopies: ReadonlyMap<NodeId, number>
  /** The first `UNREADABLE_MAX` blobs with a chunk that has no copy. */
  readonly unreadable: ReadonlySet<Digest>
}

export type ReplicaCounterOptions = {
  readonly chunks: ChunkStore
  readonly catalog: ChunkCatalog
  readonly placement: ChunkPlacement
  readonly index: ChunkIndex
  /** Absent on a single node. */
  readonly peers: ChunkPeers | undefined
  readonly members: () => ReadonlyMap<NodeId, MemberChunks>
  readonly report: Report
}

/** With more than these, an operator restores a backup instead of deploying files again. */
export const UNREADABLE_MAX = 1_000

/** The pause after a count is this many times its duration. */
const REST = 10

/** The longest such pause once a member has gone, come back or caught up. */
const REST_AFTER_CHANGE_MS = 5_000

/** While no member's state changes, only deploys and deletes change the numbers. */
const REFRESH_MS = 60_000

const UNREADABLE = 'some files have no readable copy; aether cluster status lists them'

/**
 * Counts the copies of chunks. Each primary does so for its partitions, so the sum over all nodes
 * counts each chunk once. Partitions whose replicas all report that they are complete cost nothing.
 */
export class ReplicaCounter {
  readonly #options: ReplicaCounterOptions
  /** The partitions in which chunks lacked copies, and when the count of each began. */
  readonly #lacking = new Map<
    PartitionId,
    { readonly counted: ReplicaCounts; readonly atMs: number }
  >()
  #situation = ''
  #states = ''
  #endedMs = 0
  #restMs = 0
  #tableChanges = 0

  constructor(options: ReplicaCounterOptions) {
    this.#options = options
  }

  /** A partition's count ends as soon as its replicas are complete, or another node leads it. */
  get latest(): ReplicaCounts {
    this.#forgetSettled()
    return this.#sum()
  }

  /** How old the oldest count in `latest` is; undefined when no chunk lacks a copy. */
  get ageMs(): number | undefined {
    this.#forgetSettled()
    if (this.#lacking.size === 0) return undefined
    const oldestMs = Math.min(...[...this.#lacking.values()].map(({ atMs }) => atMs))
    return Math.round(performance.now() - oldestMs)
  }

  tableChanged(): void {
    this.#tableChanges++
  }

  /** Counts again if anything has changed. Call it regularly, once all chunks have references. */
  async advance(signal: AbortSignal): Promise<void> {
    const begunMs = performance.now()
    const members = this.#options.members()
    const states = JSON.stringify([...members].map(([id, { state }]) => [id, state]))
    const situation = JSON.stringify([this.#tableChanges, ...members])
    if (begunMs - this.#endedMs < this.#pauseMs(states, situation)) return
    await this.#count(members, signal)
    this.#states = states
    this.#situation = situation
    this.#endedMs = performance.now()
    this.#restMs = REST * (this.#endedMs - begunMs)
  }

  /** Counts now, and asks every replica instead of trusting its last heartbeat. */
  async recount(signal: AbortSignal): Promise<ReplicaCounts> {
    const members = new Map(this.#options.members())
    for (const [id, member] of members) {
      if (member.state === 'complete') members.set(id, { ...member, state: 'incomplete' })
    }
    const counted = await this.#count(members, signal)
    // The count may include copies that were on their way.
    this.#situation = ''
    return counted
  }

  #pauseMs(states: string, situation: string): number {
    if (states !== this.#states) return Math.min(this.#restMs, REST_AFTER_CHANGE_MS)
    return situation === this.#situation ? Math.max(this.#restMs, REFRESH_MS) : this.#restMs
  }

  #forgetSettled(): void {
    if (this.#lacking.size === 0) return
    const members = this.#options.members()
    for (const partition of this.#lacking.keys()) {
      if (!this.#isSuspect(partition, members)) this.#lacking.delete(partition)
    }
  }

  #isSuspect(partition: PartitionId, members: Count['members']): boolean {
    const { placement } = this.#options
    const replicas = placement.leads(partition) ? (placement.row(partition)?.replicas ?? []) : []
    return replicas.some((id) => members.get(id)?.state !== 'complete')
  }

  #sum(): ReplicaCounts {
    return sumOf([...this.#lacking.values()].map(({ counted }) => counted))
  }

  async #count(members: Count['members'], signal: AbortSignal): Promise<ReplicaCounts> {
    const { catalog, placement, report } = this.#options
    const known = this.#sum().unreadable
    const isSuspect = (partition: PartitionId) => this.#isSuspect(partition, members)
    const used = PARTITIONS.some(isSuspect) ? await catalog.partitions() : []
    const suspects = new Set(used.filter(isSuspect))
    for (const partition of this.#lacking.keys()) {
      if (!suspects.has(partition)) this.#lacking.delete(partition)
    }
    const silent = new Set<NodeId>()
    const counts: ReplicaCounts[] = []
    for (const partition of suspects) {
      const atMs = performance.now()
      const replicas = placement.row(partition)?.replicas ?? []
      const counted = emptyReplicaCounts()
      for await (const batch of inBatches(catalog.chunksIn(partition), HOLDS_MAX)) {
        signal.throwIfAborted()
        await this.#countBatch(batch, { replicas, members, silent, counted })
      }
      counts.push(counted)
      if (counted.byCopies.length > 0) this.#lacking.set(partition, { counted, atMs })
      else this.#lacking.delete(partition)
    }
    const sum = sumOf(counts)
    const found = [...sum.unreadable].filter((blob) => !known.has(blob))
    if (found.length > 0) report('warn', UNREADABLE, { sha256: found.slice(0, 10) })
    return sum
  }

  async #countBatch(batch: readonly ReferencedChunk[], count: Count): Promise<void> {
    const { replicas, members, counted } = count
    const digests = batch.map(({ entry }) => entry.digest)
    const held = await Promise.all(replicas.map((id) => this.#heldBy(id, count, digests)))
    const unknown = replicas.filter((id, at) => held[at] === undefined && members.has(id))
    for (const [position, chunk] of batch.entries()) {
      const holders = replicas.filter((_, at) => held[at]?.[position])
      if (holders.length === replicas.length) continue
      if (holders.length === 0) {
        const blobs = await this.#options.index.blobsNeeding(chunk)
        if (blobs.length === 0) continue
        for (const blob of blobs) {
          if (counted.unreadable.size < UNREADABLE_MAX) counted.unreadable.add(blob)
        }
      }
      while (counted.byCopies.length <= holders.length) counted.byCopies.push(0)
      counted.byCopies[holders.length] = (counted.byCopies[holders.length] ?? 0) + 1
      if (holders.length > 1) continue
      for (const id of holders.length === 1 ? holders : unknown) {
        counted.lastCopies.set(id, (counted.lastCopies.get(id) ?? 0) + 1)
      }
    }
  }

  /** Undefined for a node that is down, was removed or does not answer. */
  async #heldBy(
    id: NodeId,
    { members, silent }: Count,
    digests: readonly Digest[],
  ): Promise<readonly boolean[] | undefined> {
    const { chunks, placement, peers } = this.#options
    const state = members.get(id)?.state ?? 'down'
    if (state !== 'incomplete') return state === 'down' ? undefined : digests.map(() => true)
    if (id === placement.self) return Promise.all(digests.map((digest) => chunks.has(digest)))
    const held = silent.has(id) ? undefined : await peers?.holds(id, digests)
    if (held === undefined) silent.add(id)
    return held
  }
}

type Count = {
  readonly replicas: readonly NodeId[]
  readonly members: ReadonlyMap<NodeId, MemberChunks>
  /** Members that have not answered. Asking again would cost a time-out for each partition. */
  readonly silent: Set<NodeId>
  readonly counted: ReturnType<typeof emptyReplicaCounts>
}

function emptyReplicaCounts() {
  return {
    byCopies: [] as number[],
    lastCopies: new Map<NodeId, number>(),
    unreadable: new Set<Digest>(),
  }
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
    if (batch.push(item) < size) continue
    yield batch
    batch = []
  }
  if (batch.length > 0) yield batch
}
