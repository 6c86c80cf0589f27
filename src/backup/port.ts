/**
 * A server as backups and restores see it: inside a node, or over HTTP from the command line.
 * Every method rejects with an AetherError that says what to do.
 */
import type { BlobReference, Digest } from '../base/ids.ts'
import type { ControlRecord, Group } from './contents.ts'

export interface BackupSource {
  /** Pauses the deletion of blobs until the lease ends. */
  begin(): Promise<BackupStart>
  /** Extends the lease by some minutes. False when it has expired: blobs may have been deleted. */
  renew(lease: string): Promise<boolean>
  /** `createdMs` is given when the backup was completed. */
  end(lease: string, createdMs: number | undefined): Promise<void>
  control(): Promise<readonly ControlRecord[]>
  /** The current cursor of each partition; the empty text for those without entries. */
  cursors(): Promise<readonly string[]>
  /** Undefined when the server cannot continue at `after`: read the section from its start. */
  page(query: PageQuery): Promise<SourcePage | undefined>
  /** Fills `into` with bytes of a blob from `start` on. False when they are damaged or gone. */
  readBlob(digest: Digest, start: number, into: Uint8Array): Promise<boolean>
}

export type BackupStart = {
  readonly lease: string
  readonly origin: string
  readonly aetherVersion: string
  /**
   * The cluster's time, which dates the backup and so decides which ones are pruned. Absent from
   * servers up to 0.3.0.
   */
  readonly nowMs?: number | undefined
  /** As in `Contents`. */
  readonly excluded?: readonly string[] | undefined
  /**
   * The partitions whose records are read after all other records, because entries move into them
   * from other partitions. Absent from servers up to 0.5.0.
   */
  readonly lastPartitions?: readonly number[] | undefined
}

export type PageQuery = {
  readonly group: Group
  readonly partition: number
  /** The cursor in the previous backup, if the changes since then would do. */
  readonly since?: string | undefined
  /** The `next` of the previous page. */
  readonly after?: string | undefined
  /** An update may contain deletions. Without this, a deletion makes the server send all entries. */
  readonly deletions?: 'list' | undefined
}

export type SourcePage = {
  readonly cursor: string
  /** The page has the changes after `since`, and is not the beginning of all entries. */
  readonly isUpdate: boolean
  readonly hasDeletions?: boolean | undefined
  readonly next?: string | undefined
  readonly bytes: Uint8Array
  /** What the page lacks, since it is damaged on the server: paths of files, or other records. */
  readonly unreadableRecords?: readonly string[] | undefined
  readonly unreadableBlobs?: readonly Digest[] | undefined
}

/** Every call may be repeated. All but `begin` are refused unless that restore has begun. */
export interface RestoreTarget {
  /** Refused unless the server is empty, or has the unfinished restore of this backup. */
  begin(backup: string): Promise<void>
  /** Adds the references to those blobs that exist, and resolves with the digests of the others. */
  retainBlobs(backup: string, blobs: readonly ReferencedBlob[]): Promise<readonly Digest[]>
  putBlob(backup: string, blob: BlobUpload): Promise<void>
  /** Writes the entries of a page, those of each partition key in the order of their versions. */
  putEntries(backup: string, page: Uint8Array): Promise<void>
  /** Writes the control state and ends the restore. */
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
  /** Called once for each attempt. */
  open(): AsyncIterable<Uint8Array>
}

export type RestoreEnd = {
  /** Tokens of the server that had the name of a restored one. They stay valid. */
  readonly renamedTokens: readonly { readonly from: string; readonly to: string }[]
}

/** Reports how far a step is. `totalBytes` is undefined while unknown. */
export type OnProgress = (step: string, doneBytes: number, totalBytes?: number) => void
