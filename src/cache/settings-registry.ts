import { DEFAULT_REPLICAS } from '../base/cache-rules.ts'
import { wholeCacheOf } from './partitions.ts'
import {
  areSameSettings,
  type CacheSettings,
  type CacheUse,
  DEFAULT_SETTINGS,
  describeSettings,
  isDatabase,
  spaceOf,
} from './settings.ts'

/** A blueprint's `[caches]` section, by cache name. The key `*` applies to all its databases. */
export type DeclaredCaches = Readonly<Record<string, Partial<CacheSettings>>>

/** A blueprint revision's `[caches]` section and jar digests. */
type CacheRevision = { readonly caches: DeclaredCaches; readonly digests: readonly string[] }

/**
 * A blueprint's active revisions. `trial` is a rollout or canary; if it fails, `stable` remains.
 */
export type CacheRevisions = { readonly stable: CacheRevision; readonly trial?: CacheRevision }

/**
 * The format of a jar's SHA-256, which slices send as `digest`. Other clients send any version
 * string, and belong to no revision.
 */
const JAR_DIGEST = /^[0-9a-f]{64}$/

/**
 * Number of earlier uses kept per cache, enough for several revisions. The effective settings
 * remain after the use that set them is dropped.
 */
const USES_KEPT = 20

/** The settings that a cache was opened with. Every process keeps them in memory and in a file. */
export type Opened = Pick<CacheUse, 'choosesLru'> & {
  /** The effective settings. */
  readonly settings: CacheSettings
  /** Empty when loaded from a file, so any client may change the settings after a full restart. */
  readonly uses: readonly CacheUse[]
  /**
   * Increases with each change. 0 if the record comes from a release that does not track versions.
   */
  readonly version: number
}

/**
 * Determines the settings that each cache should have. The primary applies them, and the replicas
 * follow. A partition uses the settings of its parent cache.
 *
 * Changed settings can evict or expire entries, which a rollback cannot undo. An existing cache
 * therefore gets a revision's settings only once the revision is stable.
 */
export class SettingsRegistry {
  readonly opened = new Map<string, Opened>()
  /** Declared caches by blueprint. Undefined until the node has sent the blueprints. */
  #declared: ReadonlyMap<string, DeclaredCaches> | undefined
  #revisions: ReadonlyMap<string, CacheRevisions | undefined> = new Map()
  /**
   * Caches that received entries under a stable revision. They are tracked separately from
   * `opened`, because service calls write to a cache without opening it.
   */
  readonly #filled = new Set<string>()

  /**
   * Records that a cache has entries, unless its blueprint has a trial revision. Call it before
   * `declare`.
   */
  noteEntries(cache: string): void {
    const isOnTrial = this.#revisions.get(spaceOf(cache))?.trial !== undefined
    if (!isOnTrial) this.#filled.add(wholeCacheOf(cache))
  }

