/**
 * The records that the service stores in the map. All of a blueprint's entries use its name as
 * their partition key, so one write can change an object, its content and the usage atomically.
 * These keys and fields are persisted in data directories and backups.
 *
 *     bucket/<name>                     BucketRecord
 *     settings/<bucket id>              BucketSettings
 *     usage/<bucket id>/<node>          Usage: the net change from that node's writes
 *     object/<bucket>/<key>             ObjectRecord
 *     inline/<id>                       the bytes of a small object
 *     content/<id>                      ContentRecord: a blob or a list of parts, and its use count
 *     upload/<bucket>/<key> NUL <id>    UploadRecord
 *     part/<upload id>/<number>         PartRecord; kept after the upload is completed
 *     garbage/<id>                      GarbageRecord
 */
import { text, utf8 } from '../../base/bytes.ts'
import type { BlobReference, Digest } from '../../base/ids.ts'
import type { Checksum, ChecksumMethod } from '../protocol/checksum.ts'
import type { CorsRule } from '../protocol/cors.ts'
import type { LifecycleRule } from '../protocol/lifecycle.ts'
import type { Tags } from '../protocol/tags.ts'

export type BucketRecord = {
  /** Unique id, which distinguishes this bucket from earlier buckets with the same name. */
  readonly id: string
  readonly createdMs: number
  /** Region that was specified at creation. It is only reported back to clients. */
  readonly location?: string | undefined
  /**
   * Mark that a deletion sets while it checks that the bucket is empty. Every write that changes
   * the bucket's usage clears it.
   */
  readonly deletion?: string | undefined
}

/**
 * Bucket settings. They are stored separately from `BucketRecord`, which is read whenever an object
 * or part is stored.
 */
export type BucketSettings = {
  readonly cors?: readonly CorsRule[] | undefined
  readonly lifecycle?: readonly LifecycleRule[] | undefined
  readonly tags?: Tags | undefined
}

export type Usage = {
  readonly objects: number
  readonly sizeBytes: number
  /** Number of multipart uploads in progress. `uploadBytes` is the total size of their parts. */
  readonly uploads: number
  readonly uploadBytes: number
}

/** Stored headers, such as `Content-Type` and `x-amz-meta-…`, by lower-case name. */
export type Metadata = Readonly<Record<string, string>>

/** Attributes that a client supplies when it stores an object. */
export type ObjectDescription = {
  readonly metadata: Metadata
  readonly tags?: Tags | undefined
  /** Set if the ACL is `public-read`. */
  readonly isPublic?: true | undefined
}

export type ObjectRecord = {
  readonly sizeBytes: number
  /** ETag without quotes. */
  readonly etag: string
  readonly modifiedMs: number
  readonly metadata: Metadata
  readonly tags?: Tags | undefined
  /**
   * Public marker, which equals `modifiedMs` if the object is public. A copy stored by 0.3.0 may
   * have the marker of its source, and is not public.
   */
  readonly publicMs?: number | undefined
  readonly checksum?: Checksum | undefined
  readonly content: Content
}

export function isPublic({ publicMs, modifiedMs }: ObjectRecord): boolean {
  return publicMs === modifiedMs
}

export function withPublic(record: ObjectRecord, makePublic: boolean): ObjectRecord {
  return { ...record, publicMs: makePublic ? record.modifiedMs : undefined }
}

/** Builds the record for a newly stored object. */
export function objectRecord(
  { sizeBytes, etag, checksum }: Pick<ObjectRecord, 'sizeBytes' | 'etag' | 'checksum'>,
  content: Content,
  { metadata, tags, isPublic }: ObjectDescription,
  modifiedMs: number,
): ObjectRecord {
  const publicMs = isPublic ? modifiedMs : undefined
  return { sizeBytes, etag, modifiedMs, metadata, tags, publicMs, checksum, content }
}

