/**
 * The server interfaces for backup and restore. They are implemented inside a node, and over HTTP
 * for the command line. A method that fails rejects with an AetherError that says what to do.
 */
import type { BlobReference, Digest } from '../base/ids.ts'
import type { ControlRecord, Group } from './contents.ts'

export interface BackupSource {
  /**
   * Makes the nodes copy their data directories and persistent caches into the stores that a backup
   * reads. Call it with the same `run` until it is done.
   */
  copyData(run: string): Promise<DataCopyProgress>
  /** Starts a backup. Blob deletion is paused until the returned lease is released or expires. */
  begin(): Promise<BackupStart>
  /**
   * Extends the lease by a few minutes. Returns false if the lease has expired, in which case blobs
   * may have been deleted.
   */
  renew(lease: string): Promise<boolean>
  /**
   * Releases the lease. `createdMs` is set only if the backup succeeded and found no damaged data
   * on the server.
   */
  end(lease: string, createdMs: number | undefined): Promise<void>
  control(): Promise<readonly ControlRecord[]>
  /** Returns the current cursor of each partition, or an empty string for an empty partition. */
  cursors(): Promise<readonly string[]>
  /**
   * Returns a page, or undefined if the server cannot resume at `after`. The caller must then read
   * the section from the start.
   */
  page(query: PageQuery): Promise<SourcePage | undefined>
  /** Fills `into` with a blob's bytes from offset `start`. Returns false if they are unreadable. */
  readBlob(digest: Digest, start: number, into: Uint8Array): Promise<boolean>
}

export type DataCopyProgress = {
  readonly isDone: boolean
  /** What could not be copied. */
  readonly excluded?: readonly string[] | undefined
}

export type BackupStart = {
  readonly lease: string
  readonly origin: string
  readonly aetherVersion: string
  /** Cluster time. It becomes the backup's `createdMs`, from which the backup's id is derived. */
  readonly nowMs?: number | undefined
  /** Partitions that must be read last, because entries move into them from other partitions. */
  readonly lastPartitions?: readonly number[] | undefined
}

export type PageQuery = {
  readonly group: Group
  readonly partition: number
  /**
   * The section's cursor in the previous backup. If it is set, the server may send only the changes
   * since then.
   */
  readonly since?: string | undefined
  /** The `next` of the previous page. */
  readonly after?: string | undefined
  /**
   * Allows an update to contain deletions. Without it, any deletion makes the server send all
   * entries.
   */
  readonly deletions?: 'list' | undefined
}

export type SourcePage = {
  readonly cursor: string
  /** True if the page holds the changes after `since`, instead of starting a full listing. */
  readonly isUpdate: boolean
  readonly next?: string | undefined
  readonly bytes: Uint8Array
  /** File paths and other records that are missing from the page because they are damaged. */
  readonly unreadableRecords?: readonly string[] | undefined
  readonly unreadableBlobs?: readonly Digest[] | undefined
}

/**
 * A server that is being restored. Every call may be retried. All calls except `begin` are rejected
 * unless the restore of `backup` has begun.
 */
export interface RestoreTarget {
  /**
   * Starts or resumes a restore. Rejects unless the server is empty, or has an unfinished restore
   * of this backup.
   */
  begin(backup: string): Promise<void>
  /** Adds the references to the blobs that exist, and returns the digests of the missing blobs. */
  retainBlobs(backup: string, blobs: readonly ReferencedBlob[]): Promise<readonly Digest[]>
  putBlob(backup: string, blob: BlobUpload): Promise<void>
  /** Writes the entries of a page, in version order within each partition key. */
  putEntries(backup: string, page: Uint8Array): Promise<void>
  /** Writes the control state and completes the restore. */
  finish(backup: string, control: readonly ControlRecord[]): Promise<RestoreEnd>
}

export type ReferencedBlob = {
  readonly digest: Digest
  readonly references: readonly BlobReference[]
}

export type BlobUpload = {
  readonly digest: Digest
  readonly reference: BlobReference
  readonly sizeBytes: number
  /** Opens the blob's content. Called once for each upload attempt. */
  open(): AsyncIterable<Uint8Array>
}

export type RestoreEnd = {
  /** Existing tokens that were renamed because a restored token has their name. They stay valid. */
  readonly renamedTokens: readonly { readonly from: string; readonly to: string }[]
  readonly isSchedulePaused?: boolean | undefined
  /** Whether applications and webhooks wait for a take-over. */
  readonly isHeld?: boolean | undefined
}

/** Reports the progress of a step. `totalBytes` is undefined while the total is unknown. */
export type OnProgress = (step: string, doneBytes: number, totalBytes?: number) => void
