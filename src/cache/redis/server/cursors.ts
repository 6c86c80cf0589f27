import { boundedMap } from '../../../base/bounded-map.ts'

/**
 * Where scans of large collections go on. Items have no numbers that stay the same, so the last one
 * is remembered under a random one.
 */
export class Cursors {
  readonly #last = boundedMap<string, Uint8Array>(CURSORS_MAX)

  /** `random` is below 2^32. */
  keep(last: Uint8Array, random: number): string {
    const cursor = `${random + 1}`
    this.#last.set(cursor, last)
    return cursor
  }

  /**
   * The last item that was shown. Undefined when the scan begins, or has to begin anew: it may show
   * an item twice, and never leaves one out.
   */
  take(cursor: string): Uint8Array | undefined {
    return this.#last.get(cursor)
  }
}

/** Cursors are bounded, since clients give up scans without saying so. */
const CURSORS_MAX = 10_000
