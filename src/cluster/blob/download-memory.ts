import { assert } from '../../base/assert.ts'
import { SegmentPool } from '../../storage/index.ts'

/**
 * Segments per disk read. Doubling the number is no faster, and halving it costs 20% more CPU time.
 */
const READ_SEGMENTS = 4

/**
 * Maximum number of downloads with a dedicated buffer, 128 MiB in total. A busy node has fewer fast
 * downloads than this. A stalled client keeps its buffer, since it looks the same as a slow client.
 */
export const DEDICATED_BUFFERS_MAX = 128

/**
 * Buffer size of a download without a dedicated buffer. nginx uses the same size per connection.
 */
export const COPY_BYTES = 64 * 1_024

/**
 * Number of segments shared by the downloads without a dedicated buffer. It equals the default size
 * of the thread pool, so more segments would not allow more concurrent disk reads.
 */
const SHARED_SEGMENTS = 16

/**
 * The buffers of all downloads. A download without a dedicated buffer reads into a shared segment,
 * copies `COPY_BYTES` from it, and gives the segment back immediately. Its data is then read four
 * times, but a slow client holds no shared segment.
 */
export class DownloadMemory {
  readonly #dedicated = new SegmentPool(READ_SEGMENTS)
  readonly #shared = new SegmentPool()
  readonly #waiting: ((segment: Uint8Array) => void)[] = []
  #dedicatedCount = 0
  #sharedCount = 0

  /** Returns a dedicated buffer with uninitialized content, or undefined if all are in use. */
  take(): Uint8Array | undefined {
    if (this.#dedicatedCount === DEDICATED_BUFFERS_MAX) return undefined
    this.#dedicatedCount++
    return this.#dedicated.acquire()
  }

  /** Returns a dedicated buffer to the pool. The caller must not use it afterwards. */
  give(memory: Uint8Array): void {
    this.#dedicatedCount--
    this.#dedicated.release(memory)
  }

  /**
   * Borrows a shared segment for one read. Never hold it while sending to a client. Waiting callers
   * are served in order.
   */
  async borrow(): Promise<Uint8Array> {
    if (this.#sharedCount === SHARED_SEGMENTS) {
      return new Promise((resolve) => this.#waiting.push(resolve))
    }
    this.#sharedCount++
    return this.#shared.acquire()
  }

  /** Passes a shared segment to the next waiting caller, or returns it to the pool. */
  giveBack(segment: Uint8Array): void {
    assert(this.#sharedCount > 0, 'a download buffer was released twice')
    const next = this.#waiting.shift()
    if (next !== undefined) {
      next(segment)
      return
    }
    this.#sharedCount--
    this.#shared.release(segment)
  }
}
