import type { ChunkIndex, ReferenceName } from '../references/chunk-index.driver.ts'
import { answerOf, type ChunkObjects } from './chunk-objects.driver.ts'

export type ObjectCollectorOptions = {
  readonly objects: ChunkObjects
  readonly index: ChunkIndex
  /** Whether work that one node does for all is this one's. */
  readonly isCoordinator: () => boolean
  /** As `DeletionLease.isHeld`. */
  readonly mayDelete: () => Promise<boolean>
  /** `DELAY_MS` if absent. */
  readonly delayMs?: number | undefined
}

/** Downloads of a deleted blob can go on for this long. */
const DELAY_MS = 3_600_000

/** Listings are this many delays apart: daily. The first follows a start after one delay. */
const DELAYS_PER_LISTING = 24

/** Some 15 MB of memory. What has no room is found by the next listing. */
const WAITING_MAX = 50_000

/**
 * Deletes the objects of references that are gone. The primary hears of most; a daily listing finds
 * those of crashes and restarts. Each is checked once more just before it is deleted.
 */
export class ObjectCollector {
  readonly #options: ObjectCollectorOptions
  readonly #delayMs: number
  /** In the order of their times. */
  readonly #waiting = new Set<{ readonly name: ReferenceName; readonly dueMs: number }>()
  #listAtMs: number

  constructor(options: ObjectCollectorOptions) {
    this.#options = options
    this.#delayMs = options.delayMs ?? DELAY_MS
    this.#listAtMs = performance.now() + this.#delayMs
  }

  /** The reference is gone, and may have had an object. */
  suggest(name: ReferenceName): void {
    if (this.#waiting.size >= WAITING_MAX) return
    this.#waiting.add({ name, dueMs: performance.now() + this.#delayMs })
  }

  /** Call it regularly. Rejects when the store or the cluster does not answer. */
  async advance(signal: AbortSignal): Promise<void> {
    const { objects, index, isCoordinator, mayDelete } = this.#options
    for (const waiting of this.#waiting) {
      signal.throwIfAborted()
      if (waiting.dueMs > performance.now()) break
      if (!(await mayDelete())) return
      if (answerOf(await index.isGarbage(waiting.name))) await objects.remove(waiting.name)
      this.#waiting.delete(waiting)
    }
    if (performance.now() < this.#listAtMs || !isCoordinator() || !(await mayDelete())) return
    // A listing that fails is not repeated at once, since each page of it costs money.
    this.#listAtMs = performance.now() + this.#delayMs
    for await (const name of objects.list()) {
      signal.throwIfAborted()
      if (answerOf(await index.isGarbage(name))) this.suggest(name)
    }
    if (this.#waiting.size < WAITING_MAX) this.#listAtMs += (DELAYS_PER_LISTING - 1) * this.#delayMs
  }
}
