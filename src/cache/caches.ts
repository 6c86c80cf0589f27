import { Memory, type MemoryOptions } from './memory/index.ts'
import { type KeyEvents, NamedCache } from './named-cache.ts'
import { boundsOf, wholeCacheOf } from './partitions.ts'
import { type Journal, JournaledCache } from './persistent/index.ts'
import {
  areSameSettings,
  type CacheSettings,
  type CacheUse,
  isDatabase,
  PLAIN,
  spaceOf,
} from './settings.ts'
import { type Opened, SettingsRegistry } from './settings-registry.ts'
import { UndoLog } from './undo-log.ts'

/** Where persistent caches write their changes. */
export type Journals = {
  /**
   * The same one for the same name, until it is deleted. `cache` answers when there are changes.
   */
  open(name: string, cache: () => NamedCache | undefined): Journal
  delete(name: string): void
  /** Keeps what any cache was opened with for the next process. */
  saveSettings(name: string, opened: Opened): void
}

export type CachesOptions = MemoryOptions & {
  /** Undefined: nothing outlives this process. */
  readonly journals?: Journals | undefined
}

/** All caches of this process, by name, in one memory. */
export class Caches {
  /** For everything that they keep together. */
  readonly bytesMax: number
  readonly #memory: Memory
  readonly #journals: Journals | undefined
  events: KeyEvents = { isHeard: () => false, publish: () => {} }
  readonly registry = new SettingsRegistry()
  readonly undo = new UndoLog()
  readonly #all = new Map<string, NamedCache>()

  constructor(options: CachesOptions) {
    this.bytesMax = options.bytesMax
    this.#memory = new Memory(options)
    this.#journals = options.journals
  }

  /** The memory that all caches use together. */
  get sizeBytes(): number {
    return [...this.#all.values()].reduce((sum, { engine }) => sum + engine.sizeBytes, 0)
  }

  /** The most that they have taken. */
  get peakBytes(): number {
    return this.#memory.peakBytes
  }

  get nowMs(): number {
    return this.#memory.nowMs
  }

  /**
   * Call it often: entries expire by this time, which never goes back. True when there is more to
   * tidy up at once.
   */
  advance(nowMs: number): boolean {
    return this.#memory.advance(nowMs)
  }

  /** Ascending by name. */
  list(): readonly NamedCache[] {
    return [...this.#all.values()].sort((a, b) => (a.name < b.name ? -1 : 1))
  }

  /** The cache of that name and its partitions, as far as they are in this process. */
  partsOf(name: string): readonly NamedCache[] {
    return [...this.#all.values()].filter((cache) => wholeCacheOf(cache.name) === name)
  }

  find(name: string): NamedCache | undefined {
    return this.#all.get(name)
  }

  /** Gives a cache other settings. It keeps its entries, as far as they fit. */
  configure(cache: NamedCache, settings: CacheSettings): void {
    if (areSameSettings(cache.settings, settings)) return
    cache.settings = settings
    cache.engine.configure(boundsOf(cache.name, settings))
    this.#connectJournal(cache)
    cache.engine.journal?.rewrite()
    cache.changes?.configured()
  }

  /** Gives a cache that this process leads the settings that it should have. */
  applySettings(cache: NamedCache): void {
    const { registry } = this
    cache.uses = registry.openedOf(cache.name)?.uses ?? cache.uses
    if (registry.isOrphaned(cache.name)) return
    const settings = registry.settingsOf(cache.name)
    // The cache's keys are looked up elsewhere from now on, and would be outdated when that changes
    // back.
    if (settings.partitioned !== cache.settings.partitioned) cache.clear()
    this.configure(cache, settings)
  }

  /** Empties the caches of a blueprint, deletes their journals, and forgets their settings. */
  purge(blueprint: string): void {
    this.registry.forget(blueprint)
    for (const cache of this.list().filter(({ name }) => spaceOf(name) === blueprint)) {
      cache.uses = []
      this.configure(cache, PLAIN)
      cache.clear()
    }
  }

  /** Takes the blueprints from the node. The options of a newly stable revision take effect. */
  declare(...blueprints: Parameters<SettingsRegistry['declare']>): void {
    for (const { name, engine } of this.#all.values()) {
      if (engine.count > 0) this.registry.noteEntries(name)
    }
    for (const name of this.registry.declare(...blueprints)) this.#saveSettings(name)
  }

  /** Remembers what a cache was opened with, unless something later is known. */
  learn(name: string, opened: Opened): void {
    if (this.registry.learn(name, opened)) this.#saveSettings(name)
  }

  #saveSettings(name: string): void {
    const opened = this.registry.opened.get(name)
    if (opened !== undefined) this.#journals?.saveSettings(name, opened)
  }

  /** The same from the copy or file of a cache, which is all that older programs have. */
  learnFromUses(name: string, uses: readonly CacheUse[]): void {
    const settings = uses.at(-1)?.settings
    if (settings !== undefined) this.learn(wholeCacheOf(name), { settings, uses, version: 0 })
  }

  /** The cache of that name, which is made with these settings if there is none. */
  open(name: string, given?: CacheSettings): NamedCache {
    const known = this.#all.get(name)
    if (known !== undefined) return known
    const settings = given ?? this.registry.settingsOf(name)
    const engine = new JournaledCache(this.#memory, boundsOf(name, settings), isDatabase(name))
    const cache = new NamedCache(name, settings, engine, this)
    this.#all.set(name, cache)
    this.#connectJournal(cache)
    return cache
  }

  #connectJournal(cache: NamedCache): void {
    const { name, settings, engine } = cache
    const isPersistent = settings.engine === 'persistent'
    engine.journal = isPersistent ? this.#journals?.open(name, () => cache) : undefined
    if (!isPersistent) this.#journals?.delete(name)
  }
}
