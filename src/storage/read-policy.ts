/**
 * Duration from which a read has probably waited for the disk. The page cache takes a tenth of
 * that, and a network disk takes more.
 */
const SLOW_MS = 0.4

/** Time that a read may take in addition for each byte. The page cache is several times faster. */
const MS_PER_BYTE = 1 / 500_000

/**
 * Reads that go to the thread pool for each millisecond of a slow blocking read. The event loop
 * then waits at most 10 µs per read on average, which is less than a round trip to the pool costs.
 */
const READS_PER_BLOCKED_MS = 100

/**
 * The same for a slow read in the pool. It is far lower, because those reads also wait for a busy
 * CPU. Reads stay in the pool while they wait a quarter of a millisecond on average.
 */
const READS_PER_POOLED_MS = 4

/** Limit on those reads, so that one long pause of the process slows few reads. */
const POOLED_READS_MAX = 4_000

/** Reads that go to the pool after a start, when nothing is known about the disk. */
const POOLED_READS_AT_START = 1_000

/**
 * Decides whether reads may block the event loop. That is fastest while they come from the page
 * cache. After a slow read they go to the thread pool, until many were fast again.
 */
export class ReadPolicy {
  #pooledReadsLeft = POOLED_READS_AT_START

  get mayBlock(): boolean {
    return this.#pooledReadsLeft === 0
  }

  /** Records how long a read in the pool has waited. */
  recordPooled(waitedMs: number, sizeBytes: number): void {
    this.#pooledReadsLeft = Math.max(0, this.#pooledReadsLeft - 1)
    if (isSlow(waitedMs, sizeBytes)) this.#add(waitedMs * READS_PER_POOLED_MS)
  }

  /** Records how long a read has blocked the event loop. */
  recordBlocking(waitedMs: number, sizeBytes: number): void {
    if (isSlow(waitedMs, sizeBytes)) this.#add(waitedMs * READS_PER_BLOCKED_MS)
  }

  #add(reads: number): void {
    this.#pooledReadsLeft = Math.min(this.#pooledReadsLeft + Math.ceil(reads), POOLED_READS_MAX)
  }
}

function isSlow(waitedMs: number, sizeBytes: number): boolean {
  return waitedMs >= SLOW_MS + sizeBytes * MS_PER_BYTE
}
