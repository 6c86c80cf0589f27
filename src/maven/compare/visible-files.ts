/** Reads files for one request, as the caller's builds would. Methods reject with `ReadFailure`. */
import type { ArchiveLocation } from '../../api-types/sources.ts'
import type { Pace } from '../../base/pace.ts'
import type { Principal } from '../../slice/index.ts'
import type { InventoryParts } from '../advisories/archive/inventory.ts'
import type { LibraryParts } from '../advisories/library/library-versions.ts'
import { artifactDirectoryOf, type Ids } from '../model/artifact-ids.ts'
import {
  artifactPath,
  type Coordinates,
  formatCoordinates,
  type Gav,
  parseCoordinates,
} from '../model/coordinates.ts'
import { parseLayout } from '../model/layout.ts'
import { checkPath } from '../model/path.ts'
import { type RefusalKind, refusal } from '../model/refusal.ts'
import { parseArtifactSelector } from '../model/selector.ts'
import { baseVersionOf } from '../model/version.ts'
import { withoutHiddenBlock } from '../policy/access/hidden-blocks.ts'
import { findReadableForFile, redact } from '../policy/access/readable.ts'
import { type Scope, scopeOf } from '../policy/access/scope.ts'
import { type JarReader, zipSourceOf } from '../read/jar/stored-jar.ts'
import type { FilePath } from '../read/member-search.ts'
import { latestOf, readVersions, type VersionFile } from '../read/stored-versions.ts'
import type { Member, Repository } from '../repositories/repository.ts'
import { notFoundRefusal, parseArtifact } from '../search/details/artifact-details.ts'
import type { FoundFile } from '../store/found-file.ts'
import { orThrow, ReadFailure } from '../store/read-failure.ts'
import type { Tree } from '../store/tree.ts'
import type { Archive } from './archive.ts'

export type CompareParts = LibraryParts & {
  readonly tree: Tree
  readonly jars: JarReader
  readonly pace: Pace
  readonly noteGarbage: (sizeBytes: number) => void
  readonly inflate: InventoryParts['inflate']
}

export type StoredArchive = Archive & { readonly location: ArchiveLocation }

export function fail(kind: RefusalKind, detail: string): never {
  throw new ReadFailure(refusal(kind, detail))
}

export class VisibleFiles {
  readonly parts: CompareParts
  readonly scope: Scope

  constructor(parts: CompareParts, principal: Principal, repository?: string) {
    this.parts = parts
    this.scope = orThrow(scopeOf(parts.repositories, principal, repository))
  }

  /** Widens the view to all repositories, where parents and dependents may be. */
  everywhere(): VisibleFiles {
    return new VisibleFiles(this.parts, this.scope.principal)
  }

  /** Lists the stored versions that builds can resolve, in ascending order. */
  async versions(ids: Ids): Promise<readonly string[]> {
    return orThrow(await this.parts.reader.versions(this.#groupFor(ids), ids, 'any'))
  }

  /** Parses `group:artifact` with a version. `latest` is the highest stored release. */
  async choose(artifact: string, wanted = 'latest'): Promise<Gav> {
    const { groupId, artifactId } = orThrow(parseArtifact(artifact))
    const ids = { groupId, artifactId }
    const version = wanted === 'latest' ? latestOf(await this.versions(ids)) : wanted
    if (version === undefined) throw new ReadFailure(notFoundRefusal(artifact))
    return { ...ids, version }
  }

  /** Lists the stored files of a version, including blocked files. */
  async stored({ groupId, artifactId, version }: Gav): Promise<readonly VersionFile[]> {
    const base = baseVersionOf(version)
    const { artifactDirectory } = orThrow(parseArtifactSelector(`${groupId}:${artifactId}:${base}`))
    const found = await readVersions(this.parts.store, this.scope.placesOf(artifactDirectory), base)
    return orThrow(found).get(base) ?? []
  }

  /** Finds a file. Blocks apply, and a proxy fetches a file that it has not cached. */
  async find(coordinates: Coordinates, only?: readonly Member[]): Promise<FoundFile | undefined> {
    const name = formatCoordinates(coordinates)
    const path = artifactPath(coordinates)
    const layout = parseCoordinates(name).ok && checkPath(path).ok ? parseLayout(path) : undefined
    if (layout?.kind !== 'artifact') fail('invalid', `"${name}" is not a valid artifact.`)
    const group = this.#groupFor(layout.coordinates)
    const members = group.members.filter((it) => only?.includes(it) ?? true)
    return members.length === 0 ? undefined : this.#read({ ...group, members }, layout)
  }

  async findAt({ repository, path }: ArchiveLocation): Promise<FoundFile | undefined> {
    const layout = checkPath(path).ok ? parseLayout(path) : undefined
    if (layout?.kind !== 'artifact' && layout?.kind !== 'other') {
      fail('invalid', `"${path}" is not the path of an archive.`)
    }
    const readable = findReadableForFile(
      this.parts.repositories,
      this.scope.principal,
      repository,
      layout,
    )
    return this.#read(orThrow(readable), layout)
  }

  async open(file: FoundFile | VersionFile): Promise<StoredArchive> {
    const { source, sizeBytes, entries } = orThrow(await this.parts.jars.read(file))
    const zip = zipSourceOf(this.parts.store.blobs, source, sizeBytes)
    return { zip, entries, location: { repository: file.repository, path: file.place.path } }
  }

  #groupFor(ids: Ids) {
    const members = this.scope.membersFor(artifactDirectoryOf(ids))
    return { type: 'group', name: 'public', members } as const
  }

  async #read(repository: Repository, layout: FilePath): Promise<FoundFile | undefined> {
    const { principal } = this.scope
    const found = await this.parts.reader.file(repository, layout)
    if (found.ok) return found.value
    const request = { name: repository.name, layout }
    const redacted = redact(this.parts.repositories, principal, request, found.error)
    const error = await withoutHiddenBlock(this.parts, principal, request, redacted)
    if (error.kind === 'not-found' || error.kind === 'withheld') return undefined
    throw new ReadFailure(error)
  }
}
