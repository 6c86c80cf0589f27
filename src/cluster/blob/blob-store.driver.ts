import { hash, randomBytes } from 'node:crypto'
import { assert } from '../../base/assert.ts'
import type { BlobReference, Digest } from '../../base/ids.ts'
import type { Jobs } from '../../base/jobs.ts'
import type {
  Blob,
  BlobExpectation,
  BlobReader,
  BlobStore,
  ByteRange,
  Corrupt,
  MapSpace,
  Missing,
  NoSpace,
  OutcomeUnknown,
  PartialBlob,
  PutRefusal,
  StoredBlob,
  Unavailable,
} from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { systemJobs } from '../../base/system-clock.driver.ts'
import { type BlobCache, type ChunkStore, SegmentPool } from '../../storage/index.ts'
import { commitBlob } from './blob-commit.driver.ts'
import { ChunkReader, memoryReader } from './blob-reader.driver.ts'
import { BlobUpload } from './blob-upload.driver.ts'
import type { DeletionPause } from './deletion-pause.driver.ts'
import { DownloadMemory } from './download-memory.ts'
import {
  BLOB_BYTES_MAX,
  type ChunkEntry,
  decodeFirstPage,
  distinctEntries,
  referencedChunks,
} from './manifest.ts'
import { type ManifestRefusal, Manifests } from './manifests.driver.ts'
import type { OffloadedReads } from './offload/offloaded-reads.driver.ts'
import { ReferenceReleaser } from './reference-releaser.driver.ts'
import type { ChunkIndex } from './references/chunk-index.driver.ts'
import type { BlobReplication } from './replication/blob-replication.driver.ts'
import { OutgoingMemory } from './replication/index.ts'
import { receive } from './upload-source.driver.ts'

/**
 * Segments per disk write. Writes are batched because each costs a thread switch and a disk access.
 */
const UPLOAD_SEGMENTS = 2

/** Maximum number of concurrent uploads. Their write buffers take at most 128 MiB. */
export const UPLOADS_OPEN_MAX = 256

export type BlobStoreParts = {
  readonly manifests: MapSpace
  readonly chunks: ChunkStore
  readonly cache: BlobCache
  /** Replication of chunks between nodes. Absent on a single node. The caller closes it. */
  readonly replication?: BlobReplication | undefined
  /** Index of chunk references. Without it, chunks are never repaired or swept. */
  readonly index?: ChunkIndex
  /** Access to the chunks in the object store. Absent without an object store. */
  readonly offloaded?: OffloadedReads | undefined
  /** Callback for a chunk that a read finds damaged or missing on this node. */
  readonly suspect?: (entry: ChunkEntry) => void
  /** Callback that runs at the start of each upload and download. */
  readonly onUse?: () => void
  /** Defers releases while a backup runs. The caller closes it. */
  readonly pause?: DeletionPause
  /** Registry for the job that retries failed releases. */
  readonly jobs?: Jobs
}

/** The blob operations that backups and service contexts need in addition to `BlobStore`. */
export interface BlobTransfer {
  /** Fills `into` with the blob's bytes from offset `start`, bypassing the cache. */
  readInto(
    digest: Digest,
    start: number,
    into: Uint8Array,
  ): Promise<Result<void, Missing | Corrupt | Unavailable>>
  /**
   * Stores a blob like `BlobStore.put`, under the reference that a restored record already holds.
   */
  restore(
    digest: Digest,
    reference: BlobReference,
    bytes: AsyncIterable<Uint8Array>,
  ): Promise<Result<StoredBlob, PutRefusal>>
  /** Stores a blob like `BlobStore.put`, under a reference that the caller chooses. */
  put(
    bytes: AsyncIterable<Uint8Array>,
    expected: BlobExpectation,
    onBegin: (blob: PartialBlob) => void,
    reference: BlobReference,
  ): Promise<Result<StoredBlob, PutRefusal>>
  /** Returns the blob's references, or undefined if the blob is missing or is kept permanently. */
  references(digest: Digest): ReturnType<Manifests['references']>
  /** Adds references if the blob exists, and reports whether it exists. Idempotent. */
  addReferences(
    digest: Digest,
    references: readonly BlobReference[],
  ): Promise<Result<boolean, ManifestRefusal>>
  /** Releases references even during a `DeletionPause`. */
  releaseNow(
    digest: Digest,
    references: readonly BlobReference[],
  ): Promise<Result<void, ManifestRefusal>>
}

