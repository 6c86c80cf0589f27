import { hex } from '../../base/bytes.ts'
import { sha256 } from '../../base/hash.ts'
import type { NodeId } from '../../base/ids.ts'
import {
  CHUNK_BYTES_MAX,
  type SnapshotChunk,
  type SnapshotFetch,
  type SnapshotOffer,
} from './message.ts'
import { slowTransferTicks } from './retransmission-timer.ts'
import type { SlotNumber } from './slot-number.ts'

/**
 * Fetches a snapshot from another node, one chunk at a time. Equal snapshots have equal bytes, so
 * the fetch can resume from a different node if the sender stops responding. A chunk is requested
 * again only after a reconnect, or when the fetch has stalled and a new offer resumes it.
 */
export class CatchUp {
  #transfer: Transfer | undefined

  /** Whether a snapshot is being fetched, and its sender is still responding. */
  get isInProgress(): boolean {
    return this.#transfer !== undefined && this.#transfer.idleTicks < patienceTicks(this.#transfer)
  }

  /** Handles an offer. If it is accepted, returns the request to send to the offering node. */
  consider(from: NodeId, offer: SnapshotOffer): SnapshotFetch | undefined {
    if (offer.sizeBytes === 0 || offer.sizeBytes > SNAPSHOT_BYTES_MAX) return undefined
    const current = this.#transfer
    if (current && !acceptsOffer(current, from, offer)) return undefined
    const slowness = current ? Math.min(2 * current.slowness, SLOWNESS_MAX) : 1
    const { bytes, filled } =
      current?.offer.sha256 === offer.sha256
        ? current
        : { bytes: new Uint8Array(offer.sizeBytes), filled: 0 }
    this.#transfer = { from, offer, bytes, filled, slowness, idleTicks: 0 }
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

  /** Returns the unanswered request, if it went to `peer`. */
  pendingRequestTo(peer: NodeId): SnapshotFetch | undefined {
    return this.#transfer?.from === peer ? requestOf(this.#transfer) : undefined
  }

  /** Advances the timer. All slots before `slot` are applied. */
  tick(slot: SlotNumber): void {
    if (!this.#transfer) return
    const isObsolete = this.#transfer.offer.slot < slot
    if (isObsolete) this.#transfer = undefined
    else this.#transfer.idleTicks++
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
  /** Factor on the time that a chunk may take. It doubles with each stall. */
  readonly slowness: number
}

/** Time for a chunk's round trip, 0.2 seconds, apart from the transfer of its bytes. */
const ROUND_TRIP_TICKS = 10

/** Limit of `Transfer.slowness`. A chunk may then take 20 seconds, as at 100 kbit/s. */
const SLOWNESS_MAX = 8

/** Roughly the maximum string length, and hundreds of times the usual control state size. */
const SNAPSHOT_BYTES_MAX = 512 * 1_024 * 1_024

/** Returns the ticks of silence after which the requested chunk counts as lost. */
function patienceTicks({ bytes, filled, slowness }: Transfer): number {
  const chunkBytes = Math.min(bytes.length - filled, CHUNK_BYTES_MAX)
  return ROUND_TRIP_TICKS + slowness * slowTransferTicks(chunkBytes)
}

/** Reports whether the offer `next` from `sender` may replace or resume the current transfer. */
function acceptsOffer(transfer: Transfer, sender: NodeId, next: SnapshotOffer): boolean {
  const overdueTicks = transfer.idleTicks - patienceTicks(transfer)
  if (sender !== transfer.from) return overdueTicks >= 0
  // A sender that offers a newer snapshot has discarded the snapshot that is being fetched.
  return overdueTicks >= OTHERS_FIRST_TICKS || next.slot > transfer.offer.slot
}

/** One second, in which only other nodes may take over from a sender that has stalled. */
const OTHERS_FIRST_TICKS = 50

function requestOf({ offer, filled }: Transfer): SnapshotFetch {
  const { slot, sha256 } = offer
  return { kind: 'snapshot-fetch', slot, sha256, offset: filled }
}
