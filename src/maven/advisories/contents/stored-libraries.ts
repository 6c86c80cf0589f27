/** Looks up stored libraries as a build would resolve them from one repository or stage. */

import { boundedMap } from '../../../base/bounded-map.ts'
import { CURRENT_JAVA } from '../../../base/java-version.ts'
import { INFRA_REPOSITORY } from '../../../base/names.ts'
import type { MapSpace } from '../../../base/port.ts'
import { ok } from '../../../base/result.ts'
import type { Principal } from '../../../slice/index.ts'
import { Descriptors } from '../../dependencies/descriptors.ts'
import { type EffectivePom, EffectivePoms } from '../../dependencies/effective-poms.ts'
import type { PomSource, Withheld } from '../../dependencies/pom-source.ts'
import { systemPropertiesOf } from '../../dependencies/profile-activation.ts'
import { Resolver, type ResolverParts } from '../../dependencies/resolver.ts'
import { readDescriptor } from '../../dependencies/stored-poms.ts'
import { artifactDirectoryOf, idsOf } from '../../model/artifact-ids.ts'
import { formatGav, type Gav } from '../../model/coordinates.ts'
import { baseVersionOf } from '../../model/version.ts'
import {
  fileOfKind,
  filesOf,
  newestBuild,
  readCachedRelease,
  readNamedFiles,
  readVersion,
  readVersions,
  type VersionFile,
} from '../../read/stored-versions.ts'
import type { Member } from '../../repositories/repository.ts'
import type { ChecksumPostings } from '../../search/checksum-postings.ts'
import { readLongSnapshot } from '../../search/newest-files.ts'
import { hasChecksum } from '../../search/search.ts'
import type { FactSource } from '../../store/facts.ts'
import type { ArtifactKey } from '../../store/partition-key.ts'
import { orThrow } from '../../store/read-failure.ts'
import type { ArtifactStore } from '../../store/store.ts'
import { type AnalysisInput, joinPlaces, mayRead } from './analysis.ts'
import { isSameArtifact } from './names.ts'

export type LibraryParts = ResolverParts & {
  readonly space: MapSpace
  readonly facts: FactSource
  readonly checksums: ChecksumPostings
}

export type LibraryView = {
  /** The repository or stage of the version that is analysed. */
  readonly origin?: Member | undefined
  /**
   * Files that this caller may not read count as missing, so that resolution does not reveal
   * whether they exist. This does not apply to `copiesOf` and `filesInAllRepositories`.
   */
  readonly caller?: Principal | undefined
}

/** A stored version that contains a file with a given checksum. */
export type StoredCopy = Gav & {
  readonly repository: string
  readonly places: string
  readonly isFromUpstream: boolean
}

/** System properties of a typical server, used to activate JDK and OS profiles. */
const SYSTEM = systemPropertiesOf(CURRENT_JAVA, 'linux', 'x64')

/**
 * Limits on checksum lookups. The same jar may be deployed in thousands of versions, and a few of
 * them are enough to identify it. Beyond `COPIES_SOFT_MAX`, only copies in proxies are added.
 */
const COPIES_PER_ARTIFACT_MAX = 8
const COPIES_SOFT_MAX = 64

/** Entries per cache, enough for the versions and checksums of several large applications. */
const CACHE_ENTRIES_MAX = 5_000

/**
 * A short-lived view of the stored libraries. It never invalidates its caches, so use an instance
 * only for seconds. Lookups reject with `ReadFailure`.
 */
