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
  /** The size that the sender declared, if any. */
  readonly sizeBytes: number | undefined
  /** Replication of the upload's chunks to other nodes. Absent on a single node. */
  readonly replicas?:
    | { readonly copies: ChunkCopies; readonly outgoing: OutgoingMemory }
    | undefined
}

/**
 * One upload in progress. It hashes the data, splits it into chunks and stages them. A full buffer
 * is hashed while it is written, and further data waits in the socket meanwhile.
 */
export class BlobUpload {
  readonly #parts: UploadParts
  readonly #chunkList = new ChunkList()
  readonly #blobHash = createHash('sha256')
  readonly #sha1 = createHash('sha1')
  /**
   * Hash of the current chunk. Undefined for the first chunk, whose digest comes from a copy of the
   * blob hash.
   */
  #chunkHash: ReturnType<typeof createHash> | undefined
  #chunkBytes = 0
  #checksums: number[] = []
  #stage: ChunkStage | undefined
  /** The sealed chunks, which can be read while the upload continues. */
  readonly stored = new SealedChunks()
  /** In-memory copy of the written part of the current chunk, for sending to replicas. */
  #keptChunk: KeptChunk | undefined
  #published: Promise<Result<void, NoSpace | Unavailable>> | undefined
  #buffer: Uint8Array
  #bufferedBytes = 0
  #sizeBytes = 0

  constructor(parts: UploadParts) {
    this.#parts = parts
    this.#buffer = parts.memory.acquire()
  }

  /** Number of bytes received so far. */
  get sizeBytes(): number {
    return this.#sizeBytes
  }

  /** Appends a copy of `piece` to the upload. */
  async take(piece: Uint8Array): Promise<Result<void, NoSpace | Unavailable>> {
    for (let offset = 0; offset < piece.length;) {
      const freeBytes = this.#buffer.length - this.#bufferedBytes
      const part = piece.subarray(offset, offset + freeBytes)
      this.#buffer.set(part, this.#bufferedBytes)
      this.#bufferedBytes += part.length
      this.#sizeBytes += part.length
      offset += part.length
      if (this.#bufferedBytes < this.#buffer.length) continue
      const written = await this.#flushBuffer()
      if (!written.ok) return written
    }
    return ok(undefined)
  }

  /**
   * Seals the last chunk, and returns the blob and its manifest pages. Call it after the last
   * piece.
   */
  async finish(): Promise<
    Result<{ blob: Blob; pages: readonly Uint8Array[] }, NoSpace | Unavailable>
  > {
    if (this.#sizeBytes <= INLINE_BLOB_BYTES_MAX) {
      const bytes = this.#buffer.subarray(0, this.#bufferedBytes)
      this.#hash(bytes)
      const blob = this.#finalizeHashes()
      return ok({ blob, pages: [encodeInline(blob, bytes)] })
    }
    const writing = this.#bufferedBytes > 0 ? this.#flushBuffer() : undefined
    // All bytes are already hashed, although the last write may still be in progress.
    this.stored.finish(this.#finalizeHashes(this.#blobHash.copy(), this.#sha1.copy()))
    const written = (await writing) ?? ok(undefined)
    if (!written.ok) return written
    if (this.#chunkBytes > 0) {
      const sealed = await this.#sealChunk()
      if (!sealed.ok) return sealed
    }
    const blob = this.#finalizeHashes()
    return ok({ blob, pages: this.#chunkList.encode(blob) })
  }

  /** Makes the chunks durable under their digests, on a majority of their replicas. Idempotent. */
  publish(): Promise<Result<void, NoSpace | Unavailable>> {
    this.#published ??= this.#parts.replicas?.copies.durable() ?? this.#stage?.publish()
    return this.#published ?? Promise.resolve(ok(undefined))
  }

  /**
   * Confirms the chunks on other nodes; see `ChunkCopies.confirm`. Local chunks need no
   * confirmation, since they are pinned until the upload ends.
   */
  async confirm(epochs: ReadonlyMap<Digest, number>): Promise<Result<void, NoSpace | Unavailable>> {
    return (await this.#parts.replicas?.copies.confirm(epochs)) ?? ok(undefined)
  }

  /**
   * Releases the upload's resources. Must be called exactly once, also after an error, and while no
   * other call is in progress.
   */
  async end(outcome: StageOutcome): Promise<void> {
    this.#parts.memory.release(this.#buffer)
    this.#keptChunk?.release()
    await this.stored.close()
    try {
      await this.#stage?.end(outcome)
    } finally {
      await this.#parts.replicas?.copies.end(outcome)
    }
  }

  async #flushBuffer(): Promise<Result<void, NoSpace | Unavailable>> {
    const bytes = this.#buffer.subarray(0, this.#bufferedBytes)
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
    this.#bufferedBytes = 0
    if (this.#keptChunk !== undefined) {
      this.#keptChunk.add(this.#buffer)
      this.#buffer = this.#parts.memory.acquire()
    }
    return this.#chunkBytes === CHUNK_BYTES ? this.#sealChunk() : written
  }

  async #sealChunk(): Promise<Result<void, NoSpace | Unavailable>> {
    const stage = this.#stage
    assert(stage !== undefined, 'cannot finish the chunk: the upload has no chunk in progress')
    const chunkHash = this.#chunkHash ?? this.#blobHash.copy()
    const digest = chunkHash.digest('hex') as Digest
    const sizeBytes = this.#chunkBytes
    this.#chunkList.add({ digest, sizeBytes, checksums: this.#checksums })
    this.#chunkHash = undefined
    this.#chunkBytes = 0
    this.#checksums = []
    const sealed = await stage.seal(digest)
    if (!sealed.ok) return sealed
    this.stored.add({ digest, sizeBytes, stage })
    const { replicas } = this.#parts
    if (replicas === undefined) return sealed
    // Each chunk gets its own stage, since replicated chunks are published independently.
    const kept = this.#keptChunk
    this.#stage = undefined
    this.#keptChunk = undefined
    return replicas.copies.add({ digest, sizeBytes, stage, kept })
  }

  #beginStage(): ChunkStage {
    const { chunks, replicas, sizeBytes = Number.POSITIVE_INFINITY } = this.#parts
    // The buffered bytes belong to the new chunk, so they count as remaining.
    const remainingBytes = sizeBytes - this.#sizeBytes + this.#bufferedBytes
    this.#keptChunk = replicas?.outgoing.reserve(remainingBytes)
    const isReadBack = replicas !== undefined && this.#keptChunk === undefined
    return chunks.stage({ isReadBack, sizeBytes })
  }

  #hash(bytes: Uint8Array): void {
    const isPastFirstChunk = this.#sizeBytes > CHUNK_BYTES
    if (isPastFirstChunk) this.#chunkHash ??= createHash('sha256')
    this.#blobHash.update(bytes)
    this.#sha1.update(bytes)
    this.#chunkHash?.update(bytes)
  }

  #finalizeHashes(blobHash = this.#blobHash, sha1 = this.#sha1): Blob {
    const digest = blobHash.digest('hex') as Digest
    return { digest, sha1: sha1.digest('hex'), sizeBytes: this.#sizeBytes }
  }
}
