import type { PartitionId } from '../../../base/ids.ts'
import type { ChunkPlacement } from '../chunk-placement.ts'
import { isOnDisks } from '../chunk-reference.ts'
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
  /** Awaited after each chunk, for pacing and progress. */
  readonly afterChunk: (sizeBytes: number) => Promise<void>
}

/** Reads and checks the chunks of a partition. Only once all blobs have their references. */
export class ChunkScrubber {
  readonly #options: ChunkScrubberOptions

  constructor(options: ChunkScrubberOptions) {
    this.#options = options
  }

  /**
   * Leaves what is damaged or missing to `ChunkRepair`. The primary also restores the references
   * that the partition's manifests lack, and collects references without a manifest. Resolves with
   * false if that needed a partition that did not answer.
   */
  async scrub(partition: PartitionId, { signal, afterChunk }: ScrubOptions): Promise<boolean> {
    const { catalog, placement, index, backfill, repair } = this.#options
    const isPrimary = placement.leads(partition)
    const inventory = repair.inventoryOf(partition)
    let hasFaults = false
    try {
      for await (const chunk of catalog.referencesIn(partition)) {
        signal.throwIfAborted()
        if (isPrimary) await index.blobsNeeding(chunk)
        if (!isOnDisks(chunk)) continue
        if ((await repair.verify(chunk.entry)) !== 'intact') hasFaults = true
        await afterChunk(chunk.entry.sizeBytes)
      }
    } finally {
      // An operator may have put back a file that was missing.
      if (hasFaults || inventory.tally.missing > 0) inventory.invalidate()
    }
    return !isPrimary || (await backfill.indexPartition(partition, signal)) !== undefined
  }
}
