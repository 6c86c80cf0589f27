/** The libraries that this server has, in any repository and whether blocked or not. */
import { LRUCache } from 'lru-cache'
import type { MapSpace } from '../../../base/port.ts'
import { Descriptors } from '../../dependencies/descriptors.ts'
import { type EffectivePom, EffectivePoms } from '../../dependencies/effective-poms.ts'
import type { PomSource, Withheld } from '../../dependencies/pom-source.ts'
import { systemPropertiesOf } from '../../dependencies/profile-activation.ts'
import { readDescriptor } from '../../dependencies/stored-poms.ts'
import { formatGav, type Gav } from '../../model/coordinates.ts'
import { baseVersionOf } from '../../model/version.ts'
import { artifactDirectoryOf, UNINDEXED } from '../../policy/access/scope.ts'
import {
  fileOfKind,
  readVersion,
  readVersions,
  type VersionFile,
} from '../../read/stored-versions.ts'
import type { Repositories } from '../../repositories/repository.ts'
import { checksumTerm, postingsOf } from '../../search/index-store.ts'
import { hasChecksum } from '../../search/search.ts'
import { orThrow } from '../../store/read-failure.ts'
import type { ArtifactStore } from '../../store/store.ts'
import { joinPlaces } from './analysis.ts'

export type LibraryParts = {
  readonly store: ArtifactStore
  readonly space: MapSpace
  readonly repositories: Repositories
}

/** Profiles for a JDK or a system are decided as on a usual server. */
const SYSTEM = systemPropertiesOf(17, 'linux', 'x64')

/** The same jar is deployed with thousands of versions, and a few tell as much as all. */
const COPIES_MAX = 8

/** The versions and checksums of several large applications. */
const REMEMBERED_MAX = 5_000

/** Remembers what it has read, so it serves for seconds. Rejects with `ReadFailure`. */
export class StoredLibraries implements PomSource {
  readonly poms = new NotedPoms(this, SYSTEM)
  readonly descriptors = new Descriptors(this.poms, this)
  readonly #parts: LibraryParts
  readonly #files = new LRUCache<string, Promise<readonly VersionFile[]>>({ max: REMEMBERED_MAX })
  readonly #copies = new LRUCache<string, Promise<readonly VersionFile[]>>({ max: REMEMBERED_MAX })
  /** Of each POM that was asked for, by its coordinates. Undefined when it is missing. */
  readonly #places = new Map<string, string | undefined>()

  constructor(parts: LibraryParts) {
    this.#parts = parts
  }

  /** Those of hosted repositories come first. */
  files(gav: Gav): Promise<readonly VersionFile[]> {
    const name = formatGav(gav)
    const known = this.#files.get(name) ?? this.#read(gav)
    this.#files.set(name, known)
    return known
  }

  async pom(gav: Gav): Promise<Uint8Array | Withheld | undefined> {
    const file = fileOfKind(await this.files(gav), 'pom')
    this.#places.set(formatGav(gav), file && this.placeOf(file))
    if (file === undefined) return undefined
    const bytes = orThrow(await readDescriptor(this.#parts.store, file))
    return bytes ?? { reason: 'its POM is damaged or too large' }
  }

  async versions(groupId: string, artifactId: string): Promise<readonly string[]> {
    return [...(await this.#versionsOf({ groupId, artifactId })).keys()]
  }

  /** Some of the files that have this SHA-1 or SHA-256. */
  copiesOf(hex: string): Promise<readonly VersionFile[]> {
    const known = this.#copies.get(hex) ?? this.#findCopies(hex)
    this.#copies.set(hex, known)
    return known
  }

  /** An upstream's files are public in each of its groups, so its name is enough. */
  placeOf({ repository, layout }: VersionFile): string {
    const isProxy = this.#parts.repositories.proxies().some(({ name }) => name === repository)
    return isProxy ? repository : `${repository}/${encodeURIComponent(layout.coordinates.groupId)}`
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

  async #read(gav: Gav): Promise<readonly VersionFile[]> {
    const version = baseVersionOf(gav.version)
    return (await this.#versionsOf(gav, version)).get(version) ?? []
  }

  async #versionsOf(ids: Omit<Gav, 'version'>, only?: string) {
    const { store, repositories: all } = this.#parts
    const names = [...all.hosted(), ...all.proxies()].map(({ name }) => name)
    const repositories = names.filter((name) => name !== UNINDEXED)
    const artifactDirectory = artifactDirectoryOf(ids)
    return orThrow(await readVersions(store, { repositories, artifactDirectory }, only))
  }

  async #findCopies(hex: string): Promise<readonly VersionFile[]> {
    const { store, space } = this.#parts
    const copies: VersionFile[] = []
    for await (const found of postingsOf(space, `${checksumTerm(hex)}:`)) {
      const posting = orThrow(found)
      const files = orThrow(await readVersion(store, posting, posting.detail))
      if (copies.push(...files.filter((it) => hasChecksum(it, hex))) >= COPIES_MAX) break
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
