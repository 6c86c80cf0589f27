import type { ChunkIndex, ReferenceName } from '../references/chunk-index.driver.ts'
import type { ChunkObjects } from './chunk-objects.driver.ts'
import { valueOrThrow } from './store-errors.ts'

export type ObjectCollectorOptions = {
  readonly objects: ChunkObjects
  readonly index: ChunkIndex
  /** Reports whether this node runs the cluster-wide tasks. */
  readonly isCoordinator: () => boolean
  /** Reports whether objects may be deleted now; see `DeletionLease.isHeld`. */
  readonly mayDelete: () => Promise<boolean>
  /** Delay before an object is deleted. Defaults to `DELAY_MS`. */
  readonly delayMs?: number | undefined
}

/** Delay before an object is deleted, during which downloads of the deleted blob can finish. */
const DELAY_MS = 3_600_000

/**
 * Interval between listings, in multiples of the delay: one day. The first listing runs one delay
 * after startup.
 */
const DELAYS_PER_LISTING = 24

/**
 * Maximum queue length, about 15 MB of memory. The next listing finds the objects that did not fit.
 */
const CANDIDATES_MAX = 50_000

/**
 * Deletes the objects of removed references. When a reference is removed, its partition's primary
 * queues the object. A daily listing finds the objects that crashes and restarts left behind. Each
 * reference is checked again just before its object is deleted.
 */
export class ObjectCollector {
  readonly #options: ObjectCollectorOptions
  readonly #delayMs: number
  /** Candidates for deletion, ordered by due time. */
  readonly #candidates = new Set<{ readonly name: ReferenceName; readonly dueMs: number }>()
  #nextListingMs: number

  constructor(options: ObjectCollectorOptions) {
    this.#options = options
    this.#delayMs = options.delayMs ?? DELAY_MS
    this.#nextListingMs = performance.now() + this.#delayMs
  }

  /** Queues the object of a removed reference for deletion. The object may not exist. */
  suggest(name: ReferenceName): void {
    if (this.#candidates.size >= CANDIDATES_MAX) return
    this.#candidates.add({ name, dueMs: performance.now() + this.#delayMs })
  }

  /**
   * Deletes the due objects, and lists the store when due; call it regularly. Rejects if the store
   * or the cluster is unavailable.
   */
  async advance(signal: AbortSignal): Promise<void> {
    const { objects, index, isCoordinator, mayDelete } = this.#options
    for (const candidate of this.#candidates) {
      signal.throwIfAborted()
      if (candidate.dueMs > performance.now()) break
      if (!(await mayDelete())) return
      const isGarbage = valueOrThrow(await index.isGarbage(candidate.name))
      if (isGarbage) await objects.remove(candidate.name)
      this.#candidates.delete(candidate)
    }
    if (performance.now() < this.#nextListingMs || !isCoordinator()) return
    if (!(await mayDelete())) return
    // Do not retry a failed listing immediately, since each page costs money.
    this.#nextListingMs = performance.now() + this.#delayMs
    for await (const name of objects.list()) {
      signal.throwIfAborted()
      const isGarbage = valueOrThrow(await index.isGarbage(name))
      if (isGarbage) this.suggest(name)
    }
    // If the queue is full, the listing was incomplete, so keep the short interval.
    if (this.#candidates.size < CANDIDATES_MAX) {
      this.#nextListingMs += (DELAYS_PER_LISTING - 1) * this.#delayMs
    }
  }
}
