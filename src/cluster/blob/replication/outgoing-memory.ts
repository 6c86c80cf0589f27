import { assert } from '../../../base/assert.ts'
import { CHUNK_BYTES, type SegmentPool } from '../../../storage/index.ts'

/**
 * Keeps uploaded chunks in memory until other nodes have them, up to a limit. Reading them back
 * from disk would cost a sixth of an upload's CPU time.
 */
export class OutgoingMemory {
  readonly #pool: SegmentPool
  #keptBytes = 0

  /** Creates an empty budget. Released buffers are returned to `pool`. */
  constructor(pool: SegmentPool) {
    this.#pool = pool
  }

  /**
   * Reserves memory for a chunk of at most `sizeBytes`. Returns undefined if that would exceed the
   * limit.
   */
  reserve(sizeBytes = CHUNK_BYTES): KeptChunk | undefined {
    const bytes = Math.min(sizeBytes, CHUNK_BYTES)
    if (this.#keptBytes + bytes > KEPT_BYTES_MAX) return undefined
    this.#keptBytes += bytes
    return new KeptChunk((buffers) => {
      this.#keptBytes -= bytes
      for (const memory of buffers) this.#pool.release(memory)
    })
  }
}

/** The bytes of one chunk, in the buffers that received them. */
export class KeptChunk {
  readonly #buffers: Uint8Array[] = []
  readonly #release: (buffers: readonly Uint8Array[]) => void

  constructor(release: (buffers: readonly Uint8Array[]) => void) {
    this.#release = release
  }

  /** Appends a buffer and takes ownership of it. Every buffer except the last must be full. */
  add(memory: Uint8Array): void {
    this.#buffers.push(memory)
  }

  /** Fills `into`, which is at most one segment long, starting at `position`. */
  copy(into: Uint8Array, position: number): void {
    const bufferBytes = this.#buffers[0]?.length ?? 0
    const memory = this.#buffers[Math.floor(position / bufferBytes)]
    const start = position % bufferBytes
    assert(
      memory !== undefined && start + into.length <= bufferBytes,
      'the segment does not lie within a single buffer',
    )
    into.set(memory.subarray(start, start + into.length))
  }

  /** Releases the buffers. Call it once, after the last read. */
  release(): void {
    this.#release(this.#buffers)
  }
}

/**
 * Memory limit for all uploads together, enough for the jars of a busy period. Chunks that do not
 * fit are read back from disk, which slows an upload only slightly.
 */
const KEPT_BYTES_MAX = 64 * 1_024 * 1_024
