import { text, utf8 } from '../../base/bytes.ts'
import type { MapOperation, Versioned } from '../../base/port.ts'
import { ok } from '../../base/result.ts'
import { scanAll } from '../../base/scan.ts'
import { refuse, type S3Result, storeFailure } from '../refusal.ts'
import type { BlueprintStore } from './blueprint-store.ts'
import type { Host } from './host.ts'
import { BUCKETS } from './records.ts'

/** Map space and partition key with one entry per public name. It is included in backups. */
const NAMES = 'public-names'

export type OwnedBucket = { readonly blueprint: string; readonly bucket: string }

export type PublicName = OwnedBucket & { readonly name: string }

/**
 * Stored target of a public name. The bucket id invalidates the name when the bucket is deleted, so
 * that a new bucket with the same name does not inherit it.
 */
type NameRecord = OwnedBucket & { readonly bucketId: string }

/** Registry of cluster-wide unique names through which unsigned requests reach a bucket. */
export class PublicNames {
  readonly #host: Host
  readonly #storeOf: (blueprint: string) => BlueprintStore

  constructor(host: Host, storeOf: (blueprint: string) => BlueprintStore) {
    this.#host = host
    this.#storeOf = storeOf
  }

  async find(name: string): Promise<S3Result<OwnedBucket | undefined>> {
    const found = await this.#host.map.space(NAMES).get(NAMES, name)
    return found.ok ? this.#resolve(found.value) : storeFailure(found.error)
  }

  /** Returns all public names in ascending order. */
  async list(): Promise<S3Result<readonly PublicName[]>> {
    const entries = await scanAll(this.#host.map.space(NAMES), NAMES)
    if (!entries.ok) return storeFailure(entries.error)
    const names: PublicName[] = []
    for (const entry of entries.value) {
      const target = await this.#resolve(entry)
      if (!target.ok) return target
      if (target.value !== undefined) names.push({ name: entry.sortKey, ...target.value })
    }
    return ok(names)
  }

  /** Publishes a bucket under `name`. Succeeds if the bucket already has that name. */
  async add({ name, blueprint, bucket }: PublicName): Promise<S3Result> {
    const found = await this.#storeOf(blueprint).buckets.get(bucket)
    if (!found.ok) return found
    const entry = await this.#host.map.space(NAMES).get(NAMES, name)
    if (!entry.ok) return storeFailure(entry.error)
    const holder = await this.#resolve(entry.value)
    if (!holder.ok) return holder
    if (holder.value !== undefined) {
      const other = holder.value
      if (other.blueprint === blueprint && other.bucket === bucket) return ok(undefined)
      const detail = `The public name ${name} is already used by the bucket ${other.bucket} (blueprint ${other.blueprint}).`
      return refuse('BucketAlreadyExists', detail)
    }
    const record: NameRecord = { blueprint, bucket, bucketId: found.value.id }
    const condition = entry.value?.version ?? 'absent'
    return this.#write({
      kind: 'put',
      sortKey: name,
      value: utf8(JSON.stringify(record)),
      condition,
    })
  }

  remove(name: string): Promise<S3Result> {
    return this.#write({ kind: 'delete', sortKey: name })
  }

  /** Returns the bucket that an entry refers to, or undefined if that bucket no longer exists. */
  async #resolve(entry: Versioned | undefined): Promise<S3Result<OwnedBucket | undefined>> {
    if (entry === undefined) return ok(undefined)
    const { blueprint, bucket, bucketId }: NameRecord = JSON.parse(text(entry.value))
    const found = await this.#storeOf(blueprint).partition.get(BUCKETS, bucket)
    if (!found.ok) return found
    return ok(found.value?.id === bucketId ? { blueprint, bucket } : undefined)
  }

  async #write(operation: MapOperation): Promise<S3Result> {
    const options = { requestId: this.#host.newRequestId() }
    const written = await this.#host.map.space(NAMES).write(NAMES, [operation], options)
    if (written.ok) return ok(undefined)
    if (written.error.kind !== 'conflict') return storeFailure(written.error)
    return refuse(
      'ServiceUnavailable',
      'Another request published or unpublished a bucket under the same name. Try again.',
    )
  }
}
