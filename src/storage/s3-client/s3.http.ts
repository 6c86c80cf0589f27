/**
 * `ObjectStore` on the AWS SDK. The SDK is large, so import this file only if a store is
 * configured.
 */
import type { Readable } from 'node:stream'
import {
  DeleteObjectCommand,
  GetObjectCommand,
  HeadObjectCommand,
  ListObjectsV2Command,
  type ListObjectsV2Output,
  PutObjectCommand,
  S3Client,
} from '@aws-sdk/client-s3'
import { AetherError } from '../../base/fault.ts'
import { stepwiseHash } from '../../base/stepwise-hash.driver.ts'
import { adviceFor, isConnectionFailure, type S3Failure } from './advice.ts'
import {
  type Credentials,
  formatS3Url,
  ObjectArchived,
  type ObjectStore,
  type S3Location,
  type StoredObject,
  StoreUnreachable,
} from './index.ts'
import { RequestHandler } from './request-handler.http.ts'

/** Timeout of a call. It allows three attempts to transfer 4 MiB over a slow link. */
const CALL_TIMEOUT_MS = 120_000

/**
 * Attempts per download, as many as the SDK makes per request. The SDK does not retry an
 * interrupted body, because its call has already returned.
 */
const DOWNLOAD_ATTEMPTS = 3

/** The storage classes whose objects have to be restored before they can be read. */
const ARCHIVE_CLASSES = ['GLACIER', 'DEEP_ARCHIVE']

/** Minimum age at which Intelligent-Tiering archives an object. */
const TIERING_ARCHIVE_MS = 90 * 86_400_000

/** Fallback region. Servers other than Amazon's accept it, unless they have their own region. */
const DEFAULT_REGION = 'us-east-1'

/**
 * Opens a store. Credentials, region and endpoint come from the standard AWS environment variables
 * and files. No request is sent before the first call.
 */
