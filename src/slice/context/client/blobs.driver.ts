import { randomBytes } from 'node:crypto'
import type { ServiceBlobs } from 'aether/slice'
import { assert } from '../../../base/assert.ts'
import type { BlobReference, Digest } from '../../../base/ids.ts'
import type {
  BlobExpectation,
  BlobReader,
  BlobStore,
  ByteRange,
  PartialBlob,
} from '../../../base/port.ts'
import { ok } from '../../../base/result.ts'
import { discard } from '../channel.tcp.ts'
import type { Request } from '../requests.ts'
import { Namespace } from '../server/namespace.ts'
import type { NodeConnection } from './connection.tcp.ts'
import { Upload } from './upload.driver.ts'

/** As often as the node itself tries a refused release again. */
const RELEASE_RETRY_MS = 5_000

/** What follows the service's prefix in a reference. */
const NONCE_BYTES = 10

/** The service's blobs, through its node. */
export class RemoteBlobs implements ServiceBlobs {
  readonly #connection: NodeConnection
  readonly #namespace: Namespace
  readonly #uploads = new Map<number, Upload>()
  #lastId = 0

  constructor(connection: NodeConnection, service: string) {
    this.#connection = connection
    this.#namespace = new Namespace(service)
    connection.handle('blob.pull', async (pull: { upload: number; storedBytes: number }) => {
      const upload = this.#uploads.get(pull.upload)
      if (upload === undefined) throw new Error('the upload has ended')
      return upload.pull(pull.storedBytes)
    })
  }

  newReference(): BlobReference {
    return this.#namespace.reference(newNonce())
  }

  async put(
    bytes: AsyncIterable<Uint8Array>,
    expected: BlobExpectation = {},
    begun?: (blob: PartialBlob) => void,
    reference = this.newReference(),
  ): ReturnType<BlobStore['put']> {
    assert(this.#namespace.owns(reference), 'the reference must come from newReference')
    const id = ++this.#lastId
    const upload = new Upload(this.#connection, id, bytes)
    begun?.(upload)
    this.#uploads.set(id, upload)
    try {
      return await upload.run(expected, reference.slice(-2 * NONCE_BYTES))
    } finally {
      this.#uploads.delete(id)
    }
  }

  async retain(digest: Digest): ReturnType<BlobStore['retain']> {
    return (await this.#connection.call('blob.retain', { digest, nonce: newNonce() })).json
  }

  async release(digest: Digest, reference: BlobReference): ReturnType<BlobStore['release']> {
    const { json } = await this.#connection.call('blob.release', { digest, reference })
    if (!json.ok && !this.#connection.isClosed) {
      const retry = () => this.release(digest, reference).catch(() => {})
      setTimeout(retry, RELEASE_RETRY_MS).unref()
    }
    return json
  }

  async stat(digest: Digest): ReturnType<BlobStore['stat']> {
    return (await this.#connection.call('blob.stat', { digest })).json
  }

  /** This process has no cache of blobs. */
  cached(): undefined {}

  pin(): () => void {
    return () => {}
  }

  async get(digest: Digest, range?: ByteRange): ReturnType<BlobStore['get']> {
    const reading = { reader: ++this.#lastId, digest, start: range?.start ?? 0, end: range?.end }
    const opened = (await this.#connection.call('blob.open', reading)).json
    if (opened.ok) return ok(new RemoteReader(this.#connection, reading, opened.value))
    // A node that was too slow may still open it.
    this.#connection.notify('blob.close', { reader: reading.reader })
    return opened
  }
}

/** Each request names its position, so that a node that has restarted can open the blob again. */
class RemoteReader implements BlobReader {
  readonly #connection: NodeConnection
  readonly #reading: Request<'blob.read'> & { end: number }
  /** The piece that is read while the caller works on the one before. */
  #ahead: ReturnType<BlobReader['next']> | undefined
  /** The piece that the caller has now. */
  #given: Uint8Array | undefined
  #isClosed = false

  constructor(connection: NodeConnection, reading: Request<'blob.read'>, end: number) {
    this.#connection = connection
    this.#reading = { ...reading, end }
  }

  async next(): ReturnType<BlobReader['next']> {
    this.#discardGiven()
    const piece = await (this.#ahead ?? this.#read())
    if (piece.ok) this.#given = piece.value
    this.#ahead = piece.ok ? this.#read() : undefined
    this.#ahead?.catch(() => {})
    return piece
  }

  close(): void {
    this.#isClosed = true
    this.#discardGiven()
    this.#closeOnNode()
  }

  #discardGiven(): void {
    if (this.#given !== undefined) discard(this.#given)
    this.#given = undefined
  }

  async #read(): ReturnType<BlobReader['next']> {
    const reading = this.#reading
    if (this.#isClosed || reading.start >= reading.end) return ok(undefined)
    const { json, bytes } = await this.#connection.call('blob.read', reading)
    // A request that has waited in the queue has opened the blob again.
    if (this.#isClosed) this.#closeOnNode()
    if (!json.ok) return json
    reading.start += bytes.length
    return ok(bytes)
  }

  #closeOnNode(): void {
    this.#connection.notify('blob.close', { reader: this.#reading.reader })
  }
}

function newNonce(): string {
  return randomBytes(NONCE_BYTES).toString('hex')
}
