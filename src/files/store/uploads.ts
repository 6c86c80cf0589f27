import type { ByteRange } from '../../base/port.ts'
import { ok } from '../../base/result.ts'
import { type ChecksumMethod, Digester, type Digests } from '../protocol/checksum.ts'
import { NO_SUCH_UPLOAD, noSuchBucket, refuse, type S3Result } from '../refusal.ts'
import { abandonBlobInBackground, addUse, claimBlob, putBlob, removeUse } from './contents.ts'
import { findSegments, GONE, type OpenObject, readObject, withGrace } from './object-reader.ts'
import type { Objects, Precondition } from './objects.ts'
import type { Partition } from './partition.ts'
import type { Quota } from './quota.ts'
import {
  BUCKETS,
  CONTENTS,
  GARBAGE,
  type ObjectDescription,
  type ObjectName,
  type ObjectRecord,
  objectRecord,
  PARTS,
  type PartRecord,
  partKey,
  type Segment,
  UPLOADS,
  type UploadName,
  type UploadRecord,
  uploadKey,
} from './records.ts'
import type { Source } from './source.ts'
import type { Transaction } from './transaction.ts'
import type { Transfers } from './transfers.ts'
import { countChange } from './usage.ts'

export type PartName = UploadName & { readonly number: number }

/** The parts that make up an object, with the resulting ETag and checksum. */
export type Assembly = Pick<ObjectRecord, 'etag' | 'checksum'> & {
  readonly parts: readonly PartRecord[]
}

export type Assemble = (upload: UploadRecord, stored: readonly PartRecord[]) => S3Result<Assembly>

/**
 * Segment limit per part, so that replacing a part fits into one write. That takes up to three of
 * the write's 64 operations per segment.
 */
const SEGMENTS_MAX = 16

const NOT_IDLE = refuse('PreconditionFailed', 'The upload has received another part.')

/** The multipart uploads of a blueprint. */
export class Uploads {
  readonly #partition: Partition
  readonly #objects: Objects
  readonly #quota: Quota
  readonly #transfers: Transfers

  constructor(partition: Partition, objects: Objects, quota: Quota, transfers: Transfers) {
    this.#partition = partition
    this.#objects = objects
    this.#quota = quota
    this.#transfers = transfers
  }

  /** Starts a multipart upload, and resolves with its id. */
  create(
    { bucket, key }: ObjectName,
    description: ObjectDescription,
    checksumMethod: ChecksumMethod | undefined,
  ): Promise<S3Result<string>> {
    const { host } = this.#partition
    const id = host.newId()
    const createdMs = host.deletionClock.stampMs()
    const times = { createdMs, activeMs: createdMs }
    const upload = { id, key, ...times, revision: 0, sizeBytes: 0, ...description, checksumMethod }
    const work = async (transaction: Transaction) => {
      transaction.put(UPLOADS, uploadKey({ bucket, key, id }), upload)
      const counted = await countChange(transaction, host.node, bucket, { uploads: 1 })
      return counted.ok ? ok(id) : counted
    }
    const replacesNothing = async () => ok(undefined)
    return this.#quota.withReservation(0, replacesNothing, () => this.#partition.transact([], work))
  }

  async get(name: UploadName): Promise<S3Result<UploadRecord>> {
    const found = await this.#partition.get(UPLOADS, uploadKey(name))
    if (!found.ok) return found
    if (found.value !== undefined) return ok(found.value)
    const bucket = await this.#partition.get(BUCKETS, name.bucket)
    if (!bucket.ok) return bucket
    return bucket.value === undefined ? noSuchBucket(name.bucket) : NO_SUCH_UPLOAD
  }

  putPart(name: PartName, source: Source): Promise<S3Result<PartRecord>> {
    return this.#withinQuota(name, source.sizeBytes, () => this.#putBlob(name, source))
  }

