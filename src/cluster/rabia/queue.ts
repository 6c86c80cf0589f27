import { type Batch, type BatchId, bundle, PARTS_MAX, partsOf } from './batch.ts'
import { sizeOf } from './history.ts'
import type { SlotNumber } from './slot-number.ts'

/**
 * The known batches that no slot has decided yet. They are ordered by (stamp, origin, seq, id), so
 * that all nodes tend to propose the same batch (R11). A stamp is a slot number, so clock skew
 * cannot starve a node.
 */
export class BatchQueue {
  readonly #sorted: Batch[] = []

  get size(): number {
    return this.#sorted.length
  }

  get head(): Batch | undefined {
    return this.#sorted[0]
  }

  /** Returns the batch with this id. A bundle is returned only if all its parts are queued. */
  find(id: BatchId): Batch | undefined {
    const parts = partsOf(id).map((part) => this.#sorted.find((batch) => batch.id === part))
    if (!parts.every((part) => part !== undefined)) return undefined
    const [first, ...rest] = parts
    return first && bundle([first, ...rest])
  }

  /**
   * Returns the proposal for `slot`: the head, bundled with the following batches that were sealed
   * in earlier slots (R18).
   */
  next(slot: SlotNumber): Batch | undefined {
    const [first, ...rest] = this.#sorted
    if (!first) return undefined
    const parts: [Batch, ...Batch[]] = [first]
    let units = sizeOf(first)
    for (const batch of rest) {
      units += sizeOf(batch)
      if (batch.stamp >= slot || units > BUNDLE_UNITS_MAX || parts.length === PARTS_MAX) break
      parts.push(batch)
    }
    return bundle(parts)
  }

  /**
   * Adds the batch, unless it is already queued, is a bundle, or its origin has too many queued
   * batches. The origin resends dropped batches.
   */
  add(batch: Batch): void {
    if (partsOf(batch.id).length > 1) return
    let sameOriginCount = 0
    let index = this.#sorted.length
    for (let i = this.#sorted.length - 1; i >= 0; i--) {
      const other = this.#sorted[i] as Batch
      if (other.id === batch.id) return
      if (other.origin === batch.origin) sameOriginCount++
      if (sortsBefore(batch, other)) index = i
    }
    if (sameOriginCount < PER_ORIGIN_MAX) this.#sorted.splice(index, 0, batch)
  }

  clear(): void {
    this.#sorted.length = 0
  }

  /** Removes the batch, or all parts of a bundle. */
  remove(id: BatchId): void {
    for (const part of partsOf(id)) {
      const index = this.#sorted.findIndex((batch) => batch.id === part)
      if (index >= 0) this.#sorted.splice(index, 1)
    }
  }
}

/** Maximum bundle size of four full batches, which keeps a slot's writes and messages small. */
const BUNDLE_UNITS_MAX = 256 * 1_024

/**
 * Maximum queued batches per origin. It exceeds the number that an origin has open, because batches
 * from before its restarts may still be queued.
 */
const PER_ORIGIN_MAX = 8

function sortsBefore(a: Batch, b: Batch): boolean {
  if (a.stamp !== b.stamp) return a.stamp < b.stamp
  if (a.origin !== b.origin) return a.origin < b.origin
  if (a.seq !== b.seq) return a.seq < b.seq
  // Only batches from different boots of one node tie this far. The order must be the same on all
  // nodes, or slots would be forfeited forever.
  return a.id < b.id
}
