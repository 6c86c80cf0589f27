/**
 * A directory of backups, as specified in `docs/reference/details/backup-format.md`.
 *
 *     backups/<id>.json          the table of contents of one backup, written last
 *     objects/<2 hex>/<sha256>   pages and chunks, shared by all backups
 *     partial/<uuid>             files being written
 *     locks/<uuid>               one lock file for each writer
 */
import { type Digest, isDigest } from '../base/ids.ts'
import { err, ok, type Result } from '../base/result.ts'
import { stepwiseHash } from '../base/stepwise-hash.driver.ts'
import { ObjectArchived, type ObjectStore } from '../storage/s3-client/index.ts'
import { type ListedBlob, listBlobs } from './blob-list.ts'
import {
  BACKUP_ID,
  type Backup,
  type Contents,
  decodeContents,
  encodeContents,
  type Section,
} from './contents.ts'
import { backupFailure } from './failure.ts'
import { codeOf } from './files.disk.ts'
import { decodePage, type Entry } from './page.ts'
import { PARTIAL } from './storage.disk.ts'
import type { BackupStorage } from './storage.ts'

/** An unusable backup file. `file` is relative to the backup directory. */
export type Damage = { readonly file: string; readonly problem: 'missing' | 'damaged' | 'archived' }

/** Digests of the objects in a directory. The objects' content has not been verified. */
export type ListedObjects = { readonly readable: Set<Digest>; readonly archived: Set<Digest> }

export const FOLDERS = ['backups', 'objects', PARTIAL, 'locks']