  /**
   * Copies a range of an object into a part. The part shares the source's blobs, which are read
   * once to compute its ETag. A range that is inline or spans too many blobs is stored as a new
   * blob.
   */
  async copyPart(
    name: PartName,
    { checksumMethod }: UploadRecord,
    object: OpenObject,
    range: ByteRange,
  ): Promise<S3Result<PartRecord>> {
    const segments: Segment[] = []
    for await (const segment of findSegments(this.#partition, object, range)) {
      if (!segment.ok) return segment
      segments.push(segment.value)
      if (segments.length > SEGMENTS_MAX) break
    }
    const pieces = readObject(this.#partition, object, range)
    const source = sourceOf(pieces, range.end - range.start, checksumMethod)
    const copy = async () => {
      const canShare = segments.length > 0 && segments.length <= SEGMENTS_MAX
      if (!canShare) return this.#putBlob(name, source)
      await drain(source)
      return this.#store(name, source, segments, shareSegment)
    }
    return withGrace(this.#partition, object, () =>
      this.#withinQuota(name, source.sizeBytes, () => this.#transfers.download(copy)),
    )
  }

  /**
   * Completes an upload. A retry after success returns the same object, as long as it still exists
   * and its ETag equals `listedEtag`, the ETag computed from the client's part list.
   */
  async complete(
    name: UploadName,
    assemble: Assemble,
    precondition: Precondition,
    listedEtag: string | undefined,
  ): Promise<S3Result<ObjectRecord>> {
    const completed = await this.#complete(name, assemble, precondition)
    if (completed.ok || completed.error.kind === 'NoSuchBucket') return completed
    const object = await this.#objects.head(name)
    if (!object.ok) return object.error.kind === 'NoSuchKey' ? completed : object
    const { content, etag } = object.value
    return content.id === name.id && etag === listedEtag ? object : completed
  }

  /** Aborts an upload. Fails with `PreconditionFailed` if a part was stored after `idleSinceMs`. */
  abort(name: UploadName, idleSinceMs = Number.POSITIVE_INFINITY): Promise<S3Result> {
    return this.#partition.transact([UPLOADS.prefix + uploadKey(name)], async (transaction) => {
      const upload = await transaction.get(UPLOADS, uploadKey(name))
      if (upload === undefined) return NO_SUCH_UPLOAD
      if (upload.activeMs > idleSinceMs) return NOT_IDLE
      transaction.put(GARBAGE, name.id, { kind: 'parts', upload: name.id, dueMs: 0 })
      return this.#removeUpload(transaction, name, upload)
    })
  }

  async #complete(name: UploadName, assemble: Assemble, precondition: Precondition) {
    const { host } = this.#partition
    const upload = await this.get(name)
    if (!upload.ok) return upload
    const rows = await this.#partition.all(PARTS, `${name.id}/`)
    if (!rows.ok) return rows
    const stored = rows.value.map(({ value }) => value)
    const assembly = assemble(upload.value, stored)
    if (!assembly.ok) return assembly
    const { parts, etag, checksum } = assembly.value
    const layout = parts.map(({ number, sizeBytes }) => [number, sizeBytes] as const)
    const sizeBytes = parts.reduce((sum, part) => sum + part.sizeBytes, 0)
    const content = { kind: 'parts', id: name.id, count: parts.length } as const

