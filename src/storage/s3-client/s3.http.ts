/** The AWS SDK is large: import this file only when a store is configured. */
import type { Readable } from 'node:stream'
import {
  DeleteObjectCommand,
  GetObjectCommand,
  HeadObjectCommand,
  ListObjectsV2Command,
  PutObjectCommand,
  S3Client,
} from '@aws-sdk/client-s3'
import { AetherError } from '../../base/fault.ts'
import { stepwiseHash } from '../../base/stepwise-hash.driver.ts'
import { adviceFor, type S3Failure } from './advice.ts'
import {
  type Credentials,
  formatS3Url,
  ObjectArchived,
  type ObjectStore,
  type S3Location,
  type StoredObject,
} from './index.ts'
import { RequestHandler } from './request-handler.http.ts'

/** Three attempts with 4 MiB over a slow link. */
const CALL_MS = 120_000

/** As many as the SDK makes for a request. It has returned by the time a body breaks off. */
const DOWNLOAD_ATTEMPTS = 3

/** The storage classes whose objects have to be restored before they can be read. */
const ARCHIVES = ['GLACIER', 'DEEP_ARCHIVE']

/** Intelligent-Tiering archives no object sooner. */
const TIERING_ARCHIVE_MS = 90 * 86_400_000

/** Servers other than Amazon's accept it, unless they have a region of their own. */
const DEFAULT_REGION = 'us-east-1'

/**
 * Credentials, region and endpoint come from the variables and files of the AWS tools. Nothing is
 * requested before the first call.
 */
export async function openS3(location: S3Location): Promise<ObjectStore> {
  const { config } = new S3Client({})
  const hasOwnEndpoint = (await config.serviceConfiguredEndpoint?.()) !== undefined
  const client = new S3Client({
    region: await config.region().catch(() => DEFAULT_REGION),
    followRegionRedirects: true,
    // Such a server seldom has a host name for each bucket.
    forcePathStyle: hasOwnEndpoint,
    // Many such servers know no checksum trailers. Callers check SHA-256 in both directions.
    requestChecksumCalculation: 'WHEN_REQUIRED',
    responseChecksumValidation: 'WHEN_REQUIRED',
    requestHandler: new RequestHandler(),
  })
  return new S3Store(client, location)
}

class S3Store implements ObjectStore {
  readonly url: string
  readonly #client: S3Client
  readonly #location: S3Location
  readonly #calls = new Set<AbortController>()
  #isClosed = false

  constructor(client: S3Client, location: S3Location) {
    this.url = formatS3Url(location)
    this.#client = client
    this.#location = location
  }