/**
 * Creates a store that keeps blobs as chunks on disk and a manifest in the map. The manifest is
 * written last, and only if none exists, so every visible blob is complete.
 */
export function createBlobStore(
  parts: BlobStoreParts,
): BlobStore & BlobTransfer & { close(): Promise<void> } {
  return new ChunkedBlobStore(parts)
}

class ChunkedBlobStore implements BlobStore, BlobTransfer {
  readonly #manifests: Manifests
  readonly #chunks: ChunkStore
  readonly #cache: BlobCache
  readonly #replication: BlobReplication | undefined
  readonly #readMemory = new DownloadMemory()
  readonly #uploadMemory = new SegmentPool(UPLOAD_SEGMENTS)
  readonly #outgoing = new OutgoingMemory(this.#uploadMemory)
  readonly #index: ChunkIndex | undefined
  readonly #offloaded: OffloadedReads | undefined
  readonly #suspect: BlobStoreParts['suspect']
  readonly #onUse: BlobStoreParts['onUse']
  readonly #pause: DeletionPause | undefined
  readonly #releaser: ReferenceReleaser<ManifestRefusal>
  #openUploads = 0

  constructor({
    manifests,
    chunks,
    cache,
    replication,
    index,
    offloaded,
    suspect,
    onUse,
    pause,
    jobs = systemJobs(() => {}),
  }: BlobStoreParts) {
    this.#manifests = new Manifests(manifests)
    this.#index = index
    this.#offloaded = offloaded
    this.#suspect = suspect
    this.#onUse = onUse
    this.#pause = pause
    this.#chunks = chunks
    this.#cache = cache
    this.#replication = replication
    this.#releaser = new ReferenceReleaser(
      (digest, references) => this.#releaseOrDefer(digest, references),
      jobs,
    )
  }

  /** Stops retrying failed releases. */
  close(): Promise<void> {
    return this.#releaser.close()
  }

  async put(
    bytes: AsyncIterable<Uint8Array>,
    expected: BlobExpectation = {},
    onBegin?: (blob: PartialBlob) => void,
    reference = newReference(),
  ): Promise<Result<StoredBlob, PutRefusal>> {
    this.#onUse?.()
    if (this.#openUploads >= UPLOADS_OPEN_MAX) {
      return err({
        kind: 'unavailable',
        reason: `too many open uploads (limit: ${UPLOADS_OPEN_MAX})`,
      })
    }
    const limitBytes = Math.min(expected.maxBytes ?? BLOB_BYTES_MAX, BLOB_BYTES_MAX)
    if ((expected.sizeBytes ?? 0) > limitBytes) return err({ kind: 'too-large', limitBytes })
    this.#openUploads++
    const copies = this.#replication?.copies()
    const upload = new BlobUpload({
      chunks: this.#chunks,
      memory: this.#uploadMemory,
      sizeBytes: expected.sizeBytes,
      replicas: copies && { copies, outgoing: this.#outgoing },
    })
    onBegin?.(upload.stored)
    try {
      return await this.#receiveAndCommit(
        upload,
        bytes,
        { ...expected, maxBytes: limitBytes },
        reference,
      )
    } finally {
      this.#openUploads--
    }
  }

  async retain(digest: Digest): Promise<Result<StoredBlob, Missing | ManifestRefusal>> {
    const blob = await this.stat(digest)
    if (!blob.ok) return blob
    const reference = newReference()
    const exists = await this.#manifests.retain(digest, [reference])
    if (!exists.ok) return exists
    return exists.value ? ok({ ...blob.value, reference }) : err({ kind: 'missing' })
  }

  release(
    digest: Digest,
    reference: BlobReference,
  ): Promise<Result<void, Unavailable | OutcomeUnknown | NoSpace>> {
    return this.#releaser.release(digest, reference)
  }

  async stat(digest: Digest): Promise<Result<Blob, Missing | Unavailable>> {
    const page = await this.#manifests.page(digest, 0)
    return page.ok ? ok(decodeFirstPage(digest, page.value).blob) : page
  }

  cached(digest: Digest): Uint8Array | undefined {
    return this.#cache.get(digest)
  }

  offerToCache(digest: Digest, bytes: Uint8Array): void {
    if (!this.#cache.shouldCache(digest, bytes.length)) return
    if (hash('sha256', bytes, 'hex') === digest) this.#addToCache(digest, bytes)
  }

  pin(digest: Digest): () => void {
    return this.#cache.pin(digest)
  }

  async get(
    digest: Digest,
    range?: ByteRange,
  ): Promise<Result<BlobReader, Missing | Corrupt | Unavailable>> {
    this.#onUse?.()
    const cached = this.#cache.get(digest)
    if (cached !== undefined) return ok(this.#cachedReader(digest, cached, range))
    const first = await this.#manifests.page(digest, 0)
    if (!first.ok) return first
    const { blob, inline } = decodeFirstPage(digest, first.value)
    const resolvedRange = resolveRange(blob.sizeBytes, range)
    const shouldCache = this.#cache.shouldCache(digest, blob.sizeBytes)
    if (inline !== undefined) {
      if (shouldCache) this.#addToCache(digest, inline)
      return ok(memoryReader(inline, resolvedRange))
    }
    const open = (part: ByteRange) => this.#openReader(blob, first.value, part)
    if (!shouldCache) return ok(open(resolvedRange))
    const loaded = await this.#loadIntoCache(blob, open)
    if (!loaded.ok) return loaded
    const admitted = this.#cache.peek(digest)
    return ok(admitted ? this.#cachedReader(digest, admitted, range) : open(resolvedRange))
  }

  async readInto(
    digest: Digest,
    start: number,
    into: Uint8Array,
  ): Promise<Result<void, Missing | Corrupt | Unavailable>> {
    const first = await this.#manifests.page(digest, 0)
    if (!first.ok) return first
    const { blob, inline } = decodeFirstPage(digest, first.value)
    const range = { start, end: start + into.length }
    if (range.end > blob.sizeBytes) return err({ kind: 'missing' })
    const reader = inline ? memoryReader(inline, range) : this.#openReader(blob, first.value, range)
    return fill(into, reader)
  }

  restore(
    digest: Digest,
    reference: BlobReference,
    bytes: AsyncIterable<Uint8Array>,
  ): Promise<Result<StoredBlob, PutRefusal>> {
    return this.put(bytes, { digest }, undefined, reference)
  }

  references(digest: Digest): ReturnType<Manifests['references']> {
    return this.#manifests.references(digest)
  }

  addReferences(
    digest: Digest,
    references: readonly BlobReference[],
  ): Promise<Result<boolean, ManifestRefusal>> {
    return this.#manifests.retain(digest, references)
  }

  async releaseNow(
    digest: Digest,
    references: readonly BlobReference[],
  ): Promise<Result<void, ManifestRefusal>> {
    const released = await this.#manifests.release(digest, references)
    if (!released.ok) return released
    const { pages = [], generation } = released.value ?? {}
    if (generation !== undefined) {
      await this.#index?.remove({ blob: digest, generation, chunks: distinctEntries(pages) })
    }
    return ok(undefined)
  }

  async #releaseOrDefer(
    digest: Digest,
    references: readonly BlobReference[],
  ): Promise<Result<void, ManifestRefusal>> {
    const deferred = (await this.#pause?.defer(digest, references)) ?? ok(false)
    if (!deferred.ok) return deferred
    return deferred.value ? ok(undefined) : this.releaseNow(digest, references)
  }

  #cachedReader(digest: Digest, bytes: Uint8Array, range: ByteRange | undefined): BlobReader {
    const resolvedRange = resolveRange(bytes.length, range)
    const unpin = this.#cache.pin(digest)
    return memoryReader(bytes, resolvedRange, unpin)
  }

  async #receiveAndCommit(
    upload: BlobUpload,
    bytes: AsyncIterable<Uint8Array>,
    expected: BlobExpectation & { readonly maxBytes: number },
    reference: BlobReference,
  ): Promise<Result<StoredBlob, PutRefusal>> {
    let outcome: 'kept' | 'dropped' | 'unknown' = 'dropped'
    try {
      const received = await receive(upload, bytes, expected)
      if (!received.ok) return received
      // From this point the manifest may become durable, even if this call fails.
      outcome = 'unknown'
      const { blob, pages } = received.value
      const committed = await commitBlob({
        manifests: this.#manifests,
        index: this.#index,
        hasObjectStore: this.#offloaded !== undefined,
        upload,
        blob,
        pages,
        reference,
      })
      if (!committed.ok) {
        if (committed.error.kind !== 'outcome-unknown') outcome = 'dropped'
        return committed
      }
      outcome = 'kept'
      return ok({ ...blob, reference })
    } finally {
      await upload.end(outcome)
    }
  }

  /**
   * Opens a reader. It protects this node's copies of the chunks in the first manifest page (the
   * first 10 GiB) from sweeps, so they stay readable even if the blob is deleted meanwhile.
   */
  #openReader(blob: Blob, firstPage: Uint8Array, range: ByteRange): ChunkReader {
    return new ChunkReader({
      blob,
      range,
      chunks: this.#chunks,
      memory: this.#readMemory,
      replication: this.#replication,
      offloaded: this.#offloaded,
      index: this.#index,
      suspect: this.#suspect,
      loadPage: async (index) =>
        index === 0 ? ok(firstPage) : this.#manifests.page(blob.digest, index),
      closed: this.#chunks.hold(() => referencedChunks(firstPage)),
    })
  }

  /** Loads the whole blob into the cache, if the cache has room. */
  async #loadIntoCache(
    blob: Blob,
    open: (range: ByteRange) => BlobReader,
  ): Promise<Result<void, Missing | Corrupt | Unavailable>> {
    const memory = this.#cache.reserve(blob.sizeBytes)
    if (memory === undefined) return ok(undefined)
    let isComplete = false
    try {
      const filled = await fill(memory, open({ start: 0, end: blob.sizeBytes }))
      isComplete = filled.ok
      return filled
    } finally {
      if (isComplete) this.#cache.admit(blob.digest, memory)
      else this.#cache.cancelReservation(memory)
    }
  }

  #addToCache(digest: Digest, bytes: Uint8Array): void {
    const memory = this.#cache.reserve(bytes.length)
    if (memory === undefined) return
    memory.set(bytes)
    this.#cache.admit(digest, memory)
  }
}

function newReference(): BlobReference {
  return randomBytes(16).toString('hex') as BlobReference
}

/** Fills `memory` from the reader, and closes the reader. */
async function fill(
  memory: Uint8Array,
  reader: BlobReader,
): Promise<Result<void, Missing | Corrupt | Unavailable>> {
  try {
    for (let offset = 0; offset < memory.length;) {
      const piece = await reader.next()
      if (!piece.ok) return piece
      assert(piece.value !== undefined, 'the blob is shorter than its declared size')
      memory.set(piece.value, offset)
      offset += piece.value.length
    }
    return ok(undefined)
  } finally {
    reader.close()
  }
}

function resolveRange(sizeBytes: number, range: ByteRange | undefined): ByteRange {
  if (range === undefined) return { start: 0, end: sizeBytes }
  const { start, end } = range
  assert(0 <= start && start <= end && end <= sizeBytes, 'the byte range is outside the blob')
  return range
}
