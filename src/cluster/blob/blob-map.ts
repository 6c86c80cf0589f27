import type { PartitionId } from '../../base/ids.ts'
import type { MapSpace } from '../../base/port.ts'
import type { Result } from '../../base/result.ts'
import type { ExportPage, ExportQuery, StoredEntry } from '../map/index.ts'

/**
 * The subset of `ReplicatedMap` that the blob code needs, which is more than the map port offers.
 */
export type BlobMap = {
  space(name: string): MapSpace
  entriesHere(space: string, partition: PartitionId): AsyncIterable<StoredEntry>
  partitionsWith(space: string): Promise<readonly PartitionId[]>
  readonly transfer: {
    page(
      partition: PartitionId,
      query: ExportQuery,
    ): Promise<Result<ExportPage | undefined, unknown>>
  }
}
