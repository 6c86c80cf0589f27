/**
 * A directory of backups. `docs/backup.md` specifies it.
 *
 *     backups/<id>.json          the table of contents of one backup, written last
 *     objects/<2 hex>/<sha256>   pages and chunks, shared by all backups
 *     partial/<uuid>             files being written
 *     locks/<uuid>               who is writing
 *
 * A file is synced before it gets its name, so an object that exists is whole, also after a crash.
 */
import { createHash, randomUUID } from 'node:crypto'
import { readFile, rename, rm } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { concurrently } from '../base/concurrently.ts'
import { makeDirectory } from '../base/directory.disk.ts'
import { type Digest, isDigest } from '../base/ids.ts'
import { err, ok, type Result } from '../base/result.ts'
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
import { codeOf, namesIn, syncDirectory, unlessMissing, writeSynced } from './files.disk.ts'
import { decodePage, type Entry } from './page.ts'

/** A file of a backup that cannot be used. `file` is relative to the directory. */
export type Damage = { readonly file: string; readonly problem: 'missing' | 'damaged' }

const FOLDERS = ['backups', 'objects', 'partial', 'locks']

/** What file systems and their tools put into a directory by themselves. */
const HARMLESS = /^([.@#]|lost\+found$)/

/** Hashed in one turn of the event loop, which a node shares with its requests. */
const HASH_STEP_BYTES = 512 * 1_024

/** Folders of objects that are listed or synced at a time. */
const SHARDS_AT_ONCE = 4

export class BackupDirectory {
  readonly path: string
  /** The folders of objects that are known to exist. */
  readonly #shards = new Set<string>()

  constructor(path: string) {
    this.path = path
  }

  /** Makes the directory and its folders. Refuses one that holds anything else. */
  async prepare(): Promise<void> {
    const names = await namesIn(this.path)
    const foreign = names.find((name) => !FOLDERS.includes(name) && !HARMLESS.test(name))
    if (foreign !== undefined && !(await this.ids()).length) {
      throw backupFailure(
        `${this.path} holds other files, such as ${foreign}`,
        `Name an empty or new directory, such as ${join(this.path, 'aether')}.`,
      )
    }
    for (const folder of FOLDERS) makeDirectory(join(this.path, folder))
    if (names.length === 0) await syncDirectory(dirname(this.path))
  }

  /** The ids of the complete backups, oldest first. */
  async ids(): Promise<string[]> {
    const names = await namesIn(join(this.path, 'backups'))
    const ids = names.filter((name) => name.endsWith('.json')).map((name) => name.slice(0, -5))
    return ids.filter((id) => BACKUP_ID.test(id)).sort()
  }

  /** Rejects when a later Aether wrote it in another format. */
  async readBackup(id: string): Promise<Result<Backup, Damage>> {
    const file = contentsFile(id)
    const bytes = await this.#read(file)
    if (!bytes.ok) return bytes
    const backup = decodeContents(id, bytes.value.toString())
    if (backup.ok) return backup
    if (backup.error === 'damaged') return err({ file, problem: 'damaged' })
    throw backupFailure(
      `the backup ${id} has a format that this version of Aether does not know`,
      'Use the version that made it, or a later one.',
    )
  }

  /** Completes a backup, once all its objects are durable. */
  async writeBackup(contents: Contents): Promise<Backup> {
    // Sync all directories: an interrupted backup may have left names that are not durable yet.
    await concurrently(this.#shards, SHARDS_AT_ONCE, (shard) =>
      syncDirectory(join(this.path, 'objects', shard)),
    )
    await syncDirectory(join(this.path, 'objects'))
    await syncDirectory(this.path)
    const { id, text } = encodeContents(contents)
    await this.#write(contentsFile(id), text)
    await syncDirectory(join(this.path, 'backups'))
    return { ...contents, id }
  }

  /** Durable when it resolves, so that their objects may be removed. */
  async removeBackups(ids: readonly string[]): Promise<void> {
    for (const id of ids) await rm(join(this.path, contentsFile(id)), { force: true })
    if (ids.length > 0) await syncDirectory(join(this.path, 'backups'))
  }

  /** The digests of all objects. Their bytes are not checked. */
  async listObjects(): Promise<Set<Digest>> {
    const digests = new Set<Digest>()
    await concurrently(await namesIn(join(this.path, 'objects')), SHARDS_AT_ONCE, async (shard) => {
      if (!/^[0-9a-f]{2}$/.test(shard)) return
      this.#shards.add(shard)
      for (const name of await namesIn(join(this.path, 'objects', shard))) {
        if (isDigest(name) && name.startsWith(shard)) digests.add(name)
      }
    })
    return digests
  }

  /** The bytes of an object, checked against its digest. */
  async readObject(digest: Digest): Promise<Result<Uint8Array, Damage>> {
    const file = objectFile(digest)
    const bytes = await this.#read(file)
    if (!bytes.ok || (await digestOf(bytes.value)) === digest) return bytes
    return err({ file, problem: 'damaged' })
  }

  async writeObject(digest: Digest, bytes: Uint8Array): Promise<void> {
    const shard = digest.slice(0, 2)
    if (!this.#shards.has(shard)) makeDirectory(join(this.path, 'objects', shard))
    this.#shards.add(shard)
    await this.#write(objectFile(digest), bytes)
  }

  async removeObject(digest: Digest): Promise<void> {
    await rm(join(this.path, objectFile(digest)), { force: true })
  }

  /** The entries of all its pages, in order. */
  async readSection({ pages }: Section): Promise<Result<Entry[], Damage>> {
    const decoded: Entry[][] = []
    for (const digest of pages) {
      const bytes = await this.readObject(digest)
      if (!bytes.ok) return bytes
      const entries = decodePage(bytes.value)
      if (entries === undefined) return err({ file: objectFile(digest), problem: 'damaged' })
      decoded.push(entries)
    }
    return ok(decoded.flat())
  }

  /** For a section of the group `blobs`. */
  async readBlobs(section: Section): Promise<Result<ListedBlob[], Damage>> {
    const entries = await this.readSection(section)
    if (!entries.ok) return entries
    const blobs = listBlobs(entries.value)
    if (blobs !== undefined) return ok(blobs)
    return err({ file: objectFile(section.pages[0] ?? ''), problem: 'damaged' })
  }

  /** Removes the half-written files of an interrupted backup. Needs the lock. */
  async removePartial(): Promise<void> {
    for (const name of await namesIn(join(this.path, 'partial'))) {
      if (/^[0-9a-f-]{36}$/.test(name)) await rm(join(this.path, 'partial', name), { force: true })
    }
  }

  async #read(file: string): Promise<Result<Buffer, Damage>> {
    try {
      const bytes = await unlessMissing(readFile(join(this.path, file)))
      return bytes === undefined ? err({ file, problem: 'missing' }) : ok(bytes)
    } catch (error) {
      if (codeOf(error) === 'EIO') return err({ file, problem: 'damaged' })
      throw error
    }
  }

  async #write(file: string, content: Uint8Array | string): Promise<void> {
    const partial = join(this.path, 'partial', randomUUID())
    await writeSynced(partial, content)
    await rename(partial, join(this.path, file))
  }
}

/** The SHA-256 of an object. */
export async function digestOf(bytes: Uint8Array): Promise<Digest> {
  const hash = createHash('sha256')
  for (let at = 0; at < bytes.length; at += HASH_STEP_BYTES) {
    if (at > 0) await nextTurn()
    hash.update(bytes.subarray(at, at + HASH_STEP_BYTES))
  }
  return hash.digest('hex') as Digest
}

/** Relative to the directory. */
export function contentsFile(id: string): string {
  return `backups/${id}.json`
}

function objectFile(digest: string): string {
  return `objects/${digest.slice(0, 2)}/${digest}`
}
