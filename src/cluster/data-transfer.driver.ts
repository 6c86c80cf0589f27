import type { BlobReference, Digest } from '../base/ids.ts'
import type { BlobTransfer } from './blob/blob-store.driver.ts'
import { type DeletionPause, PAUSE_SPACE } from './blob/deletion-pause.driver.ts'
import {
  decodeReferences,
  isGenerationKey,
  MANIFEST_SPACE,
  piecesOf,
  REFERENCE_SPACE,
  REFERENCES_KEY,
} from './blob/index.ts'
import type { MapEntry } from './map/index.ts'
import { PARTITIONS_MAX } from './map/index.ts'
import type { MapTransfer } from './map/map-transfer.driver.ts'
import type { NodeBlobs } from './node-blobs.driver.ts'

/** Bulk access to the map and the blobs, for backups. */
export type DataTransfer = {
  /** Number of partitions. They are numbered from 0. */
  readonly partitionCount: number
  readonly map: MapTransfer
  readonly blobs: BlobTransfer
  readonly pause: DeletionPause
  /** The map space whose entries `describeBlob` decodes. */
  readonly manifestSpace: string
  /** The map spaces that hold the cluster's internal state. They are never copied as entries. */
  readonly internalSpaces: readonly string[]
  /**
   * Decodes an entry of `manifestSpace` into the blob's chunks or references. Returns undefined for
   * an entry that lists neither.
   */
  describeBlob(entry: MapEntry): BlobDescription | undefined
  /** Reports whether the `manifestSpace` entry with this sort key lists chunks. */
  listsChunks(sortKey: string): boolean
}

/**
 * A blob's chunks or references. Each chunk is a SHA-256 and a size. A chunk list that spans
 * several entries continues in sort key order.
 */
export type BlobDescription =
  | { readonly chunks: readonly (readonly [Digest, number])[] }
  | { readonly references: readonly BlobReference[] }

export function dataTransferOf(map: MapTransfer, { store, pause }: NodeBlobs): DataTransfer {
  return {
    partitionCount: PARTITIONS_MAX,
    map,
    blobs: store,
    pause,
    manifestSpace: MANIFEST_SPACE,
    internalSpaces: [MANIFEST_SPACE, PAUSE_SPACE, REFERENCE_SPACE],
    describeBlob,
    listsChunks: (sortKey) => !isGenerationKey(sortKey) && sortKey !== REFERENCES_KEY,
  }
}

function describeBlob({ partitionKey, sortKey, value }: MapEntry): BlobDescription | undefined {
  if (isGenerationKey(sortKey)) return undefined
  if (sortKey === REFERENCES_KEY) return { references: decodeReferences(value) }
  return { chunks: piecesOf(partitionKey as Digest, value) }
}
