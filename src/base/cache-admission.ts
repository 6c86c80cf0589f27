/**
 * A full cache admits one of this many new entries. The number is prime, so that requests with a
 * fixed sequence of lookups do not always have the same lookup admitted.
 */
const ADMISSION_INTERVAL = 7

/**
 * Decides which new entries an LRU cache stores (bimodal insertion; Qureshi et al., 2007). If a full
 * cache admitted all, a scan or a cycle of more keys than fit would evict every entry before its
 * next use. Each entry would also live just long enough to burden the garbage collector.
 */
export class CacheAdmission {
  #skippedCount = 0

  admits(isFull: boolean): boolean {
    if (!isFull) return true
    this.#skippedCount = (this.#skippedCount + 1) % ADMISSION_INTERVAL
    return this.#skippedCount === 0
  }
}
