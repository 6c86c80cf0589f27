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
import { AetherError } from '../base/fault.ts'
import { formatS3Url, type ObjectStore, type S3Location, type StoredObject } from './index.ts'

/** A build waits for a read, so a server that is gone has to be given up before the build does. */
const CONNECT_MS = 5_000
const SILENCE_MS = 15_000

/** Three attempts with 4 MiB over a slow link. */
const CALL_MS = 120_000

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
    requestHandler: { connectionTimeout: CONNECT_MS, socketTimeout: SILENCE_MS },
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
    const command = new PutObjectCommand({ ...this.#address(key), Body: bytes })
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
      const command = new GetObjectCommand(this.#address(key))
      const found = await unless('NoSuchKey', this.#client.send(command, { abortSignal }))
      return found && collect(found.Body as Readable, bytesMax)
    })
  }

  stat(key: string): Promise<StoredObject | undefined> {
    return this.#call('read from', async (abortSignal) => {
      const command = new HeadObjectCommand(this.#address(key))
      const found = await unless('NotFound', this.#client.send(command, { abortSignal }))
      return found && storedObject(key, found.ContentLength, found.LastModified)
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
      for (const { Key = '', Size, LastModified } of page.Contents ?? []) {
        yield storedObject(Key.slice(this.#location.prefix.length), Size, LastModified)
      }
      ContinuationToken = page.NextContinuationToken
    } while (ContinuationToken !== undefined)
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
      const { name, message, code } = cause as NodeJS.ErrnoException
      const text = `cannot ${verb} ${this.url}: ${message || code || name}`
      throw new AetherError('object-store-failed', text, adviceFor(name), cause)
    } finally {
      clearTimeout(timer)
      this.#calls.delete(call)
    }
  }
}

function storedObject(key: string, sizeBytes = 0, modified = new Date(0)): StoredObject {
  return { key, sizeBytes, modifiedMs: modified.getTime() }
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
    if (sizeBytes > bytesMax) throw new Error(`an object has more than ${bytesMax} bytes`)
    pieces.push(piece)
  }
  return Buffer.concat(pieces)
}

function adviceFor(error: string): string {
  switch (error) {
    case 'CredentialsProviderError':
    case 'InvalidAccessKeyId':
    case 'SignatureDoesNotMatch':
      return 'Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or AWS_PROFILE.'
    case 'NoSuchBucket':
      return 'Create the bucket: aws s3 mb s3://<bucket>'
    case 'AccessDenied':
      return 'Allow s3:GetObject, s3:PutObject, s3:DeleteObject and s3:ListBucket for these keys.'
    default:
      return "Check AWS_REGION, and for a server other than Amazon's AWS_ENDPOINT_URL_S3."
  }
}
