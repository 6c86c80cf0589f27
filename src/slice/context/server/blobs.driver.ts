import type { BlobReference, Digest } from '../../../base/ids.ts'
import type {
  BlobExpectation,
  BlobReader,
  BlobStore,
  NoSpace,
  OutcomeUnknown,
  PartialBlob,
  Unavailable,
} from '../../../base/port.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { type Channel, discard, encode } from '../channel.tcp.ts'
import { PIECE_BYTES } from '../protocol.ts'
import type { Replies } from '../replies.ts'
import type { Request } from '../requests.ts'
import { type Handlers, unavailable } from './handlers.driver.ts'
import type { Namespace } from './namespace.ts'

/** Blob store operations for choosing and reading references, which `BlobStore` does not offer. */
export type BlobReferences = {
  put(
    bytes: AsyncIterable<Uint8Array>,
    expected: BlobExpectation,
    onStart: (blob: PartialBlob) => void,
    reference: BlobReference,
  ): ReturnType<BlobStore['put']>
  /** Returns a blob's references, or undefined if it is missing or not reference-counted. */
  references(digest: Digest): Promise<Result<readonly BlobReference[] | undefined, Unavailable>>
  addReferences(
    digest: Digest,
    references: readonly BlobReference[],
  ): Promise<Result<boolean, Unavailable | OutcomeUnknown | NoSpace>>
}

export type BlobHandlersOptions = {
  readonly blobs: BlobStore
  readonly references: BlobReferences
  readonly namespace: Namespace
  readonly channel: Channel
}

/** Upload limit: a quarter of the node's, so that services leave room for `mvn deploy`. */
const UPLOADS_MAX = 64

/** Limit of open readers. Each holds one or two megabytes. */
const READERS_MAX = 256

const MISSING = err({ kind: 'missing' } as const)

/**
 * Handles the blob requests of one connection. Blobs that only other owners reference appear to be
 * missing.
 */
export class BlobHandlers {
  readonly #options: BlobHandlersOptions
  /** Uploads by id. The value is undefined until the store has started the upload. */
  readonly #uploads = new Map<number, PartialBlob | undefined>()
  readonly #readers = new Map<number, PieceReader>()

  constructor(options: BlobHandlersOptions) {
    this.#options = options
  }

