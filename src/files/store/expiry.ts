import { ok } from '../../base/result.ts'
import { PRECONDITION_FAILED } from '../protocol/conditions.ts'
import {
  DAY_MS,
  type LifecycleRule,
  objectExpiryMs,
  uploadExpiryMs,
} from '../protocol/lifecycle.ts'
import type { Outcome } from '../refusal.ts'
import type { Buckets } from './buckets.ts'
import { forEachRow } from './collector.ts'
import type { Objects } from './objects.ts'
import type { Partition } from './partition.ts'
import { BUCKETS, OBJECTS, type ObjectRecord, SETTINGS, UPLOADS } from './records.ts'
import type { Uploads } from './uploads.ts'

export type Expired = { readonly bucket: string; objects: number; uploads: number }

type ExpiryParts = {
  readonly partition: Partition
  readonly buckets: Buckets
  readonly objects: Objects
  readonly uploads: Uploads
}

/**
 * Applies the lifecycle rules of a blueprint's buckets. Things expire only at midnight, so each
 * bucket is read once a day, and when its rules have changed.
 */
export class Expiry {
  readonly #parts: ExpiryParts
  /** By the id of a bucket: the day and the rules of its latest complete run. */
  #applied = new Map<string, string>()

  constructor(parts: ExpiryParts) {
    this.#parts = parts
  }

  /** `report` gets each bucket in which something was removed, also before a refusal. */
  async run(report: (expired: Expired) => void): Promise<Outcome> {
    const { partition } = this.#parts
    const reachedMs = partition.host.deletionClock.reachedMs()
    const wanted = new Map<string, string>()
    const read = await partition.forEachPage(SETTINGS, '', (rows) => {
      for (const { key, value } of rows) {
        if (value.lifecycle === undefined) continue
        wanted.set(key, `${Math.floor(reachedMs / DAY_MS)} ${JSON.stringify(value.lifecycle)}`)
      }
      return ok(undefined)
    })
    if (!read.ok) return read
    this.#applied = new Map([...this.#applied].filter(([id, run]) => wanted.get(id) === run))
    if (this.#applied.size === wanted.size) return ok(undefined)

    const buckets = await partition.all(BUCKETS)
    if (!buckets.ok) return buckets
    for (const { key: bucket, value } of buckets.value) {
      const run = wanted.get(value.id)
      if (run === undefined || this.#applied.has(value.id)) continue
      const expired = { bucket, objects: 0, uploads: 0 }
      const done = await this.#expire(expired, reachedMs)
      if (expired.objects + expired.uploads > 0) report(expired)
      if (!done.ok && done.error.kind !== 'NoSuchBucket') return done
    }
    // Also for the settings that a process of 0.3.0 has left behind when it deleted their bucket.
    this.#applied = wanted
    return ok(undefined)
  }

  async #expire(expired: Expired, reachedMs: number): Promise<Outcome> {
    const rules = await this.#rulesOf(expired.bucket)
    if (!rules.ok) return rules
    const forObjects = rules.value.filter(({ days, dateMs }) => (days ?? dateMs) !== undefined)
    for (const prefix of outermost(forObjects)) {
      const deleted = await this.#deleteObjects(expired, prefix, reachedMs)
      if (!deleted.ok) return deleted
    }
    return this.#abortUploads(expired, reachedMs)
  }

  /** The rules are read again for each page, so that removing a wrong one stops it. */
  #deleteObjects(expired: Expired, prefix: string, reachedMs: number): Promise<Outcome> {
    const { partition, objects } = this.#parts
    const { bucket } = expired
    return partition.forEachPage(OBJECTS, `${bucket}/${prefix}`, async (rows) => {
      const rules = await this.#rulesOf(bucket)
      if (!rules.ok) return rules
      return forEachRow(rows, async (row) => {
        const key = row.key.slice(bucket.length + 1)
        const isDue = ({ modifiedMs }: ObjectRecord) =>
          rules.value.some((rule) => {
            return key.startsWith(rule.prefix) && objectExpiryMs(rule, modifiedMs) <= reachedMs
          })
        if (!isDue(row.value)) return ok(undefined)
        const deleted = await objects.delete({ bucket, key }, (current) => {
          return current !== undefined && isDue(current) ? ok(undefined) : PRECONDITION_FAILED
        })
        if (deleted.ok) expired.objects++
        return deleted.ok || deleted.error.kind !== 'PreconditionFailed' ? deleted : ok(undefined)
      })
    })
  }

  #abortUploads(expired: Expired, reachedMs: number): Promise<Outcome> {
    const { partition, uploads } = this.#parts
    const { bucket } = expired
    return partition.forEachPage(UPLOADS, `${bucket}/`, async (rows) => {
      const rules = await this.#rulesOf(bucket)
      if (!rules.ok) return rules
      return forEachRow(rows, async ({ value: { key, id, createdMs } }) => {
        const isDue = rules.value.some((rule) => {
          return key.startsWith(rule.prefix) && uploadExpiryMs(rule, createdMs) <= reachedMs
        })
        if (!isDue) return ok(undefined)
        const aborted = await uploads.abort({ bucket, key, id })
        if (aborted.ok) expired.uploads++
        return aborted.ok || aborted.error.kind !== 'NoSuchUpload' ? aborted : ok(undefined)
      })
    })
  }

  async #rulesOf(bucket: string): Promise<Outcome<readonly LifecycleRule[]>> {
    const settings = await this.#parts.buckets.settings(bucket)
    if (!settings.ok) return settings
    return ok(settings.value.lifecycle?.filter(({ isEnabled }) => isEnabled) ?? [])
  }
}

/** The prefixes of the rules, without those that another one covers. */
function outermost(rules: readonly LifecycleRule[]): readonly string[] {
  const prefixes = [...new Set(rules.map(({ prefix }) => prefix))]
  return prefixes.filter((each) => !prefixes.some((it) => it !== each && each.startsWith(it)))
}
