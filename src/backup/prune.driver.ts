import type { Digest } from '../base/ids.ts'
import { type Backup, countUnreadable, GROUPS } from './contents.ts'
import type { BackupDirectory, Damage } from './directory.driver.ts'
import type { DirectoryLock } from './lock.disk.ts'

export type PruneOptions = {
  readonly directory: BackupDirectory
  readonly lock: DirectoryLock
  /** The backup that was just created. */
  readonly newest: Backup
  readonly keep: number | undefined
  /** Objects that `newest` does not reference. `prune` modifies this set. */
  readonly unused: Set<Digest>
}

export type PruneResult = {
  /** Ids of the removed backups. */
  readonly removed: readonly string[]
  /** An unreadable file of an older backup. If set, no objects were removed. */
  readonly damage: Damage | undefined
}

/**
 * Removes all but the newest `keep` backups, and then the objects that no backup references. The
 * newest backup without unreadable data is also kept, since it may have the only good copy of data
 * that is missing from later backups.
 */
export async function prune(options: PruneOptions): Promise<PruneResult> {
  const { directory, lock, newest, keep = Number.POSITIVE_INFINITY, unused } = options
  const others = (await directory.ids()).filter((id) => id !== newest.id).reverse()
  const completeId =
    countUnreadable(newest) === 0 ? newest.id : await findFirstComplete(directory, others)
  const othersToKeep = keep - 1
  const kept = others.filter((id, index) => index < othersToKeep || id === completeId)
  const removed = others.filter((id) => !kept.includes(id))
  await directory.removeBackups(removed)
  const damage = await excludeReferenced(directory, kept, unused)
  if (damage !== undefined) return { removed, damage }
  for (const digest of unused) {
    // Stop if the lock is lost: its new holder relies on every object that it has listed.
    await lock.refresh()
    await directory.removeObject(digest)
  }
  return { removed, damage: undefined }
}

async function findFirstComplete(
  directory: BackupDirectory,
  ids: readonly string[],
): Promise<string | undefined> {
  for (const id of ids) {
    const backup = await directory.readBackup(id)
    if (backup.ok && countUnreadable(backup.value) === 0) return id
  }
  return undefined
}

/**
 * Removes the objects that these backups reference from `unused`. Returns the damage if a backup
 * cannot be read, so that its references are unknown.
 */
async function excludeReferenced(
  directory: BackupDirectory,
  ids: readonly string[],
  unused: Set<Digest>,
): Promise<Damage | undefined> {
  const seenSections = new Set<string>()
  for (const id of ids) {
    if (unused.size === 0) break
    const backup = await directory.readBackup(id)
    if (!backup.ok) return backup.error
    const { sections } = backup.value
    for (const { pages } of GROUPS.flatMap((group) => sections[group])) {
      for (const page of pages) unused.delete(page)
    }
    for (const section of sections.blobs) {
      if (unused.size === 0 || seenSections.has(section.pages.join())) continue
      seenSections.add(section.pages.join())
      const blobs = await directory.readBlobs(section)
      if (!blobs.ok) return blobs.error
      for (const { digest } of blobs.value.flatMap(({ chunks }) => chunks)) unused.delete(digest)
    }
  }
  return undefined
}
