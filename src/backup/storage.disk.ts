import { randomUUID } from 'node:crypto'
import { readFile, rename, rm, stat, utimes, writeFile } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { concurrently } from '../base/concurrently.ts'
import { makeDirectory } from '../base/directory.disk.ts'
import { syncDirectory } from '../base/durable-file.disk.ts'
import { isDiskFull, listNames, unlessMissing, writeSynced } from './files.disk.ts'
import { type BackupStorage, type ListedFile, type TouchOptions, UUID_NAME } from './storage.ts'

/** Folder in which files are written before they are renamed to their final names. */
export const PARTIAL = 'partial'

const SYNC_CONCURRENCY = 4

/**
 * Backup storage on a file system. `write` syncs a file before renaming it into place, so the file
 * is either complete or missing, even after a crash.
 */
export class DiskStorage implements BackupStorage {
  readonly location: string
  /** Folders that are known to exist. */
  readonly #folders = new Set<string>()

  constructor(path: string) {
    this.location = path
  }

  names(folder: string): Promise<string[]> {
    return listNames(this.#path(folder))
  }

  async *filesBelow(folder: string): AsyncGenerator<ListedFile> {
    for (const subfolder of await this.names(folder)) {
      if (!/^[0-9a-f]{2}$/.test(subfolder)) continue
      this.#folders.add(`${folder}/${subfolder}`)
      for (const name of await this.names(`${folder}/${subfolder}`)) {
        yield { name: `${subfolder}/${name}`, isArchived: false }
      }
    }
  }

  read(file: string): Promise<Uint8Array | undefined> {
    return unlessMissing(readFile(this.#path(file)))
  }

  async write(file: string, bytes: Uint8Array): Promise<void> {
    const folder = dirname(file)
    if (!this.#folders.has(folder)) makeDirectory(this.#path(folder))
    this.#folders.add(folder)
    const partial = this.#path(`${PARTIAL}/${randomUUID()}`)
    await writeSynced(partial, bytes)
    await rename(partial, this.#path(file))
  }

  remove(file: string): Promise<void> {
    return rm(this.#path(file), { force: true })
  }

  /**
   * Syncs `folder` and all its known subfolders. An interrupted backup may have left unsynced
   * directory entries in any subfolder.
   */
  async sync(folder: string): Promise<void> {
    const subfolders = [...this.#folders].filter((subpath) => subpath.startsWith(`${folder}/`))
    await concurrently(subfolders, SYNC_CONCURRENCY, (subpath) =>
      syncDirectory(this.#path(subpath)),
    )
    await syncDirectory(this.#path(folder))
    await syncDirectory(this.location)
  }

  async prepare(folders: readonly string[]): Promise<void> {
    const isNew = (await this.names('')).length === 0
    for (const folder of folders) makeDirectory(this.#path(folder))
    if (isNew) await syncDirectory(dirname(this.location))
  }

  async removePartial(): Promise<void> {
    for (const name of await this.names(PARTIAL)) {
      if (UUID_NAME.test(name)) await this.remove(`${PARTIAL}/${name}`)
    }
  }

  async touch(file: string, text: string, { mustExist }: TouchOptions): Promise<boolean> {
    const flag = mustExist ? 'r+' : 'wx'
    const written = writeOrTouch(this.#path(file), text, flag).then(() => true)
    if (mustExist) return (await unlessMissing(written)) ?? false
    return await written
  }

  async modifiedMs(file: string): Promise<number | undefined> {
    return (await unlessMissing(stat(this.#path(file))))?.mtimeMs
  }

  close(): void {}

  #path(name: string): string {
    return join(this.location, name)
  }
}

/** Writes a file. On a full disk the file may stay empty, which is enough for a lock. */
async function writeOrTouch(path: string, text: string, flag: string): Promise<void> {
  try {
    await writeFile(path, text, { flag, mode: 0o600 })
  } catch (error) {
    if (!isDiskFull(error) || (await unlessMissing(stat(path))) === undefined) throw error
    await utimes(path, new Date(), new Date())
  }
}
