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

/** Map and blobs as a whole, for backups. Only once all members know the feature `backup`. */
export type DataTransfer = {
  /** Partitions are numbered from 0. */
  readonly partitionCount: number
  readonly map: MapTransfer
  readonly blobs: BlobTransfer
  readonly pause: DeletionPause
  /** The space whose entries `describeBlob` understands. */
  readonly manifestSpace: string
  /** The spaces in which the cluster keeps its own state. They are never copied as entries. */
  readonly internalSpaces: readonly string[]
  /** What an entry of `manifestSpace` says about the blob of its partition key, if anything. */
  describeBlob(entry: MapEntry): BlobDescription | undefined
  /** Whether the entry of `manifestSpace` with this sort key lists chunks. */
  listsChunks(sortKey: string): boolean
}

/** `chunks` are SHA-256 and size; those of several entries follow in the order of the sort keys. */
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