export class StoredLibraries implements PomSource {
  readonly poms = new SourceTrackingPoms(this, SYSTEM)
  readonly descriptors = new Descriptors(this.poms, this)
  readonly #parts: LibraryParts
  readonly #resolver: Resolver
  readonly #caller: Principal | undefined
  readonly #versions = boundedMap<string, Promise<readonly string[]>>(CACHE_ENTRIES_MAX)
  readonly #files = boundedMap<string, Promise<readonly VersionFile[]>>(CACHE_ENTRIES_MAX)
  readonly #copies = boundedMap<string, Promise<readonly StoredCopy[]>>(CACHE_ENTRIES_MAX)
  /** Place of each requested POM, by its coordinates. The value is undefined for a missing POM. */
  readonly #places = new Map<string, string | undefined>()
  #checksumsCaughtUp: Promise<void> | undefined

  constructor(parts: LibraryParts, { origin, caller }: LibraryView = {}) {
    this.#parts = parts
    this.#resolver = new Resolver(parts, origin)
    this.#caller = caller
  }

  get store(): ArtifactStore {
    return this.#parts.store
  }

  /**
   * Returns the files that a build would get for the version. A file that is hidden from the caller
   * is omitted, and is not replaced by another repository's file.
   */
  async files(gav: Gav): Promise<readonly VersionFile[]> {
    return (await this.#resolveFiles(gav)).filter((file) => this.#mayRead(this.placeOf(file)))
  }

  /** Reports whether the input was a cached upstream file that has since been evicted. */
  async isEvicted(input: AnalysisInput): Promise<boolean> {
    const { repository, extension, classifier } = input
    if (repository === undefined || !this.isFromUpstream({ repository })) return false
    if (!this.#mayRead(repository)) return false
    return !fileOfKind(await this.#resolveFiles(input), extension, classifier)
  }

  /** Reads an artifact's files by version from all repositories, ignoring the resolution rules. */
  async filesInAllRepositories(ids: Omit<Gav, 'version'>, onlyVersion?: string) {
    const { store, repositories: all } = this.#parts
    const names = [...all.hosted(), ...all.proxies()].map(({ name }) => name)
    const repositories = names.filter((name) => name !== INFRA_REPOSITORY)
    const artifactDirectory = artifactDirectoryOf(ids)
    return orThrow(await readVersions(store, { repositories, artifactDirectory }, onlyVersion))
  }

  async pom(gav: Gav): Promise<Uint8Array | Withheld | undefined> {
    const file = fileOfKind(await this.files(gav), 'pom')
    this.#places.set(formatGav(gav), file && this.placeOf(file))
    if (file === undefined) return undefined
    const bytes = orThrow(await readDescriptor(this.#parts.store, file))
    return bytes ?? { reason: 'its POM is damaged or too large' }
  }

  versions(groupId: string, artifactId: string): Promise<readonly string[]> {
    const artifactDirectory = artifactDirectoryOf({ groupId, artifactId })
    const cached =
      this.#versions.get(artifactDirectory) ?? this.#listVersions(artifactDirectory, groupId)
    this.#versions.set(artifactDirectory, cached)
    return cached
  }

  /** Returns a bounded sample of the versions that have a file with this SHA-1 or SHA-256. */
  copiesOf(hex: string): Promise<readonly StoredCopy[]> {
    const cached = this.#copies.get(hex) ?? this.#findCopies(hex)
    this.#copies.set(hex, cached)
    return cached
  }

  isFromUpstream({ repository }: { readonly repository: string }): boolean {
    return this.#parts.repositories.proxies().some(({ name }) => name === repository)
  }

  /** Returns the file's place: where a caller needs read permission in order to see the file. */
  placeOf({ repository, layout }: VersionFile): string {
    return this.#placeIn(repository, layout.coordinates.groupId)
  }

  /** Returns the combined places of the given POMs. */
  placesOf(poms: Iterable<string>): string | undefined {
    return joinPlaces(...Array.from(poms, (name) => this.#places.get(name)))
  }

  /** Reports whether the POM was requested and is missing. */
  isPomMissing(gav: Gav): boolean {
    const name = formatGav(gav)
    return this.#places.has(name) && this.#places.get(name) === undefined
  }

  /**
   * Formats a place as `<repository>/<groupId>`. A proxy's place omits the groupId, because its
   * files are equally public in all groupIds.
   */
  #placeIn(repository: string, groupId: string): string {
    if (this.isFromUpstream({ repository })) return repository
    return `${repository}/${encodeURIComponent(groupId)}`
  }

  #mayRead(places: string): boolean {
    return this.#caller === undefined || mayRead(this.#caller, { places })
  }

  #resolveFiles(gav: Gav): Promise<readonly VersionFile[]> {
    const name = formatGav(gav)
    const cached = this.#files.get(name) ?? this.#readFiles(gav)
    this.#files.set(name, cached)
    return cached
  }

  async #readFiles(gav: Gav): Promise<readonly VersionFile[]> {
    const artifactDirectory = artifactDirectoryOf(gav)
    const version = baseVersionOf(gav.version)
    const files = await this.#resolver.files(artifactDirectory, version, async ({ name, type }) => {
      const key = { repository: name, artifactDirectory }
      const release = readCachedRelease(this.#parts, key, version)
      if (release !== undefined) return release
      // A proxy's rules may withhold its newest files, so its older files are needed too.
      const newest = type === 'hosted' ? await this.#newestIfLong(key, version) : undefined
      return newest ? ok(newest) : readNamedFiles(this.#parts, key, version)
    })
    return newestBuild(orThrow(files))
  }

  /**
   * Reads only the newest files of a SNAPSHOT with many builds. Returns undefined if the whole
   * version must be read instead.
   */
  async #newestIfLong(key: ArtifactKey, version: string): Promise<VersionFile[] | undefined> {
    const long = orThrow(await readLongSnapshot(this.#parts, key, version))
    return long && filesOf(this.store, key, long.entries)
  }

  /**
   * Lists an artifact's versions, or none unless the caller may read all repositories involved. A
   * partial list could resolve a range to a different version than builds get.
   */
  async #listVersions(artifactDirectory: string, groupId: string): Promise<readonly string[]> {
    const { versions, members } = orThrow(await this.#resolver.versions(artifactDirectory))
    return members.every(({ name }) => this.#mayRead(this.#placeIn(name, groupId))) ? versions : []
  }

  async #findCopies(hex: string): Promise<readonly StoredCopy[]> {
    const { store, checksums } = this.#parts
    this.#checksumsCaughtUp ??= checksums.catchUp()
    await this.#checksumsCaughtUp
    const copies: StoredCopy[] = []
    for (const posting of await checksums.of(hex)) {
      const { repository, detail: version } = posting
      const ids = idsOf(posting.artifactDirectory)
      const isFromUpstream = this.isFromUpstream(posting)
      const sameArtifact = copies.filter(
        (it) => it.repository === repository && isSameArtifact(it, ids),
      )
      if (sameArtifact.length >= COPIES_PER_ARTIFACT_MAX) continue
      if (copies.length >= COPIES_SOFT_MAX && !isFromUpstream) continue
      const isCopy = (file: VersionFile) => hasChecksum(file, hex)
      const readAll = () =>
        readCachedRelease(this.#parts, posting, version) ?? readVersion(store, posting, version)
      const file =
        (await this.#newestIfLong(posting, version))?.find(isCopy) ??
        orThrow(await readAll()).find(isCopy)
      if (file === undefined) continue
      copies.push({ ...ids, version, repository, places: this.placeOf(file), isFromUpstream })
    }
    return copies
  }
}

/** Builds effective POMs, and records the source POMs of each. */
class SourceTrackingPoms extends EffectivePoms {
  readonly sources = new Map<string, ReadonlySet<string>>()

  override async of(gav: Gav, bytes?: Uint8Array): Promise<EffectivePom | undefined> {
    const pom = await super.of(gav, bytes)
    if (pom !== undefined && bytes === undefined) this.sources.set(formatGav(gav), pom.sources)
    return pom
  }
}
