/** Garbage collection of the chunks that no blob refers to. */
import { backOffMs } from '../../../base/back-off.ts'
import type { Digest, PartitionId } from '../../../base/ids.ts'
import type { Unavailable } from '../../../base/port.ts'
import { ok, type Result } from '../../../base/result.ts'
import type { ChunkStore } from '../../../storage/index.ts'
import type { Report } from '../../report.ts'
import type { BlobMap } from '../blob-map.ts'
import { type ChunkPlacement, partitionOfChunk } from '../chunk-placement.ts'
import { isOffloadedValue, REFERENCE_SPACE } from '../chunk-reference.ts'
import type { ChunkPeers } from '../replication/chunk-peers.driver.ts'
import type { ChunkIndex } from './chunk-index.driver.ts'

export type SweeperOptions = {
  readonly chunks: ChunkStore
  readonly map: BlobMap
  readonly index: ChunkIndex
  readonly placement: ChunkPlacement
  /** Absent on a single node. */
  readonly peers: ChunkPeers | undefined
  readonly report: Report
  /** Copies of chunks that are in the object store may go. */
  readonly isOffloading?: boolean | undefined
  /** How long a sweep waits for further deletions; `PAUSE_MS` if absent. */
  readonly pauseMs?: number | undefined
}

const PAUSE_MS = 3_000

/** The pause doubles up to this while sweeps remove nothing and have to spare something. */
const PAUSE_MAX_MS = 60_000

/** The pause after a sweep is at least this many times what it took to read the references. */
const REST = 20

/** The longest pause after a partial sweep. On a busy node even a short scan takes long. */
const PARTIAL_REST_MS_MAX = 30_000

/** Some megabytes. Further chunks wait for the next full sweep. */
const RELEASED_MAX = 50_000

/**
 * Frees the space of chunks that have no reference or only offloaded ones, or whose partition has
 * moved to other nodes.
 * This node's replicas only suggest what to remove: the partition's primary confirms each chunk, so
 * a sweep needs a majority of that partition and no other member.
 *
 * A full sweep reads all references and lists all files, so it waits for further deletions first,
 * and rests afterwards. During the rest, partial sweeps examine the chunks that lost a reference.
 */
export class ChunkSweeper {
  readonly #options: SweeperOptions
  #dueMs: number | undefined
  #notBeforeMs = 0
  #fruitlessSweeps = 0
  /** The chunks that have lost a reference since the last sweep began. */
  #released = new Set<Digest>()
  #partialNotBeforeMs = 0

  constructor(options: SweeperOptions) {
    this.#options = options
  }

  /** A reference to the `released` chunk, or a partition, has gone from this node. */
  schedule(released?: Digest): void {
    if (released !== undefined && this.#released.size < RELEASED_MAX) this.#released.add(released)
    this.#options.chunks.expectOrphans()
    if (this.#fruitlessSweeps > 0) this.#dueMs = undefined
    this.#fruitlessSweeps = 0
  }

  /** Sweeps if that is due. Call it regularly, and only when all blobs have their references. */
  async advance(signal: AbortSignal): Promise<void> {
    const { chunks, placement, pauseMs = PAUSE_MS } = this.#options
    if (!chunks.needsSweep || !placement.hasTable) return
    const nowMs = performance.now()
    this.#dueMs ??=
      nowMs + backOffMs({ firstMs: pauseMs, maxMs: PAUSE_MAX_MS }, this.#fruitlessSweeps + 1)
    if (nowMs < this.#dueMs) return
    if (nowMs < this.#notBeforeMs) return this.#sweepReleased(signal)
    this.#dueMs = undefined
    this.#fruitlessSweeps++
    this.#released.clear()
    const { removed } = await this.#sweep(this.#allReferenced(signal), signal)
    if (removed > 0 || !chunks.needsSweep) this.#fruitlessSweeps = 0
  }

  async #sweepReleased(signal: AbortSignal): Promise<void> {
    const released = this.#released
    const begunMs = performance.now()
    if (released.size === 0 || begunMs < this.#partialNotBeforeMs) return
    this.#released = new Set()
    const partitions = new Set(Array.from(released, partitionOfChunk))
    const referenced = this.#referencedIn(partitions, signal)
    const { isUnavailable } = await this.#sweep(referenced, signal, released)
    if (isUnavailable) for (const digest of released) this.schedule(digest)
    const { pauseMs = PAUSE_MS } = this.#options
    const endedMs = performance.now()
    const restMs = Math.min(REST * (endedMs - begunMs), PARTIAL_REST_MS_MAX)
    this.#partialNotBeforeMs = endedMs + Math.max(pauseMs, restMs)
  }

  async #sweep(referenced: AsyncIterable<Digest>, signal: AbortSignal, only?: ReadonlySet<Digest>) {
    const { chunks, report } = this.#options
    let isUnavailable = false
    const mayRemove = async (digest: Digest) => {
      // Without a quorum each request would wait for its time-out.
      if (isUnavailable || signal.aborted) return false
      const verdict = await this.#mayRemove(digest)
      isUnavailable ||= verdict === undefined
      return verdict === true
    }
    const removed = await chunks.sweep(referenced, mayRemove, only)
    if (removed > 0) report('info', 'removed unreferenced chunks', { removed })
    return { removed, isUnavailable }
  }

  async *#allReferenced(signal: AbortSignal): AsyncGenerator<Digest> {
    const begunMs = performance.now()
    yield* this.#referencedIn(await this.#options.map.partitionsWith(REFERENCE_SPACE), signal)
    const endedMs = performance.now()
    this.#notBeforeMs = endedMs + REST * (endedMs - begunMs)
  }

  async *#referencedIn(
    partitions: Iterable<PartitionId>,
    signal: AbortSignal,
  ): AsyncGenerator<Digest> {
    const { map, placement, isOffloading } = this.#options
    for (const partition of partitions) {
      signal.throwIfAborted()
      if (!placement.keeps(partition)) continue
      for await (const { partitionKey, value } of map.entriesHere(REFERENCE_SPACE, partition)) {
        if (!isOffloading || !isOffloadedValue(value)) yield partitionKey as Digest
      }
    }
  }

  /** Undefined when the chunk's partition does not answer. */
  async #mayRemove(digest: Digest): Promise<boolean | undefined> {
    const isReferenced = await this.#isNeededOnDisks(digest)
    if (!isReferenced.ok) return undefined
    return !isReferenced.value || this.#hasMoved(digest)
  }

  async #isNeededOnDisks(digest: Digest): Promise<Result<boolean, Unavailable>> {
    const { index, isOffloading } = this.#options
    if (!isOffloading) return index.isReferenced(digest)
    const references = await index.referencesOf(digest)
    return references.ok ? ok(references.value.some((it) => !it.isOffloaded)) : references
  }

  /** Whether the chunk belongs on other nodes only, and all of them have it. */
  async #hasMoved(digest: Digest): Promise<boolean> {
    const { placement, peers } = this.#options
    const partition = partitionOfChunk(digest)
    const row = placement.row(partition)
    if (row === undefined || peers === undefined || placement.keeps(partition)) return false
    const answers = await Promise.all(row.replicas.map((id) => peers.holds(id, [digest])))
    return answers.every((held) => held?.[0] === true) && !placement.keeps(partition)
  }
}
