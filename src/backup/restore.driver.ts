/**
 * Restores a backup in the opposite order of its reading: blobs, directories, records, and last the
 * control state. So the server never has a record without its file, also when this is interrupted.
 */

import { concurrently } from '../base/concurrently.ts'
import type { BlobReference } from '../base/ids.ts'
import type { ListedBlob } from './blob-list.ts'
import type { Backup, ControlRecord, Section } from './contents.ts'
import type { BackupDirectory, Damage } from './directory.driver.ts'
import { batches, byPartitionKey, encodePage } from './page.ts'
import type { OnProgress, RestoreEnd, RestoreTarget } from './port.ts'

export type RestoreOptions = {
  readonly directory: BackupDirectory
  readonly backup: Backup
  /** The decrypted control state of the backup. */
  readonly control: readonly ControlRecord[]
  readonly target: RestoreTarget
  /** Finish even though files of the backup are damaged. */
  readonly skipsDamaged: boolean
  readonly onProgress: OnProgress
}

export type Restored = {
  /** The files of the backup whose content was left out. */
  readonly damage: readonly Damage[]
  /** Undefined when the restore was left unfinished because of the damage. */
  readonly end: RestoreEnd | undefined
}

/** Sections at a time. Each is in memory whole, since its entries have to be sorted. */
const CONCURRENCY = 8

/** The entries of one request. */
const REQUEST = { countMax: 1_000, bytesMax: 2 * 1_024 * 1_024 }

/** Blobs in one question about those that exist: 2 MiB with the most references each can have. */
const BLOBS_PER_REQUEST = 64

/** No record has this reference, so nothing ever releases it. */
const PERMANENT = '0'.repeat(32) as BlobReference

export class BackupRestore {
  readonly #options: RestoreOptions
  readonly #damage = new Map<string, Damage>()
  #doneBytes = 0

  constructor(options: RestoreOptions) {
    this.#options = options
  }

  /** Running it again continues an interrupted restore, without sending its blobs again. */
  async run(): Promise<Restored> {
    const { backup, target, control, skipsDamaged } = this.#options
    const { blobs, directories, records } = backup.sections
    await target.begin(backup.id)
    await concurrently(blobs, CONCURRENCY, (section) => this.#restoreBlobs(section))
    await concurrently(directories, CONCURRENCY, (section) => this.#restoreEntries(section))
    await concurrently(records, CONCURRENCY, (section) => this.#restoreEntries(section))
    const damage = [...this.#damage.values()]
    if (damage.length > 0 && !skipsDamaged) return { damage, end: undefined }
    return { damage, end: await target.finish(backup.id, control) }
  }

  async #restoreBlobs(section: Section): Promise<void> {
    const { directory, backup, target } = this.#options
    const listed = await directory.readBlobs(section)
    if (!listed.ok) return this.#note(listed.error)
    const blobs = listed.value.filter(({ digest }) => !backup.unreadableBlobs.includes(digest))
    for (let at = 0; at < blobs.length; at += BLOBS_PER_REQUEST) {
      const some = blobs.slice(at, at + BLOBS_PER_REQUEST)
      const missing = new Set(await target.retainBlobs(backup.id, some.map(withReferences)))
      for (const blob of some) {
        if (missing.has(blob.digest)) await this.#upload(blob)
        else this.#advance(blob.sizeBytes)
      }
      // An upload brings only the first reference.
      const shared = some.filter((blob) => missing.has(blob.digest) && blob.references.length > 1)
      if (shared.length > 0) await target.retainBlobs(backup.id, shared.map(withReferences))
    }
  }

  async #upload({ digest, sizeBytes, chunks, references }: ListedBlob): Promise<void> {
    const { directory, backup, target } = this.#options
    let damage: Damage | undefined
    let readFailure: unknown
    const advance = (bytes: number) => this.#advance(bytes)
    async function* open(): AsyncGenerator<Uint8Array> {
      for (const chunk of chunks) {
        const bytes = await directory.readObject(chunk.digest).catch((cause) => {
          readFailure = cause
          throw cause
        })
        if (!bytes.ok) {
          damage = bytes.error
          throw new Error(`${damage.file} is ${damage.problem}`)
        }
        yield bytes.value
        advance(chunk.sizeBytes)
      }
    }
    const [reference = PERMANENT] = references
    try {
      await target.putBlob(backup.id, { digest, reference, sizeBytes, open })
    } catch (error) {
      // The target only knows that its upload broke off.
      if (damage === undefined) throw readFailure ?? error
      this.#note(damage)
    }
  }

  async #restoreEntries(section: Section): Promise<void> {
    const { directory, backup, target } = this.#options
    const entries = await directory.readSection(section)
    if (!entries.ok) return this.#note(entries.error)
    for (const batch of batches(byPartitionKey(entries.value).flat(), REQUEST)) {
      await target.putEntries(backup.id, encodePage(batch))
    }
    this.#advance(section.sizeBytes)
  }

  #note(damage: Damage): void {
    this.#damage.set(damage.file, damage)
  }

  #advance(bytes: number): void {
    const { backup, onProgress } = this.#options
    this.#doneBytes = Math.min(this.#doneBytes + bytes, backup.sizeBytes)
    onProgress('restoring', this.#doneBytes, backup.sizeBytes)
  }
}

function withReferences({ digest, references }: ListedBlob) {
  return { digest, references: references.length > 0 ? references : [PERMANENT] }
}
