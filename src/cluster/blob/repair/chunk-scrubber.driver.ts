import type { PartitionId } from '../../../base/ids.ts'
import type { ChunkPlacement } from '../chunk-placement.ts'
import { belongsOnDisks } from '../chunk-reference.ts'
import type { ChunkIndex } from '../references/chunk-index.driver.ts'
import type { IndexBackfill } from '../references/index-backfill.driver.ts'
import type { ChunkCatalog } from './chunk-catalog.ts'
import type { ChunkRepair } from './chunk-repair.driver.ts'

export type ChunkScrubberOptions = {
  readonly catalog: ChunkCatalog
  readonly placement: ChunkPlacement
  readonly index: ChunkIndex
  readonly backfill: IndexBackfill
  readonly repair: ChunkRepair
}

export type ScrubOptions = {
  readonly signal: AbortSignal
  /** Callback that is awaited after each chunk, for pacing and progress. */
  readonly afterChunk: (sizeBytes: number) => Promise<void>
}

/** Reads and verifies a partition's chunks. Use it only once all blobs have their references. */
export class ChunkScrubber {
  readonly #options: ChunkScrubberOptions

  constructor(options: ChunkScrubberOptions) {
    this.#options = options
  }

  /**
   * Verifies each chunk, and leaves damaged or missing chunks to `ChunkRepair`. The primary also
   * restores the missing references of the partition's manifests, and removes references without a
   * manifest. Returns false if restoring needed an unavailable partition.
   */
  async scrub(partition: PartitionId, { signal, afterChunk }: ScrubOptions): Promise<boolean> {
    const { catalog, placement, index, backfill, repair } = this.#options
    const isPrimary = placement.leads(partition)
    const inventory = repair.inventoryOf(partition)
    let hasBadChunks = false
    try {
      for await (const chunk of catalog.referencesIn(partition)) {
        signal.throwIfAborted()
        // Called for its side effect: it removes orphaned references.
        if (isPrimary) await index.pruneAndListBlobs(chunk)
        if (!belongsOnDisks(chunk)) continue
        const condition = await repair.verify(chunk.entry)
        if (condition !== 'intact') hasBadChunks = true
        await afterChunk(chunk.entry.sizeBytes)
      }
    } finally {
      // Also recount if chunks were missing before, since an operator may have put a file back.
      if (hasBadChunks || inventory.tally.missing > 0) inventory.invalidate()
    }
    if (!isPrimary) return true
    return (await backfill.indexPartition(partition, signal)) !== undefined
  }
}
