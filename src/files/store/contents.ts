/**
 * Lifecycle of a blob reference. Exactly one map entry holds the reference from before the blob is
 * stored until it is released, so a crash cannot leak it:
 *
 * 1. A `pending` entry `garbage/<id>` is written before the upload to the blob store ends.
 * 2. The transaction that stores the object or part turns that entry into `content/<id>`.
 * 3. The transaction that removes the last use turns it back into `garbage/<id>`.
 * 4. The collector releases the reference, and then deletes the entry.
 */
import type { Digest } from '../../base/ids.ts'
import type { PutRefusal } from '../../base/port.ts'
import { ok } from '../../base/result.ts'
import { NO_SUCH_KEY, refuse, type S3Result, storeFailure } from '../refusal.ts'
import type { Partition } from './partition.ts'
import { CONTENTS, type Content, GARBAGE, INLINE } from './records.ts'
import type { Source } from './source.ts'
import type { Transaction } from './transaction.ts'

/**
 * Time allowed for claiming a pending blob. Storing its last megabyte and running one transaction
 * takes far less, even with a failover.
 */
export const PENDING_MS = 10 * 60_000

/**
 * Time for which a removed blob or multipart object stays readable. Downloads in progress extend
 * it.
 */
export const GRACE_MS = 30_000

export type PendingBlob = { readonly id: string; readonly digest: Digest }

/** Stores the source as a pending blob, which is collected unless `claimBlob` is called in time. */
export async function putBlob(
  partition: Partition,
  source: Source,
): Promise<S3Result<PendingBlob>> {
  const { host } = partition
  const id = host.newId()
  const reference = host.blobs.newReference()
  let recorded: S3Result | undefined
  async function* pieces() {
    yield* source.pieces()
    const verified = source.verify()
    recorded = verified.ok ? await recordPending(verified.value.sha256) : verified
    // Throwing makes the blob store discard the upload. The caller gets `recorded` as the error.
    if (!recorded.ok) throw new Error(recorded.error.detail)
  }
  const recordPending = (digest: Digest) =>
    partition.transact([CONTENTS.prefix + id], async (transaction) => {
      // This read makes the write conditional, so that a delayed retry cannot mark the blob as
      // garbage after it was claimed.
      await transaction.get(CONTENTS, id)
      const dueMs = host.deletionClock.stampMs() + PENDING_MS
      transaction.put(GARBAGE, id, { kind: 'pending', blob: { digest, reference }, dueMs })
      return ok(undefined)
    })
  const stored = await host.blobs.put(
    pieces(),
    source.mayBeShorter ? { maxBytes: source.sizeBytes } : { sizeBytes: source.sizeBytes },
    undefined,
    reference,
  )
  if (recorded?.ok === false) return recorded
  return stored.ok ? ok({ id, digest: stored.value.digest }) : putFailure(stored.error)
}

/** Turns a pending blob into content with a use count of 1. */
export async function claimBlob(transaction: Transaction, id: string): Promise<S3Result> {
  const pending = await transaction.get(GARBAGE, id)
  if (pending?.kind !== 'pending') {
    return refuse('ServiceUnavailable', 'Timed out while storing the upload. Try again.')
  }
  transaction.delete(GARBAGE, id)
  transaction.put(CONTENTS, id, { kind: 'blob', blob: pending.blob, uses: 1 })
  return ok(undefined)
}

/**
 * Marks a pending blob for immediate collection, after which it cannot be claimed. Does nothing if
 * the blob has already been claimed.
 */
export function abandonBlob(partition: Partition, id: string): Promise<S3Result> {
  return partition.transact([GARBAGE.prefix + id], async (transaction) => {
    const pending = await transaction.get(GARBAGE, id)
    if (pending?.kind === 'pending') {
      transaction.put(GARBAGE, id, { kind: 'blob', blob: pending.blob, dueMs: 0 })
    }
    return ok(undefined)
  })
}

/** Calls `abandonBlob` without waiting for the result. */
export function abandonBlobInBackground(partition: Partition, id: string): void {
  abandonBlob(partition, id).catch(() => {
    // The collector abandons the blob after `PENDING_MS` anyway.
  })
}

export async function addUse(transaction: Transaction, id: string): Promise<S3Result> {
  const content = await transaction.get(CONTENTS, id)
  if (content === undefined) return NO_SUCH_KEY
  transaction.put(CONTENTS, id, { ...content, uses: content.uses + 1 })
  return ok(undefined)
}

export async function removeUse(
  transaction: Transaction,
  id: string,
  nowMs: number,
): Promise<void> {
  const content = await transaction.get(CONTENTS, id)
  if (content === undefined) return
  if (content.uses > 1) {
    transaction.put(CONTENTS, id, { ...content, uses: content.uses - 1 })
    return
  }
  const dueMs = nowMs + GRACE_MS
  transaction.delete(CONTENTS, id)
  if (content.kind === 'parts') transaction.put(GARBAGE, id, { kind: 'parts', upload: id, dueMs })
  else transaction.put(GARBAGE, id, { kind: 'blob', blob: content.blob, dueMs })
}

/** Releases the content of an object that is being deleted or replaced. */
export async function removeContent(
  transaction: Transaction,
  { kind, id }: Content,
  nowMs: number,
): Promise<void> {
  if (kind === 'inline') transaction.delete(INLINE, id)
  else await removeUse(transaction, id, nowMs)
}

/** Keeps removed content for another `GRACE_MS`. Does nothing if the content is still in use. */
export async function extendGrace(partition: Partition, id: string): Promise<S3Result> {
  const found = await partition.get(GARBAGE, id)
  if (!found.ok) return found
  if (found.value === undefined) return ok(undefined)
  return partition.transact([], async (transaction) => {
    const garbage = await transaction.get(GARBAGE, id)
    const dueMs = partition.host.deletionClock.stampMs() + GRACE_MS
    if (garbage !== undefined) transaction.put(GARBAGE, id, { ...garbage, dueMs })
    return ok(undefined)
  })
}

function putFailure(error: PutRefusal): S3Result<never> {
  switch (error.kind) {
    case 'unavailable':
    case 'outcome-unknown':
    case 'no-space':
      return storeFailure(error)
    default:
      return refuse('ServiceUnavailable', `The upload was not stored (${error.kind}). Try again.`)
  }
}