/** Names that file systems and their tools create automatically. */
const SYSTEM_FILE = /^([.@#]|lost\+found$)/

export class BackupDirectory {
  readonly storage: BackupStorage
  /** Absolute path or URL of the directory. */
  readonly path: string
  /** The underlying object store; undefined for a directory on a file system. */
  readonly store: ObjectStore | undefined

  constructor(storage: BackupStorage, store?: ObjectStore) {
    this.store = store
    this.storage = storage
    this.path = storage.location
  }

  [Symbol.dispose](): void {
    this.storage.close()
  }

  /** Creates the directory and its folders. Rejects if it has unrelated files and no backups. */
  async prepare(): Promise<void> {
    const names = await this.storage.names('')
    const foreign = names.find((name) => !FOLDERS.includes(name) && !SYSTEM_FILE.test(name))
    if (foreign !== undefined && (await this.ids()).length === 0) {
      throw backupFailure(
        `${this.path} contains unrelated files, such as ${foreign}`,
        `Specify an empty or new directory, such as ${this.path}/aether.`,
      )
    }
    await this.storage.prepare(FOLDERS)
  }

  /** Returns the ids of the completed backups, oldest first. */
  async ids(): Promise<string[]> {
    const names = await this.storage.names('backups')
    const files = names.filter((name) => name.endsWith('.json'))
    const ids = files.map((file) => file.slice(0, -'.json'.length))
    return ids.filter((id) => BACKUP_ID.test(id)).sort()
  }

  /** Reads a table of contents. Rejects if a later release wrote it in a newer format. */
  async readBackup(id: string): Promise<Result<Backup, Damage>> {
    const file = contentsFile(id)
    const bytes = await this.#read(file)
    if (!bytes.ok) return bytes
    const backup = decodeContents(id, new TextDecoder().decode(bytes.value))
    if (backup.ok) return backup
    if (backup.error === 'damaged') return err({ file, problem: 'damaged' })
    throw backupFailure(
      `the backup ${id} has a format that this version of Aether does not support`,
      'Use the version that created it, or a later version.',
    )
  }

  /** Yields the backups whose table of contents is intact, newest first. */
  async *newestFirst(): AsyncGenerator<Backup> {
    for (const id of (await this.ids()).reverse()) {
      const backup = await this.readBackup(id)
      if (backup.ok) yield backup.value
    }
  }

  /** Returns the ids of the backups' keys, beginning with that of the newest backup. */
  async keyIds(): Promise<string[]> {
    const ids = new Set<string>()
    for await (const { keyId } of this.newestFirst()) ids.add(keyId)
    return [...ids]
  }

  /** Completes a backup: syncs its objects, and then writes its table of contents. */
  async writeBackup(contents: Contents): Promise<Backup> {
    await this.storage.sync('objects')
    const { id, text } = encodeContents(contents, (await this.ids()).at(-1))
    const bytes = Buffer.from(text)
    await this.storage.write(contentsFile(id), bytes, await hashObject(bytes))
    await this.storage.sync('backups')
    return { ...contents, id }
  }

  /** Removes backups durably, so that it is safe to remove their objects afterwards. */
  async removeBackups(ids: readonly string[]): Promise<void> {
    for (const id of ids) await this.storage.remove(contentsFile(id))
    if (ids.length > 0) await this.storage.sync('backups')
  }

  async listObjects(): Promise<ListedObjects> {
    const objects = { readable: new Set<Digest>(), archived: new Set<Digest>() }
    for await (const { name, isArchived } of this.storage.filesBelow('objects')) {
      const digest = name.slice(name.indexOf('/') + 1)
      if (!isDigest(digest) || objectFile(digest) !== `objects/${name}`) continue
      objects[isArchived ? 'archived' : 'readable'].add(digest)
    }
    return objects
  }

  /** Reads an object and verifies it against its digest. */
  async readObject(digest: Digest): Promise<Result<Uint8Array, Damage>> {
    const file = objectFile(digest)
    const bytes = await this.#read(file)
    if (!bytes.ok || (await hashObject(bytes.value)) === digest) return bytes
    return err({ file, problem: 'damaged' })
  }

  writeObject(digest: Digest, bytes: Uint8Array): Promise<void> {
    return this.storage.write(objectFile(digest), bytes, digest)
  }

  removeObject(digest: Digest): Promise<void> {
    return this.storage.remove(objectFile(digest))
  }

  async readPage(digest: Digest): Promise<Result<{ entries: Entry[]; sizeBytes: number }, Damage>> {
    const bytes = await this.readObject(digest)
    if (!bytes.ok) return bytes
    const entries = decodePage(bytes.value)
    if (entries === undefined) return err({ file: objectFile(digest), problem: 'damaged' })
    return ok({ entries, sizeBytes: bytes.value.length })
  }

  /** Returns the entries of all pages of a section, in order. */
  async readSection(section: Section): Promise<Result<Entry[], Damage>> {
    const { entries, damage } = await this.readIntactPages(section)
    return damage[0] === undefined ? ok(entries) : err(damage[0])
  }

  /** Returns the entries of a section's intact pages, and the damage of its other pages. */
  async readIntactPages({ pages }: Section): Promise<{ entries: Entry[]; damage: Damage[] }> {
    const decoded: Entry[][] = []
    const damage: Damage[] = []
    for (const digest of pages) {
      const page = await this.readPage(digest)
      if (page.ok) decoded.push(page.value.entries)
      else damage.push(page.error)
    }
    return { entries: decoded.flat(), damage }
  }

  /** Reads a section of the group `blobs`. */
  async readBlobs(section: Section): Promise<Result<ListedBlob[], Damage>> {
    const entries = await this.readSection(section)
    if (!entries.ok) return entries
    const blobs = listBlobs(entries.value)
    if (blobs !== undefined) return ok(blobs)
    return err({ file: objectFile(section.pages[0] ?? ''), problem: 'damaged' })
  }

  async #read(file: string): Promise<Result<Uint8Array, Damage>> {
    try {
      const bytes = await this.storage.read(file)
      return bytes === undefined ? err({ file, problem: 'missing' }) : ok(bytes)
    } catch (error) {
      if (error instanceof ObjectArchived) return err({ file, problem: 'archived' })
      if (codeOf(error) === 'EIO') return err({ file, problem: 'damaged' })
      throw error
    }
  }
}

/** Returns the SHA-256 of an object. */
export async function hashObject(bytes: Uint8Array): Promise<Digest> {
  return (await stepwiseHash('sha256', bytes)).toString('hex') as Digest
}

/** Returns the path of a table of contents, relative to the backup directory. */
export function contentsFile(id: string): string {
  return `backups/${id}.json`
}

function objectFile(digest: string): string {
  return `objects/${digest.slice(0, 2)}/${digest}`
}