  readonly handlers: Handlers<'blob.'> = {
    'blob.put': async (request, firstPiece) => ({ json: await this.#put(request, firstPiece) }),
    'blob.partial': async ({ upload, position, sizeBytes }) => {
      const into = Buffer.allocUnsafe(sizeBytes)
      const readBytes = (await this.#uploads.get(upload)?.read(position, into)) ?? 0
      return { json: ok(undefined), bytes: [into.subarray(0, readBytes)] }
    },
    'blob.retain': async (request) => ({ json: await this.#retain(request) }),
    'blob.release': async ({ digest, reference }) => {
      const { blobs, namespace } = this.#options
      const isOwn = namespace.owns(reference)
      return { json: isOwn ? await blobs.release(digest, reference) : ok(undefined) }
    },
    'blob.stat': async ({ digest }) => ({ json: await this.#stat(digest) }),
    'blob.open': async (request) => {
      const opened = await this.#openReader(request)
      return { json: opened.ok ? ok(opened.value.end) : opened }
    },
    'blob.read': async (request) => {
      const opened = await this.#openReader(request)
      if (!opened.ok) {
        this.#closeReader(request.reader)
        return { json: opened }
      }
      const piece = await opened.value.next()
      if (!piece.ok) {
        this.#closeReader(request.reader)
        return { json: piece }
      }
      return { json: ok(undefined), bytes: [piece.value] }
    },
    'blob.close': async ({ reader }) => void this.#closeReader(reader),
  }

  /** Closes the readers. Uploads fail on their own when they pull from the closed connection. */
  close(): void {
    for (const reader of this.#readers.keys()) this.#closeReader(reader)
  }

  async #put(request: Request<'blob.put'>, firstPiece: Uint8Array): Promise<Replies['blob.put']> {
    const { upload, expected, nonce } = request
    const { references, namespace } = this.#options
    if (this.#uploads.size >= UPLOADS_MAX || this.#uploads.has(upload)) {
      return unavailable(`this service has too many open uploads (limit: ${UPLOADS_MAX})`)
    }
    this.#uploads.set(upload, undefined)
    const onStart = (blob: PartialBlob) => void this.#uploads.set(upload, blob)
    try {
      const pieces = this.#pieces(request, firstPiece)
      return await references.put(pieces, expected, onStart, namespace.reference(nonce))
    } finally {
      this.#uploads.delete(upload)
    }
  }

  /** Yields an upload's pieces, pulling the next piece while the store writes the current one. */
  async *#pieces({ upload, isLast }: Request<'blob.put'>, firstPiece: Uint8Array) {
    let piece = { json: { isLast }, bytes: firstPiece }
    while (!piece.json.isLast) {
      const json = { upload, storedBytes: this.#uploads.get(upload)?.sizeBytes ?? 0 }
      const pulled = this.#options.channel.call<{ isLast: boolean }>('blob.pull', encode({ json }))
      // Avoid an unhandled rejection: `pulled` is never awaited if the store rejects this piece.
      pulled.catch(() => {})
      yield piece.bytes
      discard(piece.bytes)
      const next = await pulled
      if (next === undefined) throw new Error('the connection to the service was lost')
      piece = next
    }
    yield piece.bytes
    discard(piece.bytes)
  }

  async #retain({ digest, nonce }: Request<'blob.retain'>): Promise<Replies['blob.retain']> {
    const blob = await this.#stat(digest)
    if (!blob.ok) return blob
    const reference = this.#options.namespace.reference(nonce)
    const exists = await this.#options.references.addReferences(digest, [reference])
    if (!exists.ok) return exists
    return exists.value ? ok({ ...blob.value, reference }) : MISSING
  }

  /**
   * Returns a blob's metadata, or `missing` if only other owners reference it. A blob that is not
   * reference-counted is visible to every service.
   */
  async #stat(digest: Digest): Promise<Replies['blob.stat']> {
    const { blobs, references, namespace } = this.#options
    // Check existence first. Otherwise a blob that is stored between the two calls would appear to
    // exist without reference counting.
    const blob = await blobs.stat(digest)
    if (!blob.ok) return blob
    const blobReferences = await references.references(digest)
    if (!blobReferences.ok) return blobReferences
    // The blob is either not reference-counted, or has just been deleted, so check it again.
    if (blobReferences.value === undefined) return blobs.stat(digest)
    return blobReferences.value.some((reference) => namespace.owns(reference)) ? blob : MISSING
  }

  /** Returns the reader with this id, and reopens it unless it is positioned at `start`. */
  async #openReader({ reader, digest, start, end }: Request<'blob.open'>) {
    const existing = this.#readers.get(reader)
    if (existing?.isAt(start)) return ok(existing)
    this.#closeReader(reader)
    if (this.#readers.size >= READERS_MAX) {
      return unavailable(`this service has too many open readers (limit: ${READERS_MAX})`)
    }
    const pieceReader = new PieceReader(start)
    this.#readers.set(reader, pieceReader)
    let isOpen = false
    try {
      const blob = await this.#stat(digest)
      if (!blob.ok) return blob
      const range = { start, end: end ?? blob.value.sizeBytes }
      const opened = await this.#options.blobs.get(digest, range)
      if (!opened.ok) return opened
      pieceReader.use(opened.value, range.end)
      isOpen = true
      return ok(pieceReader)
    } finally {
      if (!isOpen && this.#readers.get(reader) === pieceReader) this.#closeReader(reader)
    }
  }

  #closeReader(reader: number): void {
    this.#readers.get(reader)?.close()
    this.#readers.delete(reader)
  }
}

/** Splits the output of a `BlobReader` into message-sized pieces. It may be closed at any time. */
class PieceReader {
  end = 0
  #reader: BlobReader | undefined
  #position: number
  #rest: Uint8Array = new Uint8Array(0)
  /** The piece buffer. It is reused, since the service reads one piece at a time. */
  #piece = Buffer.alloc(0)
  #isBusy = true
  #isClosed = false

  constructor(start: number) {
    this.#position = start
  }

  isAt(position: number): boolean {
    return !this.#isBusy && position === this.#position
  }

  use(reader: BlobReader, end: number): void {
    this.end = end
    this.#isBusy = false
    if (this.#isClosed) reader.close()
    else this.#reader = reader
  }

  /**
   * Returns the next piece, which is empty at the end. The piece is a copy, because a closed
   * reader's memory is reused while a reply may still be waiting to be sent.
   */
  async next() {
    if (this.#rest.length === 0 && this.#reader !== undefined) {
      this.#isBusy = true
      const read = await this.#reader.next()
      this.#isBusy = false
      if (!read.ok) return read
      this.#rest = read.value ?? this.#rest
    }
    if (this.#isClosed) return unavailable('the reader was closed')
    const sizeBytes = Math.min(this.#rest.length, PIECE_BYTES)
    if (this.#piece.length < sizeBytes) this.#piece = Buffer.allocUnsafe(sizeBytes)
    const piece = this.#piece.subarray(0, sizeBytes)
    piece.set(this.#rest.subarray(0, sizeBytes))
    this.#rest = this.#rest.subarray(piece.length)
    this.#position += piece.length
    return ok(piece)
  }

  close(): void {
    this.#isClosed = true
    this.#reader?.close()
    this.#reader = undefined
  }
}
