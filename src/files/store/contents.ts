/**
 * The life of a blob reference. At every moment exactly one entry names it, so a crash leaks none,
 * and none is released while it is used:
 *
 * 1. `garbage/<id>`, as `pending`, is written before the blob store gets the last byte.
 * 2. The transaction that stores the object or part turns that into `content/<id>`.
 * 3. The transaction that removes its last use turns it into `garbage/<id>` again.
 * 4. The collector releases the reference, and then deletes that entry.
 */
import type { Digest } from '../../base/ids.ts'
import type { PutRefusal } from '../../base/port.ts'
import { ok } from '../../base/result.ts'
import { NO_SUCH_KEY, type Outcome, refuse, storeFailure } from '../refusal.ts'
import type { Partition } from './partition.ts'
import { CONTENTS, type Content, GARBAGE, INLINE } from './records.ts'
import type { Source } from './source.ts'
import type { Transaction } from './transaction.ts'

/** Far more than the last megabyte and one transaction take, a failover included. */
export const PENDING_MS = 10 * 60_000

/** How long removed content stays for the downloads that are under way. They extend it. */
export const GRACE_MS = 30_000

export type PendingBlob = { readonly id: string; readonly digest: Digest }

/** Stores the bytes as a blob, which is garbage unless `takeBlob` follows in time. */
export async function putBlob(partition: Partition, source: Source): Promise<Outcome<PendingBlob>> {
  const { host } = partition
  const id = host.newId()
  const reference = host.blobs.newReference()
  let recorded: Outcome | undefined
  async function* pieces() {
    yield* source.pieces()
    const verified = source.verify()
    recorded = verified.ok ? await record(verified.value.sha256) : verified
    if (!recorded.ok) throw new Error(recorded.error.detail)
  }
  const record = (digest: Digest) =>
    partition.transact([CONTENTS.prefix + id], async (transaction) => {
      // As a condition: a repetition of this write that arrives late must not make garbage of it.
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

/** Gives a pending blob its first use. */
export async function takeBlob(transaction: Transaction, id: string): Promise<Outcome> {
  const pending = await transaction.get(GARBAGE, id)
  if (pending?.kind !== 'pending') {
    return refuse('ServiceUnavailable', 'Timed out while storing the upload. Try again.')
  }
  transaction.delete(GARBAGE, id)
  transaction.put(CONTENTS, id, { kind: 'blob', blob: pending.blob, uses: 1 })
  return ok(undefined)
}

/** Makes a blob due at once, unless a transaction has taken it. From then on none can. */
export function giveUpBlob(partition: Partition, id: string): Promise<Outcome> {
  return partition.transact([GARBAGE.prefix + id], async (transaction) => {
    const pending = await transaction.get(GARBAGE, id)
    if (pending?.kind === 'pending') {
      transaction.put(GARBAGE, id, { kind: 'blob', blob: pending.blob, dueMs: 0 })
    }
    return ok(undefined)
  })
}

/** For a request that does not wait for the outcome. */
export function giveUpBlobInBackground(partition: Partition, id: string): void {
  giveUpBlob(partition, id).catch(() => {
    // The collector gives it up after `PENDING_MS`.
  })
}

export async function addUse(transaction: Transaction, id: string): Promise<Outcome> {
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

/** For an object that is deleted or replaced. */
export async function removeContent(
  transaction: Transaction,
  { kind, id }: Content,
  nowMs: number,
): Promise<void> {
  if (kind === 'inline') transaction.delete(INLINE, id)
  else await removeUse(transaction, id, nowMs)
}

/** If the content has been removed, it stays for another `GRACE_MS`. */
export async function extendGrace(partition: Partition, id: string): Promise<Outcome> {
  const found = await partition.get(GARBAGE, id)
  if (!found.ok || found.value === undefined) return found.ok ? ok(undefined) : found
  return partition.transact([], async (transaction) => {
    const garbage = await transaction.get(GARBAGE, id)
    const dueMs = partition.host.deletionClock.stampMs() + GRACE_MS
    if (garbage !== undefined) transaction.put(GARBAGE, id, { ...garbage, dueMs })
    return ok(undefined)
  })
}

function putFailure(error: PutRefusal): Outcome<never> {
  switch (error.kind) {
    case 'unavailable':
    case 'outcome-unknown':
    case 'no-space':
      return storeFailure(error)
    default:
      return refuse('ServiceUnavailable', `The upload was not stored (${error.kind}). Try again.`)
  }
}
