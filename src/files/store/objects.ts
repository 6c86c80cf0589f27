import { ok } from '../../base/result.ts'
import { retryOnConflict } from '../../base/retry-on-conflict.ts'
import { NO_SUCH_KEY, noSuchBucket, refuse, type S3Result } from '../refusal.ts'
import { abandonBlobInBackground, addUse, claimBlob, putBlob, removeContent } from './contents.ts'
import type { OpenObject } from './object-reader.ts'
import type { Partition } from './partition.ts'
import type { Quota } from './quota.ts'
import {
  BUCKETS,
  CONTENTS,
  type Content,
  INLINE,
  OBJECTS,
  type ObjectDescription,
  type ObjectName,
  type ObjectRecord,
  objectKey,
  objectRecord,
} from './records.ts'
import { readWhole, type Source } from './source.ts'
import type { Transaction } from './transaction.ts'
import type { Transfers } from './transfers.ts'
import { countChange } from './usage.ts'

/**
 * Check that decides whether a write may replace or delete the current object. It is atomic with
 * the write.
 */
export type Precondition = (current: ObjectRecord | undefined) => S3Result

export type PutOptions = ObjectDescription & { readonly precondition: Precondition }

export type CopyOptions = {
  /** Returns the copy's metadata, tags and ACL, or rejects the source object. */
  readonly derive: (source: ObjectRecord) => S3Result<ObjectDescription>
  readonly precondition: Precondition
}

/**
 * Maximum size of an object that is stored inline in the map, which takes one batched write instead
 * of three. A higher limit would concentrate too much data in one partition.
 */
export const INLINE_BYTES_MAX = 16 * 1_024

/** The objects of a blueprint. */
export class Objects {
  readonly #partition: Partition
  readonly #quota: Quota
  readonly #transfers: Transfers

  constructor(partition: Partition, quota: Quota, transfers: Transfers) {
    this.#partition = partition
    this.#quota = quota
    this.#transfers = transfers
  }

  async head(name: ObjectName): Promise<S3Result<ObjectRecord>> {
    const found = await this.#find(name)
    if (!found.ok) return found
    return found.value === undefined ? NO_SUCH_KEY : ok(found.value)
  }

  async open(name: ObjectName): Promise<S3Result<OpenObject>> {
    const contended = refuse(
      'SlowDown',
      'The object is being replaced faster than it can be read. Try again.',
    )
    return retryOnConflict(contended, async () => {
      const found = await this.head(name)
      if (!found.ok) return found
      const record = found.value
      const { kind, id } = record.content
      if (kind === 'blob') return ok({ record })
      if (kind === 'inline') {
        const bytes = await this.#partition.get(INLINE, id)
        if (!bytes.ok) return bytes
        if (bytes.value !== undefined) return ok({ record, bytes: bytes.value })
      } else {
        const content = await this.#partition.get(CONTENTS, id)
        if (!content.ok) return content
        if (content.value?.kind === 'parts') return ok({ record, layout: content.value.layout })
      }
      // The object was replaced between the two reads.
      return 'conflict'
    })
  }

  /**
   * Stores an object. A source that is too large to store inline is not read if the bucket is
   * missing or the precondition already fails.
   */
  put(name: ObjectName, source: Source, options: PutOptions): Promise<S3Result<ObjectRecord>> {
    const store = () => {
      if (source.sizeBytes <= INLINE_BYTES_MAX) return this.#putInline(name, source, options)
      return this.#putBlob(name, source, options)
    }
    return this.#quota.withReservation(source.sizeBytes, () => this.#readSizeBytes(name), store)
  }

