import { assert } from '../../base/assert.ts'
import type { Blob, BlobReader, ByteRange, Corrupt, Missing, Unavailable } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { giveBack } from '../../base/transient.ts'
import { CHUNK_BYTES, type ChunkStore, SEGMENT_BYTES } from '../../storage/index.ts'
import { COPY_BYTES, type DownloadMemory } from './download-memory.ts'
import { CHUNKS_PER_PAGE, type ChunkEntry, decodeEntry, isIntact } from './manifest.ts'
import type { OffloadedReads } from './offload/offloaded-reads.driver.ts'
import type { ChunkIndex } from './references/chunk-index.driver.ts'
import type { BlobReplication } from './replication/blob-replication.driver.ts'

/** The chunk is on no node, and may be in the object store. `error` stands if it is not. */
type OnNoNode = {
  readonly kind: 'on-no-node'
  readonly entry: ChunkEntry
  readonly error: Corrupt | Unavailable
}

type Filled = Result<Uint8Array, Missing | Corrupt | Unavailable | OnNoNode>

type Piece = Result<Uint8Array | undefined, Missing | Corrupt | Unavailable>

const NO_STORE = 'the content is in an object store, but s3 is not set in [storage] on this node'

/** A page of the blob's manifest. */
export type LoadPage = (
  index: number,
) => Promise<Result<Uint8Array, Missing | Corrupt | Unavailable>>

/**
 * Reads a range of bytes in memory as one piece. `release` is called when they are no longer used.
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

/** What a chunk reader reads: a range of the blob, whose manifest pages come from `loadPage`. */
export type ChunkReaderOptions = {
  readonly blob: Blob
  readonly range: ByteRange
  readonly loadPage: LoadPage
  readonly chunks: ChunkStore
  readonly memory: DownloadMemory
  /** The other replicas of the chunks; absent on a single node. */
  readonly replication?: BlobReplication | undefined
  /** Absent without an object store. */
  readonly offloaded?: OffloadedReads | undefined
  readonly index?: ChunkIndex | undefined
  /** Called with a chunk that is damaged or missing on this node. */
  readonly suspect?: ((entry: ChunkEntry) => void) | undefined
  /** Called when the reader is closed. */
  readonly closed?: () => void
}

/**
 * Reads whole segments, several at a time, checks each against the manifest and returns the
 * requested part. A segment that is missing or damaged here comes from another replica or the
 * object store, in mid-stream.
 *
 * Nothing is read ahead: the socket's buffer holds one piece while the next is read, and reused
 * memory is still in the processor's cache.
 */
export class ChunkReader implements BlobReader {
  readonly #options: ChunkReaderOptions
  #memory: Uint8Array | undefined
  /** The last piece, when there was no memory for a whole download. */
  #copy: Uint8Array | undefined
  #position: number
  #page: { readonly index: number; readonly bytes: Uint8Array } | undefined
  #chunk: { readonly index: number; readonly entry: ChunkEntry } | undefined
  /** The chunk at the position, if it came from the object store. A full disk caches nothing. */
  #object: Uint8Array | undefined
  #last: Promise<Piece> | undefined
  #isClosed = false

  constructor(options: ChunkReaderOptions) {
    this.#options = options
    this.#position = options.range.start
  }

