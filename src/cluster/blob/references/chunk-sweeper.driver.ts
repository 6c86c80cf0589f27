/** Garbage collection of the chunks that no blob refers to. */
import { backOffMs } from '../../../base/back-off.ts'
import type { Digest } from '../../../base/ids.ts'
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

/**
 * Frees the space of chunks that have no reference or only offloaded ones, or whose partition has
 * moved to other nodes.
 * This node's replicas only suggest what to remove: the partition's primary confirms each chunk, so
 * a sweep needs a majority of that partition and no other member.
 *
 * A sweep reads all references and lists all files, so it waits for further deletions first.
 */
export class ChunkSweeper {
  readonly #options: SweeperOptions
  #dueMs: number | undefined
  #notBeforeMs = 0
  #fruitlessSweeps = 0

  constructor(options: SweeperOptions) {
    this.#options = options
  }

  /** A reference or a partition has gone from this node. */
  schedule(): void {
    this.#options.chunks.expectOrphans()
    if (this.#fruitlessSweeps > 0) this.#dueMs = undefined
    this.#fruitlessSweeps = 0
  }

  /** Sweeps if that is due. Call it regularly, and only when all blobs have their references. */
  async advance(signal: AbortSignal): Promise<void> {
    const { chunks, placement, report, pauseMs = PAUSE_MS } = this.#options
    if (!chunks.needsSweep || !placement.hasTable) return
    const nowMs = performance.now()
    this.#dueMs ??=
      nowMs + backOffMs({ firstMs: pauseMs, maxMs: PAUSE_MAX_MS }, this.#fruitlessSweeps + 1)
    if (nowMs < Math.max(this.#dueMs, this.#notBeforeMs)) return
    this.#dueMs = undefined
    this.#fruitlessSweeps++
    let isUnavailable = false
    const removed = await chunks.sweep(this.#referenced(signal), async (digest) => {
      // Without a quorum each request would wait for its time-out.
      if (isUnavailable || signal.aborted) return false
      const verdict = await this.#mayRemove(digest)
      isUnavailable ||= verdict === undefined
      return verdict === true
    })
    if (removed > 0 || !chunks.needsSweep) this.#fruitlessSweeps = 0
    if (removed > 0) report('info', 'removed unreferenced chunks', { removed })
  }

  async *#referenced(signal: AbortSignal): AsyncGenerator<Digest> {
    const { map, placement, isOffloading } = this.#options
    const begunMs = performance.now()
    for (const partition of await map.partitionsWith(REFERENCE_SPACE)) {
      signal.throwIfAborted()
      if (!placement.keeps(partition)) continue
      for await (const { partitionKey, value } of map.entriesHere(REFERENCE_SPACE, partition)) {
        if (!isOffloading || !isOffloadedValue(value)) yield partitionKey as Digest
      }
    }
    const endedMs = performance.now()
    this.#notBeforeMs = endedMs + REST * (endedMs - begunMs)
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