export async function openS3(location: S3Location): Promise<ObjectStore> {
  const { config } = new S3Client({})
  const hasCustomEndpoint = (await config.serviceConfiguredEndpoint?.()) !== undefined
  const client = new S3Client({
    region: await config.region().catch(() => DEFAULT_REGION),
    followRegionRedirects: true,
    // A custom endpoint rarely has a host name for each bucket.
    forcePathStyle: hasCustomEndpoint,
    // Many S3-compatible servers do not support checksum trailers. Callers verify SHA-256 in both
    // directions.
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
    // Object Lock requires a checksum, and MD5 is the one that all servers support.
    const ContentMD5 = (await stepwiseHash('md5', bytes)).toString('base64')
    const command = new PutObjectCommand({ ...this.#address(key), Body: bytes, ContentMD5 })
    // This header keeps the SDK from hashing the bytes again on the event loop.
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
        const response = await ignoreError('NoSuchKey', this.#client.send(command, { abortSignal }))
        try {
          return response && (await readBody(response.Body as Readable, bytesMax))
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
      const sending = ignoreError('NoSuchKey', this.#client.send(command, { abortSignal }))
      // An empty object has no first byte.
      const response = await ignoreError('InvalidRange', sending)
      if (response === undefined) return undefined
      const body = response.Body as Readable
      body.on('error', () => {}).resume()
      // The range has the form `bytes 0-0/<size>`. A server that ignores `Range` omits it.
      const totalSize = response.ContentRange?.split('/')[1]
      return Number(totalSize ?? response.ContentLength)
    })
  }

  stat(key: string): Promise<StoredObject | undefined> {
    return this.#call('read from', async (abortSignal) => {
      const command = new HeadObjectCommand(this.#address(key))
      const response = await ignoreError('NotFound', this.#client.send(command, { abortSignal }))
      if (response === undefined) return undefined
      const { ContentLength = 0, LastModified, StorageClass = '', ArchiveStatus } = response
      const isArchived = ARCHIVE_CLASSES.includes(StorageClass) || ArchiveStatus !== undefined
      return { key, sizeBytes: ContentLength, modifiedMs: LastModified?.getTime() ?? 0, isArchived }
    })
  }

  async remove(key: string): Promise<void> {
    const command = new DeleteObjectCommand(this.#address(key))
    await this.#call('delete from', (abortSignal) =>
      ignoreError('NoSuchKey', this.#client.send(command, { abortSignal })),
    )
  }

  async *list(prefix: string): AsyncGenerator<StoredObject> {
    const { Bucket, Key: Prefix } = this.#address(prefix)
    const tokens = new Set<string>()
    let ContinuationToken: string | undefined
    do {
      const command = new ListObjectsV2Command({ Bucket, Prefix, ContinuationToken })
      const page = await this.#call('list', (abortSignal) =>
        this.#client.send(command, { abortSignal }),
      )
      for (const { Key = '', Size = 0, LastModified, StorageClass = '' } of page.Contents ?? []) {
        const key = Key.slice(this.#location.prefix.length)
        const modifiedMs = LastModified?.getTime() ?? 0
        yield {
          key,
          sizeBytes: Size,
          modifiedMs,
          isArchived: inferArchived(StorageClass, modifiedMs),
        }
      }
      ContinuationToken = this.#nextToken(page, tokens)
    } while (ContinuationToken !== undefined)
  }

  /** Returns undefined after the last page. Some stores send a token even there. */
  #nextToken(page: ListObjectsV2Output, earlier: Set<string>): string | undefined {
    const { NextContinuationToken: token, IsTruncated = Boolean(token) } = page
    if (!IsTruncated) return undefined
    if (!token || earlier.has(token)) {
      throw new AetherError(
        'object-store-failed',
        `cannot list ${this.url}: the listing is incomplete, and its continuation token is ${token ? 'repeated' : 'missing'}`,
        'Check that the store supports ListObjectsV2, and that no proxy drops or caches the query.',
      )
    }
    earlier.add(token)
    return token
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
    const timer = setTimeout(() => call.abort(), CALL_TIMEOUT_MS).unref()
    this.#calls.add(call)
    if (this.#isClosed) call.abort()
    try {
      return await send(call.signal)
    } catch (cause) {
      const failure = cause as S3Failure
      const isTimedOut = call.signal.aborted && !this.#isClosed
      const reason = isTimedOut
        ? `no response within ${CALL_TIMEOUT_MS / 1_000} s`
        : describeFailure(failure)
      const text = `cannot ${verb} ${this.url}: ${reason}`
      const ErrorClass = errorClassOf(failure)
      throw new ErrorClass('object-store-failed', text, adviceFor(failure), cause)
    } finally {
      clearTimeout(timer)
      this.#calls.delete(call)
    }
  }
}

function errorClassOf(failure: S3Failure): typeof AetherError {
  if (failure.name === 'InvalidObjectState') return ObjectArchived
  return isConnectionFailure(failure) ? StoreUnreachable : AetherError
}

/**
 * Reports whether an object is archived. Returns undefined if its class and age do not determine
 * that.
 */
function inferArchived(storageClass: string, modifiedMs: number): boolean | undefined {
  if (storageClass !== 'INTELLIGENT_TIERING') return ARCHIVE_CLASSES.includes(storageClass)
  const isTooRecent = Date.now() - modifiedMs < TIERING_ARCHIVE_MS
  if (isTooRecent) return false
  return undefined
}

/** Describes a failure. The SDK reports "UnknownError" for a response without an error code. */
function describeFailure({ name, message, code, $metadata }: S3Failure): string {
  const status = $metadata?.httpStatusCode
  if (message === 'UnknownError' && status !== undefined) return `it returned ${status}`
  return (message || code || name).replace(/\.$/, '')
}

/** Returns the call's result, or undefined if it fails with the named error. */
async function ignoreError<T>(name: string, call: Promise<T>): Promise<T | undefined> {
  try {
    return await call
  } catch (error) {
    if ((error as Error).name === name) return undefined
    throw error
  }
}

async function readBody(body: Readable, bytesMax: number): Promise<Uint8Array> {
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
