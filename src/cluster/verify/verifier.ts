import type { Digest, NodeId } from '../../base/ids.ts'
import type { Unavailable } from '../../base/port.ts'
import type { Result } from '../../base/result.ts'

/**
 * Verifies the stored data of all members, from any node. It is unavailable while any member runs a
 * release without verification.
 */
export interface Verifier {
  /** Makes every member read and repair all its data, unless it is already doing so. */
  start(): Promise<Result<readonly MemberCheck[], Unavailable>>
  /** Returns the latest check of every member. */
  progress(): Promise<Result<readonly MemberCheck[], Unavailable>>
  /**
   * Returns the data that is currently unreadable. `spaces` are searched for records that reference
   * the unreadable blobs. With `shouldRecount`, chunk copies are counted first, instead of using
   * the latest periodic count.
   */
  unreadable(
    spaces: readonly string[],
    shouldRecount: boolean,
  ): Promise<Result<Unreadable, Unavailable>>
}

/** A member's latest check. `check` is undefined if the member did not respond. */
export type MemberCheck = { readonly node: NodeId; readonly check: NodeCheck | undefined }

export const CHECK_STATES = ['none', 'records', 'chunks', 'repair', 'done'] as const

/** A node's latest check since its process started. */
export type NodeCheck = {
  /** `none` means that no check has run. `records`, `chunks` and `repair` are a check's phases. */
  readonly state: (typeof CHECK_STATES)[number]
  /** Number of records, chunks and bytes read so far. */
  readonly records: number
  readonly chunks: number
  readonly bytes: number
  /** Total size of the chunks that the node should have. */
  readonly chunkBytes: number
  readonly repairedRecords: number
  readonly repairedChunks: number
  /** Number of records that are still damaged, and of chunks that are still missing. */
  readonly damagedRecords: number
  readonly missingChunks: number
  /** Reasons why some of the node's data was not checked or not repaired. */
  readonly problems: readonly string[]
}

export type RecordKey = {
  readonly space: string
  readonly partitionKey: string
  readonly sortKey: string
}

/** A record whose value references a blob. */
export type BlobHolder = RecordKey & { readonly blob: Digest }

export type Unreadable = {
  /** Blobs with a chunk that no live member has, or with a damaged manifest. */
  readonly blobs: readonly Digest[]
  readonly holders: readonly BlobHolder[]
  /** Records for which the latest check found no good copy. */
  readonly records: readonly RecordKey[]
  /**
   * False if the lists may have omissions: a member did not respond in time or could not check all
   * its data, or a list is truncated.
   */
  readonly isComplete: boolean
}
