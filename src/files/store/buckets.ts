import { VALUE_BYTES_MAX } from '../../base/port.ts'
import { ok } from '../../base/result.ts'
import { shellWord } from '../../base/shell-word.ts'
import { noSuchBucket, refuse, type S3Result } from '../refusal.ts'
import { ALWAYS_ALLOWED, allDone, type MayDelete, type Partition } from './partition.ts'
import {
  BUCKETS,
  type BucketRecord,
  type BucketSettings,
  OBJECTS,
  SETTINGS,
  type Table,
  UPLOADS,
  USAGE,
} from './records.ts'
import type { Uploads } from './uploads.ts'

/**
 * Bucket limit per blueprint, since the usage of all its buckets is read every second during
 * writes.
 */
const BUCKETS_MAX = 1_000

/**
 * Maximum number of usage counters that are deleted with a bucket, so that the deletion fits into
 * one write. A bucket has one counter for each node that has written to it.
 */
const COUNTERS_MAX = 60

/** The buckets of a blueprint. Bucket names are unique only within a blueprint. */
export class Buckets {
  readonly #partition: Partition
  readonly #uploads: Uploads

  constructor(partition: Partition, uploads: Uploads) {
    this.#partition = partition
    this.#uploads = uploads
  }

  async get(name: string): Promise<S3Result<BucketRecord>> {
    const found = await this.#partition.get(BUCKETS, name)
    if (!found.ok) return found
    return found.value === undefined ? noSuchBucket(name) : ok(found.value)
  }

  async settings(name: string): Promise<S3Result<BucketSettings>> {
    const bucket = await this.get(name)
    if (!bucket.ok) return bucket
    const found = await this.#partition.get(SETTINGS, bucket.value.id)
    return found.ok ? ok(found.value ?? {}) : found
  }

  /** Stores one bucket setting. Passing undefined removes it. */
  set<Setting extends keyof BucketSettings>(
    name: string,
    setting: Setting,
    value: BucketSettings[Setting],
  ): Promise<S3Result> {
    return this.#partition.transact([BUCKETS.prefix + name], async (transaction) => {
      const bucket = await transaction.get(BUCKETS, name)
      if (bucket === undefined) return noSuchBucket(name)
      const settings = { ...(await transaction.get(SETTINGS, bucket.id)), [setting]: value }
      if (SETTINGS.encode(settings).length > VALUE_BYTES_MAX) {
        const detail = `The rules and tags of a bucket must not exceed ${VALUE_BYTES_MAX} bytes.`
        return refuse('EntityTooLarge', detail)
      }
      transaction.put(SETTINGS, bucket.id, settings)
      return ok(undefined)
    })
  }

  /** Creates a bucket. Succeeds if the bucket already exists. */
  async create(name: string, location?: string): Promise<S3Result> {
    const { host, blueprint } = this.#partition
    const all = await this.#partition.all(BUCKETS)
    if (!all.ok) return all
    if (all.value.some(({ key }) => key === name)) return ok(undefined)
    if (all.value.length >= BUCKETS_MAX) {
      return refuse(
        'TooManyBuckets',
        `${blueprint} has reached the limit of ${BUCKETS_MAX} buckets.`,
      )
    }
    return this.#partition.transact([], async (transaction) => {
      if ((await transaction.get(BUCKETS, name)) === undefined) {
        transaction.put(BUCKETS, name, { id: host.newId(), createdMs: host.nowMs(), location })
      }
      return ok(undefined)
    })
  }

  /** Deletes a bucket that has no objects, and aborts its uploads. */
  async delete(name: string, mayDelete = ALWAYS_ALLOWED): Promise<S3Result> {
    const newMark = this.#partition.host.newId()
    const objectCheck = await this.#requireNoRows(OBJECTS, name)
    if (!objectCheck.ok) return objectCheck
    const aborted = await this.#abortUploads(name, mayDelete)
    if (!aborted.ok) return aborted

    // A write cannot be conditional on a scan. Instead, set a deletion mark, which storing an
    // object or starting an upload clears. Then scan, and delete the bucket only if the mark is
    // still there.
    const marked = await this.#partition.transact([], async (transaction) => {
      const bucket = await transaction.get(BUCKETS, name)
      if (bucket === undefined) return noSuchBucket(name)
      const deletion = bucket.deletion ?? newMark
      transaction.put(BUCKETS, name, { ...bucket, deletion })
      return ok({ id: bucket.id, deletion })
    })
    if (!marked.ok) return marked
    const emptinessCheck = await allDone([
      this.#requireNoRows(OBJECTS, name),
      this.#requireNoRows(UPLOADS, name),
    ])
    if (!emptinessCheck.ok) return emptinessCheck
    const counters = await this.#partition.page(USAGE, marked.value.id, { limit: COUNTERS_MAX })
    if (!counters.ok) return counters

    return this.#partition.transact([], async (transaction) => {
      const bucket = await transaction.get(BUCKETS, name)
      if (bucket === undefined) return noSuchBucket(name)
      if (bucket.deletion !== marked.value.deletion) return notEmpty(name)
      const allowed = mayDelete()
      if (!allowed.ok) return allowed
      transaction.delete(BUCKETS, name)
      transaction.delete(SETTINGS, bucket.id)
      for (const { key } of counters.value.rows) transaction.delete(USAGE, key)
      return ok(undefined)
    })
  }

  #abortUploads(bucket: string, mayDelete: MayDelete): Promise<S3Result> {
    return this.#partition.forEachPage(UPLOADS, `${bucket}/`, (rows) => {
      const aborts = rows.map(async ({ value: { key, id } }) => {
        const allowed = mayDelete()
        if (!allowed.ok) return allowed
        const aborted = await this.#uploads.abort({ bucket, key, id })
        if (!aborted.ok && aborted.error.kind === 'NoSuchUpload') return ok(undefined)
        return aborted
      })
      return allDone(aborts)
    })
  }

  async #requireNoRows<Value>(table: Table<Value>, name: string): Promise<S3Result> {
    const page = await this.#partition.page(table, `${name}/`, { limit: 1 })
    if (!page.ok) return page
    return page.value.rows.length === 0 ? ok(undefined) : notEmpty(name)
  }
}

function notEmpty(name: string): S3Result<never> {
  const detail = `The bucket is not empty. To delete it with all its objects: aws s3 rb --force s3://${shellWord(name)}`
  return refuse('BucketNotEmpty', detail)
}
