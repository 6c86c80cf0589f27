import { DAY_MS } from '../../base/duration.ts'
import { ok } from '../../base/result.ts'
import { PRECONDITION_FAILED } from '../protocol/conditions.ts'
import { type LifecycleRule, objectExpiryMs, uploadExpiryMs } from '../protocol/lifecycle.ts'
import type { S3Result } from '../refusal.ts'
import type { Buckets } from './buckets.ts'
import { forEachRow } from './collector.ts'
import type { Objects } from './objects.ts'
import type { Partition } from './partition.ts'
import { BUCKETS, OBJECTS, type ObjectRecord, SETTINGS, UPLOADS } from './records.ts'
import type { Uploads } from './uploads.ts'

export type Expired = { readonly bucket: string; objects: number; uploads: number }

type ExpiryDependencies = {
  readonly partition: Partition
  readonly buckets: Buckets
  readonly objects: Objects
  readonly uploads: Uploads
}

/**
 * Applies the lifecycle rules of a blueprint's buckets. Expiry times are always at midnight UTC, so
 * a bucket with rules is scanned once a day, and again when its rules change.
 */
export class Expiry {
  readonly #dependencies: ExpiryDependencies
  /** Fingerprint (day and rules) of the last complete run, by bucket id. */
  #appliedFingerprints = new Map<string, string>()

  constructor(dependencies: ExpiryDependencies) {
    this.#dependencies = dependencies
  }

  /**
   * Deletes expired objects and uploads. Calls `report` for each bucket in which something was
   * removed, even if an error follows.
   */
  async run(report: (expired: Expired) => void): Promise<S3Result> {
    const { partition } = this.#dependencies
    const reachedMs = partition.host.deletionClock.reachedMs()
    const fingerprints = new Map<string, string>()
    const read = await partition.forEachPage(SETTINGS, '', (rows) => {
      for (const { key, value } of rows) {
        if (value.lifecycle === undefined) continue
        const day = Math.floor(reachedMs / DAY_MS)
        fingerprints.set(key, `${day} ${JSON.stringify(value.lifecycle)}`)
      }
      return ok(undefined)
    })
    if (!read.ok) return read
    const unchanged = [...this.#appliedFingerprints].filter(
      ([id, applied]) => fingerprints.get(id) === applied,
    )
    this.#appliedFingerprints = new Map(unchanged)
    if (this.#appliedFingerprints.size === fingerprints.size) return ok(undefined)

    const buckets = await partition.all(BUCKETS)
    if (!buckets.ok) return buckets
    for (const { key: bucket, value } of buckets.value) {
      if (!fingerprints.has(value.id) || this.#appliedFingerprints.has(value.id)) continue
      const expired = { bucket, objects: 0, uploads: 0 }
      const done = await this.#expire(expired, reachedMs)
      if (expired.objects + expired.uploads > 0) report(expired)
      if (!done.ok && done.error.kind !== 'NoSuchBucket') return done
    }
    // This also marks orphaned settings as done, which buckets stored by 0.3.0 may have left.
    this.#appliedFingerprints = fingerprints
    return ok(undefined)
  }

  async #expire(expired: Expired, reachedMs: number): Promise<S3Result> {
    const rules = await this.#readEnabledRules(expired.bucket)
    if (!rules.ok) return rules
    const objectRules = rules.value.filter(expiresObjects)
    for (const prefix of outermostPrefixes(objectRules)) {
      const deleted = await this.#deleteObjects(expired, prefix, reachedMs)
      if (!deleted.ok) return deleted
    }
    return this.#abortUploads(expired, reachedMs)
  }

  /**
   * Deletes the expired objects under `prefix`. Rereads the rules for each page, so that removing a
   * wrong rule stops the deletion.
   */
  #deleteObjects(expired: Expired, prefix: string, reachedMs: number): Promise<S3Result> {
    const { partition, objects } = this.#dependencies
    const { bucket } = expired
    return partition.forEachPage(OBJECTS, `${bucket}/${prefix}`, async (rows) => {
      const rules = await this.#readEnabledRules(bucket)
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
        if (!deleted.ok && deleted.error.kind === 'PreconditionFailed') return ok(undefined)
        return deleted
      })
    })
  }

  #abortUploads(expired: Expired, reachedMs: number): Promise<S3Result> {
    const { partition, uploads } = this.#dependencies
    const { bucket } = expired
    return partition.forEachPage(UPLOADS, `${bucket}/`, async (rows) => {
      const rules = await this.#readEnabledRules(bucket)
      if (!rules.ok) return rules
      return forEachRow(rows, async ({ value: { key, id, createdMs } }) => {
        const isDue = rules.value.some((rule) => {
          return key.startsWith(rule.prefix) && uploadExpiryMs(rule, createdMs) <= reachedMs
        })
        if (!isDue) return ok(undefined)
        const aborted = await uploads.abort({ bucket, key, id })
        if (aborted.ok) expired.uploads++
        if (!aborted.ok && aborted.error.kind === 'NoSuchUpload') return ok(undefined)
        return aborted
      })
    })
  }

  async #readEnabledRules(bucket: string): Promise<S3Result<readonly LifecycleRule[]>> {
    const settings = await this.#dependencies.buckets.settings(bucket)
    if (!settings.ok) return settings
    return ok(settings.value.lifecycle?.filter(({ isEnabled }) => isEnabled) ?? [])
  }
}

function expiresObjects({ days, dateMs }: LifecycleRule): boolean {
  return days !== undefined || dateMs !== undefined
}

/** Returns the rules' prefixes, except for prefixes that a shorter one already covers. */
function outermostPrefixes(rules: readonly LifecycleRule[]): readonly string[] {
  const prefixes = [...new Set(rules.map(({ prefix }) => prefix))]
  const isCovered = (prefix: string) =>
    prefixes.some((other) => other !== prefix && prefix.startsWith(other))
  return prefixes.filter((prefix) => !isCovered(prefix))
}