    return this.#partition.transact([], async (transaction) => {
      const current = await transaction.get(UPLOADS, uploadKey(name))
      if (current === undefined) return NO_SUCH_UPLOAD
      if (current.revision !== upload.value.revision) {
        return refuse(
          'SlowDown',
          'A part was stored while the upload was being completed. Try again.',
        )
      }
      transaction.put(CONTENTS, name.id, { kind: 'parts', layout, uses: 1 })
      if (parts.length < stored.length) {
        const kept = parts.map(({ number }) => number)
        transaction.put(GARBAGE, host.newId(), { kind: 'parts', upload: name.id, kept, dueMs: 0 })
      }
      const removed = await this.#removeUpload(transaction, name, current)
      if (!removed.ok) return removed
      const record = objectRecord(
        { sizeBytes, etag, checksum },
        content,
        current,
        host.deletionClock.stampMs(),
      )
      return this.#objects.replace(transaction, name, record, precondition)
    })
  }

  #removeUpload(
    transaction: Transaction,
    name: UploadName,
    upload: UploadRecord,
  ): Promise<S3Result> {
    transaction.delete(UPLOADS, uploadKey(name))
    const change = { uploads: -1, uploadBytes: -upload.sizeBytes }
    return countChange(transaction, this.#partition.host.node, name.bucket, change)
  }

  #withinQuota(name: PartName, sizeBytes: number, store: () => Promise<S3Result<PartRecord>>) {
    const readReplacedBytes = async () => {
      const part = await this.#partition.get(PARTS, partKey(name.id, name.number))
      return part.ok ? ok(part.value?.sizeBytes) : part
    }
    return this.#quota.withReservation(sizeBytes, readReplacedBytes, store)
  }

  async #putBlob(name: PartName, source: Source): Promise<S3Result<PartRecord>> {
    const blob = await this.#transfers.upload(() => putBlob(this.#partition, source))
    if (!blob.ok) return blob
    const segment = { ...blob.value, start: 0, end: source.sizeBytes }
    const stored = await this.#store(name, source, [segment], claimBlob)
    if (!stored.ok) abandonBlobInBackground(this.#partition, segment.id)
    return stored
  }

  /**
   * Stores the part record. Calls `acquire` for each segment, to increment its content's use count.
   */
  async #store(
    name: PartName,
    source: Source,
    segments: readonly Segment[],
    acquire: (transaction: Transaction, id: string) => Promise<S3Result>,
  ): Promise<S3Result<PartRecord>> {
    const digests = source.verify()
    if (!digests.ok) return digests
    const { host } = this.#partition
    const { md5: etag, checksum } = digests.value
    const { sizeBytes } = source
    const key = partKey(name.id, name.number)
    const reads = [UPLOADS.prefix + uploadKey(name), PARTS.prefix + key]
    return this.#partition.transact(reads, async (transaction) => {
      const upload = await transaction.get(UPLOADS, uploadKey(name))
      if (upload === undefined) return NO_SUCH_UPLOAD
      for (const { id } of segments) {
        const acquired = await acquire(transaction, id)
        if (!acquired.ok) return acquired
      }
      const nowMs = host.deletionClock.stampMs()
      const replaced = await transaction.get(PARTS, key)
      for (const { id } of replaced?.segments ?? []) await removeUse(transaction, id, nowMs)
      const part = { number: name.number, sizeBytes, etag, modifiedMs: nowMs, checksum, segments }
      const uploadBytes = sizeBytes - (replaced?.sizeBytes ?? 0)
      transaction.put(PARTS, key, part)
      transaction.put(UPLOADS, uploadKey(name), {
        ...upload,
        activeMs: nowMs,
        revision: upload.revision + 1,
        sizeBytes: upload.sizeBytes + uploadBytes,
      })
      const counted = await countChange(transaction, host.node, name.bucket, { uploadBytes })
      return counted.ok ? ok(part) : counted
    })
  }
}

/**
 * Increments a segment's use count. Fails if the content was removed after the source was opened.
 */
async function shareSegment(transaction: Transaction, id: string): Promise<S3Result> {
  const added = await addUse(transaction, id)
  return added.ok ? added : GONE
}

function sourceOf(
  pieces: AsyncIterable<S3Result<Uint8Array>>,
  sizeBytes: number,
  method: ChecksumMethod | undefined,
): Source {
  const digester = new Digester(method?.algorithm)
  let verdict: S3Result<Digests> | undefined
  return {
    sizeBytes,
    async *pieces() {
      for await (const piece of pieces) {
        if (piece.ok) yield digester.update(piece.value)
        else verdict = piece
      }
    },
    verify() {
      verdict ??= ok(digester.finish())
      return verdict
    },
  }
}

/** Reads a source to the end, only to compute its digests. */
async function drain(source: Source): Promise<void> {
  for await (const _ of source.pieces()) {
    // Each piece is dropped.
  }
}
