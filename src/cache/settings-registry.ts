import { wholeCacheOf } from './partitions.ts'
import {
  areSameSettings,
  type CacheSettings,
  type CacheUse,
  describeSettings,
  isDatabase,
  PLAIN,
  spaceOf,
} from './settings.ts'

/**
 * What `[caches]` of a blueprint sets: by the name of a cache, and under `*` for all its databases.
 */
export type DeclaredCaches = Readonly<Record<string, Partial<CacheSettings>>>

/** A revision of a blueprint: its `[caches]`, and the digests of its jars. */
type CacheRevision = { readonly caches: DeclaredCaches; readonly digests: readonly string[] }

/** `trial` is being rolled out or is a canary. If it fails, `stable` remains. */
export type CacheRevisions = { readonly stable: CacheRevision; readonly trial?: CacheRevision }

/** Slices send the SHA-256 of their jar. Other clients name any version, and have no revision. */
const JAR_DIGEST = /^[0-9a-f]{64}$/

/** Those of several revisions. The settings in effect outlast the use that has set them. */
const USES_KEPT = 20

/** What a cache was opened with. Every process keeps it, in memory and in a file. */
export type Opened = {
  /** Those in effect. */
  readonly settings: CacheSettings
  /** Empty when it comes from a file: after a restart of all, anybody may change the settings. */
  readonly uses: readonly CacheUse[]
  /** Grows with each change; 0 when it comes from a program that keeps none. */
  readonly version: number
}

/**
 * The settings that each cache should have. Its primary applies them, and its replicas follow. A
 * partition has those of its whole cache.
 *
 * Other settings can evict or expire entries, which no rollback could undo. So an existing cache
 * gets the settings of a revision only when that has become stable.
 */
export class SettingsRegistry {
  readonly opened = new Map<string, Opened>()
  /** False while a process that does not know partitions takes part. */
  canPartition = () => true
  /** By blueprint; undefined until the node has said which there are. */
  #declared: ReadonlyMap<string, DeclaredCaches> | undefined
  #revisions: ReadonlyMap<string, CacheRevisions | undefined> = new Map()
  /** Caches that a stable revision has filled. Calls to the service do so without opening them. */
  readonly #filled = new Set<string>()

  /** Notes that a cache has entries. Call it before `declare`. */
  noteEntries(cache: string): void {
    const isOnTrial = this.#revisions.get(spaceOf(cache))?.trial !== undefined
    if (!isOnTrial) this.#filled.add(wholeCacheOf(cache))
  }

