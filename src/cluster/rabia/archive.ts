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
 * The node's durable snapshot, kept in memory for other nodes, and the next one on its way to the
 * disk.
 */
export class Archive {
  #durable: Snapshot | undefined
  /** The SHA-256 of the durable snapshot, computed when it is needed. */
  #sha256: string | undefined
  #saving: Snapshot | undefined
  /** Ticks until the disk, which had no room for the one on its way, is asked again. */
  #pauseTicks = 0
  /** Ticks for which the durable snapshot is not replaced, since a node is fetching it. */
  #lentTicks = 0

  /** The slot of the durable snapshot; undefined without one. */
  get slot(): SlotNumber | undefined {
    return this.#durable?.slot
  }

  /** Whether the disk can be given a snapshot now. */
  get isFree(): boolean {
    return this.#saving === undefined
  }

  /** Whether another node is fetching the durable one. */
  get isLent(): boolean {
    return this.#lentTicks > 0
  }

  /** The snapshot is durable. */
  hold(snapshot: Snapshot): void {
    this.#durable = snapshot
    this.#sha256 = undefined
  }

  /** The effect that makes the snapshot the durable one. */
  save(snapshot: Snapshot): Effect {
    assert(this.isFree, 'another snapshot is already being saved')
    this.#saving = snapshot
    return { kind: 'save', snapshot }
  }

  /** The snapshot that has become the durable one. */
  saved(slot: SlotNumber): Snapshot | undefined {
    const snapshot = this.#saving
    if (snapshot?.slot !== slot) return undefined
    this.#saving = undefined
    this.hold(snapshot)
    return snapshot
  }

  /**
   * The disk had no room for it. It is kept for the next attempt, since making a new one stops
   * everything else.
   */
  refuse(slot: SlotNumber): void {
    if (this.#saving?.slot === slot) this.#pauseTicks = PAUSE_TICKS
  }

  /** Time has passed. Returns the effect that asks the disk again, when it is time for that. */
  tick(): Effect | undefined {
    if (this.#lentTicks > 0) this.#lentTicks--
    if (this.#pauseTicks === 0 || --this.#pauseTicks > 0) return undefined
    return this.#saving && { kind: 'save', snapshot: this.#saving }
  }

  offer(): SnapshotOffer | undefined {
    if (!this.#durable) return undefined
    const { slot, bytes } = this.#durable
    this.#sha256 ??= hex(sha256(bytes))
    return { kind: 'offer', slot, sizeBytes: bytes.length, sha256: this.#sha256 }
  }

  /** A piece of the durable snapshot, or an offer of it when another one is asked for. */
  answer({ slot, sha256, offset }: SnapshotFetch): SnapshotChunk | SnapshotOffer | undefined {
    const offer = this.offer()
    if (!this.#durable || sha256 !== offer?.sha256 || slot !== offer.slot) return offer
    this.#lentTicks = LENT_TICKS
    const bytes = this.#durable.bytes.subarray(offset, offset + CHUNK_BYTES_MAX)
    return { kind: 'snapshot-chunk', slot, sha256, offset, bytes }
  }
}

/** One second: a snapshot has megabytes, and freeing space takes longer. */
const PAUSE_TICKS = 50

/** Two seconds: longer than a slow link needs for a chunk, and short if the other node is gone. */
const LENT_TICKS = 100
