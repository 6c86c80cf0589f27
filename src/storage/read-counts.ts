import type { Digest } from '../base/ids.ts'

/**
 * Minimum number of reads, a few dozen builds' worth, after which all counts are halved. Counts of
 * 1 are then dropped, so the number of tracked blobs is at most twice the number of reads per
 * halving.
 */
const READS_PER_HALVING_MIN = 32_768

/**
 * Cache capacity that adds one read to the halving interval. A larger cache needs a longer history,
 * or it would never fill.
 */
const CACHE_BYTES_PER_READ = 16 * 1_024

/** Counts how often each blob was read recently. */
export class ReadCounts {
  readonly #counts = new Map<Digest, number>()
  readonly #readsPerHalving: number
  #readsSinceHalving = 0

  constructor(cacheBytes: number) {
    this.#readsPerHalving = Math.max(READS_PER_HALVING_MIN, cacheBytes / CACHE_BYTES_PER_READ)
  }

  of(digest: Digest): number {
    return this.#counts.get(digest) ?? 0
  }

  /** Counts a read, and returns the blob's new count. */
  add(digest: Digest): number {
    this.#readsSinceHalving++
    if (this.#readsSinceHalving > this.#readsPerHalving) this.#halve()
    const count = this.of(digest) + 1
    this.#counts.set(digest, count)
    return count
  }

  #halve(): void {
    this.#readsSinceHalving = 0
    for (const [digest, count] of this.#counts) {
      if (count === 1) this.#counts.delete(digest)
      else this.#counts.set(digest, Math.floor(count / 2))
    }
  }
}
