import { text, utf8 } from '../../base/bytes.ts'
import type { MapOperation, Versioned } from '../../base/port.ts'
import { ok } from '../../base/result.ts'
import { scanAll } from '../../base/scan.ts'
import { type Outcome, refuse, storeFailure } from '../refusal.ts'
import type { BlueprintStore } from './blueprint-store.ts'
import type { Host } from './host.ts'
import { BUCKETS } from './records.ts'

/** A space with one entry for each public name, in one partition key. It is in backups. */
const NAMES = 'public-names'

export type OwnedBucket = { readonly blueprint: string; readonly bucket: string }

export type PublicName = OwnedBucket & { readonly name: string }

/** With the id, a name ends with its bucket, and does not pass to a later one of the same name. */
type NameRecord = OwnedBucket & { readonly bucketId: string }

/** The names, unique in the cluster, by which requests without a key reach a bucket. */
export class PublicNames {
  readonly #host: Host
  readonly #storeOf: (blueprint: string) => BlueprintStore

  constructor(host: Host, storeOf: (blueprint: string) => BlueprintStore) {
    this.#host = host
    this.#storeOf = storeOf
  }

  async find(name: string): Promise<Outcome<OwnedBucket | undefined>> {
    const found = await this.#host.map.space(NAMES).get(NAMES, name)
    return found.ok ? this.#bucketOf(found.value) : storeFailure(found.error)
  }

  /** Ascending. */
  async list(): Promise<Outcome<readonly PublicName[]>> {
    const entries = await scanAll(this.#host.map.space(NAMES), NAMES)
    if (!entries.ok) return storeFailure(entries.error)
    const names: PublicName[] = []
    for (const entry of entries.value) {
      const owned = await this.#bucketOf(entry)
      if (!owned.ok) return owned
      if (owned.value !== undefined) names.push({ name: entry.sortKey, ...owned.value })
    }
    return ok(names)
  }

  /** Succeeds when the bucket has that name already. */
  async add({ name, blueprint, bucket }: PublicName): Promise<Outcome> {
    const found = await this.#storeOf(blueprint).buckets.get(bucket)
    if (!found.ok) return found
    const entry = await this.#host.map.space(NAMES).get(NAMES, name)
    if (!entry.ok) return storeFailure(entry.error)
    const holder = await this.#bucketOf(entry.value)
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

  remove(name: string): Promise<Outcome> {
    return this.#write({ kind: 'delete', sortKey: name })
  }

  async #bucketOf(entry: Versioned | undefined): Promise<Outcome<OwnedBucket | undefined>> {
    if (entry === undefined) return ok(undefined)
    const { blueprint, bucket, bucketId }: NameRecord = JSON.parse(text(entry.value))
    const found = await this.#storeOf(blueprint).partition.get(BUCKETS, bucket)
    if (!found.ok) return found
    return ok(found.value?.id === bucketId ? { blueprint, bucket } : undefined)
  }

  async #write(operation: MapOperation): Promise<Outcome> {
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