  /** Deletes the usage records of a blueprint's caches. */
  forget(blueprint: string): void {
    for (const records of [this.opened, this.#filled]) {
      for (const cache of records.keys()) {
        if (spaceOf(cache) === blueprint) records.delete(cache)
      }
    }
  }

  /** Updates the blueprints, and returns the caches whose `Opened` record changed as a result. */
  declare(
    blueprints: Readonly<Record<string, DeclaredCaches>>,
    revisions: Readonly<Record<string, CacheRevisions | undefined>> = {},
  ): readonly string[] {
    this.#declared = new Map(Object.entries(blueprints))
    this.#revisions = new Map(Object.entries(revisions))
    const changed: string[] = []
    for (const cache of this.opened.keys()) {
      if (this.#applyStableSettings(cache)) changed.push(cache)
    }
    return changed
  }

  /**
   * Returns a cache's state after a use, or undefined if the use is already recorded. Returns an
   * error message if the same jar, or another slice of the same revision, uses different settings.
   */
  withUse(cache: string, use: CacheUse, nowMs: number): Opened | string | undefined {
    const current = this.opened.get(cache)
    const { settings = DEFAULT_SETTINGS, uses = [], version = 0 } = current ?? {}
    const useBySameJar = uses.findLast(({ digest }) => digest === use.digest)
    if (useBySameJar !== undefined && isSameChoice(useBySameJar, use)) return undefined
    const isStable = this.#isStable(cache, use)
    const [declared] = this.declaredForJar(cache, use.digest)
    const otherUse =
      useBySameJar ?? uses.findLast((earlier) => this.#isSiblingUse(cache, use, earlier))
    if (otherUse !== undefined) {
      const expected = this.#effectiveSettings(isStable ? settings : otherUse.settings, declared)
      const requested = this.#effectiveSettings(use.settings, declared)
      if (!areSameSettings(expected, requested)) return describeConflict(cache, use, otherUse)
    }
    const trialSettings = this.#isNew(cache) ? { ...use.settings, ...declared } : settings
    return {
      settings: isStable ? use.settings : trialSettings,
      choosesLru: (isStable || this.#isNew(cache) ? use : current)?.choosesLru,
      uses: [...uses.slice(-USES_KEPT), use],
      // Using the clock keeps the version increasing even if this process missed a change.
      version: Math.max(version + 1, nowMs),
    }
  }

  /**
   * Stores a cache's record if it is newer than the current record, and reports whether it was
   * stored.
   */
  learn(cache: string, opened: Opened): boolean {
    const current = this.opened.get(cache)
    if (current !== undefined && !isNewer(opened, current)) return false
    this.opened.set(cache, opened)
    this.#applyStableSettings(cache)
    return true
  }

  openedOf(cache: string): Opened | undefined {
    return this.opened.get(wholeCacheOf(cache))
  }

  /** Reports whether the cache was opened, or is declared in its blueprint. */
  has(cache: string): boolean {
    return this.openedOf(cache) !== undefined || Object.keys(this.declaredFor(cache)).length > 0
  }

  /**
   * Reports whether the cache's blueprint was deleted. Such caches keep their settings, so that
   * persistent caches keep their files.
   */
  isOrphaned(cache: string): boolean {
    return this.#declared?.has(spaceOf(cache)) === false
  }

  /**
   * Returns the settings that the blueprint declares for a cache. They come from the stable
   * revision, or from the trial revision if the cache is new.
   */
  declaredFor(cache: string): Partial<CacheSettings> {
    const { stable, trial } = this.#revisions.get(spaceOf(cache)) ?? {}
    const revision = trial !== undefined && this.#isNew(cache) ? trial : stable
    return declaredSettings(cache, revision?.caches ?? this.#declared?.get(spaceOf(cache)) ?? {})
  }

  /**
   * Returns the declared settings of each revision that contains this jar, stable revision first.
   * Falls back to `declaredFor` if no revision contains it.
   */
  declaredForJar(cache: string, digest: string): readonly Partial<CacheSettings>[] {
    const { stable, trial } = this.#revisions.get(spaceOf(cache)) ?? {}
    const declarations = [stable, trial].flatMap((revision) =>
      revision?.digests.includes(digest) ? declaredSettings(cache, revision.caches) : [],
    )
    return declarations.length > 0 ? declarations : [this.declaredFor(cache)]
  }

  /**
   * Returns the settings that the cache was opened with, overridden by the blueprint's settings. A
   * persistent cache evicts only if one of them has chosen a policy.
   */
  settingsOf(cache: string): CacheSettings {
    const opened = this.openedOf(cache)
    const declared = this.declaredFor(cache)
    const settings = this.#effectiveSettings(opened?.settings ?? DEFAULT_SETTINGS, declared)
    const isChosen = settings.eviction !== 'lru' || declared.eviction || opened?.choosesLru
    if (isChosen || settings.engine !== 'persistent') return settings
    return { ...settings, eviction: 'none' }
  }

  /**
   * Reports whether a cache is still unused, so that a trial revision's settings cannot harm it: no
   * client has opened it, and the stable revision has neither filled nor declared it. A database is
   * never new.
   */
  #isNew(cache: string): boolean {
    if (isDatabase(cache) || this.openedOf(cache) !== undefined) return false
    if (this.#filled.has(wholeCacheOf(cache))) return false
    const { caches = {} } = this.#revisions.get(spaceOf(cache))?.stable ?? {}
    return Object.keys(declaredSettings(cache, caches)).length === 0
  }

  /**
   * Reports whether a use counts as stable: it comes from the stable revision or from a client
   * without a revision, or the blueprint's revisions are unknown.
   */
  #isStable(cache: string, { digest }: CacheUse): boolean {
    const stable = this.#revisions.get(spaceOf(cache))?.stable
    return stable === undefined || stable.digests.includes(digest) || !JAR_DIGEST.test(digest)
  }

  /**
   * Reports whether `other` comes from a different slice of the same revision as `use`. An `other`
   * without a revision counts for every revision.
   */
  #isSiblingUse(cache: string, use: CacheUse, other: CacheUse): boolean {
    if (other.slice === use.slice) return false
    if (this.#isStable(cache, use)) return this.#isStable(cache, other)
    const { digests = [] } = this.#revisions.get(spaceOf(cache))?.trial ?? {}
    return digests.includes(other.digest) || !JAR_DIGEST.test(other.digest)
  }

  /**
   * Applies the settings of the latest stable use, and reports whether they changed. Every process
   * does this independently.
   */
  #applyStableSettings(cache: string): boolean {
    const opened = this.opened.get(cache)
    if (opened === undefined || this.#revisions.get(spaceOf(cache)) === undefined) return false
    const use = opened.uses.findLast((use) => this.#isStable(cache, use))
    if (use === undefined || isSameChoice(use, opened)) return false
    this.opened.set(cache, { ...opened, settings: use.settings, choosesLru: use.choosesLru })
    return true
  }

  /** Applies the declared settings, and drops or caps settings that cannot take effect. */
  #effectiveSettings(
    opened: CacheSettings,
    declared: Partial<CacheSettings> | undefined,
  ): CacheSettings {
    const { partitioned, ...others } = { ...opened, ...declared }
    const settings = partitioned ? { ...others, partitioned } : others
    const { replicas = DEFAULT_REPLICAS, writeQuorum = 1 } = settings
    return writeQuorum > replicas ? { ...settings, writeQuorum: replicas } : settings
  }
}

function isSameChoice(use: CacheUse, other: CacheUse | Opened): boolean {
  return areSameSettings(use.settings, other.settings) && use.choosesLru === other.choosesLru
}

/** Compares two records by version, and then by their number of uses. */
function isNewer(record: Opened, current: Opened): boolean {
  const order = record.version - current.version || record.uses.length - current.uses.length
  return order > 0
}

function describeConflict(cache: string, use: CacheUse, other: CacheUse): string {
  const wanted = describeSettings(use.settings)
  const used = describeSettings(other.settings)
  const advice = 'use [caches] in the blueprint to configure the cache for all slices'
  return `${use.slice} opens the cache '${cache}' with ${wanted}, but ${other.slice} uses it with ${used}; ${advice}`
}

function declaredSettings(cache: string, declared: DeclaredCaches): Partial<CacheSettings> {
  const name = wholeCacheOf(cache.slice(cache.indexOf('/') + 1))
  const databaseDefaults = isDatabase(cache) ? declared['*'] : undefined
  const cacheSettings = Object.hasOwn(declared, name) ? declared[name] : undefined
  return { ...databaseDefaults, ...cacheSettings }
}
