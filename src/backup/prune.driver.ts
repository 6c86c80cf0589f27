import type { Digest } from '../base/ids.ts'
import { type Backup, countUnreadable, GROUPS } from './contents.ts'
import type { BackupDirectory, Damage } from './directory.driver.ts'
import type { DirectoryLock } from './lock.disk.ts'

export type PruneOptions = {
  readonly directory: BackupDirectory
  readonly lock: DirectoryLock
  /** The backup that was just made. */
  readonly newest: Backup
  readonly keep: number | undefined
  /** The objects that `newest` does not need. Changed by the call. */
  readonly unused: Set<Digest>
}

export type Pruned = {
  /** The ids of the backups that were removed. */
  readonly removed: readonly string[]
  /** A file of an older backup that is unreadable, so that no object could be removed. */
  readonly damage: Damage | undefined
}

/**
 * Removes all but the newest `keep` backups, then the objects that no backup needs. The newest whole
 * backup stays in any case: it has the only good copy of what the later ones lack.
 */
export async function prune(options: PruneOptions): Promise<Pruned> {
  const { directory, lock, newest, keep = Number.POSITIVE_INFINITY, unused } = options
  const others = (await directory.ids()).filter((id) => id !== newest.id).reverse()
  const whole = countUnreadable(newest) === 0 ? newest.id : await firstWhole(directory, others)
  const older = others.filter((id, at) => at < keep - 1 || id === whole)
  const removed = others.filter((id) => !older.includes(id))
  await directory.removeBackups(removed)
  const damage = await dropNeeded(directory, older, unused)
  if (damage !== undefined) return { removed, damage }
  for (const digest of unused) {
    // A process that has taken over the directory relies on every object that it has found there.
    await lock.refresh()
    await directory.removeObject(digest)
  }
  return { removed, damage: undefined }
}

async function firstWhole(
  directory: BackupDirectory,
  ids: readonly string[],
): Promise<string | undefined> {
  for (const id of ids) {
    const backup = await directory.readBackup(id)
    if (backup.ok && countUnreadable(backup.value) === 0) return id
  }
  return undefined
}

/** Takes what these backups need out of `unused`, or returns why that is unknown. */
async function dropNeeded(
  directory: BackupDirectory,
  ids: readonly string[],
  unused: Set<Digest>,
): Promise<Damage | undefined> {
  const listed = new Set<string>()
  for (const id of ids) {
    if (unused.size === 0) break
    const backup = await directory.readBackup(id)
    if (!backup.ok) return backup.error
    const { sections } = backup.value
    for (const { pages } of GROUPS.flatMap((group) => sections[group])) {
      for (const page of pages) unused.delete(page)
    }
    for (const section of sections.blobs) {
      if (unused.size === 0 || listed.has(section.pages.join())) continue
      listed.add(section.pages.join())
      const blobs = await directory.readBlobs(section)
      if (!blobs.ok) return blobs.error
      for (const { digest } of blobs.value.flatMap(({ chunks }) => chunks)) unused.delete(digest)
    }
  }
  return undefined
}
