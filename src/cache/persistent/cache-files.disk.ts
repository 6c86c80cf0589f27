import fs from 'node:fs'
import { join } from 'node:path'
import { errorMessage } from '../../base/text.ts'
import type { Caches, Journals } from '../caches.ts'
import type { NamedCache } from '../named-cache.ts'
import type { Opened } from '../settings-registry.ts'
import { FILES, fileOf } from './file-name.ts'
import { FrameFile } from './frame-file.disk.ts'
import { CacheJournal, NEXT } from './journal.disk.ts'
import type { Journal } from './journaled-cache.ts'
import { savedIn } from './saved-cache.ts'
import { readSettings, SETTINGS, writeSettings } from './settings-file.disk.ts'

/** The files of persistent caches and the settings of all, in a directory of the service. */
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
    const known = this.#journals.get(name)
    if (known !== undefined) return known
    const warn = (reason: string) => this.#warn(`${name}: ${reason}`)
    const journal = new CacheJournal({ path: join(this.#directory, fileOf(name)), cache, warn })
    this.#journals.set(name, journal)
    return journal
  }

  delete(name: string): void {
    this.#journals.get(name)?.remove()
    this.#journals.delete(name)
  }

  saveSettings(name: string, opened: Opened): void {
    try {
      writeSettings(join(this.#directory, `${fileOf(name)}${SETTINGS}`), name, opened)
    } catch (cause) {
      this.#warn(`${name}: ${errorMessage(cause)}`)
    }
  }

  /** Opens all caches that have files, with what is in them. */
  restore(caches: Caches): void {
    const isSettings = (path: string) => Number(path.endsWith(SETTINGS))
    for (const path of this.#paths().toSorted((a, b) => isSettings(b) - isSettings(a))) {
      try {
        if (path.endsWith(NEXT)) fs.rmSync(path)
        else if (isSettings(path)) this.#restoreSettings(path, caches)
        else this.#restore(path, caches)
      } catch (cause) {
        this.#warn(errorMessage(cause))
      }
    }
  }

  /** Writes everything to the disk. */
  async close(): Promise<void> {
    clearInterval(this.#timer)
    await Promise.all([...this.#journals.values()].map((journal) => journal.close()))
  }

  #restore(path: string, caches: Caches): void {
    const first = FrameFile.firstOf(path)
    const saved = first && savedIn(first)
    if (saved === undefined) return
    const cache = caches.open(saved.name, saved.settings)
    this.#journals.get(saved.name)?.restore(cache)
    if (!caches.registry.openedOf(cache.name)) caches.learnFromUses(cache.name, cache.uses)
  }

  #restoreSettings(path: string, { registry }: Caches): void {
    const saved = readSettings(path)
    if (saved === undefined) return
    registry.learn(saved.name, { settings: saved.settings, uses: [], version: saved.version })
  }

  #poll(): void {
    for (const journal of this.#journals.values()) journal.poll()
  }

  #paths(): readonly string[] {
    const all = { recursive: true, withFileTypes: true } as const
    const folder = join(this.#directory, FILES)
    if (!fs.existsSync(folder)) return []
    return fs
      .readdirSync(folder, all)
      .flatMap((file) => (file.isFile() ? join(file.parentPath, file.name) : []))
  }
}

/** What a power cut may take. */
const POLL_INTERVAL_MS = 1_000
