/**
 * What buckets hold. Each node counts its own writes in an entry of its own, in the same
 * transaction, so the sums are exact and nodes do not conflict over a counter.
 */
import { ok } from '../../base/result.ts'
import { noSuchBucket, type Outcome } from '../refusal.ts'
import type { Partition } from './partition.ts'
import { BUCKETS, USAGE, type Usage } from './records.ts'
import type { Transaction } from './transaction.ts'

export type BucketUsage = Usage & { readonly name: string; readonly createdMs: number }

export const NO_USAGE: Usage = { objects: 0, sizeBytes: 0, uploads: 0, uploadBytes: 0 }

/** Part of every change to a bucket's objects or uploads. Refuses when the bucket is gone. */
export async function countChange(
  transaction: Transaction,
  node: string,
  name: string,
  change: Partial<Usage>,
): Promise<Outcome> {
  const bucket = await transaction.get(BUCKETS, name)
  if (bucket === undefined) return noSuchBucket(name)
  if (bucket.deletion !== undefined) {
    transaction.put(BUCKETS, name, { ...bucket, deletion: undefined })
  }
  const key = `${bucket.id}/${node}`
  transaction.put(USAGE, key, addUsage((await transaction.get(USAGE, key)) ?? NO_USAGE, change))
  return ok(undefined)
}

/** All buckets, ascending by name. */
export async function readUsage(partition: Partition): Promise<Outcome<readonly BucketUsage[]>> {
  const [buckets, counters] = await Promise.all([partition.all(BUCKETS), partition.all(USAGE)])
  if (!buckets.ok) return buckets
  if (!counters.ok) return counters
  const byBucket = Map.groupBy(counters.value, ({ key }) => key.slice(0, key.indexOf('/')))
  const usage = buckets.value.map(({ key: name, value: { id, createdMs } }) => {
    const own = (byBucket.get(id) ?? []).map(({ value }) => value)
    return { name, createdMs, ...own.reduce(addUsage, NO_USAGE) }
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
