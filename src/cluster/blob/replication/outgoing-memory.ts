import { assert } from '../../../base/assert.ts'
import { CHUNK_BYTES, type SegmentPool } from '../../../storage/index.ts'

/**
 * Keeps the chunks of uploads in memory until other nodes have them, as far as there is room.
 * Reading them back from the disk would cost a sixth of an upload's processor time.
 */
export class OutgoingMemory {
  readonly #pool: SegmentPool
  #keptBytes = 0

  /** Filled memory comes from `pool`. */
  constructor(pool: SegmentPool) {
    this.#pool = pool
  }

  /** A place for a chunk of at most `sizeBytes`, or undefined when there is no room. */
  reserve(sizeBytes = CHUNK_BYTES): KeptChunk | undefined {
    const bytes = Math.min(sizeBytes, CHUNK_BYTES)
    if (this.#keptBytes + bytes > KEPT_BYTES_MAX) return undefined
    this.#keptBytes += bytes
    return new KeptChunk((filled) => {
      this.#keptBytes -= bytes
      for (const memory of filled) this.#pool.give(memory)
    })
  }
}

/** The bytes of one chunk, in the memory into which they were received. */
export class KeptChunk {
  readonly #filled: Uint8Array[] = []
  readonly #release: (filled: readonly Uint8Array[]) => void

  constructor(release: (filled: readonly Uint8Array[]) => void) {
    this.#release = release
  }

  /**
   * Adds the next bytes; the chunk owns the memory from now on. All buffers but the last are full.
   */
  add(memory: Uint8Array): void {
    this.#filled.push(memory)
  }

  /** Fills `into`, a segment or less, from `position` on. */
  copy(into: Uint8Array, position: number): void {
    const size = this.#filled[0]?.length ?? 0
    const memory = this.#filled[Math.floor(position / size)]
    const start = position % size
    assert(
      memory !== undefined && start + into.length <= size,
      'the segment does not lie within a single buffer',
    )
    into.set(memory.subarray(start, start + into.length))
  }

  /** Call it once, when the chunk is no longer read. */
  release(): void {
    this.#release(this.#filled)
  }
}

/**
 * For the chunks of all uploads together: the jars of a busy moment. Larger files then find no
 * room, which costs them little.
 */
const KEPT_BYTES_MAX = 64 * 1_024 * 1_024
