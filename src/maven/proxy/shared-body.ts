import { createHash } from 'node:crypto'
import { streamOf } from '../../base/bytes.ts'
import type { Digest } from '../../base/ids.ts'
import type { BlobStore, ByteRange, PartialBlob } from '../../base/port.ts'
import { freeBuffer } from '../../base/transient.ts'
import { readPieces } from '../store/content.ts'
import type { Sums } from '../store/record.ts'

/**
 * Size of the tail that is withheld from clients until the whole file is verified. No build uses a
 * file that is incomplete.
 */
const HELD_BACK_BYTES = 16 * 1_024

/** Size of the tail that stays in memory even if it is on disk, for clients that keep up. */
const RECENT_BYTES = 512 * 1_024

/** Size of each disk read for a client that has fallen behind. */
const READ_BYTES = 128 * 1_024

/**
 * A part of the body in memory. `refCount` is the number of readers that are sending it to their
 * clients. `isEvicted` is true once it has left the window.
 */
type Piece = {
  readonly start: number
  readonly bytes: Uint8Array
  refCount: number
  isEvicted: boolean
}
type Reader = { position: number }
/**
 * A response body that several clients read while it is being stored, each at its own pace. The
 * latest bytes are in memory (the window). A client that falls behind or joins late reads earlier
 * bytes from disk. No client delays another client or the write to disk, except in `passThrough`,
 * which has no disk to fall back on.
 */
export class SharedBody {
  readonly sizeBytes: number
  readonly #blobs: BlobStore
  readonly #source: AsyncIterator<Uint8Array>
  readonly #windowBytesMax: () => number
  readonly #window: Piece[] = []
  readonly #readers = new Set<Reader>()
  #partialBlob: PartialBlob | undefined
  #bytes: Uint8Array | undefined
  /** Whether the body could not be stored, and is only streamed to its readers. */
  #isPassThrough = false
  #arrivedBytes = 0
  #verifiedSums: Sums | undefined
  #isRecorded = false
  /** The blob's digest, once the blob is stored. */
  #digest: Digest | undefined
  #failureReason: string | undefined
  /** A signal that resolves, and is replaced, whenever a waiting task may be able to continue. */
  #nextChange = Promise.withResolvers<void>()

  /** `windowBytesMax` returns the current limit on the bytes that are kept in memory. */
  constructor(
    source: AsyncIterable<Uint8Array>,
    sizeBytes: number,
    { blobs, windowBytesMax }: { blobs: BlobStore; windowBytesMax: () => number },
  ) {
    this.#source = source[Symbol.asyncIterator]()
    this.sizeBytes = sizeBytes
    this.#blobs = blobs
    this.#windowBytesMax = windowBytesMax
  }

  /**
   * Returns the byte stream for the caller that stores the body. That caller may stop early, which
   * leaves the source open until `close`. `onFirstBytes` is called with the first piece.
   */
  streamForStorage(onFirstBytes: (first: Uint8Array) => void): AsyncIterable<Uint8Array> {
    const next = async (): Promise<IteratorResult<Uint8Array>> => {
      const step = await this.#source.next()
      if (step.done) return step
      const piece = this.#add(step.value)
      if (piece.start === 0) onFirstBytes(step.value)
      return step
    }
    return { [Symbol.asyncIterator]: () => ({ next }) }
  }

  /** Creates a verified body that exists only in memory. */
  static of(bytes: Uint8Array, sums: Sums, blobs: BlobStore): SharedBody {
    const body = new SharedBody(streamOf([]), bytes.length, {
      blobs,
      windowBytesMax: () => bytes.length,
    })
    body.#add(bytes)
    body.#bytes = bytes
    body.verify(sums)
    return body
  }

  /** Sets the partial blob to which the bytes are being written. */
  readonly setPartialBlob = (stored: PartialBlob): void => {
    this.#partialBlob = stored
  }

  /** Whether the body can be read from its start. Always true unless it could not be stored. */
  get isReadableFromStart(): boolean {
    return this.#isAvailableFrom(0)
  }

  /** The whole content of a small file that was verified before any client could read it. */
  get bytes(): Uint8Array | undefined {
    return this.#bytes
  }

  /** The checksums of the file, once it is verified. */
  get sums(): Sums | undefined {
    return this.#verifiedSums
  }

  /** Marks the file as verified, which releases the withheld tail to the readers. */
  verify(sums: Sums): void {
    this.#verifiedSums = sums
    this.#notifyChange()
  }

  /** Marks the file as verified and stored. Readers then get evicted bytes from its blob. */
  markStored(sums: Sums): void {
    this.#digest = sums.sha256
    this.verify(sums)
  }

  /**
   * Notes that the file's record is written, so that the memory is freed as soon as there are no
   * readers.
   */
  markRecorded(): void {
    this.#isRecorded = true
    this.#freeIfUnread()
  }

  /**
   * Fails the readers. Readers of a verified file continue as long as the bytes that they need are
   * available.
   */
  fail(reason: string): void {
    this.#failureReason = reason
    this.#notifyChange()
  }

  async close(): Promise<void> {
    await this.#source.return?.()
  }

