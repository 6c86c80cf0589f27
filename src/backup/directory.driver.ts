/**
 * A directory of backups. `docs/extend/backup-format.md` specifies it.
 *
 *     backups/<id>.json          the table of contents of one backup, written last
 *     objects/<2 hex>/<sha256>   pages and chunks, shared by all backups
 *     partial/<uuid>             files being written
 *     locks/<uuid>               who is writing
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

/** A file of a backup that cannot be used. `file` is relative to the directory. */
export type Damage = { readonly file: string; readonly problem: 'missing' | 'damaged' | 'archived' }

/** The digests of the objects in a directory. Their bytes are not checked. */
export type ListedObjects = { readonly readable: Set<Digest>; readonly archived: Set<Digest> }

const FOLDERS = ['backups', 'objects', PARTIAL, 'locks']

/** What file systems and their tools put into a directory by themselves. */
const HARMLESS = /^([.@#]|lost\+found$)/

export class BackupDirectory {
  readonly storage: BackupStorage
  /** The absolute path or the URL. */
  readonly path: string
  /** Undefined in a file system. */
  readonly store: ObjectStore | undefined

  constructor(storage: BackupStorage, store?: ObjectStore) {
    this.store = store
    this.storage = storage
    this.path = storage.location
  }

  [Symbol.dispose](): void {
    this.storage.close()
  }

  /** Makes the directory and its folders. Refuses one that holds anything else. */
  async prepare(): Promise<void> {
    const names = await this.storage.names('')
    const foreign = names.find((name) => !FOLDERS.includes(name) && !HARMLESS.test(name))
    if (foreign !== undefined && !(await this.ids()).length) {
      throw backupFailure(
        `${this.path} contains unrelated files, such as ${foreign}`,
        `Specify an empty or new directory, such as ${this.path}/aether.`,
      )
    }
    await this.storage.prepare(FOLDERS)
  }

  /** The ids of the complete backups, oldest first. */
  async ids(): Promise<string[]> {
    const names = await this.storage.names('backups')
    const ids = names.filter((name) => name.endsWith('.json')).map((name) => name.slice(0, -5))
    return ids.filter((id) => BACKUP_ID.test(id)).sort()
  }

  /** Rejects when a later Aether wrote it in another format. */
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

  /** Completes a backup, once all its objects are durable. */
  async writeBackup(contents: Contents): Promise<Backup> {
    await this.storage.sync('objects')
    const { id, text } = encodeContents(contents, (await this.ids()).at(-1))
    const bytes = Buffer.from(text)
    await this.storage.write(contentsFile(id), bytes, await digestOf(bytes))
    await this.storage.sync('backups')
    return { ...contents, id }
  }

  /** Durable when it resolves, so that their objects may be removed. */
  async removeBackups(ids: readonly string[]): Promise<void> {
    for (const id of ids) await this.storage.remove(contentsFile(id))
    if (ids.length > 0) await this.storage.sync('backups')
  }

  async listObjects(): Promise<ListedObjects> {
    const objects = { readable: new Set<Digest>(), archived: new Set<Digest>() }
    for await (const { name, isArchived } of this.storage.filesBelow('objects')) {
      const digest = name.slice(3)
      if (!isDigest(digest) || objectFile(digest) !== `objects/${name}`) continue
      objects[isArchived ? 'archived' : 'readable'].add(digest)
    }
    return objects
  }

  /** The bytes of an object, checked against its digest. */
  async readObject(digest: Digest): Promise<Result<Uint8Array, Damage>> {
    const file = objectFile(digest)
    const bytes = await this.#read(file)
    if (!bytes.ok || (await digestOf(bytes.value)) === digest) return bytes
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

  /** The entries of all its pages, in order. */
  async readSection({ pages }: Section): Promise<Result<Entry[], Damage>> {
    const decoded: Entry[][] = []
    for (const digest of pages) {
      const page = await this.readPage(digest)
      if (!page.ok) return page
      decoded.push(page.value.entries)
    }
    return ok(decoded.flat())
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

/** The SHA-256 of an object. */
export async function digestOf(bytes: Uint8Array): Promise<Digest> {
  return (await stepwiseHash('sha256', bytes)).toString('hex') as Digest
}

/** Relative to the directory. */
export function contentsFile(id: string): string {
  return `backups/${id}.json`
}

function objectFile(digest: string): string {
  return `objects/${digest.slice(0, 2)}/${digest}`
}
