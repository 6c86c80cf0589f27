import { assert } from '../base/assert.ts'
import { freeBuffer } from '../base/transient.ts'
import { pageMemory } from './file-system.ts'

/**
 * Unit of reading and verification. Large enough for efficient disk I/O, and small enough for a
 * thousand concurrent streams.
 */
export const SEGMENT_BYTES = 256 * 1_024

/** Memory that each pool keeps for reuse. Further buffers are freed. */
const IDLE_BYTES_MAX = 16 * 1_024 * 1_024

/** Reuses buffers of one size, since allocating and clearing them costs as much as reading. */
export class SegmentPool {
  readonly #idle: Uint8Array[] = []
  readonly #sizeBytes: number

  /** Creates a pool whose buffers hold `segments` segments each. */
  constructor(segments = 1) {
    this.#sizeBytes = segments * SEGMENT_BYTES
  }

  /**
   * Returns a buffer with arbitrary content. Pass it to `release` once nothing reads or writes it.
   */
  acquire(): Uint8Array {
    return this.#idle.pop() ?? pageMemory(this.#sizeBytes)
  }

  release(buffer: Uint8Array): void {
    assert(buffer.length === this.#sizeBytes, 'a buffer of the wrong size was returned to the pool')
    const idleBytes = this.#idle.length * this.#sizeBytes
    if (idleBytes + buffer.length <= IDLE_BYTES_MAX) this.#idle.push(buffer)
    // A buffer that has survived a long transfer would stay until the next full collection.
    else freeBuffer(buffer)
  }
}
