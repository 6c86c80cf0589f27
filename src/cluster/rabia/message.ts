import type { Ballot } from './ballot.ts'
import type { Batch } from './batch.ts'
import type { SlotNumber } from './slot-number.ts'

/** A message between nodes. Any message may be lost, delayed, duplicated or reordered. */
export type Message =
  | Ballots
  | Decided
  /** A batch to queue. */
  | { readonly kind: 'forward'; readonly batch: Batch }
  /**
   * A request for decisions. The sender has applied all slots before `slot`. Slot 0 means that it
   * does not have the genesis state yet.
   */
  | { readonly kind: 'fetch'; readonly slot: SlotNumber }
  | SnapshotOffer
  | SnapshotFetch
  | SnapshotChunk
  /** A query for the highest slot that the receiver has joined, and the response to it (R14). */
  | { readonly kind: 'mark-query'; readonly round: string }
  | { readonly kind: 'mark'; readonly round: string; readonly slot: SlotNumber }
  /**
   * A query for the last ballot that the receiver got from the sender. `boot` identifies the
   * sender's new process.
   */
  | { readonly kind: 'recall'; readonly boot: string }
  | Witness

/**
 * The sender's ballots for one slot: either one new ballot, or all its ballots if `repeats` is set
 * (R4). `batch` is the body of the proposal among them, if the sender has included it (R2).
 */
export type Ballots = {
  readonly kind: 'ballots'
  readonly epoch: number
  readonly slot: SlotNumber
  readonly ballots: readonly Ballot[]
  readonly batch: Batch | undefined
  readonly repeats: boolean
}

/**
 * Consecutive decisions starting at slot `first` (R5). Each is a batch, or null for a forfeited
 * slot. The sender has decided all slots before `end`.
 */
export type Decided = {
  readonly kind: 'decided'
  readonly first: SlotNumber
  readonly decisions: readonly (Batch | null)[]
  readonly end: SlotNumber
}

/**
 * An offer of the sender's durable snapshot of `slot`, sent when the requested decisions have been
 * dropped. `sha256` is the lowercase hex digest of the snapshot's bytes, and is the same on all
 * nodes with that snapshot.
 */
export type SnapshotOffer = {
  readonly kind: 'offer'
  readonly slot: SlotNumber
  readonly sizeBytes: number
  readonly sha256: string
}

/**
 * A request for the bytes of an offered snapshot, starting at `offset`. The response is a chunk or
 * a new offer.
 */
export type SnapshotFetch = {
  readonly kind: 'snapshot-fetch'
  readonly slot: SlotNumber
  readonly sha256: string
  readonly offset: number
}

/** Up to `CHUNK_BYTES_MAX` bytes of a snapshot. The receiver may keep the array. */
export type SnapshotChunk = {
  readonly kind: 'snapshot-chunk'
  readonly slot: SlotNumber
  readonly sha256: string
  readonly offset: number
  readonly bytes: Uint8Array
}

/**
 * The response to `recall`: the last ballot that the sender received from the node that started as
 * `boot`, and the ballot's slot. If it received none, `slot` is 0 and `ballot` is undefined.
 */
export type Witness = {
  readonly kind: 'witness'
  readonly boot: string
  readonly slot: SlotNumber
  readonly ballot: Ballot | undefined
}

/** Snapshot chunk size. On a gigabit link, a chunk delays the ballots behind it by about 2 ms. */
export const CHUNK_BYTES_MAX = 256 * 1_024
