/**
 * Copies the journals of persistent caches into the cluster's stores before a backup, and loads them
 * after a restore. A journal only grows, so any part from its start is an earlier state of its cache.
 */
import fs from 'node:fs/promises'
import { setTimeout as sleep } from 'node:timers/promises'
import type { SliceContext } from 'aether/slice'
import { text, utf8 } from '../../base/bytes.ts'
import type { Digest } from '../../base/ids.ts'
import { Mutex } from '../../base/mutex.ts'
import { orThrow, PieceStore } from '../../base/piece-store.ts'
import type { MapSpace } from '../../base/port.ts'
import { scanAll } from '../../base/scan.ts'
import { SERVICE_RESTORE_KEY } from '../../base/stored-names.ts'
import { errorMessage } from '../../base/text.ts'
import type { Caches } from '../caches.ts'
import type { NamedCache } from '../named-cache.ts'
import { wholeCacheOf } from '../partitions.ts'
import { type CacheSettings, spaceOf } from '../settings.ts'
import type { Opened } from '../settings-registry.ts'
import type { CacheFiles } from './cache-files.disk.ts'
import { FrameFile } from './frame-file.disk.ts'
import { NEXT_SUFFIX } from './journal.disk.ts'
import { replay } from './saved-cache.ts'

type Copy = {
  readonly pieces: readonly Digest[]
  readonly settings: CacheSettings
  readonly opened: Opened | undefined
  /** The restore after which the copy was made or loaded. A later restore has yet to load it. */
  readonly restore: string | undefined
}

const PARTITION_KEY = 'copies'

/** With this size, the pieces of the largest journal fit into one value of the map. */
const PIECE_BYTES = 4 * 1_024 ** 2

const RETRY_MS = 5_000

export class CacheBackups {
  readonly #context: SliceContext
  readonly #caches: Caches
  readonly #files: CacheFiles
  readonly #pieces: PieceStore
  readonly #copies: MapSpace
  readonly #mutex = new Mutex()
  #restore: string | undefined
  /** The caches that no process had loaded when this one started. */
  readonly unloaded = new Set<string>()

  constructor(context: SliceContext, caches: Caches, files: CacheFiles) {
    this.#context = context
    this.#caches = caches
    this.#files = files
    this.#pieces = new PieceStore(context)
    this.#copies = context.map.space('data-copies')
  }