  /**
   * Streams the rest of a body that could not be stored, at the pace of its slowest reader, and
   * returns its checksums. Returns undefined if the start has left memory, the source fails, or no
   * reader is left.
   */
  async passThrough(): Promise<Sums | undefined> {
    if (this.#window[0]?.start !== 0) return undefined
    this.#isPassThrough = true
    const sha256 = createHash('sha256')
    const sha1 = createHash('sha1')
    const update = ({ bytes }: Piece) => {
      sha256.update(bytes)
      sha1.update(bytes)
    }
    this.#window.forEach(update)
    while (this.#readers.size > 0) {
      const change = this.#nextChange.promise
      if (this.#arrivedBytes - this.#slowestPosition() >= this.#windowBytesMax()) {
        await change
        continue
      }
      const step = await this.#source.next().catch(() => undefined)
      if (step === undefined) return undefined
      if (step.done) return { sha256: sha256.digest('hex') as Digest, sha1: sha1.digest('hex') }
      update(this.#add(step.value))
    }
    return undefined
  }

  /**
   * Yields the bytes of the range as they arrive. A piece is valid until the next piece is
   * requested. Throws if the body fails.
   */
  async *read({ start, end }: ByteRange): AsyncGenerator<Uint8Array> {
    const reader: Reader = { position: start }
    this.#readers.add(reader)
    let buffer: Uint8Array | undefined
    try {
      while (reader.position < end) {
        const change = this.#nextChange.promise
        if (!this.#verifiedSums && this.#failureReason !== undefined) {
          throw new Error(this.#failureReason)
        }
        const limit = Math.min(end, this.#readableBytes())
        // The bytes come from memory, else from the finished blob, else from the partial blob.
        const memoryPiece = this.#pieceInMemory(reader.position, limit)
        let piece = memoryPiece?.bytes.subarray(
          reader.position - memoryPiece.start,
          limit - memoryPiece.start,
        )
        if (piece === undefined && this.#digest !== undefined) {
          const source = { kind: 'blob', digest: this.#digest } as const
          yield* readPieces(this.#blobs, source, { start: reader.position, end })
          return
        }
        if (piece === undefined && reader.position < limit) {
          buffer ??= new Uint8Array(READ_BYTES)
          const target = buffer.subarray(0, limit - reader.position)
          const count = (await this.#partialBlob?.read(reader.position, target)) ?? 0
          if (count > 0) piece = target.subarray(0, count)
        }
        if (piece === undefined) {
          if (this.#failureReason !== undefined) throw new Error(this.#failureReason)
          if (!this.#isAvailableFrom(reader.position)) {
            throw new Error(
              'cannot read the file from a shared upstream download: the start of the file is no longer in memory',
            )
          }
          await change
          continue
        }
        // Read the length before yielding: it becomes 0 when the piece's memory is freed.
        const next = reader.position + piece.length
        if (memoryPiece !== undefined) memoryPiece.refCount += 1
        try {
          yield piece
        } finally {
          if (memoryPiece !== undefined) {
            memoryPiece.refCount -= 1
            freeIfUnused(memoryPiece)
          }
        }
        reader.position = next
        if (this.#isPassThrough) this.#notifyChange()
      }
    } finally {
      this.#readers.delete(reader)
      this.#freeIfUnread()
      this.#notifyChange()
    }
  }

  #freeIfUnread(): void {
    if (!this.#isRecorded || this.#readers.size > 0) return
    for (const { bytes } of this.#window.splice(0)) freeBuffer(bytes)
  }

  #isAvailableFrom(position: number): boolean {
    return !this.#isPassThrough || position >= (this.#window[0]?.start ?? 0)
  }

  #readableBytes(): number {
    if (this.#verifiedSums) return this.sizeBytes
    return Math.min(this.#arrivedBytes, this.sizeBytes - HELD_BACK_BYTES)
  }

  /** Returns the piece in memory that contains the byte at `position`, if that is below `limit`. */
  #pieceInMemory(position: number, limit: number): Piece | undefined {
    const oldest = this.#window[0]
    if (oldest === undefined || position < oldest.start || position >= limit) return undefined
    return this.#window.findLast(({ start }) => start <= position)
  }

  #add(bytes: Uint8Array): Piece {
    const piece = { start: this.#arrivedBytes, bytes, refCount: 0, isEvicted: false }
    this.#window.push(piece)
    this.#arrivedBytes += bytes.length
    const evictableBytes = this.#evictableBytes()
    // The oldest piece ends where the second piece starts. The newest piece is never evicted.
    while (this.#window[1] !== undefined && this.#window[1].start <= evictableBytes) {
      const evicted = this.#window.shift()
      if (evicted === undefined) break
      evicted.isEvicted = true
      freeIfUnused(evicted)
    }
    this.#notifyChange()
    return piece
  }

  /** Returns how many bytes at the start of the body may leave memory. */
  #evictableBytes(): number {
    if (this.#isPassThrough) return this.#slowestPosition()
    const storedBytes = this.#partialBlob?.sizeBytes ?? 0
    const excessBytes = this.#arrivedBytes - this.#windowBytesMax()
    const bytesBeforeRecent = this.#arrivedBytes - RECENT_BYTES
    return Math.min(Math.max(storedBytes, excessBytes), bytesBeforeRecent)
  }

  #slowestPosition(): number {
    return Math.min(...Array.from(this.#readers, ({ position }) => position))
  }

  #notifyChange(): void {
    this.#nextChange.resolve()
    this.#nextChange = Promise.withResolvers()
  }
}

/**
 * Frees an evicted piece as soon as no reader uses it. The memory is off-heap, so the garbage
 * collector would let a lot of it accumulate.
 */
function freeIfUnused({ bytes, refCount, isEvicted }: Piece): void {
  if (isEvicted && refCount === 0) freeBuffer(bytes)
}
