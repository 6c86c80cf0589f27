import { wholeCacheOf } from './partitions.ts'
import { type CacheSettings, type CacheUse, isDatabase, PLAIN, spaceOf } from './settings.ts'

/**
 * What `[caches]` of a blueprint sets: by the name of a cache, and under `*` for all its databases.
 */
export type DeclaredCaches = Readonly<Record<string, Partial<CacheSettings>>>

/** What a cache was opened with last. Every process keeps it, in memory and in a file. */
export type Opened = {
  readonly settings: CacheSettings
  /** Empty when it comes from a file: after a restart of all, anybody may change the settings. */
  readonly uses: readonly CacheUse[]
  /** Grows with each change; 0 when it comes from a program that keeps none. */
  readonly version: number
}

/**
 * The settings that each cache should have. Its primary applies them, and its replicas follow. A
 * partition has those of its whole cache.
 */
export class SettingsRegistry {
  readonly opened = new Map<string, Opened>()
  /** False while a process that does not know partitions takes part. */
  canPartition = () => true
  /** By blueprint; undefined until the node has said which there are. */
  #declared: ReadonlyMap<string, DeclaredCaches> | undefined

  declare(blueprints: Readonly<Record<string, DeclaredCaches>>): void {
    this.#declared = new Map(Object.entries(blueprints))
  }

  /** False when it is no news. */
  learn(cache: string, opened: Opened): boolean {
    const known = this.opened.get(cache)
    const order =
      known && (opened.version - known.version || opened.uses.length - known.uses.length)
    if (order !== undefined && order <= 0) return false
    this.opened.set(cache, opened)
    return true
  }

  openedOf(cache: string): Opened | undefined {
    return this.opened.get(wholeCacheOf(cache))
  }

  /** Whether the cache was opened, or has a table in its blueprint. */
  has(cache: string): boolean {
    return this.openedOf(cache) !== undefined || Object.keys(this.declaredFor(cache)).length > 0
  }

  /** A deleted blueprint's caches stay as they are, so that persistent ones keep their files. */
  isOrphaned(cache: string): boolean {
    return this.#declared?.has(spaceOf(cache)) === false
  }

  /** What the blueprint sets for a cache. */
  declaredFor(cache: string): Partial<CacheSettings> {
    const declared = this.#declared?.get(spaceOf(cache)) ?? {}
    const name = wholeCacheOf(cache.slice(cache.indexOf('/') + 1))
    const own = Object.hasOwn(declared, name) ? declared[name] : undefined
    return { ...(isDatabase(cache) ? declared['*'] : undefined), ...own }
  }

  /** What the blueprint sets, and for the rest what the cache was opened with. */
  settingsOf(cache: string, opened = this.openedOf(cache)?.settings ?? PLAIN): CacheSettings {
    const { partitioned, ...others } = { ...opened, ...this.declaredFor(cache) }
    const settings = partitioned && this.canPartition() ? { ...others, partitioned } : others
    const { replicas = 2, writeQuorum = 1 } = settings
    return writeQuorum > replicas ? { ...settings, writeQuorum: replicas } : settings
  }
}
