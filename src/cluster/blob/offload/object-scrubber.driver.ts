import type { PartitionId } from '../../../base/ids.ts'
import type { ChunkCatalog } from '../repair/index.ts'
import type { Control } from './chunk-objects.driver.ts'
import { describeMissingStore } from './missing-store.driver.ts'
import type { OffloadedReads } from './offloaded-reads.driver.ts'

export type ObjectScrubberOptions = {
  readonly catalog: ChunkCatalog
  readonly control: Control
  /** Access to the object store. Undefined if this node has no object store configured. */
  readonly reads: OffloadedReads | undefined
}

export type ObjectScrubOptions = {
  readonly signal: AbortSignal
  /**
   * If true, each object is downloaded and hashed. Otherwise only its readability and size are
   * checked.
   */
  readonly readsContent: boolean
  readonly afterChunk?: (sizeBytes: number) => Promise<void>
}

/** Checks the objects of a partition's offloaded chunks. */
export class ObjectScrubber {
  readonly #options: ObjectScrubberOptions

  constructor(options: ObjectScrubberOptions) {
    this.#options = options
  }

  /**
   * Checks each object, and marks missing or damaged objects as lost. Rejects if an object cannot
   * be checked.
   */
  async scrub(partition: PartitionId, options: ObjectScrubOptions): Promise<void> {
    const { catalog, control, reads } = this.#options
    const { signal, readsContent, afterChunk } = options
    for await (const { entry, references } of catalog.referencesIn(partition)) {
      for (const { blob, generation } of references.filter(({ isOffloaded }) => isOffloaded)) {
        signal.throwIfAborted()
        if (reads === undefined) throw new Error(await describeMissingStore(control))
        await reads.check({ blob, generation, chunk: entry.digest }, entry.sizeBytes, readsContent)
        await afterChunk?.(entry.sizeBytes)
      }
    }
  }
}
