import { assert } from '../../base/assert.ts'
import { hex } from '../../base/bytes.ts'
import { sha256 } from '../../base/hash.ts'
import type { Effect } from './effect.ts'
import {
  CHUNK_BYTES_MAX,
  type SnapshotChunk,
  type SnapshotFetch,
  type SnapshotOffer,
} from './message.ts'
import type { SlotNumber } from './slot-number.ts'
import type { Snapshot } from './snapshot.ts'

/**
 * Keeps the node's durable snapshot in memory to serve it to other nodes, and tracks the next
 * snapshot while it is being saved.
 */
export class SnapshotArchive {
  #durable: Snapshot | undefined
  /** SHA-256 of the durable snapshot, computed lazily. */
  #sha256: string | undefined
  #saving: Snapshot | undefined
  /** Ticks until a save that failed for lack of disk space is retried. */
  #retryTicks = 0
  /** Remaining ticks for which the durable snapshot counts as being fetched by another node. */
  #fetchTicks = 0

  /** The slot of the durable snapshot, or undefined if there is no snapshot. */
  get slot(): SlotNumber | undefined {
    return this.#durable?.slot
  }

  /** Whether no save is in progress or waiting for its retry. */
  get isIdle(): boolean {
    return this.#saving === undefined
  }

  /** Whether another node is fetching the durable snapshot. */
  get isBeingFetched(): boolean {
    return this.#fetchTicks > 0
  }

  /** Records `snapshot` as the durable snapshot. */
  setDurable(snapshot: Snapshot): void {
    this.#durable = snapshot
    this.#sha256 = undefined
  }

  /** Starts a save, and returns the effect that writes the snapshot to disk. */
  save(snapshot: Snapshot): Effect {
    assert(this.isIdle, 'another snapshot is already being saved')
    this.#saving = snapshot
    return { kind: 'save', snapshot }
  }

  /** Completes the save for `slot` and returns its snapshot. Undefined if there is no such save. */
  saved(slot: SlotNumber): Snapshot | undefined {
    const snapshot = this.#saving
    if (snapshot?.slot !== slot) return undefined
    this.#saving = undefined
    this.setDurable(snapshot)
    return snapshot
  }

  /**
   * Schedules a retry after a save failed for lack of disk space. The snapshot is kept for the
   * retry, because creating a new snapshot blocks the event loop.
   */
  saveFailed(slot: SlotNumber): void {
    if (this.#saving?.slot === slot) this.#retryTicks = RETRY_TICKS
  }

  /** Advances the timers. Returns the effect that retries a failed save when the retry is due. */
  tick(): Effect | undefined {
    if (this.#fetchTicks > 0) this.#fetchTicks--
    if (this.#retryTicks === 0) return undefined
    this.#retryTicks--
    if (this.#retryTicks > 0) return undefined
    return this.#saving && { kind: 'save', snapshot: this.#saving }
  }

  offer(): SnapshotOffer | undefined {
    if (!this.#durable) return undefined
    const { slot, bytes } = this.#durable
    this.#sha256 ??= hex(sha256(bytes))
    return { kind: 'offer', slot, sizeBytes: bytes.length, sha256: this.#sha256 }
  }

  /** Returns the requested chunk, or an offer if the request is for a different snapshot. */
  respond({ slot, sha256, offset }: SnapshotFetch): SnapshotChunk | SnapshotOffer | undefined {
    const offer = this.offer()
    if (this.#durable === undefined || offer === undefined) return undefined
    if (sha256 !== offer.sha256 || slot !== offer.slot) return offer
    this.#fetchTicks = FETCH_TIMEOUT_TICKS
    const bytes = this.#durable.bytes.subarray(offset, offset + CHUNK_BYTES_MAX)
    return { kind: 'snapshot-chunk', slot, sha256, offset, bytes }
  }
}

/**
 * Delay of one second before a failed save is retried. A snapshot can be megabytes large, and disk
 * space is rarely freed sooner.
 */
const RETRY_TICKS = 50

/**
 * Time after its last request for which a fetch counts as active. Ten seconds is longer than a slow
 * link needs for a chunk, and delays the next snapshot only briefly if the other node has failed.
 */
const FETCH_TIMEOUT_TICKS = 500
