import type { PartitionId } from '../../../base/ids.ts'
import type { StoredEntry } from '../../map/index.ts'
import type { BlobMap } from '../blob-map.ts'
import { type ChunkPlacement, partitionOfChunk } from '../chunk-placement.ts'
import {
  decodeReference,
  groupByChunk,
  isOffloadedValue,
  isOnDisks,
  REFERENCE_SPACE,
  type ReferencedChunk,
} from '../chunk-reference.ts'
import { type ChunkEntry, entriesOf, isReadable, MANIFEST_SPACE } from '../manifest.ts'

export type ChunkCatalogOptions = {
  readonly map: BlobMap
  readonly placement: ChunkPlacement
  /** Whether all blobs have their chunk references. */
  readonly isIndexed: () => boolean
}

/**
 * The chunks that this node must hold, by the partition that says so. That is the chunk's own, with
 * its references. Until all blobs have those it is the manifest's, which shows all chunks only to a
 * node that holds all partitions.
 */
export class ChunkCatalog {
  readonly #options: ChunkCatalogOptions

  constructor(options: ChunkCatalogOptions) {
    this.#options = options
  }

  get isIndexed(): boolean {
    return this.#options.isIndexed()
  }

  /** The space whose entries name the chunks. */
  get space(): string {
    return this.isIndexed ? REFERENCE_SPACE : MANIFEST_SPACE
  }

  /** The partitions for which `chunksIn` may yield anything. */
  partitions(): Promise<readonly PartitionId[]> {
    return this.#options.map.partitionsWith(this.space)
  }

  /** Without those that are in the object store. */
  async *chunksIn(partition: PartitionId): AsyncGenerator<ReferencedChunk> {
    for await (const chunk of this.referencesIn(partition)) if (isOnDisks(chunk)) yield chunk
  }

  /** All chunks, wherever they are kept. */
  async *referencesIn(partition: PartitionId): AsyncGenerator<ReferencedChunk> {
    const { map, placement } = this.#options
    if (!placement.follows(partition)) return
    const entries = map.entriesHere(this.space, partition)
    if (this.isIndexed) return yield* groupByChunk(entries)
    for await (const { value } of entries) {
      for (const entry of this.#ownChunksOf(value)) yield { entry, references: [] }
    }
  }

  /** The chunks of this node that an entry of `space` names. */
  chunksOf(stored: StoredEntry): readonly ChunkEntry[] {
    if (!this.isIndexed) return this.#ownChunksOf(stored.value)
    return isOffloadedValue(stored.value) ? [] : [decodeReference(stored).entry]
  }

  /** Pages in a newer format are left to newer nodes. */
  #ownChunksOf(page: Uint8Array): readonly ChunkEntry[] {
    const entries = isReadable(page) ? [...entriesOf(page)] : []
    return entries.filter(({ digest }) => this.#options.placement.follows(partitionOfChunk(digest)))
  }
}
