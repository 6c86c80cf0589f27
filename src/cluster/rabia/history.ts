import { assert } from '../../base/assert.ts'
import { type Batch, type BatchId, partsOf } from './batch.ts'
import { decodeBatch, encodeBatch } from './batch-codec.ts'
import type { Message } from './message.ts'
import type { SlotNumber } from './slot-number.ts'

/**
 * The most recent decisions, kept for members that missed them (R5). Decisions that a durable
 * snapshot covers are dropped beyond the count and size limits, and other decisions beyond twice
 * the limits.
 *
 * Decisions are stored as bytes. Hundreds of thousands of request objects would slow down garbage
 * collection, and each collection pause delays all members.
 */
export class History {
  readonly #decisions: (Decision | undefined)[] = []
  readonly #ids = new Set<BatchId>()
  readonly #limits: HistoryLimits
  /** Index of the oldest retained decision in `#decisions`. */
  #oldestIndex = 0
  #units = 0
  #firstSlot: SlotNumber
  /** The slot of the durable snapshot. */
  #snapshotSlot: SlotNumber = 0

  /** Creates an empty history that starts at slot `first`. */
  constructor(first: SlotNumber, limits: HistoryLimits) {
    this.#firstSlot = first
    this.#limits = limits
  }

  get size(): number {
    return this.#decisions.length - this.#oldestIndex
  }

  /** The slot of the oldest retained decision. */
  get first(): SlotNumber {
    return this.#firstSlot
  }

  /** The slot after the last decision. */
  get end(): SlotNumber {
    return this.#firstSlot + this.size
  }

  /** Reports whether a retained decision is this batch, or a bundle that contains it. */
  has(id: BatchId): boolean {
    return this.#ids.has(id)
  }

  /** Adds the decision of slot `end`. */
  add(batch: Batch | undefined): void {
    if (batch) {
      const decision = { id: batch.id, units: sizeOf(batch), bytes: encodeBatch(batch) }
      this.#decisions.push(decision)
      this.#units += decision.units
      for (const id of partsOf(batch.id)) this.#ids.add(id)
    } else {
      this.#decisions.push(undefined)
    }
    this.#shrink()
  }

  /** Records that a durable snapshot covers all slots up to `slot`. */
  cover(slot: SlotNumber): void {
    this.#snapshotSlot = slot
    this.#shrink()
  }

  /**
   * Returns a message with the decisions from slot `first` on. That slot must still be retained.
   */
  decisionsFrom(first: SlotNumber): Message {
    return { kind: 'decided', first, decisions: this.#range(first), end: this.end }
  }

  /** Reports whether the retained decisions from slot `first` on are too large for one message. */
  exceedsOneAnswer(first: SlotNumber): boolean {
    if (first < this.#firstSlot) return false
    const start = this.#oldestIndex + (first - this.#firstSlot)
    const decisions = this.#decisions.slice(start, start + RANGE_SLOTS_MAX + 1)
    const units = decisions.reduce((sum, decision) => sum + (decision?.units ?? 0), 0)
    return decisions.length > RANGE_SLOTS_MAX || (decisions.length > 1 && units > RANGE_UNITS_MAX)
  }

  #range(first: SlotNumber): (Batch | null)[] {
    const batches: (Batch | null)[] = []
    let units = 0
    const firstIndex = this.#oldestIndex + (first - this.#firstSlot)
    for (let index = firstIndex; index < this.#decisions.length; index++) {
      const decision = this.#decisions[index]
      units += decision?.units ?? 0
      if (batches.length > 0 && units > RANGE_UNITS_MAX) break
      batches.push(decision ? decodeDecision(decision) : null)
      if (batches.length === RANGE_SLOTS_MAX) break
    }
    return batches
  }

  #shrink(): void {
    while (this.size > 1) {
      const isOldestInSnapshot = this.#firstSlot <= this.#snapshotSlot
      const limitFactor = isOldestInSnapshot ? 1 : 2
      if (!this.#exceedsLimits(limitFactor)) return
      this.#dropOldest()
    }
  }

  #exceedsLimits(factor: number): boolean {
    const { decisions, decisionUnits } = this.#limits
    return this.size > decisions * factor || this.#units > decisionUnits * factor
  }

  #dropOldest(): void {
    const decision = this.#decisions[this.#oldestIndex]
    this.#decisions[this.#oldestIndex] = undefined
    this.#oldestIndex++
    this.#firstSlot++
    if (decision) {
      this.#units -= decision.units
      for (const id of partsOf(decision.id)) this.#ids.delete(id)
    }
    // Compact in bulk, because each removal from the front of an array moves all other elements.
    if (this.#oldestIndex * 2 > this.#decisions.length) {
      this.#decisions.splice(0, this.#oldestIndex)
      this.#oldestIndex = 0
    }
  }
}

function decodeDecision({ bytes }: Decision): Batch {
  const batch = decodeBatch(bytes)
  assert(batch !== undefined, 'a retained consensus decision cannot be decoded')
  return batch
}

type Decision = { readonly id: BatchId; readonly units: number; readonly bytes: Uint8Array }

type HistoryLimits = { readonly decisions: number; readonly decisionUnits: number }

/**
 * Limits for one catch-up response. They keep it from delaying ballots, and still allow a fast
 * catch-up.
 */
const RANGE_SLOTS_MAX = 64
const RANGE_UNITS_MAX = 256 * 1_024

/** Returns the total length of the batch's commands, in UTF-16 units. */
export function sizeOf(batch: Batch): number {
  let units = 0
  for (const request of batch.requests) units += request.command.length
  return units
}
