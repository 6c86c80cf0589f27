import type { Digest } from '../base/ids.ts'

/**
 * All counts are halved after this many reads, those of some dozen builds. Counts of 1 are then
 * forgotten, so that at most twice as many blobs are known.
 */
const READS_PER_HALVING_MIN = 8_192

/** A larger cache needs a longer history, or it would never fill. */
const CACHE_BYTES_PER_READ = 16 * 1_024

/** How often each blob was read lately. */
export class ReadCounts {
  readonly #counts = new Map<Digest, number>()
  readonly #readsPerHalving: number
  #reads = 0

  constructor(cacheBytes: number) {
    this.#readsPerHalving = Math.max(READS_PER_HALVING_MIN, cacheBytes / CACHE_BYTES_PER_READ)
  }

  of(digest: Digest): number {
    return this.#counts.get(digest) ?? 0
  }

  /** Returns the new count. */
  add(digest: Digest): number {
    if (++this.#reads > this.#readsPerHalving) this.#halve()
    const count = this.of(digest) + 1
    this.#counts.set(digest, count)
    return count
  }

  #halve(): void {
    this.#reads = 0
    for (const [digest, count] of this.#counts) {
      if (count === 1) this.#counts.delete(digest)
      else this.#counts.set(digest, count >> 1)
    }
  }
}
