import type { Digest } from '../base/ids.ts'
import { type Backup, countUnreadable, GROUPS } from './contents.ts'
import type { BackupDirectory, Damage } from './directory.driver.ts'
import type { DirectoryLock } from './lock.disk.ts'

export type PrunerOptions = {
  readonly directory: BackupDirectory
  readonly lock: DirectoryLock
  readonly keep: number | undefined
  /** Backups of other servers are never removed, and do not count towards `keep`. */
  readonly isOwn: (backup: Backup) => boolean
  readonly onRemoved: ((id: string) => void) | undefined
}

export type PruneResult = {
  /** Ids of the removed backups. */
  readonly removed: readonly string[]
  /** Ids of other servers' backups. Empty if the directory has at most `keep` backups. */
  readonly foreign: readonly string[]
  /** An unreadable file of an older backup. If set, no objects were removed. */
  readonly damage: Damage | undefined
}

type Selection = { surplus: string[]; foreign: string[]; newestComplete: string | undefined }

/**
 * Removes all but the newest `keep` backups of a server. The newest backup without unreadable data
 * is also kept, since it may have the only good copy of data that is missing from later backups.
 */
export class Pruner {
  readonly #options: PrunerOptions
  readonly #removed: string[] = []

  constructor(options: PrunerOptions) {
    this.#options = options
  }

  /**
   * Makes room before a backup. Removes only objects that the removed backups referenced, so that
   * an interrupted backup can still be resumed.
   */
  async beforeBackup(): Promise<void> {
    const { surplus, newestComplete } = await this.#select()
    if (surplus.length === 0) return
    if (newestComplete !== undefined && !(await this.#hasAllObjects(newestComplete))) return
    const objects = new Set<Digest>()
    await this.#visitObjects(surplus, (digest) => objects.add(digest))
    await this.#removeBackups(surplus)
    await this.removeUnreferenced(objects)
  }

  /** Prunes after a backup. `unused` has the objects that this backup does not reference. */
  async afterBackup(newest: Backup, unused: Set<Digest>): Promise<PruneResult> {
    const { surplus, foreign } = await this.#select()
    await this.#removeBackups(surplus)
    const damage = await this.removeUnreferenced(unused, newest.id)
    return { removed: this.#removed, foreign, damage }
  }

  /**
   * Reduces `objects` to those that no backup references, and removes them. If a backup cannot be
   * read, returns the damage and removes nothing. `checkedId` is known to reference none of them.
   */
  async removeUnreferenced(objects: Set<Digest>, checkedId?: string): Promise<Damage | undefined> {
    const { directory, lock } = this.#options
    const ids = (await directory.ids()).filter((id) => id !== checkedId).reverse()
    const isDone = () => objects.size === 0
    const damage = await this.#visitObjects(ids, (digest) => objects.delete(digest), isDone)
    if (damage !== undefined) return damage
    for (const digest of objects) {
      // Stop if the lock is lost: its new holder relies on every object that it has listed.
      await lock.refresh()
      await directory.removeObject(digest)
    }
    return undefined
  }

  async #select(): Promise<Selection> {
    const { directory, isOwn, keep = Number.POSITIVE_INFINITY } = this.#options
    const selection: Selection = { surplus: [], foreign: [], newestComplete: undefined }
    const ids = await directory.ids()
    if (ids.length <= keep) return selection
    let ownCount = 0
    for (const id of ids.reverse()) {
      const backup = await directory.readBackup(id)
      if (backup.ok && !isOwn(backup.value)) {
        selection.foreign.push(id)
        continue
      }
      if (backup.ok && countUnreadable(backup.value) === 0) selection.newestComplete ??= id
      if (ownCount >= keep && id !== selection.newestComplete) selection.surplus.push(id)
      // A backup without a readable table of contents must not displace a usable one.
      if (backup.ok) ownCount += 1
    }
    return selection
  }

  async #removeBackups(ids: readonly string[]): Promise<void> {
    const { directory, lock, onRemoved } = this.#options
    await lock.refresh()
    await directory.removeBackups(ids)
    for (const id of ids) {
      this.#removed.push(id)
      onRemoved?.(id)
    }
  }

  async #hasAllObjects(id: string): Promise<boolean> {
    const { readable } = await this.#options.directory.listObjects()
    const objects = new Set<Digest>()
    const damage = await this.#visitObjects([id], (digest) => objects.add(digest))
    return damage === undefined && [...objects].every((digest) => readable.has(digest))
  }

  /** Visits the objects that the backups reference. Returns the damage if some are unknown. */
  async #visitObjects(
    ids: readonly string[],
    visit: (digest: Digest) => void,
    isDone = () => false,
  ): Promise<Damage | undefined> {
    const { directory } = this.#options
    const seenSections = new Set<string>()
    for (const id of ids) {
      if (isDone()) break
      const backup = await directory.readBackup(id)
      if (!backup.ok) return backup.error
      const { sections } = backup.value
      for (const { pages } of GROUPS.flatMap((group) => sections[group])) {
        for (const page of pages) visit(page)
      }
      for (const section of sections.blobs) {
        if (isDone() || seenSections.has(section.pages.join())) continue
        seenSections.add(section.pages.join())
        const blobs = await directory.readBlobs(section)
        if (!blobs.ok) return blobs.error
        for (const { digest } of blobs.value.flatMap(({ chunks }) => chunks)) visit(digest)
      }
    }
    return undefined
  }
}
