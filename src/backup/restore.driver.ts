/**
 * Restores a backup in the reverse order of its creation: blobs, directories, records, and finally
 * the control state. An interruption therefore never leaves a record without its file.
 *
 * A damaged backup can leave such records: they are restored even if their blobs are damaged, and
 * their downloads fail. The caller can then leave the restore unfinished, so that it can be run
 * again with intact copies.
 */

import { createHash } from 'node:crypto'
import { concurrently } from '../base/concurrently.ts'
import type { BlobReference, Digest } from '../base/ids.ts'
import { type ListedBlob, listBlobs } from './blob-list.ts'
import { type Backup, FORMATS, type Section } from './contents.ts'
import type { BackupDirectory, Damage } from './directory.driver.ts'
import { batches, byPartitionKey, type Entry, encodePage } from './page.ts'
import type { OnProgress, ReferencedBlob, RestoreTarget } from './port.ts'
import { decryptSecrets, type ValueCipher } from './secret-entries.ts'

export type RestoreOptions = {
  readonly directory: BackupDirectory
  readonly backup: Backup
  /** Without the key, the entries that the backup has encrypted are not restored. */
  readonly key: ValueCipher | undefined
  readonly target: RestoreTarget
  /** Whether to restore the intact pages of damaged sections. */
  readonly skipsDamaged: boolean
  readonly onProgress: OnProgress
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

  /**
   * Restores everything but the control state, and returns the damaged backup files. A rerun
   * resumes an interrupted restore without uploading its blobs again.
   */
  async restoreData(): Promise<readonly Damage[]> {
    const { backup, target } = this.#options
    const { blobs, directories, records } = backup.sections
    await target.begin(backup.id)
    await concurrently(blobs, CONCURRENCY, (section) => this.#restoreBlobs(section))
    await concurrently(directories, CONCURRENCY, (section) => this.#restoreEntries(section))
    await concurrently(records, CONCURRENCY, (section) => this.#restoreEntries(section))
    return [...this.#damage.values()]
  }

  async putEntries(entries: readonly Entry[]): Promise<void> {
    const { backup, target } = this.#options
    for (const batch of batches(byPartitionKey(entries).flat(), BATCH_LIMITS)) {
      await target.putEntries(backup.id, encodePage(batch))
    }
  }

  /**
   * Restores blobs that records use, in case their descriptions were damaged. That is possible for
   * a blob of one chunk, which has the blob's digest. Returns the blobs that are still missing.
   */
  async recoverBlobs(blobs: readonly ReferencedBlob[]): Promise<ReadonlySet<Digest>> {
    const { directory, backup, target } = this.#options
    const lost = new Set<Digest>()
    for (let offset = 0; offset < blobs.length; offset += BLOBS_PER_REQUEST) {
      const blobBatch = blobs.slice(offset, offset + BLOBS_PER_REQUEST).map(withReferences)
      for (const digest of await target.retainBlobs(backup.id, blobBatch)) {
        const bytes = await directory.readObject(digest)
        if (!bytes.ok) {
          lost.add(digest)
          continue
        }
        const chunk = { digest, start: 0, sizeBytes: bytes.value.length }
        await this.#upload({ ...chunk, chunks: [chunk], references: [PERMANENT_REFERENCE] })
      }
    }
    return lost
  }

  async #readBlobs(section: Section): Promise<readonly ListedBlob[]> {
    const listed = await this.#options.directory.readBlobs(section)
    if (listed.ok) return listed.value
    this.#recordDamage(listed.error)
    const whole: ListedBlob[] = []
    // The damaged page may have listed some of a blob's chunks or references.
    for (const blob of listBlobs(await this.#readEntries(section)) ?? []) {
      if (await this.#isWhole(blob)) whole.push({ ...blob, references: [PERMANENT_REFERENCE] })
    }
    return whole
  }

  async #isWhole({ digest, chunks }: ListedBlob): Promise<boolean> {
    const hash = createHash('sha256')
    for (const chunk of chunks) {
      const bytes = await this.#options.directory.readObject(chunk.digest)
      if (!bytes.ok) return false
      hash.update(bytes.value)
    }
    return hash.digest('hex') === digest
  }

  async #restoreBlobs(section: Section): Promise<void> {
    const { backup, target } = this.#options
    const listed = await this.#readBlobs(section)
    const blobs = listed.filter(({ digest }) => !backup.unreadableBlobs.includes(digest))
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
    const { backup, key } = this.#options
    const entries = await this.#readEntries(section)
    const isEncrypted = backup.format >= FORMATS.withEncryptedUsers
    await this.putEntries(isEncrypted ? decryptSecrets(entries, key) : entries)
    this.#advance(section.sizeBytes)
  }

  async #readEntries(section: Section): Promise<readonly Entry[]> {
    const { directory, skipsDamaged } = this.#options
    const { entries, damage } = await directory.readIntactPages(section)
    for (const each of damage) this.#recordDamage(each)
    // A rerun with intact copies would not remove the entries that the damaged page deletes.
    return damage.length === 0 || skipsDamaged ? entries : []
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

function withReferences({ digest, references }: ReferencedBlob) {
  return { digest, references: references.length > 0 ? references : [PERMANENT_REFERENCE] }
}
