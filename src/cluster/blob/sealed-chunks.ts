import { assert } from '../../base/assert.ts'
import type { Digest } from '../../base/ids.ts'
import type { Blob, PartialBlob } from '../../base/port.ts'
import { CHUNK_BYTES, type ChunkStage } from '../../storage/index.ts'

type SealedChunk = {
  readonly digest: Digest
  readonly sizeBytes: number
  readonly stage: ChunkStage
}

/** Reads the sealed chunks of an upload while the upload is in progress. */
export class SealedChunks implements PartialBlob {
  readonly #chunks: SealedChunk[] = []
  readonly #reads = new Set<Promise<void>>()
  readonly #whole = Promise.withResolvers<Blob | undefined>()
  #sizeBytes = 0
  #isClosed = false

  get whole(): Promise<Blob | undefined> {
    return this.#whole.promise
  }

  get sizeBytes(): number {
    return this.#sizeBytes
  }

  /** Appends a chunk. Every chunk except the last must be full. */
  add(chunk: SealedChunk): void {
    this.#chunks.push(chunk)
    this.#sizeBytes += chunk.sizeBytes
  }

  /** Resolves `whole`. Call it when all bytes have been received. */
  finish(blob: Blob): void {
    this.#whole.resolve(blob)
  }

  async read(position: number, into: Uint8Array): Promise<number> {
    if (this.#isClosed || position >= this.#sizeBytes) return 0
    const chunk = this.#chunks[Math.floor(position / CHUNK_BYTES)]
    assert(chunk !== undefined, 'the chunks total less than the declared size')
    const start = position % CHUNK_BYTES
    const part = into.subarray(0, chunk.sizeBytes - start)
    const reading = chunk.stage.read(chunk.digest, part, start)
    this.#reads.add(reading)
    try {
      await reading
    } finally {
      this.#reads.delete(reading)
    }
    return part.length
  }

  /** Stops further reads, and waits for reads in progress. Call it before the stages end. */
  async close(): Promise<void> {
    this.#isClosed = true
    this.#whole.resolve(undefined)
    await Promise.allSettled(this.#reads)
  }
}
