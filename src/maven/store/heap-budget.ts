/**
 * Divides the heap among the repository's caches and heavy jobs. Each of them names the limit that
 * it has on a large machine, and `budgeted` lowers that limit to its share. The heap belongs to the
 * process, so the budget does too.
 */
const MiB = 1_024 ** 2

/** V8 gives up when its collections free little of a nearly full heap. */
const USABLE_HEAP_SHARE = 0.85

/** The program, the small caches with fixed limits, and the requests in flight. */
const RESERVED_BYTES = 54 * MiB

/** Below the 512 MB that a node needs, smaller caches would only make it slower. */
const CACHES_BYTES_MIN = 32 * MiB

/**
 * `leastBytes` is what one comparison of two jars at the size limit holds, and `fullBytes` what its
 * check of dependents may cache. Any reader can request comparisons, so few run at a time.
 */
const COMPARISONS = { share: 0.3, leastBytes: 100 * MiB, fullBytes: 200 * MiB, countMax: 2 }

/** The shares of what comparisons leave, and the measured memory at the full limits. */
export const SHARES = {
  /** A fact takes about 400 bytes, and an empty view 1,600. */
  views: { share: 0.22, fullBytes: 110 * MiB },
  pomResults: { share: 0.17, fullBytes: 64 * MiB },
  /** A parsed POM takes twice its size, here and in `needs`. */
  prefetchWalks: { share: 0.14, fullBytes: 48 * MiB },
  prefetchedPoms: { share: 0.1, fullBytes: 136 * MiB },
  /** Of a cleanup or a delete, which read the POMs of all versions. */
  needs: { share: 0.11, fullBytes: 42 * MiB },
  contents: { share: 0.06, fullBytes: 64 * MiB },
  /** A miss takes 320 bytes, and a withheld file 110. */
  misses: { share: 0.05, fullBytes: 21 * MiB },
  upstreamMetadata: { share: 0.04, fullBytes: 64 * MiB },
  /** An entry in each of the four caches takes 840 bytes together. */
  directories: { share: 0.03, fullBytes: 16 * MiB },
  checksums: { share: 0.04, fullBytes: 11 * MiB },
  /** A file takes about 500 bytes in the three lists of a take-back. */
  recentFiles: { share: 0.02, fullBytes: 10 * MiB },
  openJars: { share: 0.02, fullBytes: 195 * MiB },
}

export type Share = keyof typeof SHARES | 'comparison'

const ALL_CACHES_BYTES = Object.values(SHARES).reduce((sum, { fullBytes }) => sum + fullBytes, 0)

let comparisonsBytes = Infinity
let cachesBytes = Infinity

/** Sets the budget for what is created from now on. Without a limit, all have their full size. */
export function divideHeap(heapBytes: number): void {
  const budgetBytes = heapBytes * USABLE_HEAP_SHARE - RESERVED_BYTES
  comparisonsBytes = Math.max(COMPARISONS.leastBytes, budgetBytes * COMPARISONS.share)
  cachesBytes = Math.max(CACHES_BYTES_MIN, budgetBytes - comparisonsBytes)
  // If all fit, none has to keep to its share.
  if (cachesBytes >= ALL_CACHES_BYTES) cachesBytes = Infinity
}

export function concurrentComparisons(): number {
  return Math.min(COMPARISONS.countMax, Math.floor(comparisonsBytes / COMPARISONS.leastBytes))
}

/** Returns the part of a limit, in any unit, for which its share has room. */
export function budgeted(name: Share, fullLimit: number): number {
  const fraction =
    name === 'comparison'
      ? comparisonsBytes / concurrentComparisons() / COMPARISONS.fullBytes
      : (cachesBytes * SHARES[name].share) / SHARES[name].fullBytes
  return Math.ceil(fullLimit * Math.min(1, fraction))
}
