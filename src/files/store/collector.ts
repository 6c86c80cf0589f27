/** Garbage collection. Every step is idempotent, and safe to run on two nodes concurrently. */
import { concurrently } from '../../base/concurrently.ts'
import { ok } from '../../base/result.ts'
import { type S3Result, storeFailure } from '../refusal.ts'
import { abandonBlob, removeUse } from './contents.ts'
import { ALWAYS_ALLOWED, type Partition, type Row } from './partition.ts'
import { GARBAGE, type GarbageRecord, PARTS, UPLOADS } from './records.ts'
import type { Uploads } from './uploads.ts'

/** Rows processed concurrently: enough to batch writes, while leaving room for client writes. */
const CONCURRENCY = 16

/** Removes the garbage that is due by `untilMs`. Resolves with the number of due entries. */
export async function collectGarbage(
  partition: Partition,
  untilMs: number,
  mayDelete = ALWAYS_ALLOWED,
): Promise<S3Result<number>> {
  let count = 0
  const collected = await partition.forEachPage(GARBAGE, '', (rows) => {
    const due = rows.filter(({ value }) => value.dueMs <= untilMs)
    count += due.length
    return forEachRow(due, async ({ key }) => {
      const allowed = mayDelete()
      return allowed.ok ? collect(partition, key, untilMs) : allowed
    })
  })
  return collected.ok ? ok(count) : collected
}

/** Aborts the uploads that have received no part since `idleSinceMs`. */
export function abortAbandoned(
  partition: Partition,
  uploads: Uploads,
  idleSinceMs: number,
): Promise<S3Result> {
  return partition.forEachPage(UPLOADS, '', (rows) => {
    const idle = rows.filter(({ value }) => value.activeMs <= idleSinceMs)
    return forEachRow(idle, async ({ key, value }) => {
      const name = { bucket: key.slice(0, key.indexOf('/')), key: value.key, id: value.id }
      const aborted = await uploads.abort(name, idleSinceMs)
      if (!aborted.ok) {
        const { kind } = aborted.error
        const hasChangedSinceScan = kind === 'NoSuchUpload' || kind === 'PreconditionFailed'
        return hasChangedSinceScan ? ok(undefined) : aborted
      }
      const detail = `the incomplete upload of ${name.key}, which was idle for longer than abort_uploads_after`
      partition.host.auditPurge(`bucket ${partition.blueprint}/${name.bucket}`, detail)
      return ok(undefined)
    })
  })
}

async function collect(partition: Partition, id: string, untilMs: number): Promise<S3Result> {
  // Reread the entry: a download may have extended its deadline, or a write may have claimed it.
  const found = await partition.get(GARBAGE, id)
  if (!found.ok) return found
  const garbage = found.value
  if (garbage === undefined || garbage.dueMs > untilMs) return ok(undefined)
  if (garbage.kind === 'pending') {
    const abandoned = await abandonBlob(partition, id)
    return abandoned.ok ? collect(partition, id, untilMs) : abandoned
  }
  const removed = await remove(partition, garbage)
  if (!removed.ok) return removed
  return partition.transact([], async (transaction) => {
    transaction.delete(GARBAGE, id)
    return ok(undefined)
  })
}

async function remove(partition: Partition, garbage: GarbageRecord): Promise<S3Result> {
  if (garbage.kind !== 'parts') {
    const released = await partition.host.blobs.release(garbage.blob.digest, garbage.blob.reference)
    return released.ok ? ok(undefined) : storeFailure(released.error)
  }
  const kept = new Set(garbage.kept)
  return partition.forEachPage(PARTS, `${garbage.upload}/`, (rows) => {
    const unused = rows.filter(({ value }) => !kept.has(value.number))
    return forEachRow(unused, ({ key }) => removePart(partition, key))
  })
}

function removePart(partition: Partition, key: string): Promise<S3Result> {
  return partition.transact([PARTS.prefix + key], async (transaction) => {
    const part = await transaction.get(PARTS, key)
    for (const { id } of part?.segments ?? []) {
      await removeUse(transaction, id, partition.host.deletionClock.stampMs())
    }
    transaction.delete(PARTS, key)
    return ok(undefined)
  })
}

/**
 * Runs `work` on the rows concurrently. Starts no more work after an error, and returns the error.
 */
export async function forEachRow<Value>(
  rows: readonly Row<Value>[],
  work: (row: Row<Value>) => Promise<S3Result>,
): Promise<S3Result> {
  let failure: S3Result | undefined
  await concurrently(rows, CONCURRENCY, async (row) => {
    if (failure !== undefined) return
    const outcome = await work(row)
    if (!outcome.ok) failure = outcome
  })
  return failure ?? ok(undefined)
}
