import type { PartitionId } from '../../../base/ids.ts'
import type { StoredEntry } from '../../map/index.ts'
import type { BlobMap } from '../blob-map.ts'
import { type ChunkPlacement, partitionOfChunk } from '../chunk-placement.ts'
import {
  belongsOnDisks,
  decodeReference,
  groupByChunk,
  isOffloadedValue,
  REFERENCE_SPACE,
  type ReferencedChunk,
} from '../chunk-reference.ts'
import { type ChunkEntry, entriesOf, isReadable, MANIFEST_SPACE } from '../manifest.ts'

export type ChunkCatalogOptions = {
  readonly map: BlobMap
  readonly placement: ChunkPlacement
  /** Reports whether all blobs have their chunk references. */
  readonly isIndexed: () => boolean
}

/**
 * Lists the chunks that this node must hold, by partition. Normally they come from the references
 * in each chunk's own partition. Until all blobs have references they come from the manifests, and
 * the list is then complete only on a node that holds all partitions.
 */
export class ChunkCatalog {
  readonly #options: ChunkCatalogOptions

  constructor(options: ChunkCatalogOptions) {
    this.#options = options
  }

  get isIndexed(): boolean {
    return this.#options.isIndexed()
  }

  /** The map space from which the chunks are listed. */
  get space(): string {
    return this.isIndexed ? REFERENCE_SPACE : MANIFEST_SPACE
  }

  /** Returns the partitions for which `chunksIn` may yield chunks. */
  partitions(): Promise<readonly PartitionId[]> {
    return this.#options.map.partitionsWith(this.space)
  }

  /** Yields the partition's chunks that belong on disk, which excludes offloaded chunks. */
  async *chunksIn(partition: PartitionId): AsyncGenerator<ReferencedChunk> {
    for await (const chunk of this.referencesIn(partition)) {
      if (belongsOnDisks(chunk)) yield chunk
    }
  }

  /**
   * Yields all of the partition's chunks, including offloaded chunks. Yields nothing unless this
   * node is a replica or a learner of the partition.
   */
  async *referencesIn(partition: PartitionId): AsyncGenerator<ReferencedChunk> {
    const { map, placement } = this.#options
    if (!placement.follows(partition)) return
    const entries = map.entriesHere(this.space, partition)
    if (this.isIndexed) return yield* groupByChunk(entries)
    for await (const { value } of entries) {
      for (const entry of this.#ownChunksOf(value)) yield { entry, references: [] }
    }
  }

  /** Returns the chunks that this node must hold because of one entry in `space`. */
  chunksOf(stored: StoredEntry): readonly ChunkEntry[] {
    if (!this.isIndexed) return this.#ownChunksOf(stored.value)
    return isOffloadedValue(stored.value) ? [] : [decodeReference(stored).entry]
  }

  /**
   * Returns the page's chunks that belong on this node. Skips a page in a newer format, which newer
   * nodes handle.
   */
  #ownChunksOf(page: Uint8Array): readonly ChunkEntry[] {
    const entries = isReadable(page) ? [...entriesOf(page)] : []
    return entries.filter(({ digest }) => this.#options.placement.follows(partitionOfChunk(digest)))
  }
}
