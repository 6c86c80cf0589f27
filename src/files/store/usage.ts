/**
 * Bucket usage accounting. Each node counts its writes in its own entry, in the same transaction as
 * the write, so the totals are exact and nodes never conflict over a counter.
 */
import { ok } from '../../base/result.ts'
import { noSuchBucket, type S3Result } from '../refusal.ts'
import type { Partition } from './partition.ts'
import { BUCKETS, USAGE, type Usage } from './records.ts'
import type { Transaction } from './transaction.ts'

export type BucketUsage = Usage & { readonly name: string; readonly createdMs: number }

export const NO_USAGE: Usage = { objects: 0, sizeBytes: 0, uploads: 0, uploadBytes: 0 }

/**
 * Adds `change` to this node's usage counter, and clears the bucket's deletion mark. Every write
 * that changes a bucket's usage calls it. Fails if the bucket does not exist.
 */
export async function countChange(
  transaction: Transaction,
  node: string,
  name: string,
  change: Partial<Usage>,
): Promise<S3Result> {
  const bucket = await transaction.get(BUCKETS, name)
  if (bucket === undefined) return noSuchBucket(name)
  if (bucket.deletion !== undefined) {
    transaction.put(BUCKETS, name, { ...bucket, deletion: undefined })
  }
  const key = `${bucket.id}/${node}`
  const current = (await transaction.get(USAGE, key)) ?? NO_USAGE
  transaction.put(USAGE, key, addUsage(current, change))
  return ok(undefined)
}

/** Returns the usage of all buckets, sorted by name. */
export async function readUsage(partition: Partition): Promise<S3Result<readonly BucketUsage[]>> {
  const [buckets, counters] = await Promise.all([partition.all(BUCKETS), partition.all(USAGE)])
  if (!buckets.ok) return buckets
  if (!counters.ok) return counters
  const byBucket = Map.groupBy(counters.value, ({ key }) => key.slice(0, key.indexOf('/')))
  const usage = buckets.value.map(({ key: name, value: { id, createdMs } }) => {
    const perNode = (byBucket.get(id) ?? []).map(({ value }) => value)
    return { name, createdMs, ...perNode.reduce(addUsage, NO_USAGE) }
  })
  return ok(usage)
}

export function addUsage(usage: Usage, change: Partial<Usage>): Usage {
  return {
    objects: usage.objects + (change.objects ?? 0),
    sizeBytes: usage.sizeBytes + (change.sizeBytes ?? 0),
    uploads: usage.uploads + (change.uploads ?? 0),
    uploadBytes: usage.uploadBytes + (change.uploadBytes ?? 0),
  }
}
