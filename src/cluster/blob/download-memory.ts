import { assert } from '../../base/assert.ts'
import { SegmentPool } from '../../storage/index.ts'

/**
 * Segments per read of a download: twice as many are no faster, half as many cost 20 % more
 * processor time.
 */
const READ_SEGMENTS = 4

/**
 * Downloads with memory of their own, 128 MiB together: more than are fast at a time on a busy
 * node. A stalled client keeps its memory, since it cannot be told from a slow one.
 */
export const OWN_MEMORY_MAX = 128

/** The memory of each further download, as much as nginx gives a connection. */
export const COPY_BYTES = 64 * 1_024

/**
 * Segments that all further downloads share: more than the disk reads at a time, so that none waits
 * without need.
 */
const SHARED_SEGMENTS = 16

/**
 * The memory of all downloads together. Downloads without memory of their own read into a shared
 * segment, copy a little from it and return it at once. That reads each segment four times, but no
 * client can delay another one.
 */
export class DownloadMemory {
  readonly #own = new SegmentPool(READ_SEGMENTS)
  readonly #shared = new SegmentPool()
  readonly #waiting: ((segment: Uint8Array) => void)[] = []
  #ownCount = 0
  #sharedCount = 0

  /**
   * Segments for a whole download, or undefined when too many downloads have some. The content is
   * arbitrary.
   */
  take(): Uint8Array | undefined {
    if (this.#ownCount === OWN_MEMORY_MAX) return undefined
    this.#ownCount++
    return this.#own.take()
  }

  /** Nothing reads or writes it any more. */
  give(memory: Uint8Array): void {
    this.#ownCount--
    this.#own.give(memory)
  }

  /**
   * A segment for the time of one read; never hold it while a client receives data. Calls are
   * served in order.
   */
  async borrow(): Promise<Uint8Array> {
    if (this.#sharedCount === SHARED_SEGMENTS) {
      return new Promise((resolve) => this.#waiting.push(resolve))
    }
    this.#sharedCount++
    return this.#shared.take()
  }

  giveBack(segment: Uint8Array): void {
    assert(this.#sharedCount > 0, 'a download buffer was released twice')
    const next = this.#waiting.shift()
    if (next !== undefined) {
      next(segment)
      return
    }
    this.#sharedCount--
    this.#shared.give(segment)
  }
}
