/** Garbage collection of unreferenced chunks. */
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
  /** Client for the chunks on other nodes. Absent on a single node. */
  readonly peers: ChunkPeers | undefined
  readonly report: Report
  /** If true, local copies of offloaded chunks are removed too. */
  readonly isOffloading?: boolean | undefined
  /** Time that a sweep waits for further deletions. Defaults to `PAUSE_MS`. */
  readonly pauseMs?: number | undefined
}

const PAUSE_MS = 3_000

/**
 * Maximum pause before a sweep. The pause doubles while sweeps remove nothing but have to skip
 * chunks.
 */
const PAUSE_MS_MAX = 60_000

/**
 * Pause after a sweep, as a multiple of the time that a full sweep took to read the references, or
 * of a partial sweep's duration.
 */
const COOLDOWN_FACTOR = 20

/**
 * Maximum pause after a partial sweep. It is capped because even a small scan is slow on a busy
 * node.
 */
const PARTIAL_COOLDOWN_MS_MAX = 30_000

/**
 * Maximum number of chunks queued for a partial sweep, a few megabytes of memory. Further chunks
 * wait for the next full sweep.
 */
const RELEASED_MAX = 50_000

/**
 * Removes chunks that have no references or only offloaded references, or whose partition has moved
 * to other nodes. The local replicas only supply candidates. The partition's primary confirms that
 * a chunk is not needed, which takes a majority of that partition but no other member. A moved
 * chunk is removed only if all of its new replicas confirm that they have it.
 *
 * A full sweep reads all references and lists all files, so it first waits for further deletions,
 * and is followed by a cooldown. During the cooldown, partial sweeps examine only the chunks that
 * have lost a reference.
 */
export class ChunkSweeper {
  readonly #options: SweeperOptions
  /** End of the wait for further deletions. Undefined until `advance` starts that wait. */
  #dueMs: number | undefined
  /** End of the cooldown after a full sweep. */
  #fullNotBeforeMs = 0
  /** Number of consecutive full sweeps that removed nothing and left work for another sweep. */
  #emptySweeps = 0
  /** The chunks that have lost a reference since the last sweep began. */
  #released = new Set<Digest>()
  #partialNotBeforeMs = 0

  constructor(options: SweeperOptions) {
    this.#options = options
  }

  /**
   * Schedules a sweep because this node may have chunks that it does not need. `released` is a
   * chunk whose reference was removed or offloaded.
   */
  schedule(released?: Digest): void {
    if (released !== undefined && this.#released.size < RELEASED_MAX) this.#released.add(released)
    this.#options.chunks.expectOrphans()
    if (this.#emptySweeps > 0) this.#dueMs = undefined
    this.#emptySweeps = 0
  }

  /**
   * Runs a sweep if it is due. Call it regularly, but only once all blobs have their references.
   */
  async advance(signal: AbortSignal): Promise<void> {
    const { chunks, placement, pauseMs = PAUSE_MS } = this.#options
    if (!chunks.needsSweep || !placement.hasTable) return
    const nowMs = performance.now()
    this.#dueMs ??=
      nowMs + backOffMs({ firstMs: pauseMs, maxMs: PAUSE_MS_MAX }, this.#emptySweeps + 1)
    if (nowMs < this.#dueMs) return
    if (nowMs < this.#fullNotBeforeMs) return this.#sweepReleased(signal)
    this.#dueMs = undefined
    this.#emptySweeps++
    this.#released.clear()
    const { removed } = await this.#sweep(this.#scanAllReferences(signal), signal)
    if (removed > 0 || !chunks.needsSweep) this.#emptySweeps = 0
  }

  async #sweepReleased(signal: AbortSignal): Promise<void> {
    const released = this.#released
    const startMs = performance.now()
    if (released.size === 0 || startMs < this.#partialNotBeforeMs) return
    this.#released = new Set()
    const partitions = new Set(Array.from(released, partitionOfChunk))
    const referenced = this.#scanReferences(partitions, signal)
    const { isUnavailable } = await this.#sweep(referenced, signal, released)
    if (isUnavailable) {
      for (const digest of released) this.schedule(digest)
    }
    const { pauseMs = PAUSE_MS } = this.#options
    const endMs = performance.now()
    const cooldownMs = Math.min(COOLDOWN_FACTOR * (endMs - startMs), PARTIAL_COOLDOWN_MS_MAX)
    this.#partialNotBeforeMs = endMs + Math.max(pauseMs, cooldownMs)
  }

  async #sweep(referenced: AsyncIterable<Digest>, signal: AbortSignal, only?: ReadonlySet<Digest>) {
    const { chunks, report } = this.#options
    let isUnavailable = false
    const mayRemove = async (digest: Digest) => {
      // Without a quorum, each further request would wait for its timeout.
      if (isUnavailable || signal.aborted) return false
      const verdict = await this.#mayRemove(digest)
      isUnavailable ||= verdict === undefined
      return verdict === true
    }
    const removed = await chunks.sweep(referenced, mayRemove, only)
    if (removed > 0) report('info', 'removed unreferenced chunks', { removed })
    return { removed, isUnavailable }
  }

  async *#scanAllReferences(signal: AbortSignal): AsyncGenerator<Digest> {
    const startMs = performance.now()
    yield* this.#scanReferences(await this.#options.map.partitionsWith(REFERENCE_SPACE), signal)
    const endMs = performance.now()
    this.#fullNotBeforeMs = endMs + COOLDOWN_FACTOR * (endMs - startMs)
  }

  async *#scanReferences(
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

  /**
   * Reports whether the chunk may be removed. Returns undefined if its partition is unavailable.
   */
  async #mayRemove(digest: Digest): Promise<boolean | undefined> {
    const isNeeded = await this.#isNeededOnDisks(digest)
    if (!isNeeded.ok) return undefined
    return !isNeeded.value || this.#hasMoved(digest)
  }

  async #isNeededOnDisks(digest: Digest): Promise<Result<boolean, Unavailable>> {
    const { index, isOffloading } = this.#options
    if (!isOffloading) return index.isReferenced(digest)
    const references = await index.readReferences(digest)
    if (!references.ok) return references
    return ok(references.value.some(({ isOffloaded }) => !isOffloaded))
  }

  /** Reports whether the chunk belongs only on other nodes, and all of them have it. */
  async #hasMoved(digest: Digest): Promise<boolean> {
    const { placement, peers } = this.#options
    const partition = partitionOfChunk(digest)
    const row = placement.row(partition)
    if (row === undefined || peers === undefined || placement.keeps(partition)) return false
    const responses = await Promise.all(row.replicas.map((id) => peers.holds(id, [digest])))
    const isOnAllReplicas = responses.every((response) => response?.[0] === true)
    // Check the placement again, since the table may have changed during the requests.
    return isOnAllReplicas && !placement.keeps(partition)
  }
}
