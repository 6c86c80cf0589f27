import { boundedMap } from '../../../base/bounded-map.ts'

/**
 * Cursors for scans of large collections. Item indexes are not stable, so each cursor is a random
 * number that maps to the key of the last scanned item.
 */
export class Cursors {
  readonly #lastKeys = boundedMap<string, Uint8Array>(CURSORS_MAX)

  /** Saves the last scanned item key, and returns its cursor. `random` must be below 2^32. */
  save(lastKey: Uint8Array, random: number): string {
    const cursor = `${random + 1}`
    this.#lastKeys.set(cursor, lastKey)
    return cursor
  }

  /**
   * Returns a cursor's last scanned item key. Returns undefined for a new scan or an evicted
   * cursor. The scan then starts over, so it may repeat items, but never skips any.
   */
  lastKeyOf(cursor: string): Uint8Array | undefined {
    return this.#lastKeys.get(cursor)
  }
}

/** Maximum number of stored cursors. Clients abandon scans without notice. */
const CURSORS_MAX = 10_000
