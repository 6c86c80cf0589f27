import { createHash } from 'node:crypto'
import { assert } from '../../base/assert.ts'
import type { Digest } from '../../base/ids.ts'
import type { Blob, NoSpace, Unavailable } from '../../base/port.ts'
import { ok, type Result } from '../../base/result.ts'
import {
  CHUNK_BYTES,
  type ChunkStage,
  type ChunkStore,
  SEGMENT_BYTES,
  type SegmentPool,
  type StageOutcome,
} from '../../storage/index.ts'
import {
  ChunkList,
  encodeInline,
  FORMAT_NEWEST,
  INLINE_BLOB_BYTES_MAX,
  segmentChecksum,
} from './manifest.ts'
import type { ChunkCopies } from './replication/chunk-copies.driver.ts'
import type { KeptChunk, OutgoingMemory } from './replication/index.ts'
import { SealedChunks } from './sealed-chunks.ts'

export type UploadParts = {
  readonly chunks: ChunkStore
  readonly memory: SegmentPool
  /** As it was announced. */
  readonly sizeBytes: number | undefined
  /** Copies its chunks to other nodes; absent on a single node. */
  readonly replicas?:
    | { readonly copies: ChunkCopies; readonly outgoing: OutgoingMemory }
    | undefined
}

/**
 * One blob during its upload: hashed, cut into chunks, staged. A full buffer is hashed while it is
 * written; meanwhile further data waits in the socket.
 */
export class BlobUpload {
  readonly #parts: UploadParts
  readonly #list = new ChunkList()
  readonly #whole = createHash('sha256')
  readonly #sha1 = createHash('sha1')
  /**
   * The hash of the current chunk. Undefined for the first one, whose hash is a copy of the whole
   * blob's.
   */
  #chunkHash: ReturnType<typeof createHash> | undefined
  #chunkBytes = 0
  #checksums: number[] = []
  #stage: ChunkStage | undefined
  /** For readers of the blob while it arrives. */
  readonly stored = new SealedChunks()
  /** The current chunk, as far as it is written. */
  #kept: KeptChunk | undefined
  #published: Promise<Result<void, NoSpace | Unavailable>> | undefined
  #memory: Uint8Array
  #filled = 0
  #sizeBytes = 0

  constructor(parts: UploadParts) {
    this.#parts = parts
    this.#memory = parts.memory.take()
  }

  /** Bytes taken so far. */
  get sizeBytes(): number {
    return this.#sizeBytes
  }

