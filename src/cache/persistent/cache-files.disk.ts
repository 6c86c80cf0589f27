import fs from 'node:fs'
import { join } from 'node:path'
import { errorMessage } from '../../base/text.ts'
import type { Caches, Journals } from '../caches.ts'
import type { NamedCache } from '../named-cache.ts'
import type { Opened } from '../settings-registry.ts'
import { CACHES_FOLDER, fileOf } from './file-name.ts'
import { FrameFile } from './frame-file.disk.ts'
import { CacheJournal, NEXT_SUFFIX } from './journal.disk.ts'
import type { Journal } from './journaled-cache.ts'
import { readDescription } from './saved-cache.ts'
import { readSettings, SETTINGS_SUFFIX, writeSettings } from './settings-file.disk.ts'

/**
 * Stores the journals of persistent caches, and the settings of all caches, in the service's data
 * directory.
 */
export class CacheFiles implements Journals {
  readonly #directory: string
  readonly #warn: (reason: string) => void
  readonly #journals = new Map<string, CacheJournal>()
  readonly #timer: NodeJS.Timeout

  constructor(directory: string, warn: (reason: string) => void) {
    this.#directory = directory
    this.#warn = warn
    this.#timer = setInterval(() => this.#poll(), POLL_INTERVAL_MS).unref()
  }

  open(name: string, cache: () => NamedCache | undefined): Journal {
    const existing = this.#journals.get(name)
    if (existing !== undefined) return existing
    const warn = (reason: string) => this.#warn(`${name}: ${reason}`)
    const journal = new CacheJournal({ path: this.pathOf(name), cache, warn })
    this.#journals.set(name, journal)
    return journal
  }

  pathOf(name: string): string {
    return join(this.#directory, fileOf(name))
  }

  /** Resolves when the cache's changes so far are durable. */
  async sync(name: string): Promise<void> {
    await this.#journals.get(name)?.sync()
  }

  delete(name: string): void {
    this.#journals.get(name)?.remove()
    this.#journals.delete(name)
  }

  saveSettings(name: string, opened: Opened): void {
    try {
      writeSettings(join(this.#directory, `${fileOf(name)}${SETTINGS_SUFFIX}`), name, opened)
    } catch (cause) {
      this.#warn(`${name}: ${errorMessage(cause)}`)
    }
  }

  /**
   * Restores the caches from their files, settings before journals, and deletes files that were
   * left unfinished.
   */
  restore(caches: Caches): void {
    const isSettings = (path: string) => path.endsWith(SETTINGS_SUFFIX)
    const settingsFirst = (a: string, b: string) => Number(isSettings(b)) - Number(isSettings(a))
    for (const path of this.#listFiles().toSorted(settingsFirst)) {
      try {
        if (path.endsWith(NEXT_SUFFIX)) fs.rmSync(path)
        else if (isSettings(path)) this.#restoreSettings(path, caches)
        else this.#restoreJournal(path, caches)
      } catch (cause) {
        this.#warn(errorMessage(cause))
      }
    }
  }

  /** Flushes and closes all journals. */
  async close(): Promise<void> {
    clearInterval(this.#timer)
    await Promise.all([...this.#journals.values()].map((journal) => journal.close()))
  }

  #restoreJournal(path: string, caches: Caches): void {
    const firstFrame = FrameFile.readFirstFrame(path)
    const saved = firstFrame && readDescription(firstFrame)
    if (saved === undefined) return
    const cache = caches.open(saved.name, saved.settings)
    this.#journals.get(saved.name)?.restore(cache)
    if (!caches.registry.openedOf(cache.name)) caches.learnFromUses(cache.name, cache.uses)
  }

  #restoreSettings(path: string, { registry }: Caches): void {
    const saved = readSettings(path)
    if (saved === undefined) return
    const { name, settings, choosesLru, version } = saved
    registry.learn(name, { settings, choosesLru, uses: [], version })
  }

  #poll(): void {
    for (const journal of this.#journals.values()) journal.poll()
  }

  #listFiles(): readonly string[] {
    const options = { recursive: true, withFileTypes: true } as const
    const folder = join(this.#directory, CACHES_FOLDER)
    if (!fs.existsSync(folder)) return []
    return fs
      .readdirSync(folder, options)
      .flatMap((file) => (file.isFile() ? join(file.parentPath, file.name) : []))
  }
}

/**
 * Interval at which the journals are synced. A power failure loses the changes since the last sync.
 */
const POLL_INTERVAL_MS = 1_000
