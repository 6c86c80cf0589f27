import fs from 'node:fs'
import { join } from 'node:path'
import type { Caches, Journals } from '../caches.ts'
import type { NamedCache } from '../named-cache.ts'
import { FILES, fileOf } from './file-name.ts'
import { FrameFile } from './frame-file.disk.ts'
import { CacheJournal, NEXT } from './journal.disk.ts'
import type { Journal } from './journaled-cache.ts'
import { savedIn } from './saved-cache.ts'

/** The files of persistent caches, in a directory of the service. */
export class CacheFiles implements Journals {
  readonly #directory: string
  readonly #warn: (reason: string) => void
  readonly #journals = new Map<string, CacheJournal>()
  readonly #timer: NodeJS.Timeout

  constructor(directory: string, warn: (reason: string) => void) {
    this.#directory = directory
    this.#warn = warn
    this.#timer = setInterval(() => this.#look(), LOOK_MS).unref()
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

  /** Opens all caches that have files, with what is in them. */
  restore(caches: Caches): void {
    for (const path of this.#paths()) {
      try {
        if (path.endsWith(NEXT)) fs.rmSync(path)
        else this.#restore(path, caches)
      } catch (cause) {
        this.#warn((cause as Error).message)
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
  }

  #look(): void {
    for (const journal of this.#journals.values()) journal.look()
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
const LOOK_MS = 1_000
