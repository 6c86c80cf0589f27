import { VALUE_BYTES_MAX } from '../../base/port.ts'
import { ok } from '../../base/result.ts'
import { shellWord } from '../../base/shell-word.ts'
import { noSuchBucket, type Outcome, refuse } from '../refusal.ts'
import { ALWAYS, allDone, type MayDelete, type Partition } from './partition.ts'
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

/** Their usage is read every second while a blueprint writes. */
const BUCKETS_MAX = 1_000

/** What fits into the write that deletes a bucket. There is one for each node that has written. */
const COUNTERS_MAX = 60

/** The buckets of a blueprint. Other blueprints may have buckets of the same names. */
export class Buckets {
  readonly #partition: Partition
  readonly #uploads: Uploads

  constructor(partition: Partition, uploads: Uploads) {
    this.#partition = partition
    this.#uploads = uploads
  }

  async get(name: string): Promise<Outcome<BucketRecord>> {
    const found = await this.#partition.get(BUCKETS, name)
    if (!found.ok) return found
    return found.value === undefined ? noSuchBucket(name) : ok(found.value)
  }

  async settings(name: string): Promise<Outcome<BucketSettings>> {
    const bucket = await this.get(name)
    const found = bucket.ok ? await this.#partition.get(SETTINGS, bucket.value.id) : bucket
    return found.ok ? ok(found.value ?? {}) : found
  }

  /** Undefined removes the setting. */
  set<Setting extends keyof BucketSettings>(
    name: string,
    setting: Setting,
    value: BucketSettings[Setting],
  ): Promise<Outcome> {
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

  /** Succeeds when it exists already. */
  async create(name: string, location?: string): Promise<Outcome> {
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

  /** Deletes a bucket without objects, and aborts its uploads. */
  async delete(name: string, mayDelete = ALWAYS): Promise<Outcome> {
    const deletion = this.#partition.host.newId()
    const hasNoObjects = await this.#requireNone(OBJECTS, name)
    const aborted = hasNoObjects.ok ? await this.#abortUploads(name, mayDelete) : hasNoObjects
    if (!aborted.ok) return aborted

    // A scan is no condition of a write. But the mark survives only if nothing was written since.
    const marked = await this.#partition.transact([], async (transaction) => {
      const bucket = await transaction.get(BUCKETS, name)
      if (bucket === undefined) return noSuchBucket(name)
      transaction.put(BUCKETS, name, { ...bucket, deletion: bucket.deletion ?? deletion })
      return ok({ id: bucket.id, deletion: bucket.deletion ?? deletion })
    })
    if (!marked.ok) return marked
    const isEmpty = await allDone([
      this.#requireNone(OBJECTS, name),
      this.#requireNone(UPLOADS, name),
    ])
    if (!isEmpty.ok) return isEmpty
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

  #abortUploads(bucket: string, mayDelete: MayDelete): Promise<Outcome> {
    return this.#partition.forEachPage(UPLOADS, `${bucket}/`, (rows) => {
      const aborts = rows.map(async ({ value: { key, id } }) => {
        const allowed = mayDelete()
        if (!allowed.ok) return allowed
        const aborted = await this.#uploads.abort({ bucket, key, id })
        return aborted.ok || aborted.error.kind !== 'NoSuchUpload' ? aborted : ok(undefined)
      })
      return allDone(aborts)
    })
  }

  async #requireNone<Value>(table: Table<Value>, name: string): Promise<Outcome> {
    const page = await this.#partition.page(table, `${name}/`, { limit: 1 })
    if (!page.ok) return page
    return page.value.rows.length === 0 ? ok(undefined) : notEmpty(name)
  }
}

function notEmpty(name: string): Outcome<never> {
  const detail = `The bucket is not empty. To delete it with all its objects: aws s3 rb --force s3://${shellWord(name)}`
  return refuse('BucketNotEmpty', detail)
}
