import { concurrently } from '../base/concurrently.ts'
import type { Digest } from '../base/ids.ts'
import { type Backup, GROUPS, type Unreadable } from './contents.ts'
import { type BackupDirectory, contentsFile, type Damage } from './directory.driver.ts'
import type { BackupKey } from './key.disk.ts'
import type { OnProgress } from './port.ts'

export type VerifyResult = Unreadable & {
  readonly id: string
  readonly damage: readonly Damage[]
  /** Whether the encrypted part was checked, which needs the backup's key. */
  readonly isKeyChecked: boolean
}

/** Concurrent reads: enough to keep a disk busy while earlier objects are hashed. */
const CONCURRENCY = 4

/**
 * Reads backups in full and verifies them. An object that several backups share is read once,
 * except for the pages of `blobs` sections, which are read again for each backup.
 */
export class BackupVerifier {
  /** Total size of the objects that were found intact. */
  checkedBytes = 0
  readonly #directory: BackupDirectory
  readonly #key: BackupKey | undefined
  readonly #onProgress: OnProgress
  /** The result for each object that has been read: its damage, or undefined if it is intact. */
  readonly #checked = new Map<Digest, Damage | undefined>()

  constructor(directory: BackupDirectory, key: BackupKey | undefined, onProgress: OnProgress) {
    this.#directory = directory
    this.#key = key
    this.#onProgress = onProgress
  }

  async verify(id: string): Promise<VerifyResult> {
    const result = await this.#directory.readBackup(id)
    if (!result.ok) {
      return {
        id,
        damage: [result.error],
        unreadableBlobs: [],
        unreadableRecords: [],
        isKeyChecked: false,
      }
    }
    const backup = result.value
    const allDamage = await this.#checkObjects(backup)
    const isKeyChecked = this.#key?.id === backup.keyId
    if (isKeyChecked && this.#key?.decrypt(backup) === undefined) {
      allDamage.push({ file: contentsFile(id), problem: 'damaged' })
    }
    const damageByFile = new Map(allDamage.map((each) => [each.file, each]))
    const damage = [...damageByFile.values()]
    damage.sort((a, b) => (a.file < b.file ? -1 : 1))
    const { unreadableBlobs, unreadableRecords } = backup
    return { id, damage, unreadableBlobs, unreadableRecords, isKeyChecked }
  }

  async #checkObjects({ id, sections, unreadableBlobs }: Backup): Promise<Damage[]> {
    const damage: Damage[] = []
    const allSections = GROUPS.flatMap((group) => sections[group])
    const objects = new Set(allSections.flatMap(({ pages }) => pages))
    await concurrently(sections.blobs, CONCURRENCY, async (section) => {
      const blobs = await this.#directory.readBlobs(section)
      if (!blobs.ok) {
        damage.push(blobs.error)
        return
      }
      for (const { digest, chunks } of blobs.value) {
        if (unreadableBlobs.includes(digest)) continue
        for (const chunk of chunks) objects.add(chunk.digest)
      }
    })
    await concurrently(objects, CONCURRENCY, async (digest) => {
      if (!this.#checked.has(digest)) {
        const bytes = await this.#directory.readObject(digest)
        this.#checked.set(digest, bytes.ok ? undefined : bytes.error)
        if (bytes.ok) this.checkedBytes += bytes.value.length
        this.#onProgress(id, this.checkedBytes)
      }
      const objectDamage = this.#checked.get(digest)
      if (objectDamage !== undefined) damage.push(objectDamage)
    })
    return damage
  }
}
