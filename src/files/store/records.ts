/**
 * What the service keeps in the map. All entries of a blueprint have its name as their partition
 * key, so one write can change an object, its content and the usage together. These keys and fields
 * are in data directories and backups.
 *
 *     bucket/<name>                     BucketRecord
 *     settings/<bucket id>              BucketSettings
 *     usage/<bucket id>/<node>          Usage: what that node's writes have added, or removed
 *     object/<bucket>/<key>             ObjectRecord
 *     inline/<id>                       the bytes of a small object
 *     content/<id>                      ContentRecord: a blob or a list of parts, and its use count
 *     upload/<bucket>/<key> NUL <id>    UploadRecord
 *     part/<upload id>/<number>         PartRecord; stays when the upload is completed
 *     garbage/<id>                      GarbageRecord
 */
import { text, utf8 } from '../../base/bytes.ts'
import type { BlobReference, Digest } from '../../base/ids.ts'
import type { Checksum, ChecksumMethod } from '../protocol/checksum.ts'
import type { CorsRule } from '../protocol/cors.ts'
import type { LifecycleRule } from '../protocol/lifecycle.ts'
import type { Tags } from '../protocol/tags.ts'

export type BucketRecord = {
  /** Differs from that of an earlier bucket of the same name. */
  readonly id: string
  readonly createdMs: number
  /** The region that its creator has named. It changes nothing else. */
  readonly location?: string | undefined
  /** Set by a deletion while it checks that the bucket is empty. Any write removes it. */
  readonly deletion?: string | undefined
}

/** Apart from the bucket's record, which every write reads. */
export type BucketSettings = {
  readonly cors?: readonly CorsRule[] | undefined
  readonly lifecycle?: readonly LifecycleRule[] | undefined
  readonly tags?: Tags | undefined
}

export type Usage = {
  readonly objects: number
  readonly sizeBytes: number
  /** Multipart uploads that are under way, and their parts. */
  readonly uploads: number
  readonly uploadBytes: number
}

/** `Content-Type`, `x-amz-meta-…` and the like, by their names in lower case. */
export type Metadata = Readonly<Record<string, string>>

/** What a client says of an object when it stores one. */
export type Description = {
  readonly metadata: Metadata
  readonly tags?: Tags | undefined
  /** The ACL is `public-read`. */
  readonly isPublic?: true | undefined
}

export type ObjectRecord = {
  readonly sizeBytes: number
  /** Without quotes. */
  readonly etag: string
  readonly modifiedMs: number
  readonly metadata: Metadata
  readonly tags?: Tags | undefined
  /**
   * Equals `modifiedMs` if the object is public. With a flag, a copy would be public too when a
   * process of 0.3.0 has made it, which keeps the fields that it does not know.
   */
  readonly publicMs?: number | undefined
  readonly checksum?: Checksum | undefined
  readonly content: Content
}

export function isPublic({ publicMs, modifiedMs }: ObjectRecord): boolean {
  return publicMs === modifiedMs
}

export function withPublic(record: ObjectRecord, isWanted: boolean): ObjectRecord {
  return { ...record, publicMs: isWanted ? record.modifiedMs : undefined }
}

/** The record of an object with these bytes. */
export function objectRecord(
  { sizeBytes, etag, checksum }: Pick<ObjectRecord, 'sizeBytes' | 'etag' | 'checksum'>,
  content: Content,
  { metadata, tags, isPublic }: Description,
  modifiedMs: number,
): ObjectRecord {
  const publicMs = isPublic && modifiedMs
  return { sizeBytes, etag, modifiedMs, metadata, tags, publicMs, checksum, content }
}

/** Where the bytes of an object are. The id of `parts` is that of their upload. */
export type Content =
  | { readonly kind: 'inline'; readonly id: string }
  | { readonly kind: 'blob'; readonly id: string; readonly digest: Digest }
  | { readonly kind: 'parts'; readonly id: string; readonly count: number }

export type HeldBlob = { readonly digest: Digest; readonly reference: BlobReference }

/** The number and size of each part, in order. 10,000 fit into a value. */
export type Layout = readonly (readonly [number: number, sizeBytes: number])[]

/** `uses` counts the objects and segments that name it. Copies share it. */
export type ContentRecord = { readonly uses: number } & (
  | { readonly kind: 'blob'; readonly blob: HeldBlob }
  | { readonly kind: 'parts'; readonly layout: Layout }
)

/** A range of the blob of the content `id`. */
export type Segment = {
  readonly id: string
  readonly digest: Digest
  readonly start: number
  readonly end: number
}

export type UploadRecord = Description & {
  readonly id: string
  readonly key: string
  readonly createdMs: number
  /** When its latest part was stored. */
  readonly activeMs: number
  /** Grows with each stored part. */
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
  /** One for an uploaded part; a copied one has those of its source. */
  readonly segments: readonly Segment[]
}

/**
 * What is removed from `dueMs` on. A `pending` blob is being stored, and is garbage unless a write
 * takes it before. `parts` are those of an upload, except for the numbers in `kept`.
 */
export type GarbageRecord = { readonly dueMs: number } & (
  | { readonly kind: 'pending' | 'blob'; readonly blob: HeldBlob }
  | { readonly kind: 'parts'; readonly upload: string; readonly kept?: readonly number[] }
)

/** The entries whose sort keys begin with `prefix`. */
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

/** An object as a client names it. */
export type ObjectName = { readonly bucket: string; readonly key: string }

export type UploadName = ObjectName & { readonly id: string }

export function objectKey({ bucket, key }: ObjectName): string {
  return `${bucket}/${key}`
}

export function uploadKey({ bucket, key, id }: UploadName): string {
  return `${bucket}/${key}\0${id}`
}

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
