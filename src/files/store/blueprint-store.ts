import { ok } from '../../base/result.ts'
import { scanAll } from '../../base/scan.ts'
import { type S3Result, storeFailure } from '../refusal.ts'
import { Buckets } from './buckets.ts'
import { abortAbandoned, collectGarbage } from './collector.ts'
import { Expiry } from './expiry.ts'
import type { Host } from './host.ts'
import { Objects } from './objects.ts'
import { allDone, type MayDelete, Partition } from './partition.ts'
import { Quota } from './quota.ts'
import { BUCKETS, OBJECTS } from './records.ts'
import type { Transfers } from './transfers.ts'
import { Uploads } from './uploads.ts'

/** Map space and partition key with one entry for each blueprint that has created a bucket. */
const OWNERS = 'owners'

/** The buckets of one blueprint, and their contents. */
export class BlueprintStore {
  readonly partition: Partition
  readonly transfers: Transfers
  readonly quota: Quota
  readonly objects: Objects
  readonly uploads: Uploads
  readonly buckets: Buckets
  readonly expiry: Expiry

  constructor(host: Host, blueprint: string, transfers: Transfers) {
    this.partition = new Partition(host, blueprint)
    this.transfers = transfers
    this.quota = new Quota(this.partition)
    this.objects = new Objects(this.partition, this.quota, transfers)
    this.uploads = new Uploads(this.partition, this.objects, this.quota, transfers)
    this.buckets = new Buckets(this.partition, this.uploads)
    this.expiry = new Expiry({
      partition: this.partition,
      buckets: this.buckets,
      objects: this.objects,
      uploads: this.uploads,
    })
  }

  /**
   * Creates a bucket. Registers the blueprint as an owner first, so that its buckets can still be
   * found after the blueprint is deleted.
   */
  async createBucket(name: string, location?: string): Promise<S3Result> {
    const recorded = await this.#recordOwner('put')
    return recorded.ok ? this.buckets.create(name, location) : recorded
  }

  /**
   * Aborts uploads that have been idle for `uploadExpiryMs`, and collects the garbage that is due.
   */
  async cleanUp(uploadExpiryMs: number): Promise<S3Result<unknown>> {
    const nowMs = this.partition.host.deletionClock.reachedMs()
    const aborted = await abortAbandoned(this.partition, this.uploads, nowMs - uploadExpiryMs)
    return aborted.ok ? collectGarbage(this.partition, nowMs) : aborted
  }

  /** Deletes all of the blueprint's data. After an error, calling it again resumes the deletion. */
  async purge(mayDelete: MayDelete): Promise<S3Result> {
    const emptied = await this.partition.forEachPage(OBJECTS, '', (rows) => {
      const deletes = rows.map(({ key }) => {
        const slash = key.indexOf('/')
        const name = { bucket: key.slice(0, slash), key: key.slice(slash + 1) }
        return this.objects.delete(name, mayDelete)
      })
      return allDone(deletes)
    })
    if (!emptied.ok) return emptied
    const deleted = await this.partition.forEachPage(BUCKETS, '', (rows) =>
      allDone(rows.map(({ key }) => this.buckets.delete(key, mayDelete))),
    )
    if (!deleted.ok) return deleted
    // Repeat until nothing is left, since removing parts turns their blobs into new garbage.
    for (;;) {
      const collected = await collectGarbage(this.partition, Number.POSITIVE_INFINITY, mayDelete)
      if (!collected.ok) return collected
      if (collected.value === 0) break
    }
    const allowed = mayDelete()
    return allowed.ok ? this.#recordOwner('delete') : allowed
  }

  async #recordOwner(kind: 'put' | 'delete'): Promise<S3Result> {
    const { host, blueprint: sortKey } = this.partition
    // Only the entry's existence matters, so its value is a placeholder.
    const operation =
      kind === 'put' ? { kind, sortKey, value: Uint8Array.of(1) } : { kind, sortKey }
    const options = { requestId: host.newRequestId() }
    const written = await host.map.space(OWNERS).write(OWNERS, [operation], options)
    if (written.ok || written.error.kind === 'conflict') return ok(undefined)
    return storeFailure(written.error)
  }
}

/** Returns the blueprints that may have buckets, whether or not they still require the service. */
export async function readOwners(host: Host): Promise<S3Result<readonly string[]>> {
  const entries = await scanAll(host.map.space(OWNERS), OWNERS)
  return entries.ok ? ok(entries.value.map(({ sortKey }) => sortKey)) : storeFailure(entries.error)
}
