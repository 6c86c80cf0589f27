import { assert } from '../../base/assert.ts'
import type { Blob, BlobReader, ByteRange, Corrupt, Missing, Unavailable } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { freeBuffer } from '../../base/transient.ts'
import { CHUNK_BYTES, type ChunkStore, SEGMENT_BYTES } from '../../storage/index.ts'
import { COPY_BYTES, type DownloadMemory } from './download-memory.ts'
import { CHUNKS_PER_PAGE, type ChunkEntry, decodeEntry, isIntact } from './manifest.ts'
import type { OffloadedReads } from './offload/offloaded-reads.driver.ts'
import type { ChunkIndex } from './references/chunk-index.driver.ts'
import type { BlobReplication } from './replication/blob-replication.driver.ts'

/**
 * A chunk that no node could supply. It may be in the object store; otherwise `error` is returned.
 */
type NotOnAnyNode = {
  readonly kind: 'on-no-node'
  readonly entry: ChunkEntry
  readonly error: Corrupt | Unavailable
}

type FillResult = Result<Uint8Array, Missing | Corrupt | Unavailable | NotOnAnyNode>

type PieceResult = Result<Uint8Array | undefined, Missing | Corrupt | Unavailable>

const NO_STORE = 'the content is in an object store, but s3 is not set in [storage] on this node'

/** Loads a page of the blob's manifest. */
export type LoadPage = (
  index: number,
) => Promise<Result<Uint8Array, Missing | Corrupt | Unavailable>>

/**
 * Returns a reader that yields a range of in-memory bytes as one piece, and calls `release` when it
 * is closed.
 */
export function memoryReader(
  bytes: Uint8Array,
  range: ByteRange,
  release: () => void = () => {},
): BlobReader {
  let rest: Uint8Array | undefined = bytes.subarray(range.start, range.end)
  if (rest.length === 0) rest = undefined
  return {
    async next() {
      const piece = rest
      rest = undefined
      return ok(piece)
    },
    close: release,
  }
}

export type ChunkReaderOptions = {
  readonly blob: Blob
  readonly range: ByteRange
  readonly loadPage: LoadPage
  readonly chunks: ChunkStore
  readonly memory: DownloadMemory
  /** Access to the chunks on other nodes. Absent on a single node. */
  readonly replication?: BlobReplication | undefined
  /** Access to the chunks in the object store. Absent without an object store. */
  readonly offloaded?: OffloadedReads | undefined
  readonly index?: ChunkIndex | undefined
  /** Callback for a chunk that is damaged or missing on this node. */
  readonly suspect?: ((entry: ChunkEntry) => void) | undefined
  /** Callback that runs when the reader is closed. */
  readonly closed?: () => void
}

/**
 * Reads a range of a chunked blob. It reads several whole segments at a time, verifies each against
 * the manifest, and returns the requested part. If a segment is missing or damaged on this node,
 * the stream continues from another replica or the object store.
 *
 * There is no read-ahead: the socket buffer holds one piece while the next is read, and a reused
 * buffer is still in the CPU cache.
 */
export class ChunkReader implements BlobReader {
  readonly #options: ChunkReaderOptions
  #dedicatedBuffer: Uint8Array | undefined
  /** Copy of the last piece. Used when the download could not get a dedicated buffer. */
  #copiedPiece: Uint8Array | undefined
  #position: number
  #page: { readonly index: number; readonly bytes: Uint8Array } | undefined
  #chunk: { readonly index: number; readonly entry: ChunkEntry } | undefined
  /**
   * The current chunk, if it came from the object store. It is kept in memory because the disk
   * cache stores nothing when the disk is full.
   */
  #objectChunk: Uint8Array | undefined
  #lastRead: Promise<PieceResult> | undefined
  #isClosed = false

  constructor(options: ChunkReaderOptions) {
    this.#options = options
    this.#position = options.range.start
  }

