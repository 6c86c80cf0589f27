import { type Batch, type BatchId, bundle, PARTS_MAX, partsOf } from './batch.ts'
import { sizeOf } from './history.ts'
import type { SlotNumber } from './slot-number.ts'

/**
 * Known batches that no slot has decided yet, ordered by (stamp, origin, seq, id) so that all nodes
 * tend to propose the same one (R11). A stamp is a slot number, so no clock can starve a node.
 */
export class BatchQueue {
  readonly #sorted: Batch[] = []

  get size(): number {
    return this.#sorted.length
  }

  get head(): Batch | undefined {
    return this.#sorted[0]
  }

  /** The batch of this id, or the bundle if all its parts are here. */
  find(id: BatchId): Batch | undefined {
    const parts = partsOf(id).map((part) => this.#sorted.find((batch) => batch.id === part))
    const [first, ...rest] = parts.filter((part) => part !== undefined)
    return first && rest.length === parts.length - 1 ? bundle([first, ...rest]) : undefined
  }

  /**
   * What to propose in `slot`: all batches that were sealed in earlier slots, together (R18),
   * otherwise the head.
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
   * Adds the batch unless it is known, is a bundle, or its origin has too many. The origin repeats
   * dropped ones.
   */
  add(batch: Batch): void {
    if (partsOf(batch.id).length > 1) return
    let ofOrigin = 0
    let place = this.#sorted.length
    for (let i = this.#sorted.length - 1; i >= 0; i--) {
      const other = this.#sorted[i] as Batch
      if (other.id === batch.id) return
      if (other.origin === batch.origin) ofOrigin++
      if (before(batch, other)) place = i
    }
    if (ofOrigin < PER_ORIGIN_MAX) this.#sorted.splice(place, 0, batch)
  }

  clear(): void {
    this.#sorted.length = 0
  }

  /** Removes the batch, or the parts of the bundle. */
  remove(id: BatchId): void {
    for (const part of partsOf(id)) {
      const place = this.#sorted.findIndex((batch) => batch.id === part)
      if (place >= 0) this.#sorted.splice(place, 1)
    }
  }
}

/** Four full batches, so that writes and messages of a slot stay small. */
const BUNDLE_UNITS_MAX = 256 * 1_024

/** More than an origin has open, since batches of its earlier starts may still wait. */
const PER_ORIGIN_MAX = 8

function before(a: Batch, b: Batch): boolean {
  if (a.stamp !== b.stamp) return a.stamp < b.stamp
  if (a.origin !== b.origin) return a.origin < b.origin
  if (a.seq !== b.seq) return a.seq < b.seq
  // Only batches of different starts of one node get this far. The order must be the same on all
  // nodes, or slots would be forfeited for ever.
  return a.id < b.id
}
