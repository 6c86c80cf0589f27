import { hash } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { concurrently } from '../base/concurrently.ts'
import type { ObjectStore } from '../storage/s3-client/index.ts'
import type { BackupStorage, ListedFile, TouchOptions } from './storage.ts'

/**
 * Maximum size of an object that is read. It is far larger than any backup file, and limits the
 * memory that an unexpected object can take.
 */
const FILE_BYTES_MAX = 256 * 1_024 * 1_024

/**
 * Objects listed at the top level: enough to detect unrelated files without listing the entire
 * bucket.
 */
const TOP_OBJECTS_MAX = 1_000

/** Number of concurrent `stat` calls. Each is one small request. */
const STAT_CONCURRENCY = 16

/** Minimum time between changes of one key. Cloudflare R2 and Google allow one per second. */
const KEY_CHANGE_INTERVAL_MS = 1_100

/** Backup storage in an object store. Its writes are atomic and durable, and need no sync. */
export class S3Storage implements BackupStorage {
  readonly location: string
  readonly #store: ObjectStore
  #lastTouch: { readonly file: string; readonly atMs: number } | undefined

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
      count++
      if (folder === '' && count >= TOP_OBJECTS_MAX) break
    }
    return [...names]
  }

  async *filesBelow(folder: string): AsyncGenerator<ListedFile> {
    // Objects for which the listing does not say whether they are archived need a `stat` call.
    const unchecked: string[] = []
    for await (const { key, isArchived } of this.#store.list(`${folder}/`)) {
      const name = key.slice(folder.length + 1)
      if (isArchived === undefined) unchecked.push(name)
      else yield { name, isArchived }
    }
    const checked: ListedFile[] = []
    await concurrently(unchecked, STAT_CONCURRENCY, async (name) => {
      const stats = await this.#store.stat(`${folder}/${name}`)
      if (stats !== undefined) checked.push({ name, isArchived: stats.isArchived === true })
    })
    yield* checked
  }

  read(file: string): Promise<Uint8Array | undefined> {
    return this.#store.get(file, FILE_BYTES_MAX)
  }

  write(file: string, bytes: Uint8Array, sha256: string): Promise<void> {
    return this.#store.put(file, bytes, sha256)
  }

  async remove(file: string): Promise<void> {
    await this.#waitForRateLimit(file)
    await this.#store.remove(file)
  }

  async sync(): Promise<void> {}

  async prepare(): Promise<void> {}

  async removePartial(): Promise<void> {}

  async touch(file: string, text: string, { mustExist }: TouchOptions): Promise<boolean> {
    await this.#waitForRateLimit(file)
    if (mustExist && (await this.#store.stat(file)) === undefined) return false
    await this.#store.put(file, Buffer.from(text), hash('sha256', text))
    this.#lastTouch = { file, atMs: performance.now() }
    return true
  }

  async modifiedMs(file: string): Promise<number | undefined> {
    return (await this.#store.stat(file))?.modifiedMs
  }

  close(): void {
    this.#store.close()
  }

  async #waitForRateLimit(file: string): Promise<void> {
    if (this.#lastTouch?.file !== file) return
    await sleep(Math.max(0, this.#lastTouch.atMs + KEY_CHANGE_INTERVAL_MS - performance.now()))
  }
}
