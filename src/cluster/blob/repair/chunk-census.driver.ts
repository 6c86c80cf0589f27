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
export type Census = {
  /** How many such chunks have no copy, one copy, and so on, on the members that are up. */
  readonly byCopies: readonly number[]
  /** For how many chunks each node has the only copy, or may have it and is down. */
  readonly lastCopies: ReadonlyMap<NodeId, number>
  /** The first `UNREADABLE_MAX` blobs with a chunk that has no copy. */
  readonly unreadable: ReadonlySet<Digest>
}

export type ChunkCensusOptions = {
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

/** While no member's state changes, only deploys and deletes change the numbers. */
const REFRESH_MS = 60_000

const UNREADABLE = 'some files have no readable copy; aether cluster status names them'

/**
 * Counts the copies of chunks. Each primary does so for its partitions, so the sum over all nodes
 * counts each chunk once. Partitions whose replicas all report that they are complete cost nothing.
 */
export class ChunkCensus {
  readonly #options: ChunkCensusOptions
  #latest: Census = emptyCensus()
  #situation = ''
  #notBeforeMs = 0
  #refreshAtMs = 0
  #tableChanges = 0

  constructor(options: ChunkCensusOptions) {
    this.#options = options
  }

  get latest(): Census {
    return this.#latest
  }

  tableChanged(): void {
    this.#tableChanges++
  }

  /** Counts again if anything has changed. Call it regularly, once all chunks have references. */
  async advance(signal: AbortSignal): Promise<void> {
    const begunMs = performance.now()
    if (begunMs < this.#notBeforeMs) return
    const members = this.#options.members()
    const situation = JSON.stringify([this.#tableChanges, ...members])
    if (situation === this.#situation && begunMs < this.#refreshAtMs) return
    await this.#count(members, signal)
    const endedMs = performance.now()
    this.#situation = situation
    this.#notBeforeMs = endedMs + REST * (endedMs - begunMs)
    this.#refreshAtMs = endedMs + REFRESH_MS
  }

  /** Counts now, and asks every replica instead of trusting its last heartbeat. */
  async recount(signal: AbortSignal): Promise<Census> {
    const members = new Map(this.#options.members())
    for (const [id, member] of members) {
      if (member.state === 'complete') members.set(id, { ...member, state: 'incomplete' })
    }
    await this.#count(members, signal)
    // The census may have counted copies that were on their way.
    this.#situation = ''
    return this.#latest
  }

  async #count(members: ReadonlyMap<NodeId, MemberChunks>, signal: AbortSignal): Promise<void> {
    const { catalog, placement, report } = this.#options
    const census = emptyCensus()
    const isSuspect = (partition: PartitionId) =>
      placement.leads(partition) &&
      placement.row(partition)?.replicas.some((id) => members.get(id)?.state !== 'complete')
    const suspects = PARTITIONS.some(isSuspect) ? await catalog.partitions() : []
    for (const partition of suspects.filter(isSuspect)) {
      const replicas = placement.row(partition)?.replicas ?? []
      for await (const batch of inBatches(catalog.chunksIn(partition), HOLDS_MAX)) {
        signal.throwIfAborted()
        await this.#countBatch(batch, { replicas, members, census })
      }
    }
    const found = [...census.unreadable].filter((blob) => !this.#latest.unreadable.has(blob))
    this.#latest = census
    if (found.length > 0) report('warn', UNREADABLE, { sha256: found.slice(0, 10) })
  }

  async #countBatch(batch: readonly ReferencedChunk[], count: Count): Promise<void> {
    const { replicas, members, census } = count
    const digests = batch.map(({ entry }) => entry.digest)
    const held = await Promise.all(replicas.map((id) => this.#heldBy(id, members, digests)))
    const silent = replicas.filter((id, at) => held[at] === undefined && members.has(id))
    for (const [position, chunk] of batch.entries()) {
      const holders = replicas.filter((_, at) => held[at]?.[position])
      if (holders.length === replicas.length) continue
      if (holders.length === 0) {
        const blobs = await this.#options.index.blobsNeeding(chunk)
        if (blobs.length === 0) continue
        for (const blob of blobs) {
          if (census.unreadable.size < UNREADABLE_MAX) census.unreadable.add(blob)
        }
      }
      while (census.byCopies.length <= holders.length) census.byCopies.push(0)
      census.byCopies[holders.length] = (census.byCopies[holders.length] ?? 0) + 1
      if (holders.length > 1) continue
      for (const id of holders.length === 1 ? holders : silent) {
        census.lastCopies.set(id, (census.lastCopies.get(id) ?? 0) + 1)
      }
    }
  }

  /** Undefined for a node that is down, was removed or does not answer. */
  async #heldBy(
    id: NodeId,
    members: Count['members'],
    digests: readonly Digest[],
  ): Promise<readonly boolean[] | undefined> {
    const { chunks, placement, peers } = this.#options
    const state = members.get(id)?.state ?? 'down'
    if (state !== 'incomplete') return state === 'down' ? undefined : digests.map(() => true)
    if (id !== placement.self) return peers?.holds(id, digests)
    return Promise.all(digests.map((digest) => chunks.has(digest)))
  }
}

type Count = {
  readonly replicas: readonly NodeId[]
  readonly members: ReadonlyMap<NodeId, MemberChunks>
  readonly census: ReturnType<typeof emptyCensus>
}

function emptyCensus() {
  return {
    byCopies: [] as number[],
    lastCopies: new Map<NodeId, number>(),
    unreadable: new Set<Digest>(),
  }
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