  next(): Promise<PieceResult> {
    assert(!this.#isClosed, 'cannot read from a closed blob reader')
    this.#lastRead = this.#read()
    return this.#lastRead
  }

  close(): void {
    assert(!this.#isClosed, 'the blob reader was closed twice')
    this.#isClosed = true
    this.#options.closed?.()
    const release = () => {
      if (this.#dedicatedBuffer !== undefined) this.#options.memory.give(this.#dedicatedBuffer)
      this.#releaseObject()
    }
    // A read in progress still writes to the buffer, so wait for it.
    if (this.#lastRead === undefined) release()
    else this.#lastRead.then(release, release)
  }

  async #read(): Promise<PieceResult> {
    if (this.#copiedPiece !== undefined) freeBuffer(this.#copiedPiece)
    this.#copiedPiece = undefined
    if (this.#position >= this.#options.range.end) return ok(undefined)
    if (this.#objectChunk !== undefined) return ok(this.#takePiece(this.#objectChunk))
    const { memory } = this.#options
    this.#dedicatedBuffer ??= memory.take()
    const filling =
      this.#dedicatedBuffer === undefined
        ? this.#readThroughSharedSegment()
        : this.#fill(this.#dedicatedBuffer)
    const filled = await filling
    if (!filled.ok) return this.#readObject(filled.error)
    this.#position += filled.value.length
    return filled
  }

  /** Reads the next bytes into a shared segment, and returns a copy of at most `COPY_BYTES`. */
  async #readThroughSharedSegment(): Promise<FillResult> {
    const { memory } = this.#options
    const segment = await memory.borrow()
    try {
      const piece = await this.#fill(segment)
      if (!piece.ok) return piece
      this.#copiedPiece = piece.value.slice(0, COPY_BYTES)
      return ok(this.#copiedPiece)
    } finally {
      memory.giveBack(segment)
    }
  }

  /** Fills `memory` with the next bytes and returns the requested part. */
  async #fill(memory: Uint8Array): Promise<FillResult> {
    const chunkIndex = Math.floor(this.#position / CHUNK_BYTES)
    const found = await this.#loadEntry(chunkIndex)
    if (!found.ok) return found
    const entry = found.value
    const offset = this.#position - chunkIndex * CHUNK_BYTES
    const start = offset - (offset % SEGMENT_BYTES)
    // Read from `start` through the segment with the last requested byte, or as much as fits.
    const requestedBytes = offset - start + this.#remainingBytes()
    const wholeBytes = Math.ceil(requestedBytes / SEGMENT_BYTES) * SEGMENT_BYTES
    const segments = memory.subarray(0, Math.min(wholeBytes, entry.sizeBytes - start))
    const requestedPart = (validBytes: number) =>
      segments.subarray(offset - start, Math.min(validBytes, requestedBytes))

    const { chunks, offloaded } = this.#options
    const isCached = offloaded && (await offloaded.cache.read(entry.digest, segments, start))
    const cachedBytes = isCached ? intactBytes(segments, entry, start) : 0
    if (cachedBytes > 0) return ok(requestedPart(cachedBytes))

    const local = await chunks.read(entry.digest, segments, start)
    const localBytes = local.ok ? intactBytes(segments, entry, start) : 0
    if (localBytes > 0) return ok(requestedPart(localBytes))

    const segment = segments.subarray(0, SEGMENT_BYTES)
    const damage = local.ok ? damageAt(entry, start) : asCorrupt(local.error, entry)
    const remote = await this.#readFromReplica(entry, segment, start / SEGMENT_BYTES, damage)
    return remote.ok ? ok(requestedPart(segment.length)) : remote
  }

  async #readFromReplica(
    entry: ChunkEntry,
    segment: Uint8Array,
    segmentIndex: number,
    damage: Corrupt,
  ): Promise<Result<void, NotOnAnyNode>> {
    const { replication, suspect } = this.#options
    const copy =
      (await replication?.read(entry, segment, segmentIndex, damage.reason)) ?? err(damage)
    if (!copy.ok) return err({ kind: 'on-no-node', entry, error: copy.error })
    suspect?.(entry)
    return copy
  }

  /**
   * Falls back to the object store after a failed read. A chunk is removed from the disks only
   * after it is in the store, so trying the store last cannot miss it. No shared buffer is held
   * during the slow download.
   */
  async #readObject(
    failure: Missing | Corrupt | Unavailable | NotOnAnyNode,
  ): Promise<Result<Uint8Array, Missing | Corrupt | Unavailable>> {
    if (failure.kind !== 'on-no-node') return err(failure)
    const { blob, offloaded, suspect } = this.#options
    const { entry, error } = failure
    const object = (await offloaded?.download(blob.digest, entry.digest)) ?? ok(undefined)
    if (!object.ok) return object
    if (object.value === undefined) {
      suspect?.(entry)
      if (offloaded !== undefined) return err(error)
      return err(await this.#reclassifyIfOffloaded(entry, error))
    }
    const isMemoryReserved = offloaded?.hold()
    if (isMemoryReserved) this.#objectChunk = object.value
    return ok(this.#takePiece(object.value))
  }

  /**
   * Returns the next piece of `chunk` as a copy, so that the piece does not keep the whole chunk in
   * memory.
   */
  #takePiece(chunk: Uint8Array): Uint8Array {
    const offset = this.#position % CHUNK_BYTES
    const end = offset + Math.min(SEGMENT_BYTES, this.#remainingBytes())
    const piece = new Uint8Array(chunk.subarray(offset, end))
    this.#position += piece.length
    if (end >= chunk.length) this.#releaseObject()
    return piece
  }

  #releaseObject(): void {
    if (this.#objectChunk !== undefined) this.#options.offloaded?.release()
    this.#objectChunk = undefined
  }

  /**
   * Turns `corrupt` into `unavailable` if the chunk is offloaded but this node has no object store
   * configured.
   */
  async #reclassifyIfOffloaded(
    entry: ChunkEntry,
    error: Corrupt | Unavailable,
  ): Promise<Corrupt | Unavailable> {
    const { index, blob } = this.#options
    if (error.kind === 'unavailable') return error
    const references = await index?.readReferences(entry.digest, blob.digest)
    const isOffloaded =
      references?.ok && references.value.some((reference) => reference.isOffloaded)
    return isOffloaded ? { kind: 'unavailable', reason: NO_STORE } : error
  }

  async #loadEntry(
    chunkIndex: number,
  ): Promise<Result<ChunkEntry, Missing | Corrupt | Unavailable>> {
    if (this.#chunk?.index === chunkIndex) return ok(this.#chunk.entry)
    const pageIndex = Math.floor(chunkIndex / CHUNKS_PER_PAGE)
    if (this.#page?.index !== pageIndex) {
      const page = await this.#options.loadPage(pageIndex)
      if (!page.ok) return page
      this.#page = { index: pageIndex, bytes: page.value }
    }
    const entry = decodeEntry(this.#page.bytes, chunkIndex % CHUNKS_PER_PAGE)
    this.#chunk = { index: chunkIndex, entry }
    return ok(entry)
  }

  #remainingBytes(): number {
    return this.#options.range.end - this.#position
  }
}

/**
 * Returns the number of bytes before the first damaged segment. `start` is the offset of `segments`
 * in the chunk.
 */
function intactBytes(segments: Uint8Array, entry: ChunkEntry, start: number): number {
  let at = 0
  while (at < segments.length) {
    const segment = segments.subarray(at, at + SEGMENT_BYTES)
    if (!isIntact(segment, entry, (start + at) / SEGMENT_BYTES)) break
    at += segment.length
  }
  return at
}

function damageAt({ digest }: ChunkEntry, position: number): Corrupt {
  return { kind: 'corrupt', reason: `chunk ${digest} is damaged at byte ${position}` }
}

/** Reports a missing chunk as `corrupt`, because a blob that has a manifest is not missing. */
function asCorrupt(error: Missing | Corrupt, entry: ChunkEntry): Corrupt {
  if (error.kind === 'corrupt') return error
  return { kind: 'corrupt', reason: `chunk ${entry.digest} is missing` }
}