  next(): Promise<Piece> {
    assert(!this.#isClosed, 'cannot read from a closed blob reader')
    this.#last = this.#read()
    return this.#last
  }

  close(): void {
    assert(!this.#isClosed, 'the blob reader was closed twice')
    this.#isClosed = true
    this.#options.closed?.()
    const release = () => {
      if (this.#memory !== undefined) this.#options.memory.give(this.#memory)
      this.#releaseObject()
    }
    // A read under way still writes into it.
    if (this.#last === undefined) release()
    else this.#last.then(release, release)
  }

  async #read(): Promise<Piece> {
    if (this.#copy !== undefined) giveBack(this.#copy)
    this.#copy = undefined
    if (this.#position >= this.#options.range.end) return ok(undefined)
    if (this.#object !== undefined) return ok(this.#advanceIn(this.#object))
    const { memory } = this.#options
    this.#memory ??= memory.take()
    const filled = await (this.#memory === undefined ? this.#readCopy() : this.#fill(this.#memory))
    if (!filled.ok) return this.#readObject(filled.error)
    this.#position += filled.value.length
    return filled
  }

  async #readCopy(): Promise<Filled> {
    const { memory } = this.#options
    const segment = await memory.borrow()
    try {
      const piece = await this.#fill(segment)
      if (!piece.ok) return piece
      this.#copy = piece.value.slice(0, COPY_BYTES)
      return ok(this.#copy)
    } finally {
      memory.giveBack(segment)
    }
  }

  /** Fills `memory` with the next bytes and returns the requested part. */
  async #fill(memory: Uint8Array): Promise<Filled> {
    const chunkIndex = Math.floor(this.#position / CHUNK_BYTES)
    const found = await this.#entryOf(chunkIndex)
    if (!found.ok) return found
    const entry = found.value
    const offset = this.#position - chunkIndex * CHUNK_BYTES
    const start = offset - (offset % SEGMENT_BYTES)
    // The segments from `start` to the one with the last requested byte, or as many as fit.
    const wantedBytes = offset - start + this.#remainingBytes()
    const wholeBytes = Math.ceil(wantedBytes / SEGMENT_BYTES) * SEGMENT_BYTES
    const segments = memory.subarray(0, Math.min(wholeBytes, entry.sizeBytes - start))
    const { chunks, offloaded } = this.#options
    const isCached = offloaded && (await offloaded.cache.read(entry.digest, segments, start))
    const cachedBytes = isCached ? intactBytes(segments, entry, start) : 0
    const filled =
      cachedBytes > 0 ? ok(undefined) : await chunks.read(entry.digest, segments, start)
    let goodBytes = cachedBytes || (filled.ok ? intactBytes(segments, entry, start) : 0)
    if (goodBytes === 0) {
      const segment = segments.subarray(0, SEGMENT_BYTES)
      const damage = filled.ok ? damageAt(entry, start) : refusal(filled.error, entry)
      const remote = await this.#readElsewhere(entry, segment, start / SEGMENT_BYTES, damage)
      if (!remote.ok) return remote
      goodBytes = segment.length
    }
    return ok(segments.subarray(offset - start, Math.min(goodBytes, wantedBytes)))
  }

  async #readElsewhere(
    entry: ChunkEntry,
    segment: Uint8Array,
    segmentIndex: number,
    damage: Corrupt,
  ): Promise<Result<void, OnNoNode>> {
    const { replication, suspect } = this.#options
    const copy =
      (await replication?.read(entry, segment, segmentIndex, damage.reason)) ?? err(damage)
    if (!copy.ok) return err({ kind: 'on-no-node', entry, error: copy.error })
    suspect?.(entry)
    return copy
  }

  /**
   * The last resort after a refusal. A chunk leaves the disks only after it is in the store, so this
   * order cannot miss it. No memory that readers share is held while the store takes its time.
   */
  async #readObject(
    refused: Missing | Corrupt | Unavailable | OnNoNode,
  ): Promise<Result<Uint8Array, Missing | Corrupt | Unavailable>> {
    if (refused.kind !== 'on-no-node') return err(refused)
    const { blob, offloaded, suspect } = this.#options
    const { entry, error } = refused
    const object = (await offloaded?.download(blob.digest, entry.digest)) ?? ok(undefined)
    if (!object.ok) return object
    if (object.value === undefined) {
      suspect?.(entry)
      return err(offloaded === undefined ? await this.#explain(entry, error) : error)
    }
    if (offloaded?.hold()) this.#object = object.value
    return ok(this.#advanceIn(object.value))
  }

  /** The next piece as a copy, so that a chunk stays in memory only while it is held. */
  #advanceIn(chunk: Uint8Array): Uint8Array {
    const offset = this.#position % CHUNK_BYTES
    const end = offset + Math.min(SEGMENT_BYTES, this.#remainingBytes())
    const piece = new Uint8Array(chunk.subarray(offset, end))
    this.#position += piece.length
    if (end >= chunk.length) this.#releaseObject()
    return piece
  }

  #releaseObject(): void {
    if (this.#object !== undefined) this.#options.offloaded?.release()
    this.#object = undefined
  }

  /** On a node without an object store, a chunk that is in one is no damage. */
  async #explain(entry: ChunkEntry, error: Corrupt | Unavailable): Promise<Corrupt | Unavailable> {
    const { index, blob } = this.#options
    if (error.kind === 'unavailable') return error
    const references = await index?.referencesOf(entry.digest, blob.digest)
    const isOffloaded = references?.ok && references.value.some((it) => it.isOffloaded)
    return isOffloaded ? { kind: 'unavailable', reason: NO_STORE } : error
  }

  async #entryOf(chunkIndex: number): Promise<Result<ChunkEntry, Missing | Corrupt | Unavailable>> {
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
 * The number of bytes before the first damaged segment; `segments` begin at `start` of the chunk.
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

/** A blob with a manifest is not missing, even if one of its chunks is. */
function refusal(error: Missing | Corrupt, entry: ChunkEntry): Corrupt {
  if (error.kind === 'corrupt') return error
  return { kind: 'corrupt', reason: `chunk ${entry.digest} is missing` }
}