  async put(key: string, bytes: Uint8Array, sha256: string): Promise<void> {
    // Object Lock demands a checksum, and this is the one that all servers know.
    const ContentMD5 = (await stepwiseHash('md5', bytes)).toString('base64')
    const command = new PutObjectCommand({ ...this.#address(key), Body: bytes, ContentMD5 })
    // With this header the SDK does not hash the bytes again, on the event loop.
    command.middlewareStack.add(
      (next) => (call) => {
        const { headers } = call.request as { headers: Record<string, string> }
        headers['x-amz-content-sha256'] = sha256
        return next(call)
      },
      { step: 'build' },
    )
    await this.#call('write to', (abortSignal) => this.#client.send(command, { abortSignal }))
  }

  get(key: string, bytesMax: number): Promise<Uint8Array | undefined> {
    return this.#call('read from', async (abortSignal) => {
      for (let attempt = 1; ; attempt++) {
        const command = new GetObjectCommand(this.#address(key))
        const found = await unless('NoSuchKey', this.#client.send(command, { abortSignal }))
        try {
          return found && (await collect(found.Body as Readable, bytesMax))
        } catch (cause) {
          if (cause instanceof RangeError || abortSignal.aborted) throw cause
          if (attempt < DOWNLOAD_ATTEMPTS) continue
          const message = `the download of ${key} was interrupted ${attempt} times`
          throw Object.assign(new Error(message, { cause }), { code: 'ECONNRESET' })
        }
      }
    })
  }

  probe(key: string): Promise<number | undefined> {
    return this.#call('read from', async (abortSignal) => {
      const command = new GetObjectCommand({ ...this.#address(key), Range: 'bytes=0-0' })
      const sent = unless('NoSuchKey', this.#client.send(command, { abortSignal }))
      // An empty object has no first byte.
      const found = await unless('InvalidRange', sent)
      if (found === undefined) return undefined
      const body = found.Body as Readable
      body.on('error', () => {}).resume()
      return Number(found.ContentRange?.split('/')[1] ?? found.ContentLength)
    })
  }

  stat(key: string): Promise<StoredObject | undefined> {
    return this.#call('read from', async (abortSignal) => {
      const command = new HeadObjectCommand(this.#address(key))
      const found = await unless('NotFound', this.#client.send(command, { abortSignal }))
      if (found === undefined) return undefined
      const { ContentLength = 0, LastModified, StorageClass = '', ArchiveStatus } = found
      const isArchived = ARCHIVES.includes(StorageClass) || ArchiveStatus !== undefined
      return { key, sizeBytes: ContentLength, modifiedMs: LastModified?.getTime() ?? 0, isArchived }
    })
  }

  async remove(key: string): Promise<void> {
    const command = new DeleteObjectCommand(this.#address(key))
    await this.#call('delete from', (abortSignal) =>
      unless('NoSuchKey', this.#client.send(command, { abortSignal })),
    )
  }

  async *list(prefix: string): AsyncGenerator<StoredObject> {
    const { Bucket, Key: Prefix } = this.#address(prefix)
    let ContinuationToken: string | undefined
    do {
      const command = new ListObjectsV2Command({ Bucket, Prefix, ContinuationToken })
      const page = await this.#call('list', (abortSignal) =>
        this.#client.send(command, { abortSignal }),
      )
      for (const { Key = '', Size = 0, LastModified, StorageClass = '' } of page.Contents ?? []) {
        const key = Key.slice(this.#location.prefix.length)
        const modifiedMs = LastModified?.getTime() ?? 0
        yield { key, sizeBytes: Size, modifiedMs, isArchived: isArchive(StorageClass, modifiedMs) }
      }
      ContinuationToken = page.NextContinuationToken
    } while (ContinuationToken !== undefined)
  }

  credentials(): Promise<Credentials> {
    return this.#call('sign in to', () => this.#client.config.credentials())
  }

  close(): void {
    this.#isClosed = true
    for (const call of this.#calls) call.abort()
    this.#client.destroy()
  }

  #address(key: string): { readonly Bucket: string; readonly Key: string } {
    return { Bucket: this.#location.bucket, Key: this.#location.prefix + key }
  }

  async #call<T>(verb: string, send: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const call = new AbortController()
    const timer = setTimeout(() => call.abort(), CALL_MS).unref()
    this.#calls.add(call)
    if (this.#isClosed) call.abort()
    try {
      return await send(call.signal)
    } catch (cause) {
      const failure = cause as S3Failure
      const isLate = call.signal.aborted && !this.#isClosed
      const reason = isLate ? `no response within ${CALL_MS / 1_000} s` : reasonOf(failure)
      const text = `cannot ${verb} ${this.url}: ${reason}`
      const Fault = failure.name === 'InvalidObjectState' ? ObjectArchived : AetherError
      throw new Fault('object-store-failed', text, adviceFor(failure), cause)
    } finally {
      clearTimeout(timer)
      this.#calls.delete(call)
    }
  }
}

/** Undefined when the storage class does not tell. */
function isArchive(storageClass: string, modifiedMs: number): boolean | undefined {
  if (storageClass !== 'INTELLIGENT_TIERING') return ARCHIVES.includes(storageClass)
  return Date.now() - modifiedMs < TIERING_ARCHIVE_MS ? false : undefined
}

/** The SDK says "UnknownError" for an answer without an error code. */
function reasonOf({ name, message, code, $metadata }: S3Failure): string {
  const status = $metadata?.httpStatusCode
  if (message === 'UnknownError' && status !== undefined) return `it returned ${status}`
  return (message || code || name).replace(/\.$/, '')
}

/** Undefined when the call fails with the error of that name. */
async function unless<T>(name: string, call: Promise<T>): Promise<T | undefined> {
  try {
    return await call
  } catch (error) {
    if ((error as Error).name === name) return undefined
    throw error
  }
}

async function collect(body: Readable, bytesMax: number): Promise<Uint8Array> {
  const pieces: Buffer[] = []
  let sizeBytes = 0
  for await (const piece of body) {
    sizeBytes += piece.length
    if (sizeBytes > bytesMax)
      throw new RangeError(`an object exceeds the size limit of ${bytesMax} bytes`)
    pieces.push(piece)
  }
  return Buffer.concat(pieces)
}
