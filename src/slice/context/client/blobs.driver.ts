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

/** Retry interval of a failed release, the same as the node's own. */
const RELEASE_RETRY_MS = 5_000

/** Size of the random part of a reference, which follows the service's prefix. */
const NONCE_BYTES = 10
const NONCE_HEX_LENGTH = 2 * NONCE_BYTES

/** A service's blob store, accessed through its node. */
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
    onStart?: (blob: PartialBlob) => void,
    reference = this.newReference(),
  ): ReturnType<BlobStore['put']> {
    assert(this.#namespace.owns(reference), 'the reference must come from newReference')
    const id = ++this.#lastId
    const upload = new Upload(this.#connection, id, bytes)
    onStart?.(upload)
    this.#uploads.set(id, upload)
    try {
      const nonce = reference.slice(-NONCE_HEX_LENGTH)
      return await upload.run(expected, nonce)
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

  /** Always returns undefined, because this process has no blob cache. */
  cached(): undefined {}

  /** Does nothing, because this process has no blob cache. */
  pin(): () => void {
    return () => {}
  }

  async get(digest: Digest, range?: ByteRange): ReturnType<BlobStore['get']> {
    const request = { reader: ++this.#lastId, digest, start: range?.start ?? 0, end: range?.end }
    const opened = (await this.#connection.call('blob.open', request)).json
    if (opened.ok) return ok(new RemoteReader(this.#connection, request, opened.value))
    // After a timeout, the node may still open the reader.
    this.#connection.notify('blob.close', { reader: request.reader })
    return opened
  }
}

/**
 * Reads a blob from the node. Each request carries its position, so that a restarted node can
 * reopen the blob.
 */
class RemoteReader implements BlobReader {
  readonly #connection: NodeConnection
  readonly #request: Request<'blob.read'> & { end: number }
  /** The next piece, which is prefetched while the caller processes the current piece. */
  #prefetched: ReturnType<BlobReader['next']> | undefined
  /** The piece that the caller is processing. */
  #current: Uint8Array | undefined
  #isClosed = false

  constructor(connection: NodeConnection, request: Request<'blob.read'>, end: number) {
    this.#connection = connection
    this.#request = { ...request, end }
  }

  async next(): ReturnType<BlobReader['next']> {
    this.#discardCurrent()
    const piece = await (this.#prefetched ?? this.#read())
    if (piece.ok) this.#current = piece.value
    this.#prefetched = piece.ok ? this.#read() : undefined
    this.#prefetched?.catch(() => {})
    return piece
  }

  close(): void {
    this.#isClosed = true
    this.#discardCurrent()
    this.#closeOnNode()
  }

  #discardCurrent(): void {
    if (this.#current !== undefined) discard(this.#current)
    this.#current = undefined
  }

  async #read(): ReturnType<BlobReader['next']> {
    const request = this.#request
    if (this.#isClosed || request.start >= request.end) return ok(undefined)
    const { json, bytes } = await this.#connection.call('blob.read', request)
    // If the request was still queued when the reader closed, it has reopened the blob on the node.
    if (this.#isClosed) this.#closeOnNode()
    if (!json.ok) return json
    request.start += bytes.length
    return ok(bytes)
  }

  #closeOnNode(): void {
    this.#connection.notify('blob.close', { reader: this.#request.reader })
  }
}

function newNonce(): string {
  return randomBytes(NONCE_BYTES).toString('hex')
}
