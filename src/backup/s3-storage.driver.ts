import { hash } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { concurrently } from '../base/concurrently.ts'
import type { ObjectStore } from '../storage/s3-client/index.ts'
import type { BackupStorage, ListedFile } from './storage.ts'

/** Far above a chunk, a page or a table of contents; bounds the memory that a wrong object takes. */
const FILE_BYTES_MAX = 256 * 1_024 * 1_024

/** Enough to tell that a prefix holds other things, without listing a whole bucket. */
const TOP_OBJECTS_MAX = 1_000

/** Each is one small request. */
const STATS_AT_ONCE = 16

/** Cloudflare R2 and Google refuse to change one key more often than once a second. */
const KEY_CHANGE_MS = 1_100

/** The same layout in an object store, whose writes are atomic and durable by themselves. */
export class S3Storage implements BackupStorage {
  readonly location: string
  readonly #store: ObjectStore
  #touched: { readonly file: string; readonly atMs: number } | undefined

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

  async *filesBelow(folder: string): AsyncGenerator<ListedFile> {
    const unknown: string[] = []
    for await (const { key, isArchived } of this.#store.list(`${folder}/`)) {
      const name = key.slice(folder.length + 1)
      if (isArchived === undefined) unknown.push(name)
      else yield { name, isArchived }
    }
    const asked: ListedFile[] = []
    await concurrently(unknown, STATS_AT_ONCE, async (name) => {
      const found = await this.#store.stat(`${folder}/${name}`)
      if (found !== undefined) asked.push({ name, isArchived: found.isArchived === true })
    })
    yield* asked
  }

  read(file: string): Promise<Uint8Array | undefined> {
    return this.#store.get(file, FILE_BYTES_MAX)
  }

  write(file: string, bytes: Uint8Array, sha256: string): Promise<void> {
    return this.#store.put(file, bytes, sha256)
  }

  async remove(file: string): Promise<void> {
    await this.#untilChangeable(file)
    await this.#store.remove(file)
  }

  async sync(): Promise<void> {}

  async prepare(): Promise<void> {}

  async removePartial(): Promise<void> {}

  async touch(file: string, text: string, mustExist: boolean): Promise<boolean> {
    await this.#untilChangeable(file)
    if (mustExist && (await this.#store.stat(file)) === undefined) return false
    await this.#store.put(file, Buffer.from(text), hash('sha256', text))
    this.#touched = { file, atMs: performance.now() }
    return true
  }

  async modifiedMs(file: string): Promise<number | undefined> {
    return (await this.#store.stat(file))?.modifiedMs
  }

  close(): void {
    this.#store.close()
  }

  async #untilChangeable(file: string): Promise<void> {
    if (this.#touched?.file !== file) return
    await sleep(Math.max(0, this.#touched.atMs + KEY_CHANGE_MS - performance.now()))
  }
}
