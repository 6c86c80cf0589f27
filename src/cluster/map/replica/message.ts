/**
 * The messages between the replicas of one partition. Every message carries the epoch of the asking
 * primary; an answer repeats it.
 */
import type { Version } from '../../../base/port.ts'
import type { EngineEntry } from '../../../storage/index.ts'
import type { Run } from './log.ts'
import type { RangeDifferences, RangeHashes } from './range-hash.ts'
import type { WriteRecord } from './record.ts'

export type ReplicaMessage =
  | Append
  | Appended
  | Seal
  | Sealed
  | Confirm
  | Confirmed
  | FetchRequest
  | Page
  | Fenced

/**
 * From the primary: `history` describes its sequence including the last write, which is committed
 * up to `committed` as soon as the receiver has that much. Without `write` it asks how far the
 * replica has come.
 */
export type Append = {
  readonly kind: 'append'
  readonly epoch: number
  readonly history: readonly Run[]
  readonly committed: Version
  readonly write: AppendedWrite | undefined
}

/** One write, to be made durable only right after the write `previous`. */
export type AppendedWrite = {
  readonly previous: Version
  /** As `record.ts` encodes `written`. */
  readonly record: Uint8Array
  readonly written: WriteRecord
  readonly entries: readonly EngineEntry[]
}

/** The replica has durably every write of that primary's sequence up to `version`. */
export type Appended = {
  readonly kind: 'appended'
  readonly epoch: number
  readonly version: Version
}

/**
 * From a primary that takes over: asks the replica to accept nothing more of earlier epochs, and
 * for its history.
 */
export type Seal = { readonly kind: 'seal'; readonly epoch: number }

/** The replica has promised durably to accept nothing of earlier epochs. */
export type Sealed = {
  readonly kind: 'sealed'
  readonly epoch: number
  /** Undefined when the replica is incomplete, so that no other can fetch from it. */
  readonly history: readonly Run[] | undefined
  /**
   * Every history that ends here or later has everything that this replica ever acknowledged.
   * Undefined when unknown, because its disk may have been lost.
   */
  readonly had: Version | undefined
}

/** From the primary, for a read: asks whether a later epoch has been promised. */
export type Confirm = { readonly kind: 'confirm'; readonly epoch: number; readonly turn: number }

/** No later epoch has been promised. */
export type Confirmed = {
  readonly kind: 'confirmed'
  readonly epoch: number
  readonly turn: number
}

/**
 * The request of a replica that lacks writes. `since` is the last version that both have, and
 * `keys` are the engine keys of entries that the asker wrote after it: it needs the receiver's
 * state of them. Without `since` it has nothing and asks for every entry.
 */
export type Pull = {
  readonly kind: 'pull'
  readonly epoch: number
  readonly turn: number
  readonly since: Version | undefined
  readonly keys: readonly Uint8Array[]
  /**
   * The first record of the asker's window; it is sent those before it that the sender still has.
   */
  readonly oldest: number
  /** While a scan is under way, the last key of the page before; else undefined. */
  readonly after: Uint8Array | undefined
}

/** From a replica that resyncs: asks in which of these ranges the receiver has other entries. */
export type Compare = {
  readonly kind: 'compare'
  readonly epoch: number
  readonly turn: number
  readonly hashes: RangeHashes
}

export type FetchRequest = Pull | Compare

export type Page = RecordPage | EntryPage | DifferencePage

/** The answer to `compare`. What was compared is no newer than `at`. */
export type DifferencePage = {
  readonly kind: 'differences'
  readonly epoch: number
  readonly turn: number
  readonly at: Version
  readonly differences: RangeDifferences
}

/**
 * Records from `since` on and the entries that they wrote, as they are now: some may be newer than
 * the last record. An entry without a value was never written, or has been purged.
 */
export type RecordPage = {
  readonly kind: 'records'
  readonly epoch: number
  readonly turn: number
  readonly older: readonly Uint8Array[]
  readonly newer: readonly Uint8Array[]
  readonly entries: readonly { readonly key: Uint8Array; readonly value: Uint8Array | undefined }[]
  /** The last purge after these records, if any: the absence of a key may be as new as that. */
  readonly purged?: Version | undefined
}

/** Entries in the order of their keys. `at` had been reached when this page was read. */
export type EntryPage = {
  readonly kind: 'entries'
  readonly epoch: number
  readonly turn: number
  readonly at: Version
  readonly entries: readonly EngineEntry[]
  /** The `after` of the next pull; undefined when this was the last page. */
  readonly next: Uint8Array | undefined
}

/** A later epoch has been promised: a primary that gets this for its epoch has lost the role. */
export type Fenced = { readonly kind: 'fenced'; readonly epoch: number; readonly by: number }

/** Whether its content has to be made durable. */
export function isForDisk(message: ReplicaMessage): boolean {
  const { kind } = message
  return kind === 'append' ? message.write !== undefined : kind === 'records' || kind === 'entries'
}
