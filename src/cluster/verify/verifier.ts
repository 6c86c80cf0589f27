import type { Digest, NodeId } from '../../base/ids.ts'
import type { Unavailable } from '../../base/port.ts'
import type { Result } from '../../base/result.ts'

/**
 * Checks the stored data of all members, from any node. Refused while one runs an older release.
 */
export interface Verifier {
  /** Has every member read and repair all its data, unless it is doing so already. */
  start(): Promise<Result<readonly MemberCheck[], Unavailable>>
  /** The latest check of every member. */
  progress(): Promise<Result<readonly MemberCheck[], Unavailable>>
  /**
   * What cannot be read now. `spaces` are searched for records that name the unreadable blobs.
   * `isRecounted`: count the copies first, instead of using the numbers of the last seconds.
   */
  unreadable(
    spaces: readonly string[],
    isRecounted: boolean,
  ): Promise<Result<Unreadable, Unavailable>>
}

/** `check` is undefined if the member does not answer. */
export type MemberCheck = { readonly node: NodeId; readonly check: NodeCheck | undefined }

export const CHECK_STATES = ['none', 'records', 'chunks', 'repair', 'done'] as const

/** One node's latest check since its start. */
export type NodeCheck = {
  /** `none`: there was none. The next three are its phases. */
  readonly state: (typeof CHECK_STATES)[number]
  /** What it has read so far. */
  readonly records: number
  readonly chunks: number
  readonly bytes: number
  /** The size of all chunks that it should have. */
  readonly chunkBytes: number
  readonly repairedRecords: number
  readonly repairedChunks: number
  /** What is still damaged or missing on it. */
  readonly damagedRecords: number
  readonly missingChunks: number
  /** Why some of its data was not checked. */
  readonly problems: readonly string[]
}

export type RecordKey = {
  readonly space: string
  readonly partitionKey: string
  readonly sortKey: string
}

/** A record whose value names a blob. */
export type BlobHolder = RecordKey & { readonly blob: Digest }

export type Unreadable = {
  /** Blobs with a chunk that no member that is up has. */
  readonly blobs: readonly Digest[]
  readonly holders: readonly BlobHolder[]
  /** Records of which the latest check found no good copy. */
  readonly records: readonly RecordKey[]
  /** False if a member did not answer in time, or there are more than are listed. */
  readonly isComplete: boolean
}
