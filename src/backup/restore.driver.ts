/**
 * Restores a backup in the reverse order of its creation: blobs, directories, records, and finally
 * the control state. An interruption therefore never leaves a record without its file.
 *
 * A damaged backup can leave such records: they are restored even if their blobs are damaged, and
 * their downloads fail. Without `skipsDamaged`, the restore then stops before the control state, so
 * that it can be run again with intact copies.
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
  /** Whether to finish the restore even if backup files are damaged. */
  readonly skipsDamaged: boolean
  readonly onProgress: OnProgress
}

export type RestoreResult = {
  /** Damaged backup files, whose content was not restored. */
  readonly damage: readonly Damage[]
  /** Undefined if the restore was left unfinished because of the damage. */
  readonly end: RestoreEnd | undefined
}

/** Number of sections restored concurrently. Each is loaded in full to sort its entries. */
const CONCURRENCY = 8

/** Limits for the entries of one `putEntries` request. */
const BATCH_LIMITS = { countMax: 1_000, bytesMax: 2 * 1_024 * 1_024 }

/** Blobs per `retainBlobs` request. This is 2 MiB if each has the maximum number of references. */
const BLOBS_PER_REQUEST = 64

/** Reference that keeps a blob permanently. No record has it, so it is never released. */
const PERMANENT_REFERENCE = '0'.repeat(32) as BlobReference

export class BackupRestore {
  readonly #options: RestoreOptions
  readonly #damage = new Map<string, Damage>()
  #doneBytes = 0

  constructor(options: RestoreOptions) {
    this.#options = options
  }

  /** Runs the restore. A rerun resumes an interrupted restore without uploading its blobs again. */
  async run(): Promise<RestoreResult> {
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
    if (!listed.ok) return this.#recordDamage(listed.error)
    const blobs = listed.value.filter(({ digest }) => !backup.unreadableBlobs.includes(digest))
    for (let offset = 0; offset < blobs.length; offset += BLOBS_PER_REQUEST) {
      const blobBatch = blobs.slice(offset, offset + BLOBS_PER_REQUEST)
      const missing = new Set(await target.retainBlobs(backup.id, blobBatch.map(withReferences)))
      for (const blob of blobBatch) {
        if (missing.has(blob.digest)) await this.#upload(blob)
        else this.#advance(blob.sizeBytes)
      }
      // An upload sets only the first reference, so add the remaining references here.
      const shared = blobBatch.filter(
        (blob) => missing.has(blob.digest) && blob.references.length > 1,
      )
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
    const [reference = PERMANENT_REFERENCE] = references
    try {
      await target.putBlob(backup.id, { digest, reference, sizeBytes, open })
    } catch (error) {
      // The target reports only an aborted upload, so prefer the underlying read error.
      if (damage === undefined) throw readFailure ?? error
      this.#recordDamage(damage)
    }
  }

  async #restoreEntries(section: Section): Promise<void> {
    const { directory, backup, target } = this.#options
    const entries = await directory.readSection(section)
    if (!entries.ok) return this.#recordDamage(entries.error)
    for (const batch of batches(byPartitionKey(entries.value).flat(), BATCH_LIMITS)) {
      await target.putEntries(backup.id, encodePage(batch))
    }
    this.#advance(section.sizeBytes)
  }

  #recordDamage(damage: Damage): void {
    this.#damage.set(damage.file, damage)
  }

  #advance(bytes: number): void {
    const { backup, onProgress } = this.#options
    this.#doneBytes = Math.min(this.#doneBytes + bytes, backup.sizeBytes)
    onProgress('restoring', this.#doneBytes, backup.sizeBytes)
  }
}

function withReferences({ digest, references }: ListedBlob) {
  return { digest, references: references.length > 0 ? references : [PERMANENT_REFERENCE] }
}