/** Location of an object's bytes. For `parts`, `id` is the upload id. */
export type Content =
  | { readonly kind: 'inline'; readonly id: string }
  | { readonly kind: 'blob'; readonly id: string; readonly digest: Digest }
  | { readonly kind: 'parts'; readonly id: string; readonly count: number }

export type ReferencedBlob = { readonly digest: Digest; readonly reference: BlobReference }

/** Number and size of each part, in order. A layout of 10,000 parts fits into one map value. */
export type Layout = readonly (readonly [number: number, sizeBytes: number])[]

/** Content that copies can share. `uses` counts the objects and segments that refer to it. */
export type ContentRecord = { readonly uses: number } & (
  | { readonly kind: 'blob'; readonly blob: ReferencedBlob }
  | { readonly kind: 'parts'; readonly layout: Layout }
)

/** A byte range of the blob that belongs to the content `id`. */
export type Segment = {
  readonly id: string
  readonly digest: Digest
  readonly start: number
  readonly end: number
}

export type UploadRecord = ObjectDescription & {
  readonly id: string
  readonly key: string
  readonly createdMs: number
  /** Time at which the most recent part was stored, or `createdMs` if there is no part yet. */
  readonly activeMs: number
  /** Counter that is incremented for each stored part. */
  readonly revision: number
  readonly sizeBytes: number
  readonly checksumMethod?: ChecksumMethod | undefined
}

export type PartRecord = {
  readonly number: number
  readonly sizeBytes: number
  readonly etag: string
  readonly modifiedMs: number
  readonly checksum?: Checksum | undefined
  /**
   * Blob ranges of the part. An uploaded part has one; a copied part may share several with its
   * source.
   */
  readonly segments: readonly Segment[]
}

/**
 * Data to remove at or after `dueMs`. A `pending` blob is still being stored, and is removed only
 * if no write claims it in time. `parts` covers an upload's parts, except for the numbers in
 * `kept`.
 */
export type GarbageRecord = { readonly dueMs: number } & (
  | { readonly kind: 'pending' | 'blob'; readonly blob: ReferencedBlob }
  | { readonly kind: 'parts'; readonly upload: string; readonly kept?: readonly number[] }
)

/** A typed view of the map entries whose sort keys start with `prefix`. */
export type Table<Value> = {
  readonly prefix: string
  encode(value: Value): Uint8Array
  decode(bytes: Uint8Array): Value
}

export const BUCKETS = jsonTable<BucketRecord>('bucket/')
export const SETTINGS = jsonTable<BucketSettings>('settings/')
export const USAGE = jsonTable<Usage>('usage/')
export const OBJECTS = jsonTable<ObjectRecord>('object/')
export const CONTENTS = jsonTable<ContentRecord>('content/')
export const UPLOADS = jsonTable<UploadRecord>('upload/')
export const PARTS = jsonTable<PartRecord>('part/')
export const GARBAGE = jsonTable<GarbageRecord>('garbage/')

export const INLINE: Table<Uint8Array> = {
  prefix: 'inline/',
  encode: (bytes) => bytes,
  decode: (bytes) => bytes,
}

/** Bucket and key that identify an object. */
export type ObjectName = { readonly bucket: string; readonly key: string }

export type UploadName = ObjectName & { readonly id: string }

export function objectKey({ bucket, key }: ObjectName): string {
  return `${bucket}/${key}`
}

export function uploadKey({ bucket, key, id }: UploadName): string {
  return `${bucket}/${key}\0${id}`
}

/** Returns a part's key. Part numbers have up to five digits, and are padded to sort in order. */
export function partKey(upload: string, number: number): string {
  return `${upload}/${String(number).padStart(5, '0')}`
}

function jsonTable<Value>(prefix: string): Table<Value> {
  return {
    prefix,
    encode: (value) => utf8(JSON.stringify(value)),
    decode: (bytes) => JSON.parse(text(bytes)),
  }
}
