/**
 * The messages between the replicas of one partition. Every request carries the primary's epoch,
 * and its response repeats that epoch. `turn` is a request number that pairs a response with its
 * request.
 */
import type { Version } from '../../../base/port.ts'
import type { EngineEntry } from '../../../storage/index.ts'
import type { Run } from './log.ts'
import type { RangeDifferences, RangeHashes } from './range-hash.ts'
import type { WriteRecord } from './record.ts'

export type ReplicaMessage =
  Append | Appended | Seal | Sealed | Confirm | Confirmed | FetchRequest | Page | Fenced

/**
 * A primary's request to append a write. `history` describes the primary's log, including this
 * write. The log is committed up to `committed` as soon as the receiver has that version. Without
 * `write`, the message only queries the replica's progress.
 */
export type Append = {
  readonly kind: 'append'
  readonly epoch: number
  readonly history: readonly Run[]
  readonly committed: Version
  readonly write: AppendedWrite | undefined
}

/** A write that may be stored only directly after the write `previous`. */
export type AppendedWrite = {
  readonly previous: Version
  /** The encoding of `written`, as defined in `record.ts`. */
  readonly record: Uint8Array
  readonly written: WriteRecord
  readonly entries: readonly EngineEntry[]
}

/** Acknowledges that the replica has durably stored the primary's log up to `version`. */
export type Appended = {
  readonly kind: 'appended'
  readonly epoch: number
  readonly version: Version
}

/** A new primary's request that the replica reject earlier epochs and report its history. */
export type Seal = { readonly kind: 'seal'; readonly epoch: number }

/** The response to `Seal`: the replica has durably promised to reject earlier epochs. */
export type Sealed = {
  readonly kind: 'sealed'
  readonly epoch: number
  /** Undefined if the replica is incomplete, in which case no other replica can fetch from it. */
  readonly history: readonly Run[] | undefined
  /**
   * A version such that any history that reaches it has every write that this replica ever
   * acknowledged. Undefined if unknown, because the replica's disk may have been lost.
   */
  readonly completeUpTo: Version | undefined
}

/** A primary's check before it completes a read: has the replica promised a later epoch? */
export type Confirm = { readonly kind: 'confirm'; readonly epoch: number; readonly turn: number }

/** The response to `Confirm`: the replica has not promised a later epoch. */
export type Confirmed = {
  readonly kind: 'confirmed'
  readonly epoch: number
  readonly turn: number
}

/**
 * A replica's request for missing writes. `since` is the last version that both replicas have.
 * `keys` are the engine keys that the requester wrote after that version, and for which it needs
 * the receiver's values. Without `since`, it requests all entries.
 */
export type Pull = {
  readonly kind: 'pull'
  readonly epoch: number
  readonly turn: number
  readonly since: Version | undefined
  readonly keys: readonly Uint8Array[]
  /**
   * The seq of the requester's oldest record. The response includes any older records that the
   * source still has.
   */
  readonly oldest: number
  /** During a scan of all entries, the last key of the previous page; otherwise undefined. */
  readonly after: Uint8Array | undefined
}

/** A resyncing replica's request for the ranges in which the receiver's entries differ. */
export type Compare = {
  readonly kind: 'compare'
  readonly epoch: number
  readonly turn: number
  readonly hashes: RangeHashes
}

export type FetchRequest = Pull | Compare

export type Page = RecordPage | EntryPage | DifferencePage

/** The response to `Compare`. The compared entries are no newer than `at`. */
export type DifferencePage = {
  readonly kind: 'differences'
  readonly epoch: number
  readonly turn: number
  readonly at: Version
  readonly differences: RangeDifferences
}

/**
 * Records, and the current state of entries. `newer` are the records after the pull's `since`, and
 * `older` are those before the requester's oldest record. `entries` has the pull's keys and the
 * keys that `newer` wrote. Some entries may be newer than the last record. An entry without a value
 * was never written, or has been purged.
 */
export type RecordPage = {
  readonly kind: 'records'
  readonly epoch: number
  readonly turn: number
  readonly older: readonly Uint8Array[]
  readonly newer: readonly Uint8Array[]
  readonly entries: readonly { readonly key: Uint8Array; readonly value: Uint8Array | undefined }[]
  /** The last purge after these records, if any. A key may be absent because of that purge. */
  readonly purged?: Version | undefined
}

/** A page of entries in key order. The source had reached `at` when it read the page. */
export type EntryPage = {
  readonly kind: 'entries'
  readonly epoch: number
  readonly turn: number
  readonly at: Version
  readonly entries: readonly EngineEntry[]
  /** The `after` of the next pull; undefined on the last page. */
  readonly next: Uint8Array | undefined
}

/**
 * Rejection of a request because the later epoch `by` has been promised. A primary that receives
 * this for its own epoch steps down.
 */
export type Fenced = { readonly kind: 'fenced'; readonly epoch: number; readonly by: number }

/** Reports whether the message carries data that the receiver has to store. */
export function isForDisk(message: ReplicaMessage): boolean {
  const { kind } = message
  if (kind === 'append') return message.write !== undefined
  return kind === 'records' || kind === 'entries'
}

export function isFetchRequest(message: ReplicaMessage): message is FetchRequest {
  return message.kind === 'pull' || message.kind === 'compare'
}

export function isPage(message: ReplicaMessage): message is Page {
  const { kind } = message
  return kind === 'records' || kind === 'entries' || kind === 'differences'
}
