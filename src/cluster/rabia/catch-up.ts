import { hex } from '../../base/bytes.ts'
import { sha256 } from '../../base/hash.ts'
import type { NodeId } from '../../base/ids.ts'
import type { SnapshotChunk, SnapshotFetch, SnapshotOffer } from './message.ts'
import type { SlotNumber } from './slot-number.ts'

/**
 * Fetches a snapshot from another node, one chunk at a time. Equal snapshots have equal bytes, so
 * the fetch can resume from a different node if the sender stops responding.
 */
export class CatchUp {
  #transfer: Transfer | undefined

  /** Whether a snapshot is being fetched, and its sender is still responding. */
  get isInProgress(): boolean {
    return this.#transfer !== undefined && this.#transfer.idleTicks < STALLED_TICKS
  }

  /** Handles an offer. If it is accepted, returns the request to send to the offering node. */
  consider(from: NodeId, offer: SnapshotOffer): SnapshotFetch | undefined {
    if (offer.sizeBytes === 0 || offer.sizeBytes > SNAPSHOT_BYTES_MAX) return undefined
    const current = this.#transfer
    if (current && !acceptsOffer(current, from, offer)) return undefined
    this.#transfer =
      current?.offer.sha256 === offer.sha256
        ? { ...current, from, idleTicks: 0 }
        : { from, offer, bytes: new Uint8Array(offer.sizeBytes), filled: 0, idleTicks: 0 }
    return requestOf(this.#transfer)
  }

  /**
   * Adds a chunk. Returns the next request, the complete snapshot, `damaged` if the checksum does
   * not match, or `stray` if the chunk was not expected.
   */
  add(chunk: SnapshotChunk): ChunkOutcome {
    const transfer = this.#transfer
    if (chunk.sha256 !== transfer?.offer.sha256 || chunk.offset !== transfer.filled) {
      return { kind: 'stray' }
    }
    const filled = transfer.filled + chunk.bytes.length
    if (chunk.bytes.length === 0 || filled > transfer.bytes.length) return { kind: 'stray' }
    transfer.bytes.set(chunk.bytes, transfer.filled)
    transfer.filled = filled
    transfer.idleTicks = 0
    if (filled < transfer.bytes.length) {
      return { kind: 'more', from: transfer.from, request: requestOf(transfer) }
    }
    this.#transfer = undefined
    const { from, bytes, offer } = transfer
    if (hex(sha256(bytes)) !== offer.sha256) return { kind: 'damaged', from }
    return { kind: 'complete', bytes }
  }

  /**
   * Advances the timers, and returns a request to resend if a retry is due. All slots before `slot`
   * are applied.
   */
  tick(slot: SlotNumber): { readonly from: NodeId; readonly request: SnapshotFetch } | undefined {
    const transfer = this.#transfer
    if (!transfer) return undefined
    const isObsolete = transfer.offer.slot < slot
    if (isObsolete) {
      this.#transfer = undefined
      return undefined
    }
    transfer.idleTicks++
    if (!this.isInProgress || transfer.idleTicks % RETRY_TICKS !== 0) return undefined
    return { from: transfer.from, request: requestOf(transfer) }
  }
}

export type ChunkOutcome =
  | { readonly kind: 'stray' }
  | { readonly kind: 'more'; readonly from: NodeId; readonly request: SnapshotFetch }
  | { readonly kind: 'damaged'; readonly from: NodeId }
  | { readonly kind: 'complete'; readonly bytes: Uint8Array }

type Transfer = {
  readonly from: NodeId
  readonly offer: SnapshotOffer
  readonly bytes: Uint8Array
  /** Number of bytes received so far. */
  filled: number
  idleTicks: number
}

/** Retry interval of 0.2 seconds for a lost chunk. A chunk normally takes milliseconds. */
const RETRY_TICKS = 10

/**
 * One second of silence, after which an offer from another node is accepted. An offer from the same
 * node is accepted after twice this time, or immediately if its snapshot is newer.
 */
const STALLED_TICKS = 50

/** Roughly the maximum string length, and hundreds of times the usual control state size. */
const SNAPSHOT_BYTES_MAX = 512 * 1_024 * 1_024

/** Reports whether the offer `next` from `sender` may replace or resume the current transfer. */
function acceptsOffer(
  { from, offer, idleTicks }: Transfer,
  sender: NodeId,
  next: SnapshotOffer,
): boolean {
  // A sender that offers a newer snapshot has discarded the snapshot that is being fetched.
  if (sender === from) return idleTicks >= 2 * STALLED_TICKS || next.slot > offer.slot
  return idleTicks >= STALLED_TICKS
}

function requestOf({ offer, filled }: Transfer): SnapshotFetch {
  const { slot, sha256 } = offer
  return { kind: 'snapshot-fetch', slot, sha256, offset: filled }
}
