/** The writes that take the entries of one version out of a repository. */

import { err, ok, type Result } from '../../../base/result.ts'
import { retryOnConflict } from '../../../base/retry-on-conflict.ts'
import { type Refusal, refusal, storeRefusal } from '../../model/refusal.ts'
import type { Member } from '../../repositories/repository.ts'
import {
  type Amount,
  addAmounts,
  amountIn,
  essentialsFirst,
  MOVES_PER_WRITE,
  moveEntries,
  NOTHING,
  recordIn,
} from '../../store/entry-move.ts'
import { type PartitionKey, partitionKeyOf } from '../../store/partition-key.ts'
import { checkPrecondition, type Precondition } from '../../store/precondition.ts'
import type { ArtifactStore, Entry } from '../../store/store.ts'
import { dropItem, putItem, type TrashItem, trashPrefix } from './trash-index.ts'

export type DiscardParts = {
  readonly store: ArtifactStore
  /** Accounts for files that come, or go if the amount is negative. Refuses beyond a quota. */
  readonly account: (repository: Member, change: Amount) => Promise<Result<void, Refusal>>
  /** Whether the cluster as a whole is short of space, and not just one of its nodes. */
  readonly isShortOfSpace: () => Promise<boolean>
}

/** `purgedFiles` of the files are not in the trash. */
export type Removed = Amount & { readonly purgedFiles: number }

type Discarded = {
  readonly repository: Member
  readonly artifactDirectory: string
  /** Records and marks as they were read. */
  readonly entries: readonly Entry[]
  /** Undefined deletes them for good. */
  readonly trashAs?: Pick<TrashItem, 'deletion' | 'version' | 'path' | 'plugin'> | undefined
  readonly precondition?: Precondition | undefined
}

/** Moves the entries to the trash. On full disks they are deleted for good, which frees space. */
export async function discard(
  parts: DiscardParts,
  discarded: Discarded,
): Promise<Result<Removed, Refusal>> {
  const { store, account, isShortOfSpace } = parts
  const { repository, artifactDirectory, entries, trashAs } = discarded
  let item = trashAs && {
    ...trashAs,
    ...amountIn(entries),
    repository: repository.name,
    artifactDirectory,
  }
  const listed = item && (await putItem(store, item))
  if (listed?.ok === false) {
    const isFull = listed.error.kind === 'no-space' && (await isShortOfSpace())
    if (!isFull) return err(storeRefusal(listed.error))
    item = undefined
  }
  let trashed = NOTHING
  let purged = NOTHING
  let failure: Refusal | undefined
  for (const batch of essentialsFirst(entries, ({ sortKey }) => sortKey, MOVES_PER_WRITE)) {
    const moved = await discardBatch(parts, discarded, batch, item && trashPrefix(item))
    if (!moved.ok) {
      failure = moved.error
      break
    }
    if (moved.value.isTrashed) trashed = addAmounts(trashed, moved.value.amount)
    else purged = addAmounts(purged, moved.value.amount)
  }
  // A purge that came between the two writes has found no records and dropped the item.
  if (item !== undefined && trashed.files > 0) await putItem(store, { ...item, ...trashed })
  // An item without records would hide the deletion that has them from a restore.
  const isEmpty = trashed.files === 0 && failure?.kind !== 'outcome-unknown'
  if (item !== undefined && listed?.ok && isEmpty) {
    await dropItem(store, { item, indexVersion: listed.value.version })
  }
  const { files, bytes } = addAmounts(trashed, purged)
  if (files > 0) await account(repository, { files: -files, bytes: -bytes })
  return failure === undefined ? ok({ files, bytes, purgedFiles: purged.files }) : err(failure)
}

async function discardBatch(
  { store, isShortOfSpace }: DiscardParts,
  { repository, artifactDirectory, precondition, trashAs }: Discarded,
  batch: readonly Entry[],
  trashPrefix: string | undefined,
): Promise<Result<{ amount: Amount; isTrashed: boolean }, Refusal>> {
  const partitionKey = partitionKeyOf(repository.name, artifactDirectory)
  let entries = batch
  let prefix = trashPrefix
  const contended = err(refusal('unavailable', 'Many requests are changing this file. Try again.'))
  return retryOnConflict(contended, async () => {
    const moves = entries.map((entry) => ({ entry, to: prefix && prefix + entry.sortKey }))
    const moved = moves.length > 0 ? await moveEntries(store, partitionKey, moves) : ok(undefined)
    if (moved.ok) return ok({ amount: amountIn(entries), isTrashed: prefix !== undefined })
    if (moved.error.kind === 'no-space' && prefix !== undefined && (await isShortOfSpace())) {
      prefix = undefined
      return 'conflict'
    }
    if (moved.error.kind !== 'conflict') return err(storeRefusal(moved.error))
    const keys = entries.map(({ sortKey }) => sortKey)
    const current = await readEntries(store, partitionKey, keys)
    if (!current.ok) return current
    if (trashAs?.deletion.cause === 'clean-up' && hasNewFile(current.value, entries)) {
      const detail = `${trashAs.path} was deployed again during the clean-up. Run it again.`
      return err(refusal('unavailable', detail))
    }
    entries = current.value
    const record = entries.map(recordIn).find((each) => each !== undefined)
    const allowed = precondition && checkPrecondition(precondition, record)
    return allowed?.ok === false ? allowed : 'conflict'
  })
}

/** Whether a file was stored again since `before` was read. */
function hasNewFile(current: readonly Entry[], before: readonly Entry[]): boolean {
  const times = new Map(before.map((entry) => [entry.sortKey, recordIn(entry)?.timeMs]))
  return current.some((entry) => recordIn(entry)?.timeMs !== times.get(entry.sortKey))
}

/** The keys that exist, with their values. */
export async function readEntries(
  store: ArtifactStore,
  partitionKey: PartitionKey,
  sortKeys: readonly string[],
): Promise<Result<readonly Entry[], Refusal>> {
  const entries: Entry[] = []
  for (const sortKey of sortKeys) {
    const found = await store.artifacts.get(partitionKey, sortKey)
    if (!found.ok) return err(storeRefusal(found.error))
    if (found.value !== undefined) entries.push({ ...found.value, sortKey })
  }
  return ok(entries)
}
