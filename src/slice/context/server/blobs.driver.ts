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

/** What the blob store has beyond its port for choosing and reading references. */
export type BlobReferences = {
  put(
    bytes: AsyncIterable<Uint8Array>,
    expected: BlobExpectation,
    begun: (blob: PartialBlob) => void,
    reference: BlobReference,
  ): ReturnType<BlobStore['put']>
  /** Undefined when the blob is missing or its references are not counted. */
  references(digest: Digest): Promise<Result<readonly BlobReference[] | undefined, Unavailable>>
  addReferences(
    digest: Digest,
    references: readonly BlobReference[],
  ): Promise<Result<boolean, Unavailable | OutcomeUnknown | NoSpace>>
}

export type BlobParts = {
  readonly blobs: BlobStore
  readonly references: BlobReferences
  readonly namespace: Namespace
  readonly channel: Channel
}

/** A quarter of the node's uploads, so that services leave room for `mvn deploy`. */
const UPLOADS_MAX = 64

/** Each holds a megabyte or two. */
const READERS_MAX = 256

const MISSING = err({ kind: 'missing' } as const)

/** The blobs for one connection, confined to those to which its service holds a reference. */
export class BlobHandlers {
  readonly #parts: BlobParts
  /** Undefined until the store has begun the upload. */
  readonly #uploads = new Map<number, PartialBlob | undefined>()
  readonly #readers = new Map<number, Reading>()

  constructor(parts: BlobParts) {
    this.#parts = parts
  }

  readonly handlers: Handlers<'blob.'> = {
    'blob.put': async (request, first) => ({ json: await this.#put(request, first) }),
    'blob.partial': async ({ upload, position, sizeBytes }) => {
      const into = Buffer.allocUnsafe(sizeBytes)
      const readBytes = (await this.#uploads.get(upload)?.read(position, into)) ?? 0
      return { json: ok(undefined), bytes: [into.subarray(0, readBytes)] }
    },
    'blob.retain': async (request) => ({ json: await this.#retain(request) }),
    'blob.release': async ({ digest, reference }) => {
      const { blobs, namespace } = this.#parts
      const isOwn = namespace.owns(reference)
      return { json: isOwn ? await blobs.release(digest, reference) : ok(undefined) }
    },
    'blob.stat': async ({ digest }) => ({ json: await this.#stat(digest) }),
    'blob.open': async (request) => {
      const opened = await this.#open(request)
      return { json: opened.ok ? ok(opened.value.end) : opened }
    },
    'blob.read': async (request) => {
      const opened = await this.#open(request)
      const piece = opened.ok ? await opened.value.next() : opened
      if (piece.ok) return { json: ok(undefined), bytes: [piece.value] }
      this.#close(request.reader)
      return { json: piece }
    },
    'blob.close': async ({ reader }) => void this.#close(reader),
  }

  /** Uploads end by themselves, when they pull from the closed connection. */
  close(): void {
    for (const reader of this.#readers.keys()) this.#close(reader)
  }

  async #put(request: Request<'blob.put'>, first: Uint8Array): Promise<Replies['blob.put']> {
    const { upload, expected, nonce } = request
    const { references, namespace } = this.#parts
    if (this.#uploads.size >= UPLOADS_MAX || this.#uploads.has(upload)) {
      return unavailable(`this service has too many open uploads (limit: ${UPLOADS_MAX})`)
    }
    this.#uploads.set(upload, undefined)
    const begun = (blob: PartialBlob) => void this.#uploads.set(upload, blob)
    try {
      const pieces = this.#pieces(request, first)
      return await references.put(pieces, expected, begun, namespace.reference(nonce))
    } finally {
      this.#uploads.delete(upload)
    }
  }

  /** The service fills the next piece while the store takes this one. */
  async *#pieces({ upload, isLast }: Request<'blob.put'>, first: Uint8Array) {
    let piece = { json: { isLast }, bytes: first }
    while (!piece.json.isLast) {
      const json = { upload, storedBytes: this.#uploads.get(upload)?.sizeBytes ?? 0 }
      const pulled = this.#parts.channel.call<{ isLast: boolean }>('blob.pull', encode({ json }))
      // The promise is not awaited when the store refuses the piece before.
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
    const reference = this.#parts.namespace.reference(nonce)
    const exists = await this.#parts.references.addReferences(digest, [reference])
    if (!exists.ok) return exists
    return exists.value ? ok({ ...blob.value, reference }) : MISSING
  }

  /** The blobs of others are `missing`. One whose references are not counted may be anybody's. */
  async #stat(digest: Digest): Promise<Replies['blob.stat']> {
    const { blobs, references, namespace } = this.#parts
    // In this order: a blob that another has put in between must not pass as uncounted.
    const blob = await blobs.stat(digest)
    if (!blob.ok) return blob
    const held = await references.references(digest)
    if (!held.ok) return held
    if (held.value === undefined) return blobs.stat(digest)
    return held.value.some((reference) => namespace.owns(reference)) ? blob : MISSING
  }

  /** The reader of that number, opened anew unless it stands at `start`. */
  async #open({ reader, digest, start, end }: Request<'blob.open'>) {
    const known = this.#readers.get(reader)
    if (known?.isAt(start)) return ok(known)
    this.#close(reader)
    if (this.#readers.size >= READERS_MAX) {
      return unavailable(`this service has too many open readers (limit: ${READERS_MAX})`)
    }
    const reading = new Reading(start)
    this.#readers.set(reader, reading)
    let isOpen = false
    try {
      const blob = await this.#stat(digest)
      if (!blob.ok) return blob
      const range = { start, end: end ?? blob.value.sizeBytes }
      const opened = await this.#parts.blobs.get(digest, range)
      if (!opened.ok) return opened
      reading.use(opened.value, range.end)
      isOpen = true
      return ok(reading)
    } finally {
      if (!isOpen && this.#readers.get(reader) === reading) this.#close(reader)
    }
  }

  #close(reader: number): void {
    this.#readers.get(reader)?.close()
    this.#readers.delete(reader)
  }
}

/** A reader of the store, cut into pieces for the connection. It may be closed at any moment. */
class Reading {
  end = 0
  #reader: BlobReader | undefined
  #position: number
  #rest: Uint8Array = new Uint8Array(0)
  /** Reused, since the service has received a piece before it asks for the next. */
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
   * Empty at the end. A copy, since a closed reader's memory serves others while a reply still
   * waits.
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
