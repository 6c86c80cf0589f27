import { hash } from 'node:crypto'
import type { ObjectStore } from '../object-store/index.ts'
import type { BackupStorage } from './storage.ts'

/** Far above a chunk, a page or a table of contents; bounds the memory that a wrong object takes. */
const FILE_BYTES_MAX = 256 * 1_024 * 1_024

/** Enough to tell that a prefix holds other things, without listing a whole bucket. */
const TOP_OBJECTS_MAX = 1_000

/** The same layout in an object store, whose writes are atomic and durable by themselves. */
export class S3Storage implements BackupStorage {
  readonly location: string
  readonly #store: ObjectStore

  constructor(store: ObjectStore) {
    this.location = store.url
    this.#store = store
  }

  async names(folder: string): Promise<string[]> {
    const prefix = folder === '' ? '' : `${folder}/`
    const names = new Set<string>()
    let count = 0
    for await (const { key } of this.#store.list(prefix)) {
      const [name = ''] = key.slice(prefix.length).split('/', 1)
      if (name !== '') names.add(name)
      if (folder === '' && ++count >= TOP_OBJECTS_MAX) break
    }
    return [...names]
  }

  async *filesBelow(folder: string): AsyncGenerator<string> {
    for await (const { key } of this.#store.list(`${folder}/`)) yield key.slice(folder.length + 1)
  }

  read(file: string): Promise<Uint8Array | undefined> {
    return this.#store.get(file, FILE_BYTES_MAX)
  }

  write(file: string, bytes: Uint8Array, sha256: string): Promise<void> {
    return this.#store.put(file, bytes, sha256)
  }

  remove(file: string): Promise<void> {
    return this.#store.remove(file)
  }

  async sync(): Promise<void> {}

  async prepare(): Promise<void> {}

  async removePartial(): Promise<void> {}

  async touch(file: string, text: string, mustExist: boolean): Promise<boolean> {
    if (mustExist && (await this.#store.stat(file)) === undefined) return false
    await this.#store.put(file, Buffer.from(text), hash('sha256', text))
    return true
  }

  async modifiedMs(file: string): Promise<number | undefined> {
    return (await this.#store.stat(file))?.modifiedMs
  }

  close(): void {
    this.#store.close()
  }
}
