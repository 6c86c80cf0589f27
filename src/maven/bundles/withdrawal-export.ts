/**
 * Decides which files a bundle withdraws from its site. Only blocks and deliberate deletes cause
 * withdrawals.
 */

import type { Digest } from '../../base/ids.ts'
import { ok, type Result } from '../../base/result.ts'
import { nameOf, type WithdrawnFile } from '../../bundle-format/index.ts'
import { parseLayout } from '../model/layout.ts'
import { isImmutable } from '../model/media-type.ts'
import type { Refusal } from '../model/refusal.ts'
import { parentOf } from '../model/selector.ts'
import type { DownloadPolicy } from '../policy/download-policy.ts'
import type { Repositories } from '../repositories/repository.ts'
import { recordKeyOf } from '../store/partition-key.ts'
import type { ArtifactStore } from '../store/store.ts'
import { wasRemovedDeliberately } from '../write/removal-note.ts'
import { type Deletion, streamTrashItems } from '../write/trash/trash-index.ts'
import { parseName, type Site } from './site-store.ts'

export type WithdrawalExportParts = {
  readonly repositories: Repositories
  readonly store: ArtifactStore
  readonly policy: DownloadPolicy
}

/**
 * Returns the previously exported files that must be withdrawn from the site. `present` holds the
 * digests of the files that are still available to the site.
 */
export async function withdrawalsFor(
  parts: WithdrawalExportParts,
  { sent, round }: Site,
  present: ReadonlyMap<string, Digest>,
): Promise<Result<readonly WithdrawnFile[], Refusal>> {
  const withdrawn: WithdrawnFile[] = []
  const unexplained: WithdrawnFile[] = []
  for (const [name, record] of sent) {
    if (present.get(name) === record.sha256) continue
    if (record.isWithdrawn && record.round === round) continue
    const file = { ...parseName(name), sha256: record.sha256 }
    const decided = await mustWithdraw(parts, file)
    if (!decided.ok) return decided
    // If the cause of the removal is unknown, withdraw the file again if an earlier round did.
    const shouldWithdraw = decided.value ?? record.isWithdrawn
    if (shouldWithdraw === undefined) unexplained.push(file)
    else if (shouldWithdraw) withdrawn.push(file)
  }
  const deleted = await findDeletedInTrash(parts.store, unexplained)
  return deleted.ok ? ok([...withdrawn, ...deleted.value]) : deleted
}

/**
 * Reports whether a file must be withdrawn, or returns undefined for a release that was removed
 * without a recorded cause. Proxy copies and SNAPSHOT builds are routinely removed, so they are
 * withdrawn only if blocked.
 */
async function mustWithdraw(
  { repositories, store, policy }: WithdrawalExportParts,
  { repository, path, sha256 }: WithdrawnFile,
): Promise<Result<boolean | undefined, Refusal>> {
  const layout = parseLayout(path)
  const recordKey = recordKeyOf(repository, layout)
  const found = await store.file(recordKey)
  if (!found.ok) return found
  const sums = found.value?.record.sums
  const exportedSums = sums?.sha256 === sha256 ? sums : { sha256 }
  if (policy.checkBlocks(layout, exportedSums)) return ok(true)
  const isSnapshot = layout.kind === 'artifact' && layout.snapshot !== undefined
  // If an immutable file has other content, the exported file was removed and has been replaced.
  const stillExists = sums !== undefined && (sums.sha256 === sha256 || !isImmutable(layout))
  if (stillExists || isSnapshot || !repositories.findHosted(repository).ok) return ok(false)
  return wasRemovedDeliberately(store, recordKey)
}

/**
 * Returns the files that a user deleted, according to the trash. In data stored before 0.5.0, the
 * cause is not recorded with the file, but the trash keeps it for some days.
 */
async function findDeletedInTrash(
  store: ArtifactStore,
  files: readonly WithdrawnFile[],
): Promise<Result<readonly WithdrawnFile[], Refusal>> {
  if (files.length === 0) return ok([])
  const byDirectory = Map.groupBy(files, (file) => parentOf(nameOf(file)))
  const byName = Map.groupBy(files, nameOf)
  const lastCause = new Map<WithdrawnFile, Deletion['cause']>()
  for await (const found of streamTrashItems(store)) {
    if (!found.ok) return found
    const { item } = found.value
    const affected = byDirectory.get(nameOf(item)) ?? byName.get(nameOf(item)) ?? []
    for (const file of affected) lastCause.set(file, item.deletion.cause)
  }
  return ok(files.filter((file) => lastCause.get(file) === 'delete'))
}