  /** Copies an object. The copy shares the source's content. */
  async copy(
    from: ObjectName,
    to: ObjectName,
    { derive, precondition }: CopyOptions,
  ): Promise<S3Result<ObjectRecord>> {
    const found = await this.head(from)
    if (!found.ok) return found
    const { host } = this.#partition
    const work = async (transaction: Transaction) => {
      const source = await transaction.get(OBJECTS, objectKey(from))
      if (source === undefined) return NO_SUCH_KEY
      const derived = derive(source)
      if (!derived.ok) return derived
      const content = await shareContent(transaction, source.content, host.newId())
      if (!content.ok) return content
      const record = objectRecord(
        source,
        content.value,
        derived.value,
        host.deletionClock.stampMs(),
      )
      return this.replace(transaction, to, record, precondition)
    }
    return this.#quota.withReservation(
      found.value.sizeBytes,
      () => this.#readSizeBytes(to),
      () => this.#partition.transact([...expectedReadsOf(from), ...expectedReadsOf(to)], work),
    )
  }

  /** Updates an object's tags or ACL, which leaves its content and modification time unchanged. */
  update(name: ObjectName, change: (current: ObjectRecord) => ObjectRecord): Promise<S3Result> {
    return this.#partition.transact(expectedReadsOf(name), async (transaction) => {
      const current = await transaction.get(OBJECTS, objectKey(name))
      if (current !== undefined) {
        transaction.put(OBJECTS, objectKey(name), change(current))
        return ok(undefined)
      }
      const bucket = await transaction.get(BUCKETS, name.bucket)
      return bucket === undefined ? noSuchBucket(name.bucket) : NO_SUCH_KEY
    })
  }

  /** Deletes an object. Succeeds if the object does not exist. */
  delete(name: ObjectName, precondition?: Precondition): Promise<S3Result> {
    const { host } = this.#partition
    return this.#partition.transact(expectedReadsOf(name), async (transaction) => {
      const current = await transaction.get(OBJECTS, objectKey(name))
      if (current === undefined) {
        const bucket = await transaction.get(BUCKETS, name.bucket)
        return bucket === undefined ? noSuchBucket(name.bucket) : ok(undefined)
      }
      const allowed = precondition?.(current)
      if (allowed?.ok === false) return allowed
      transaction.delete(OBJECTS, objectKey(name))
      await removeContent(transaction, current.content, host.deletionClock.stampMs())
      const change = { objects: -1, sizeBytes: -current.sizeBytes }
      return countChange(transaction, host.node, name.bucket, change)
    })
  }

  /**
   * Stores `record` under `name`, replacing any current object. The caller must already have
   * incremented the use count of the new content.
   */
  async replace(
    transaction: Transaction,
    name: ObjectName,
    record: ObjectRecord,
    precondition: Precondition,
  ): Promise<S3Result<ObjectRecord>> {
    const { host } = this.#partition
    const current = await transaction.get(OBJECTS, objectKey(name))
    const counted = await countChange(transaction, host.node, name.bucket, {
      objects: current === undefined ? 1 : 0,
      sizeBytes: record.sizeBytes - (current?.sizeBytes ?? 0),
    })
    if (!counted.ok) return counted
    const allowed = precondition(current)
    if (!allowed.ok) return allowed
    if (current !== undefined)
      await removeContent(transaction, current.content, host.deletionClock.stampMs())
    transaction.put(OBJECTS, objectKey(name), record)
    return ok(record)
  }

  async #putInline(name: ObjectName, source: Source, options: PutOptions) {
    const bytes = await readWhole(source)
    if (!bytes.ok) return bytes
    const content = { kind: 'inline', id: this.#partition.host.newId() } as const
    return this.#partition.transact(expectedReadsOf(name), async (transaction) => {
      transaction.put(INLINE, content.id, bytes.value)
      return this.#store(transaction, name, source, content, options)
    })
  }

  async #putBlob(name: ObjectName, source: Source, options: PutOptions) {
    const current = await this.#find(name)
    if (!current.ok) return current
    const allowed = options.precondition(current.value)
    if (!allowed.ok) return allowed
    const blob = await this.#transfers.upload(() => putBlob(this.#partition, source))
    if (!blob.ok) return blob
    const content = { kind: 'blob', ...blob.value } as const
    const stored = await this.#partition.transact(expectedReadsOf(name), async (transaction) => {
      const claimed = await claimBlob(transaction, content.id)
      return claimed.ok ? this.#store(transaction, name, source, content, options) : claimed
    })
    if (!stored.ok) abandonBlobInBackground(this.#partition, content.id)
    return stored
  }

  async #store(
    transaction: Transaction,
    name: ObjectName,
    source: Source,
    content: Content,
    options: PutOptions,
  ): Promise<S3Result<ObjectRecord>> {
    const digests = source.verify()
    if (!digests.ok) return digests
    const { sizeBytes, md5: etag, checksum } = digests.value
    const modifiedMs = this.#partition.host.deletionClock.stampMs()
    const record = objectRecord({ sizeBytes, etag, checksum }, content, options, modifiedMs)
    return this.replace(transaction, name, record, options.precondition)
  }

  /** Looks up an object. Returns undefined if it is missing, and fails if the bucket is missing. */
  async #find(name: ObjectName): Promise<S3Result<ObjectRecord | undefined>> {
    const found = await this.#partition.get(OBJECTS, objectKey(name))
    if (!found.ok || found.value !== undefined) return found
    const bucket = await this.#partition.get(BUCKETS, name.bucket)
    if (!bucket.ok) return bucket
    return bucket.value === undefined ? noSuchBucket(name.bucket) : found
  }

  async #readSizeBytes(name: ObjectName): Promise<S3Result<number | undefined>> {
    const found = await this.#find(name)
    return found.ok ? ok(found.value?.sizeBytes) : found
  }
}

function expectedReadsOf(name: ObjectName): string[] {
  return [BUCKETS.prefix + name.bucket, OBJECTS.prefix + objectKey(name)]
}

/**
 * Returns the content for a copy, and increments its use count. Inline bytes are duplicated
 * instead: they have no use count, so that deleting them needs no read.
 */
async function shareContent(
  transaction: Transaction,
  content: Content,
  newId: string,
): Promise<S3Result<Content>> {
  if (content.kind !== 'inline') {
    const added = await addUse(transaction, content.id)
    return added.ok ? ok(content) : added
  }
  const bytes = await transaction.get(INLINE, content.id)
  if (bytes === undefined) return NO_SUCH_KEY
  transaction.put(INLINE, newId, bytes)
  return ok({ kind: 'inline', id: newId })
}
