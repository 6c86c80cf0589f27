/** The stored libraries, as the builds that use one repository or stage get them. */
import { LRUCache } from 'lru-cache'
import type { MapSpace } from '../../../base/port.ts'
import type { Principal } from '../../../slice/index.ts'
import { Descriptors } from '../../dependencies/descriptors.ts'
import { type EffectivePom, EffectivePoms } from '../../dependencies/effective-poms.ts'
import type { PomSource, Withheld } from '../../dependencies/pom-source.ts'
import { systemPropertiesOf } from '../../dependencies/profile-activation.ts'
import { Resolver, type ResolverParts } from '../../dependencies/resolver.ts'
import { readDescriptor } from '../../dependencies/stored-poms.ts'
import { formatGav, type Gav } from '../../model/coordinates.ts'
import { baseVersionOf } from '../../model/version.ts'
import { artifactDirectoryOf, idsOf, UNINDEXED } from '../../policy/access/scope.ts'
import {
  fileOfKind,
  newestBuild,
  readVersion,
  readVersions,
  type VersionFile,
} from '../../read/stored-versions.ts'
import type { Member } from '../../repositories/repository.ts'
import { checksumTerm, postingsOf } from '../../search/index-store.ts'
import { hasChecksum } from '../../search/search.ts'
import { orThrow } from '../../store/read-failure.ts'
import type { ArtifactStore } from '../../store/store.ts'
import { type Input, joinPlaces, mayRead } from './analysis.ts'
import { isSameArtifact } from './names.ts'

export type LibraryParts = ResolverParts & { readonly space: MapSpace }

type LibraryView = {
  /** The repository or stage of the version that is analysed. */
  readonly origin?: Member | undefined
  /** What this caller may not read counts as missing, so no result reveals whether it exists. */
  readonly caller?: Principal | undefined
}

/** A stored version that has a file with certain bytes. */
export type Copy = Gav & {
  readonly repository: string
  readonly places: string
  readonly isFromUpstream: boolean
}

/** Profiles for a JDK or a system are decided as on a usual server. */
const SYSTEM = systemPropertiesOf(17, 'linux', 'x64')

/** The same jar is deployed with thousands of versions, and a few tell as much as all. */
const COPIES_PER_ARTIFACT_MAX = 8
const HOSTED_COPIES_MAX = 64
const POSTINGS_MAX = 10_000

/** The versions and checksums of several large applications. */
const REMEMBERED_MAX = 5_000

/** Remembers what it has read, so it serves for seconds. Rejects with `ReadFailure`. */
export class StoredLibraries implements PomSource {
  readonly poms = new NotedPoms(this, SYSTEM)
  readonly descriptors = new Descriptors(this.poms, this)
  readonly #parts: LibraryParts
  readonly #resolver: Resolver
  readonly #caller: Principal | undefined
  readonly #versions = new LRUCache<string, Promise<readonly string[]>>({ max: REMEMBERED_MAX })
  readonly #files = new LRUCache<string, Promise<readonly VersionFile[]>>({ max: REMEMBERED_MAX })
  readonly #copies = new LRUCache<string, Promise<readonly Copy[]>>({ max: REMEMBERED_MAX })
  /** Of each POM that was asked for, by its coordinates. Undefined when it is missing. */
  readonly #places = new Map<string, string | undefined>()

  constructor(parts: LibraryParts, { origin, caller }: LibraryView = {}) {
    this.#parts = parts
    this.#resolver = new Resolver(parts, origin)
    this.#caller = caller
  }

  get store(): ArtifactStore {
    return this.#parts.store
  }

