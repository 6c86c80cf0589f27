import { Memory, type MemoryOptions } from './memory/index.ts'
import { type KeyEvents, NamedCache } from './named-cache.ts'
import { boundsOf, wholeCacheOf } from './partitions.ts'
import { type Journal, JournaledCache } from './persistent/index.ts'
import {
  areSameSettings,
  type CacheSettings,
  type CacheUse,
  DEFAULT_SETTINGS,
  isDatabase,
  spaceOf,
} from './settings.ts'
import { type Opened, SettingsRegistry } from './settings-registry.ts'
import { UndoLog } from './undo-log.ts'

/** The journals to which persistent caches write their changes. */
export type Journals = {
  /**
   * Returns the journal of a cache. The same name gives the same journal until it is deleted.
   * `cache` must return the cache whenever there are changes to write.
   */
  open(name: string, cache: () => NamedCache | undefined): Journal
  delete(name: string): void
  /**
   * Saves the options that a cache of any engine was opened with, so that they survive a restart.
   */
  saveSettings(name: string, opened: Opened): void
}

export type CachesOptions = MemoryOptions & {
  /** If undefined, nothing is persisted. */
  readonly journals?: Journals | undefined
}

/** All caches of this process, by name. They share one memory pool. */
export class Caches {
  /** Memory limit for all caches together. */
  readonly bytesMax: number
  readonly #memory: Memory
  readonly #journals: Journals | undefined
  events: KeyEvents = { hasSubscribers: () => false, publish: () => {} }
  readonly registry = new SettingsRegistry()
  readonly undo = new UndoLog()
  readonly #byName = new Map<string, NamedCache>()

  constructor(options: CachesOptions) {
    this.bytesMax = options.bytesMax
    this.#memory = new Memory(options)
    this.#journals = options.journals
  }

  /** The memory that all caches use together. */
  get sizeBytes(): number {
    return [...this.#byName.values()].reduce((sum, { engine }) => sum + engine.sizeBytes, 0)
  }

  /** Peak memory use of all caches together. */
  get peakBytes(): number {
    return this.#memory.peakBytes
  }

  get nowMs(): number {
    return this.#memory.nowMs
  }

  /**
   * Advances the clock by which entries expire; it never moves backwards. Call it often. Returns
   * true if more cleanup is pending, and it should be called again immediately.
   */
  advance(nowMs: number): boolean {
    return this.#memory.advance(nowMs)
  }

  /** Returns all caches, sorted by name. */
  list(): readonly NamedCache[] {
    return [...this.#byName.values()].sort((a, b) => (a.name < b.name ? -1 : 1))
  }

  /** Returns the named cache and its partitions, omitting any that this process does not hold. */
  partsOf(name: string): readonly NamedCache[] {
    return [...this.#byName.values()].filter((cache) => wholeCacheOf(cache.name) === name)
  }

  find(name: string): NamedCache | undefined {
    return this.#byName.get(name)
  }

  /** Changes a cache's settings. The cache keeps the entries that still fit. */
  configure(cache: NamedCache, settings: CacheSettings): void {
    if (areSameSettings(cache.settings, settings)) return
    cache.settings = settings
    cache.engine.configure(boundsOf(cache.name, settings))
    this.#connectJournal(cache)
    cache.engine.journal?.rewrite()
    cache.changes?.configured()
  }

  /** Applies the registry's current settings to a cache that this process leads. */
  applySettings(cache: NamedCache): void {
    const { registry } = this
    cache.uses = registry.openedOf(cache.name)?.uses ?? cache.uses
    if (registry.isOrphaned(cache.name)) return
    const settings = registry.settingsOf(cache.name)
    // When the partitioning changes, the keys are looked up in other caches. The old entries would
    // be stale if it changed back.
    if (settings.partitioned !== cache.settings.partitioned) cache.clear()
    this.configure(cache, settings)
  }

  /** Empties the caches of a blueprint, deletes their journals, and forgets their settings. */
  purge(blueprint: string): void {
    this.registry.forget(blueprint)
    for (const cache of this.list().filter(({ name }) => spaceOf(name) === blueprint)) {
      cache.uses = []
      this.configure(cache, DEFAULT_SETTINGS)
      cache.clear()
    }
  }

  /** Applies the blueprints that the node sends. A newly stable revision's options take effect. */
  declare(...blueprints: Parameters<SettingsRegistry['declare']>): void {
    for (const { name, engine } of this.#byName.values()) {
      if (engine.count > 0) this.registry.noteEntries(name)
    }
    for (const name of this.registry.declare(...blueprints)) this.#saveSettings(name)
  }

  /** Records the options that a cache was opened with, unless newer options are known. */
  learn(name: string, opened: Opened): void {
    if (this.registry.learn(name, opened)) this.#saveSettings(name)
  }

  #saveSettings(name: string): void {
    const opened = this.registry.opened.get(name)
    if (opened !== undefined) this.#journals?.saveSettings(name, opened)
  }

  /**
   * Derives the options from the `uses` in a replica or journal, and records them. Older versions
   * provide only `uses`.
   */
  learnFromUses(name: string, uses: readonly CacheUse[]): void {
    const { settings, choosesLru } = uses.at(-1) ?? {}
    if (settings) this.learn(wholeCacheOf(name), { settings, choosesLru, uses, version: 0 })
  }

  /** Returns the named cache. Creates it if necessary, with `initialSettings` or the registry's. */
  open(name: string, initialSettings?: CacheSettings): NamedCache {
    const existing = this.#byName.get(name)
    if (existing !== undefined) return existing
    const settings = initialSettings ?? this.registry.settingsOf(name)
    const hasPriorities = isDatabase(name)
    const engine = new JournaledCache(this.#memory, boundsOf(name, settings), hasPriorities)
    const cache = new NamedCache(name, settings, engine, this)
    this.#byName.set(name, cache)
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
