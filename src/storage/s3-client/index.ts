/** Interface to an external S3 store that holds chunks and backups. */
import { AetherError } from '../../base/fault.ts'

/**
 * The objects under one prefix of a bucket. Failed calls are retried, then reject with an
 * AetherError.
 */
export interface ObjectStore {
  /** The store's address, `s3://bucket/prefix`. */
  readonly url: string
  /**
   * Stores an object durably. The server rejects bytes that do not match the hex digest `sha256`.
   */
  put(key: string, bytes: Uint8Array, sha256: string): Promise<void>
  /**
   * Returns an object's bytes, or undefined if it does not exist. Rejects if the object is larger
   * than `bytesMax`, and with `ObjectArchived` if it is archived.
   */
  get(key: string, bytesMax: number): Promise<Uint8Array | undefined>
  /**
   * Reads only the first byte, to test whether `get` would be allowed. Returns the object's size,
   * or undefined if it is missing or empty.
   */
  probe(key: string): Promise<number | undefined>
  /** Returns an object's metadata, or undefined if it does not exist. */
  stat(key: string): Promise<StoredObject | undefined>
  /** Deletes an object. Also succeeds if it does not exist. */
  remove(key: string): Promise<void>
  /** Lists the objects whose keys begin with `prefix`, fetching them page by page. */
  list(prefix: string): AsyncIterable<StoredObject>
  /** Returns the access key that signs the requests. */
  credentials(): Promise<Credentials>
  /** Aborts the calls in progress. */
  close(): void
}

export type Credentials = { readonly accessKeyId: string; readonly secretAccessKey: string }

/**
 * Error for an object that exists, but cannot be read because it is in an archive such as Glacier.
 */
export class ObjectArchived extends AetherError {}

/** Error for a call that failed because of its connection. */
export class StoreUnreachable extends AetherError {}

export type StoredObject = {
  readonly key: string
  readonly sizeBytes: number
  /** Modification time by the server's clock. */
  readonly modifiedMs: number
  /** Whether the object is archived. Undefined in a listing if only `stat` can determine that. */
  readonly isArchived: boolean | undefined
}

export type S3Location = {
  readonly bucket: string
  /** Key prefix, which is empty or ends with a slash. */
  readonly prefix: string
}

/** Reports whether the text is an S3 URL rather than a path. */
export function isS3Url(text: string): boolean {
  return /^s3:\/\//i.test(text)
}

/** Parses `s3://bucket/prefix`. As in `aws s3`, the prefix is not percent-decoded. */
export function parseS3Url(text: string): S3Location | undefined {
  const [, bucket, path = ''] = /^s3:\/\/([\w][\w.-]{1,254})(?:\/(.*))?$/i.exec(text) ?? []
  const parts = path.split('/').filter((part) => part !== '')
  const hasDotSegmentOrControl = parts.some((part) => /^\.\.?$|\p{Cc}/u.test(part))
  if (bucket === undefined || hasDotSegmentOrControl) return undefined
  return { bucket, prefix: parts.map((part) => `${part}/`).join('') }
}

export function formatS3Url({ bucket, prefix }: S3Location): string {
  return `s3://${bucket}/${prefix}`.slice(0, -1)
}