  /** Finds the caches that a restore has brought, and creates them without entries. */
  async open(): Promise<void> {
    this.#restore = orThrow(await this.#context.control.get(SERVICE_RESTORE_KEY))?.value
    if (this.#restore === undefined) return
    for (const [name, { restore, settings, opened }] of await this.#list()) {
      if (restore === this.#restore) continue
      if (opened !== undefined) this.#caches.learn(wholeCacheOf(name), opened)
      this.#caches.open(name, settings)
      this.unloaded.add(name)
    }
  }

  /** Tries `load` until it succeeds, or another process may have become the cache's primary. */
  async loadPatiently(name: string, epoch: number, isCurrent: () => boolean): Promise<void> {
    while (this.unloaded.has(name) && isCurrent()) {
      await this.load(name, epoch, isCurrent).catch((cause) => {
        this.#context.log.warn({ reason: errorMessage(cause) }, `cannot restore the cache ${name}`)
        return sleep(RETRY_MS)
      })
    }
  }

  /** Fills a cache from its copy, unless a process has done so. It must not be serving clients. */
  async load(name: string, epoch = 0, isCurrent = () => true): Promise<void> {
    const found = orThrow(await this.#copies.get(PARTITION_KEY, name))
    const copy = found && (JSON.parse(text(found.value)) as Copy)
    if (found !== undefined && copy !== undefined && copy.restore !== this.#restore) {
      const path = `${this.#files.pathOf(name)}.restore${NEXT_SUFFIX}`
      FrameFile.create(path).close()
      await fs.writeFile(path, this.#pieces.read(copy.pieces))
      if (!isCurrent()) return fs.rm(path)
      fill(this.#caches.open(name), path, epoch)
      await this.#files.sync(name)
      const value = utf8(JSON.stringify({ ...copy, restore: this.#restore }))
      await this.#write({ kind: 'put', sortKey: name, value, condition: found.version })
    }
    this.unloaded.delete(name)
  }

  /** Copies the persistent caches that this process leads, and describes those that it could not. */
  backUp(group: { placeOf(name: string): unknown } | undefined): Promise<string[]> {
    return this.#mutex.run(async () => {
      const copies = await this.#list()
      const local = this.#caches.list().filter(({ engine }) => engine.journal !== undefined)
      const failures: string[] = []
      for (const name of new Set([...local.map((it) => it.name), ...copies.keys()])) {
        try {
          const place = group?.placeOf(name) ?? 'here'
          if (place === 'nowhere') throw new Error('it is not being served')
          const { epoch, engine } = this.#caches.find(name) ?? {}
          const isUnwritten = group && epoch === 0 && engine?.journal && engine.count === 0
          if (place === 'here' && isUnwritten && copies.has(name)) {
            throw new Error('no running node has its entries')
          }
          if (place === 'here') await this.#copy(name)
        } catch (cause) {
          const changes = copies.has(name) ? 'recent changes to ' : ''
          failures.push(`${changes}the persistent cache ${name}: ${errorMessage(cause)}`)
        }
      }
      return failures
    })
  }

  /** Deletes the copies of a blueprint's caches. */
  purge(blueprint: string): Promise<void> {
    return this.#mutex.run(async () => {
      for (const name of (await this.#list()).keys()) {
        if (spaceOf(name) === blueprint) await this.#write({ kind: 'delete', sortKey: name })
      }
      await this.#pieces.removeOwners((name) => spaceOf(name) === blueprint)
    })
  }

  async #copy(name: string): Promise<void> {
    const cache = this.#caches.find(name)
    if (cache?.engine.journal === undefined || cache.engine.count === 0) {
      await this.#write({ kind: 'delete', sortKey: name })
      return this.#pieces.keepOnly(name, [])
    }
    const stored = await this.#pieces.digestsOf(name)
    await this.#files.sync(name)
    await using file = await fs.open(this.#files.pathOf(name))
    const { size } = await file.stat()
    const pieces: Digest[] = []
    for (let position = 0; position < size; position += PIECE_BYTES) {
      const buffer = Buffer.alloc(Math.min(PIECE_BYTES, size - position))
      await file.read({ buffer, position })
      pieces.push(await this.#pieces.add(name, buffer, stored))
    }
    const opened = this.#caches.registry.openedOf(name)
    const copy: Copy = { pieces, settings: cache.settings, opened, restore: this.#restore }
    await this.#write({ kind: 'put', sortKey: name, value: utf8(JSON.stringify(copy)) })
    await this.#pieces.keepOnly(name, pieces)
  }

  async #list(): Promise<ReadonlyMap<string, Copy>> {
    const entries = orThrow(await scanAll(this.#copies, PARTITION_KEY))
    return new Map(entries.map(({ sortKey, value }) => [sortKey, JSON.parse(text(value))]))
  }

  async #write(operation: Parameters<MapSpace['write']>[1][number]): Promise<void> {
    const requestId = this.#context.newRequestId()
    orThrow(await this.#copies.write(PARTITION_KEY, [operation], { requestId }))
  }
}

/** Replaces a cache's entries with those of a journal, and deletes that file. */
function fill(cache: NamedCache, path: string, epoch: number): void {
  const { refusedCount } = cache.engine
  cache.clear()
  FrameFile.open(path, (frame) => {
    replay(frame, cache)
    // The epochs of the original cluster would win over all later writes of this one.
    Object.assign(cache, { epoch: 0, number: 0, isPartial: false })
  }).delete()
  if (cache.engine.refusedCount > refusedCount) {
    cache.clear()
    throw new Error(`the restored cache ${cache.name} does not fit: raise memory in [caching]`)
  }
  if (epoch > 0) Object.assign(cache, { epoch, number: 1 })
}
