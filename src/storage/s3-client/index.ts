/** An S3 store of somebody else, as a place for chunks and backups. */
import { AetherError } from '../../base/fault.ts'

/** Objects below one prefix of a bucket. Calls retry, and then reject with an AetherError. */
export interface ObjectStore {
  /** `s3://bucket/prefix` */
  readonly url: string
  /** Durable when it resolves. The server refuses bytes that do not have the `sha256`, in hex. */
  put(key: string, bytes: Uint8Array, sha256: string): Promise<void>
  /**
   * Undefined when there is no such object. Rejects for one of more than `bytesMax`, and with
   * `ObjectArchived`.
   */
  get(key: string, bytesMax: number): Promise<Uint8Array | undefined>
  /** Reads the first byte, so it is refused whenever `get` is. Resolves with the object's size. */
  probe(key: string): Promise<number | undefined>
  /** Undefined when there is no such object. */
  stat(key: string): Promise<StoredObject | undefined>
  /** Also succeeds when there is no such object. */
  remove(key: string): Promise<void>
  /** The objects whose keys begin with `prefix`, page by page. */
  list(prefix: string): AsyncIterable<StoredObject>
  /** The access key with which calls are signed. */
  credentials(): Promise<Credentials>
  /** Ends the calls under way. */
  close(): void
}

export type Credentials = { readonly accessKeyId: string; readonly secretAccessKey: string }

/** The object exists, but is in an archive such as Glacier, from which it cannot be read. */
export class ObjectArchived extends AetherError {}

export type StoredObject = {
  readonly key: string
  readonly sizeBytes: number
  /** The time is that of the server's clock. */
  readonly modifiedMs: number
  /** Whether it is in an archive. Undefined in a listing when only `stat` can tell. */
  readonly isArchived: boolean | undefined
}

export type S3Location = {
  readonly bucket: string
  /** Empty, or with a slash at its end. */
  readonly prefix: string
}

/** Whether the text is meant as an address in S3 rather than a path. */
export function isS3Url(text: string): boolean {
  return /^s3:\/\//i.test(text)
}

/** Reads `s3://bucket/prefix`. As with `aws s3`, the prefix is taken as it is, not decoded. */
export function parseS3Url(text: string): S3Location | undefined {
  const [, bucket, path = ''] = /^s3:\/\/([\w][\w.-]{1,254})(?:\/(.*))?$/i.exec(text) ?? []
  const parts = path.split('/').filter((part) => part !== '')
  if (bucket === undefined || parts.some((part) => /^\.\.?$|\p{Cc}/u.test(part))) return undefined
  return { bucket, prefix: parts.map((part) => `${part}/`).join('') }
}

export function formatS3Url({ bucket, prefix }: S3Location): string {
  return `s3://${bucket}/${prefix}`.slice(0, -1)
}
