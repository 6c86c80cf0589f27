import { err, ok, type Result } from '../../base/result.ts'
import type { ArtifactFacts } from '../model/file-fact.ts'
import { mayInheritKind } from '../model/metadata/file-kind.ts'
import { isRecentBuild, type RecentFacts } from '../model/metadata/recent-builds.ts'
import { type Refusal, storeRefusal } from '../model/refusal.ts'
import { isSnapshot } from '../model/version.ts'
import { scanArtifact, scanVersion, scanVersions } from './fact-scans.ts'
import { FilesView, RecentView, type VersionList, VersionsView } from './fact-views.ts'
import { budgeted } from './heap-budget.ts'
import { type ListedPath, ListingView, type ReadPaths } from './listing-view.ts'
import type { ArtifactKey } from './partition-key.ts'
import { scanRecords } from './records-view.ts'
import type { ArtifactStore, Entry } from './store.ts'
import { partitionKeyOfArtifact, ViewCache } from './view-cache.ts'

/** Cache sizes, counted in facts. */
const ALL_FILES_MAX = 25_000
const RECENT_FILES_MAX = 40_000
const SUMMARIES_MAX = 25_000
const LISTINGS_MAX = 10_000

/** The 250 POMs of a Spring Boot service take a fifth of this if seven repositories are searched. */
const RECORDS_MAX = 15_000

type Facts = Promise<Result<ArtifactFacts, Refusal>>

/**
 * Reads the facts of artifacts: the data about files and versions from which metadata is derived.
 * Use the narrowest method that suffices, because a SNAPSHOT version may have thousands of builds.
 * A cached result is the same object until the artifact changes.
 */
export class FactSource {
  readonly #store: ArtifactStore
  /** Separate caches, so that one large artifact cannot evict what every build needs. */
  readonly #all: ViewCache<RecentFacts>
  readonly #recent: ViewCache<RecentFacts>
  readonly #summaries: ViewCache<VersionList>
  readonly #listings: ViewCache<readonly ListedPath[]>
  readonly #records: ViewCache<readonly Entry[]>

  constructor(store: ArtifactStore) {
    this.#store = store
    this.#all = new ViewCache(store, budgeted('views', ALL_FILES_MAX))
    this.#recent = new ViewCache(store, budgeted('views', RECENT_FILES_MAX))
    this.#summaries = new ViewCache(store, budgeted('views', SUMMARIES_MAX))
    this.#listings = new ViewCache(store, budgeted('views', LISTINGS_MAX))
    this.#records = new ViewCache(store, budgeted('views', RECORDS_MAX))
    const caches = [this.#all, this.#recent, this.#summaries, this.#listings, this.#records]
    store.onWritten = (partitionKey, operations, written) => {
      for (const cache of caches) cache.follow(partitionKey, operations, written)
    }
  }

  /** Returns all files and marks of all versions. */
  of(repository: string, artifactDirectory: string): Facts {
    const artifact = { repository, artifactDirectory }
    return this.#all.get(artifact, '', () => scanArtifact(this.#store, artifact))
  }

  /** Returns a summary of each version that has files. */
  versions(repository: string, artifactDirectory: string): Promise<Result<VersionList, Refusal>> {
    const artifact = { repository, artifactDirectory }
    return this.#summaries.get(artifact, '', async () => {
      const scanned = await scanVersions(this.#store, artifact)
      if (!scanned.ok) return scanned
      const readVersion = (version: string) => this.recent(repository, artifactDirectory, version)
      const view = new VersionsView(artifactDirectory, scanned.value, readVersion)
      return ok({ view, version: scanned.value.version })
    })
  }

  /** Returns the paths that `read` finds in an artifact's directory under the named `rules`. */
  listing(artifact: ArtifactKey, rules: string, read: ReadPaths): ReturnType<ReadPaths> {
    return this.#listings.get(artifact, rules, async () => {
      const version = await this.#store.artifacts.version(partitionKeyOfArtifact(artifact))
      if (!version.ok) return err(storeRefusal(version.error))
      const paths = await read('')
      if (!paths.ok) return paths
      const view = new ListingView(artifact.artifactDirectory, paths.value, read)
      return ok({ view, version: version.value })
    })
  }

  /** Returns the file records of a release. Use it for dependencies, which are read repeatedly. */
  records(artifact: ArtifactKey, version: string): Promise<Result<readonly Entry[], Refusal>> {
    return this.#records.get(artifact, version, () => scanRecords(this.#store, artifact, version))
  }

  /** Returns all files and marks of one version. */
  async ofVersion(repository: string, artifactDirectory: string, version: string): Facts {
    const artifact = { repository, artifactDirectory }
    const scan = () =>
      scanVersion(this.#store, artifact, version, new FilesView(artifactDirectory, version))
    if (isSnapshot(version)) return this.#all.get(artifact, version, scan)
    // Releases are not cached, because they have few files.
    const scanned = await scan()
    return scanned.ok ? scanned.value.view.complete() : scanned
  }

  /**
   * Returns the files and marks of one version, without old SNAPSHOT builds (`withoutOldBuilds`).
   */
  recent(
    repository: string,
    artifactDirectory: string,
    version: string,
  ): Promise<Result<RecentFacts, Refusal>> {
    if (!isSnapshot(version)) return this.ofVersion(repository, artifactDirectory, version)
    const artifact = { repository, artifactDirectory }
    return this.#recent.get(artifact, version, () =>
      scanVersion(this.#store, artifact, version, new RecentView(artifactDirectory, version)),
    )
  }

  /**
   * Returns the result of `recent` if it includes `build`, and otherwise the result of `ofVersion`.
   */
  async including(key: ArtifactKey, version: string, build: string | undefined): Facts {
    const { repository, artifactDirectory } = key
    const recent = await this.recent(repository, artifactDirectory, version)
    if (!recent.ok || build === undefined || isRecentBuild(recent.value, build)) return recent
    return this.ofVersion(repository, artifactDirectory, version)
  }

  /**
   * Adds files of other versions whose classifier and extension a client has stated. They determine
   * how ambiguous file names in `facts` are split.
   */
  async withStatedKinds(
    { repository, artifactDirectory }: ArtifactKey,
    facts: ArtifactFacts,
  ): Facts {
    const inheriting = facts.files.find(mayInheritKind)
    if (inheriting === undefined) return ok(facts)
    const versions = await this.versions(repository, artifactDirectory)
    if (!versions.ok) return versions
    const stated = [...versions.value.values()]
      .filter(({ version }) => version !== inheriting.baseVersion)
      .flatMap(({ statedKinds }) => statedKinds ?? [])
    return ok(stated.length === 0 ? facts : { ...facts, files: [...facts.files, ...stated] })
  }
}