  /** Takes a copy of the piece. */
  async take(piece: Uint8Array): Promise<Result<void, NoSpace | Unavailable>> {
    for (let offset = 0; offset < piece.length; ) {
      const part = piece.subarray(offset, offset + this.#memory.length - this.#filled)
      this.#memory.set(part, this.#filled)
      this.#filled += part.length
      this.#sizeBytes += part.length
      offset += part.length
      if (this.#filled < this.#memory.length) continue
      const written = await this.#write()
      if (!written.ok) return written
    }
    return ok(undefined)
  }

  /**
   * Call it when all bytes were taken: seals the chunks, and returns the blob with the pages of its
   * manifest.
   */
  async finish(): Promise<
    Result<{ blob: Blob; pages: readonly Uint8Array[] }, NoSpace | Unavailable>
  > {
    if (this.#sizeBytes <= INLINE_BLOB_BYTES_MAX) {
      const bytes = this.#memory.subarray(0, this.#filled)
      this.#hash(bytes)
      const blob = this.#blob()
      return ok({ blob, pages: [encodeInline(blob, bytes)] })
    }
    const writing = this.#filled > 0 ? this.#write() : undefined
    // All bytes are hashed by now, and being written.
    this.stored.finish(this.#blob(this.#whole.copy(), this.#sha1.copy()))
    const written = (await writing) ?? ok(undefined)
    if (!written.ok) return written
    const sealed = this.#chunkBytes > 0 ? await this.#sealChunk() : ok(undefined)
    if (!sealed.ok) return sealed
    const blob = this.#blob()
    return ok({ blob, pages: this.#list.encode(blob) })
  }

  /** Makes the chunks durable under their digests, on a majority of their replicas. Idempotent. */
  publish(): Promise<Result<void, NoSpace | Unavailable>> {
    this.#published ??= this.#parts.replicas?.copies.durable() ?? this.#stage?.publish()
    return this.#published ?? Promise.resolve(ok(undefined))
  }

  /** As `ChunkCopies.confirm`. This node's own chunks are pinned until the upload ends. */
  async confirm(epochs: ReadonlyMap<Digest, number>): Promise<Result<void, NoSpace | Unavailable>> {
    return (await this.#parts.replicas?.copies.confirm(epochs)) ?? ok(undefined)
  }

  /** Ends the upload. Call it exactly once, in every case, when no other call is under way. */
  async end(outcome: StageOutcome): Promise<void> {
    this.#parts.memory.give(this.#memory)
    this.#kept?.release()
    await this.stored.close()
    try {
      await this.#stage?.end(outcome)
    } finally {
      await this.#parts.replicas?.copies.end(outcome)
    }
  }

  async #write(): Promise<Result<void, NoSpace | Unavailable>> {
    const bytes = this.#memory.subarray(0, this.#filled)
    this.#stage ??= this.#beginStage()
    const writing = this.#stage.append(bytes)
    this.#hash(bytes)
    for (let start = 0; start < bytes.length; start += SEGMENT_BYTES) {
      const segment = bytes.subarray(start, start + SEGMENT_BYTES)
      this.#checksums.push(segmentChecksum(segment, FORMAT_NEWEST))
    }
    const written = await writing
    if (!written.ok) return written
    this.#chunkBytes += bytes.length
    this.#filled = 0
    if (this.#kept !== undefined) {
      this.#kept.add(this.#memory)
      this.#memory = this.#parts.memory.take()
    }
    return this.#chunkBytes === CHUNK_BYTES ? this.#sealChunk() : written
  }

  async #sealChunk(): Promise<Result<void, NoSpace | Unavailable>> {
    const stage = this.#stage
    assert(stage !== undefined, 'cannot finish the chunk: the upload has no chunk in progress')
    const digest = (this.#chunkHash ?? this.#whole.copy()).digest('hex') as Digest
    const sizeBytes = this.#chunkBytes
    this.#list.add({ digest, sizeBytes, checksums: this.#checksums })
    this.#chunkHash = undefined
    this.#chunkBytes = 0
    this.#checksums = []
    const sealed = await stage.seal(digest)
    if (sealed.ok) this.stored.add({ digest, sizeBytes, stage })
    const { replicas } = this.#parts
    if (!sealed.ok || replicas === undefined) return sealed
    // The next chunk gets a stage of its own, since chunks are published independently.
    const kept = this.#kept
    this.#stage = undefined
    this.#kept = undefined
    return replicas.copies.add({ digest, sizeBytes, stage, kept })
  }

  #beginStage(): ChunkStage {
    const { chunks, replicas, sizeBytes = Number.POSITIVE_INFINITY } = this.#parts
    // Bytes that are here already belong to the next chunk.
    const restBytes = sizeBytes - this.#sizeBytes + this.#filled
    this.#kept = replicas?.outgoing.reserve(restBytes)
    return chunks.stage({ isReadBack: replicas !== undefined && this.#kept === undefined })
  }

  #hash(bytes: Uint8Array): void {
    if (this.#sizeBytes > CHUNK_BYTES) this.#chunkHash ??= createHash('sha256')
    this.#whole.update(bytes)
    this.#sha1.update(bytes)
    this.#chunkHash?.update(bytes)
  }

  #blob(whole = this.#whole, sha1 = this.#sha1): Blob {
    const digest = whole.digest('hex') as Digest
    return { digest, sha1: sha1.digest('hex'), sizeBytes: this.#sizeBytes }
  }
}