  /** Forgets how the caches of a blueprint were used. */
  forget(blueprint: string): void {
    for (const known of [this.opened, this.#filled]) {
      for (const cache of known.keys()) if (spaceOf(cache) === blueprint) known.delete(cache)
    }
  }

  /** Takes the blueprints, and returns the caches whose `Opened` has changed by that. */
  declare(
    blueprints: Readonly<Record<string, DeclaredCaches>>,
    revisions: Readonly<Record<string, CacheRevisions | undefined>> = {},
  ): readonly string[] {
    this.#declared = new Map(Object.entries(blueprints))
    this.#revisions = new Map(Object.entries(revisions))
    return [...this.opened.keys()].filter((cache) => this.#followStable(cache))
  }

  /**
   * Returns the state of a cache after a use, undefined if that is known already, or why the use
   * is rejected: another slice of its revision has other settings.
   */
  withUse(cache: string, use: CacheUse, nowMs: number): Opened | string | undefined {
    const { settings = PLAIN, uses = [], version = 0 } = this.opened.get(cache) ?? {}
    const before = uses.find(({ digest }) => digest === use.digest)
    if (before !== undefined && areSameSettings(before.settings, use.settings)) return undefined
    const isStable = this.#isStable(cache, use)
    const [declared] = this.declaredForJar(cache, use.digest)
    const other = before ?? uses.findLast((it) => this.#runsBeside(cache, use, it))
    const theirs = this.#merged(isStable ? settings : (other?.settings ?? PLAIN), declared)
    if (other !== undefined && !areSameSettings(theirs, this.#merged(use.settings, declared))) {
      const [wanted, used] = [use, other].map((it) => describeSettings(it.settings))
      const next = 'use [caches] in the blueprint to configure the cache for all slices'
      return `${use.slice} opens the cache '${cache}' with ${wanted}, but ${other.slice} uses it with ${used}; ${next}`
    }
    const onTrial = this.#isNew(cache) ? { ...use.settings, ...declared } : settings
    return {
      settings: isStable ? use.settings : onTrial,
      uses: [...uses.slice(-USES_KEPT), use],
      // By the clock too, in case this process has missed a change.
      version: Math.max(version + 1, nowMs),
    }
  }

  /** False when it is no news. */
  learn(cache: string, opened: Opened): boolean {
    const known = this.opened.get(cache)
    const order =
      known && (opened.version - known.version || opened.uses.length - known.uses.length)
    if (order !== undefined && order <= 0) return false
    this.opened.set(cache, opened)
    this.#followStable(cache)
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
    const { stable, trial } = this.#revisions.get(spaceOf(cache)) ?? {}
    const revision = trial !== undefined && this.#isNew(cache) ? trial : stable
    return tableOf(cache, revision?.caches ?? this.#declared?.get(spaceOf(cache)) ?? {})
  }

  /** Returns what each revision with this jar sets for a cache, the stable revision first. */
  declaredForJar(cache: string, digest: string): readonly Partial<CacheSettings>[] {
    const { stable, trial } = this.#revisions.get(spaceOf(cache)) ?? {}
    const tables = [stable, trial].flatMap((revision) =>
      revision?.digests.includes(digest) ? tableOf(cache, revision.caches) : [],
    )
    return tables.length > 0 ? tables : [this.declaredFor(cache)]
  }

  /** What the blueprint sets, and for the rest what the cache was opened with. */
  settingsOf(cache: string): CacheSettings {
    return this.#merged(this.openedOf(cache)?.settings ?? PLAIN, this.declaredFor(cache))
  }

  /** Checks that the stable revision cannot have used the cache. */
  #isNew(cache: string): boolean {
    if (isDatabase(cache) || this.openedOf(cache) !== undefined) return false
    if (this.#filled.has(wholeCacheOf(cache))) return false
    const { caches = {} } = this.#revisions.get(spaceOf(cache))?.stable ?? {}
    return Object.keys(tableOf(cache, caches)).length === 0
  }

  #isStable(cache: string, { digest }: CacheUse): boolean {
    const stable = this.#revisions.get(spaceOf(cache))?.stable
    return stable === undefined || stable.digests.includes(digest) || !JAR_DIGEST.test(digest)
  }

  /** Checks whether `other` is another slice of the revision that `use` belongs to. */
  #runsBeside(cache: string, use: CacheUse, other: CacheUse): boolean {
    if (other.slice === use.slice) return false
    if (this.#isStable(cache, use)) return this.#isStable(cache, other)
    const { digests = [] } = this.#revisions.get(spaceOf(cache))?.trial ?? {}
    return digests.includes(other.digest) || !JAR_DIGEST.test(other.digest)
  }

  /** Puts the stable revision's settings into effect. Every process does so by itself. */
  #followStable(cache: string): boolean {
    const opened = this.opened.get(cache)
    if (opened === undefined || this.#revisions.get(spaceOf(cache)) === undefined) return false
    const settings = opened.uses.findLast((use) => this.#isStable(cache, use))?.settings
    if (settings === undefined || areSameSettings(settings, opened.settings)) return false
    this.opened.set(cache, { ...opened, settings })
    return true
  }

  #merged(opened: CacheSettings, declared: Partial<CacheSettings> | undefined): CacheSettings {
    const { partitioned, ...others } = { ...opened, ...declared }
    const settings = partitioned && this.canPartition() ? { ...others, partitioned } : others
    const { replicas = 2, writeQuorum = 1 } = settings
    return writeQuorum > replicas ? { ...settings, writeQuorum: replicas } : settings
  }
}

function tableOf(cache: string, declared: DeclaredCaches): Partial<CacheSettings> {
  const name = wholeCacheOf(cache.slice(cache.indexOf('/') + 1))
  const own = Object.hasOwn(declared, name) ? declared[name] : undefined
  return { ...(isDatabase(cache) ? declared['*'] : undefined), ...own }
}