  /** Returns the file of each kind that builds get. A hidden file has no substitute. */
  async files(gav: Gav): Promise<readonly VersionFile[]> {
    return (await this.#resolved(gav)).filter((file) => this.#mayRead(this.placeOf(file)))
  }

  /** Tells whether the input was an upstream's file of which no copy is left. */
  async isEvicted(input: Input): Promise<boolean> {
    const { repository, extension, classifier } = input
    if (repository === undefined || !this.isFromUpstream({ repository })) return false
    return (
      this.#mayRead(repository) && !fileOfKind(await this.#resolved(input), extension, classifier)
    )
  }

  /** Reads an artifact's files by version from all repositories, whether or not builds get them. */
  async everywhere(ids: Omit<Gav, 'version'>, only?: string) {
    const { store, repositories: all } = this.#parts
    const names = [...all.hosted(), ...all.proxies()].map(({ name }) => name)
    const repositories = names.filter((name) => name !== UNINDEXED)
    const artifactDirectory = artifactDirectoryOf(ids)
    return orThrow(await readVersions(store, { repositories, artifactDirectory }, only))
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
    const known = this.#versions.get(artifactDirectory) ?? this.#list(artifactDirectory, groupId)
    this.#versions.set(artifactDirectory, known)
    return known
  }

  /** Some of the versions that have a file with this SHA-1 or SHA-256. */
  copiesOf(hex: string): Promise<readonly Copy[]> {
    const known = this.#copies.get(hex) ?? this.#findCopies(hex)
    this.#copies.set(hex, known)
    return known
  }

  isFromUpstream({ repository }: { readonly repository: string }): boolean {
    return this.#parts.repositories.proxies().some(({ name }) => name === repository)
  }

  placeOf({ repository, layout }: VersionFile): string {
    return this.#placeIn(repository, layout.coordinates.groupId)
  }

  /** Where these POMs are. */
  placesOf(poms: Iterable<string>): string | undefined {
    return joinPlaces(...Array.from(poms, (name) => this.#places.get(name)))
  }

  /** The POMs that are not here, of those that a fault names. */
  missingIn(fault: string): string[] {
    const names = fault.match(/[\w.-]+:[\w.-]+:[^\s:]*[^\s:,)]/g) ?? []
    return names.filter((name) => this.#places.has(name) && this.#places.get(name) === undefined)
  }

  /** An upstream's files are public in each of its groups, so its name is enough. */
  #placeIn(repository: string, groupId: string): string {
    if (this.isFromUpstream({ repository })) return repository
    return `${repository}/${encodeURIComponent(groupId)}`
  }

  #mayRead(places: string): boolean {
    return this.#caller === undefined || mayRead(this.#caller, { places })
  }

  #resolved(gav: Gav): Promise<readonly VersionFile[]> {
    const name = formatGav(gav)
    const known = this.#files.get(name) ?? this.#read(gav)
    this.#files.set(name, known)
    return known
  }

  async #read(gav: Gav): Promise<readonly VersionFile[]> {
    const files = await this.#resolver.files(artifactDirectoryOf(gav), baseVersionOf(gav.version))
    return newestBuild(orThrow(files))
  }

  /** A part of the list would select another version than builds get. */
  async #list(artifactDirectory: string, groupId: string): Promise<readonly string[]> {
    const { versions, members } = orThrow(await this.#resolver.versions(artifactDirectory))
    return members.every(({ name }) => this.#mayRead(this.#placeIn(name, groupId))) ? versions : []
  }

  async #findCopies(hex: string): Promise<readonly Copy[]> {
    const { store, space } = this.#parts
    const copies: Copy[] = []
    let postings = 0
    for await (const found of postingsOf(space, `${checksumTerm(hex)}:`)) {
      if (++postings > POSTINGS_MAX) break
      const posting = orThrow(found)
      const { repository, detail: version } = posting
      const ids = idsOf(posting.artifactDirectory)
      const isFromUpstream = this.isFromUpstream(posting)
      const alike = copies.filter((it) => it.repository === repository && isSameArtifact(it, ids))
      if (alike.length >= COPIES_PER_ARTIFACT_MAX) continue
      if (copies.length >= HOSTED_COPIES_MAX && !isFromUpstream) continue
      const file = orThrow(await readVersion(store, posting, version)).find((it) =>
        hasChecksum(it, hex),
      )
      if (file)
        copies.push({ ...ids, version, repository, places: this.placeOf(file), isFromUpstream })
    }
    return copies
  }
}

/** Notes of which POMs each effective one is made. */
class NotedPoms extends EffectivePoms {
  readonly sources = new Map<string, ReadonlySet<string>>()

  override async of(gav: Gav, bytes?: Uint8Array): Promise<EffectivePom | undefined> {
    const pom = await super.of(gav, bytes)
    if (pom !== undefined && bytes === undefined) this.sources.set(formatGav(gav), pom.sources)
    return pom
  }
}
