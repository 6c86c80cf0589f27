/**
 * Records which repositories have releases of an artifact. With it, a group can serve a file from a
 * later member without first proving that the earlier members do not have it.
 *
 * 1. A repository is added before its first release of the artifact is written, and never removed.
 * 2. If an artifact is in several repositories, all reachable nodes are notified before that write.
 *    Otherwise a lagging replica could serve the wrong member's file, and `~/.m2` would keep it.
 * 3. Older versions and restores write files without updating the index. The index is therefore
 *    trusted for a repository only after `LocationBackfill` has walked that repository in the
 *    current `Hosting.generation`.
 *
 * The index only decides which members are searched first. A file is reported as missing only after
 * the other members have been searched too.
 */
import { boundedMap } from '../../base/bounded-map.ts'
import { text } from '../../base/bytes.ts'
import type { DistributedMap, MapSpace, Versioned } from '../../base/port.ts'
import { ok, type Result } from '../../base/result.ts'
import { LOCATION_SPACE } from '../../base/stored-names.ts'
import type { ArtifactLocations, Hosting } from '../../slice/index.ts'
import type { Refusal } from '../model/refusal.ts'
import { budgeted } from './heap-budget.ts'
import { JsonEntry } from './json-entry.ts'
import type { ArtifactStore } from './store.ts'

export type LocationIndexParts = {
  readonly store: ArtifactStore
  readonly map: DistributedMap
  readonly hosting: Pick<Hosting, 'generation'>
  /** Calls `learn` on all reachable nodes. */
  readonly announce: (locations: ArtifactLocations) => Promise<void>
}

/** First version of `artifact-repo` that writes the index. */
const WITH_LOCATIONS = '0.5.0'

/** Sort key of an artifact's repository list. Its partition key is the artifact directory. */
const REPOSITORIES_KEY = 'repositories'
/** Sort key of a repository's backfilled generation. Its partition key is the repository name. */
const GENERATION_KEY = 'generation'

/** Maximum number of artifacts in each cache, at a few hundred bytes each. */
const CACHED_ARTIFACTS_MAX = 20_000

export class LocationIndex {
  /** Called when the index is queried for a repository that has not been backfilled yet. */
  onIncomplete: (() => void) | undefined
  readonly #parts: LocationIndexParts
  readonly #space: MapSpace
  readonly #decoded = new WeakMap<Versioned, readonly string[]>()
  /** Locations announced by other nodes, which the local replica may not have yet. */
  readonly #announced = boundedMap<string, readonly string[]>(
    budgeted('directories', CACHED_ARTIFACTS_MAX),
  )
  /**
   * Pending and successful adds. The files of a new artifact arrive together, and share one write.
   */
  readonly #added = boundedMap<string, Promise<Result<void, Refusal>>>(
    budgeted('directories', CACHED_ARTIFACTS_MAX),
  )
  /** Generation in which each repository is known to have been backfilled. */
  readonly #backfilled = new Map<string, string>()

  constructor(parts: LocationIndexParts) {
    this.#parts = parts
    this.#space = parts.map.space(LOCATION_SPACE)
  }

  /** Current generation. Undefined while files may be written without updating the index. */
  get generation(): string | undefined {
    return this.#parts.hosting.generation(WITH_LOCATIONS)
  }

  /**
   * Returns the repositories of an artifact from local data only, or undefined if they are not
   * known locally.
   */
  peek(artifactDirectory: string): readonly string[] | undefined {
    const entry = this.#space.peek(artifactDirectory, REPOSITORIES_KEY)
    if (entry === undefined) return undefined
    let stored = this.#decoded.get(entry)
    if (stored === undefined) {
      stored = JSON.parse(text(entry.value)) as readonly string[]
      this.#decoded.set(entry, stored)
    }
    const announced = this.#announced.get(artifactDirectory)
    // Lists only grow, so the longer list is the newer.
    const isReplicaBehind = announced !== undefined && announced.length > stored.length
    return isReplicaBehind ? announced : stored
  }

  /** Returns the repositories of an artifact, as confirmed by a majority. */
  async read(artifactDirectory: string): Promise<Result<readonly string[], Refusal>> {
    const stored = await this.#entryOf(artifactDirectory).read()
    return stored.ok ? ok(stored.value ?? []) : stored
  }

  /**
   * Returns false only if `locations` proves that the repository has no release of the artifact.
   */
  mayHave(repository: string, locations: readonly string[] | undefined): boolean {
    if (locations === undefined || locations.includes(repository)) return true
    if (this.isBackfilled(repository)) return false
    this.onIncomplete?.()
    return true
  }

  /**
   * Adds the repository to the artifact's locations. Call it before writing a release. Idempotent.
   */
  async add(repository: string, artifactDirectory: string): Promise<Result<void, Refusal>> {
    const key = `${repository}/${artifactDirectory}`
    const adding = this.#added.get(key) ?? this.addUncached(repository, artifactDirectory)
    this.#added.set(key, adding)
    let added: Result<void, Refusal> | undefined
    try {
      added = await adding
      return added
    } finally {
      if (!added?.ok) this.#added.delete(key)
    }
  }

  /** Records another node's announcement. Lists only grow, so the longer list is the newer. */
  learn({ artifactDirectory, repositories }: ArtifactLocations): void {
    const previous = this.#announced.get(artifactDirectory) ?? []
    if (repositories.length > previous.length) this.#announced.set(artifactDirectory, repositories)
  }

  /** Reports whether local data shows that all releases of the repository are in the index. */
  isBackfilled(repository: string): boolean {
    const { generation } = this
    if (generation === undefined) return false
    if (this.#backfilled.get(repository) === generation) return true
    const entry = this.#space.peek(repository, GENERATION_KEY)
    if (entry === undefined || JSON.parse(text(entry.value)) !== generation) return false
    this.#backfilled.set(repository, generation)
    return true
  }

  /** Runs `walk`, unless any node has already completed it in this generation. */
  async walkOnce(
    repository: string,
    walk: () => Promise<Result<unknown, Refusal>>,
  ): Promise<Result<unknown, Refusal>> {
    const { generation } = this
    const { store } = this.#parts
    if (generation === undefined) return ok(undefined)
    if (await store.withoutBlocking(() => this.isBackfilled(repository))) return ok(undefined)
    const entry = new JsonEntry<string>(store, this.#space, repository, GENERATION_KEY)
    const stored = await entry.read()
    if (!stored.ok) return stored
    if (stored.value !== generation) {
      const walked = await walk()
      if (!walked.ok || this.generation !== generation) return walked
      const written = await entry.update(() => generation)
      if (!written.ok) return written
    }
    this.#backfilled.set(repository, generation)
    return ok(undefined)
  }

  /**
   * Adds the repository like `add`, but bypasses the cache. An existing entry is announced too,
   * because its writer may have crashed before announcing it.
   */
  async addUncached(repository: string, artifactDirectory: string): Promise<Result<void, Refusal>> {
    const entry = this.#entryOf(artifactDirectory)
    const created = await entry.tryCreate([repository])
    if (!created.ok) return created
    if (created.value) return ok(undefined)
    const stored = await entry.update((listed = []) =>
      listed.includes(repository) ? undefined : [...listed, repository],
    )
    if (!stored.ok) return stored
    const repositories = stored.value ?? []
    if (repositories.length > 1) await this.#parts.announce({ artifactDirectory, repositories })
    return ok(undefined)
  }

  #entryOf(artifactDirectory: string): JsonEntry<readonly string[]> {
    return new JsonEntry(this.#parts.store, this.#space, artifactDirectory, REPOSITORIES_KEY)
  }
}
