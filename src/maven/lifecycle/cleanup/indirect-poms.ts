import { ok, type Result } from '../../../base/result.ts'
import type { Need } from '../../dependencies/needs.ts'
import type { StoredNeeds, StoredVersion } from '../../dependencies/stored-needs.ts'
import { artifactDirectoryOf } from '../../model/artifact-ids.ts'
import type { Refusal } from '../../model/refusal.ts'
import { versionName } from '../../model/selector.ts'
import { baseVersionOf } from '../../model/version.ts'
import type { Repositories } from '../../repositories/repository.ts'

/**
 * A version whose needs are checked. `build` selects a specific SNAPSHOT build instead of the
 * newest.
 */
export type Dependent = StoredVersion & { readonly build?: string }

/**
 * Size limit of the sets of visited needs. A set that exceeds it is cleared, so some needs are
 * visited again.
 */
export const VISITED_NEEDS_MAX = 100_000

/** Finds the POMs that a cleanup reads only if a need leads to them: old builds and cached copies. */
export class IndirectPoms {
  readonly #repositories: Repositories
  readonly #storedNeeds: StoredNeeds
  /** Needs that have already been looked up in the proxy caches. */
  readonly #needs = new Set<string>()
  /** Builds whose own needs have already been read, by their timestamped `g:a:v`. */
  readonly #builds = new Set<string>()

  constructor(repositories: Repositories, storedNeeds: StoredNeeds) {
    this.#repositories = repositories
    this.#storedNeeds = storedNeeds
  }

  /** Applies `VISITED_NEEDS_MAX`. Call it only between two walks, which could otherwise loop. */
  trim(): void {
    for (const visited of [this.#needs, this.#builds]) {
      if (visited.size > VISITED_NEEDS_MAX) visited.clear()
    }
  }

  /**
   * Returns a build's location in each hosted repository, but only at the first call. An old build
   * can have other needs than the newest.
   */
  build(artifactDirectory: string, build: string): Dependent[] {
    const artifact = versionName(artifactDirectory, build)
    if (this.#builds.has(artifact)) return []
    this.#builds.add(artifact)
    const version = baseVersionOf(build)
    const hosted = this.#repositories.hosted()
    return hosted.map(({ name }) => ({ repository: name, artifactDirectory, version, build }))
  }

  /**
   * Returns the cached upstream copy of a need, which may in turn need hosted versions. Returns
   * nothing for a need that was looked up before.
   */
  async cachedCopy(need: Need): Promise<Result<readonly StoredVersion[], Refusal>> {
    const artifactDirectory = artifactDirectoryOf(need)
    const needKey = `${artifactDirectory}:${need.version}`
    if (this.#needs.has(needKey)) return ok([])
    this.#needs.add(needKey)
    for (const { name: repository } of this.#repositories.proxies()) {
      const copy = { repository, artifactDirectory, version: need.version }
      const isCached = await this.#storedNeeds.has(copy)
      if (!isCached.ok) return isCached
      if (isCached.value) return ok([copy])
    }
    return ok([])
  }
}
