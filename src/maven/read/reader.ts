import { createHash } from 'node:crypto'
import { err, ok, type Result } from '../../base/result.ts'
import type { ChecksumAlgorithm } from '../model/checksum.ts'
import {
  type ArtifactPath,
  type ChecksumPath,
  type LayoutPath,
  METADATA_FILE,
  type MetadataPath,
  type OtherPath,
  parseLayout,
} from '../model/layout.ts'
import type { Refusal } from '../model/refusal.ts'
import type { ArrivingFile, ProxyCache } from '../proxy/index.ts'
import { type Member, membersOf, proxiesOf, type Repository } from '../repositories/repository.ts'
import { checksumOf, type Source } from '../store/content.ts'
import type { FoundFile } from '../store/found-file.ts'
import { parsePartitionKey, type RecordKey, recordKeyOf } from '../store/partition-key.ts'
import { isQuarantined } from '../store/record.ts'
import type { StoredFile } from '../store/store.ts'
import { isFinal } from '../write/deploy/replacement.ts'
import { type Generated, MetadataReader, notFound, type ReaderParts } from './metadata-reader.ts'

/**
 * Reads repositories. Group repositories are asked member by member; a member that cannot answer
 * ends the search.
 */
export class Reader {
  readonly #parts: ReaderParts
  readonly #computed = new WeakMap<StoredFile, ReadonlyMap<ChecksumAlgorithm, string>>()
  readonly #metadata: MetadataReader
  /** Releases that were found to be final; they stay so. */
  readonly #final = new WeakSet<StoredFile>()

  constructor(parts: ReaderParts) {
    this.#parts = parts
    this.#metadata = new MetadataReader(parts)
  }

  /**
   * The first member's file with this name; a `-SNAPSHOT` name stands for the newest build of all.
   * Quarantined is not found.
   */
  async file(
    repository: Repository,
    layout: ArtifactPath | OtherPath,
  ): Promise<Result<FoundFile, Refusal>> {
    const found = await this.#find<never>(repository, layout, (proxies, lacking) =>
      proxies.fetch(repository, lacking),
    )
    return found.ok ? this.#admit(layout, found.value) : found
  }

  /** The same, but a large file of an upstream can be read while it arrives. */
  async open(
    repository: Repository,
    layout: ArtifactPath | OtherPath,
  ): Promise<Result<FoundFile | ArrivingFile, Refusal>> {
    const found = await this.#find(repository, layout, (proxies, lacking) =>
      proxies.open(repository, lacking),
    )
    if (!found.ok) return found
    if ('place' in found.value) return this.#admit(layout, found.value)
    const { blocks, proxies, refusals } = this.#parts
    const { sums, repository: name } = found.value
    // No byte leaves before it is known that the file is not blocked.
    if (!blocks.canClear(sums)) return this.file(repository, layout)
    const refused =
      blocks.check(layout, sums) ??
      refusals?.check(name, layout) ??
      (await proxies?.checkAge(name, layout, found.value))
    return refused === undefined ? found : err(refused)
  }

  /**
   * The file, unless it is blocked, refused or too new. It may be of a build that `layout` stands
   * for.
   */
  async #admit(
    layout: ArtifactPath | OtherPath,
    found: FoundFile,
  ): Promise<Result<FoundFile, Refusal>> {
    const { blocks, proxies, refusals } = this.#parts
    const { partitionKey, path } = found.place
    const { sums, timeMs, origin } = found.stored.record
    const blocked = blocks.check(path === layout.path ? layout : parseLayout(path), sums)
    if (blocked !== undefined || origin === undefined) return blocked ? err(blocked) : ok(found)
    const name = parsePartitionKey(partitionKey).repository
    const refused = refusals?.check(name, layout)
    if (refused !== undefined) return err(refused)
    const { lastModified } = origin
    const tooNew = await proxies?.checkAge(name, layout, { timeMs, lastModified })
    return tooNew === undefined ? ok(found) : err(tooNew)
  }

  /** A file of a member, or one that `get` has brought here. */
  async #find<Arriving>(
    repository: Repository,
    layout: ArtifactPath | OtherPath,
    get: (
      proxies: ProxyCache,
      lacking: ArtifactPath | OtherPath,
    ) => Promise<Result<boolean | Arriving, Refusal>>,
  ): Promise<Result<FoundFile | Arriving, Refusal>> {
    const blocked = this.#parts.blocks.check(layout)
    if (blocked !== undefined) return err(blocked)
    const { proxies, bundled, refusals } = this.#parts
    const supplied = bundled?.has(repository, layout.path) ? await bundled.supply() : undefined
    const found = await this.#search(repository, layout)
    if (!found.ok) return found
    if ('place' in found.value) {
      const isRefreshed =
        layout.kind === 'other' && (await proxies?.refresh(repository, layout, found.value))
      if (!isRefreshed) return ok(found.value)
      const again = await this.#search(repository, layout)
      return again.ok ? ok('place' in again.value ? again.value : found.value) : again
    }
    const { lacking } = found.value
    const refused = refusals?.checkBeforeFetch(repository, lacking)
    if (refused !== undefined) return err(refused)
    const got = proxies === undefined ? ok(false) : await get(proxies, lacking)
    if (!got.ok) return got
    if (typeof got.value !== 'boolean') return ok(got.value)
    for (const proxy of got.value ? proxiesOf(repository) : []) {
      const fetched = await this.#fileOf(proxy, lacking)
      if (!fetched.ok) return fetched
      if (fetched.value !== undefined) return ok({ ...fetched.value, isFetched: true })
    }
    return supplied?.ok === false ? supplied : notFound(repository, layout)
  }

  /** What a member has, or the name of the file that it may get from an upstream. */
  async #search(
    repository: Repository,
    layout: ArtifactPath | OtherPath,
  ): Promise<Result<FoundFile | { readonly lacking: ArtifactPath | OtherPath }, Refusal>> {
    const snapshot = layout.kind === 'artifact' ? layout.snapshot : undefined
    if (snapshot?.kind !== 'literal') {
      for (const member of membersOf(repository)) {
        const found = await this.#fileOf(member, layout)
        if (!found.ok) return found
        if (found.value !== undefined) return ok(found.value)
      }
    }
    if (layout.kind !== 'artifact' || snapshot === undefined) return ok({ lacking: layout })
    return this.#fileOfBuilds(repository, layout)
  }

  /**
   * A release with its bytes, if this node has both in memory, as for most requests. Later members
   * of a group are not asked: an earlier one may have the file without this node's knowledge.
   */
  atHand(
    repository: Repository,
    layout: LayoutPath,
  ): { readonly found: FoundFile; readonly bytes: Uint8Array } | undefined {
    const [first] = membersOf(repository)
    if (first === undefined || layout.kind !== 'artifact') return undefined
    if (first.type === 'proxy' && first.minAge !== undefined) return undefined
    const found = this.#known(first, layout)
    if (found === undefined) return undefined
    const { store, blocks, refusals } = this.#parts
    const { inline, sums } = found.stored.record
    if (blocks.check(layout, sums) !== undefined) return undefined
    if (first.type === 'proxy' && refusals?.check(first.name, layout)) return undefined
    const bytes = inline
      ? store.knownBody(found.place, found.stored)
      : store.blobs.cached(sums.sha256)
    return bytes && { found, bytes }
  }

  source(found: FoundFile): Promise<Result<Source, Refusal>> {
    return this.#parts.store.sourceOf(found.place, found.stored)
  }

  /** The checksum of a stored file or of generated metadata, in hex. */
  async checksum(repository: Repository, layout: ChecksumPath): Promise<Result<string, Refusal>> {
    const { target, algorithm } = layout
    if (target.kind === 'metadata') {
      const generated = await this.metadata(repository, target)
      return generated.ok ? ok(digest(generated.value.bytes, algorithm)) : generated
    }
    const passedOn = this.#parts.proxies?.sumsOf(repository, target)
    const blocked = this.#parts.blocks.check(target, passedOn)
    if (blocked !== undefined) return err(blocked)
    const sum = passedOn?.[algorithm]
    if (sum !== undefined) return ok(sum)
    const found = await this.file(repository, target)
    if (!found.ok) return found
    return this.#checksumOf(found.value, algorithm)
  }

  /** As `MetadataReader.read`. */
  metadata(repository: Repository, layout: MetadataPath): Promise<Result<Generated, Refusal>> {
    return this.#metadata.read(repository, layout)
  }

  /** As `MetadataReader.versions`. */
  versions(
    repository: Repository,
    artifact: { readonly groupId: string; readonly artifactId: string },
    which: 'listed' | 'stored' = 'listed',
  ): Promise<Result<readonly string[], Refusal>> {
    return this.#metadata.versions(repository, artifact, which)
  }

  /**
   * Reads a large file once for each further algorithm, and caches the checksum until the record
   * changes.
   */
  async #checksumOf(
    found: FoundFile,
    algorithm: ChecksumAlgorithm,
  ): Promise<Result<string, Refusal>> {
    const { stored } = found
    const remembered = this.#computed.get(stored)
    const known = stored.record.sums[algorithm] ?? remembered?.get(algorithm)
    if (known !== undefined) return ok(known)
    const source = await this.source(found)
    if (!source.ok) return source
    const { blobs } = this.#parts.store
    const sum = await checksumOf(blobs, source.value, stored.record.sums, algorithm)
    if (sum.ok) this.#computed.set(stored, new Map(remembered).set(algorithm, sum.value))
    return sum
  }

  async #fileOf(
    member: Member,
    layout: ArtifactPath | OtherPath,
  ): Promise<Result<FoundFile | undefined, Refusal>> {
    const known = this.#known(member, layout)
    if (known !== undefined) return ok(known)
    const found = await this.#readable(member, layout)
    if (!found.ok || found.value === undefined) return found
    const { place, stored } = found.value
    if (found.value.isFinal || layout.kind !== 'artifact') return found
    // This node may have no copy that shows it.
    const { store } = this.#parts
    const marked = await store.mark(place, layout.baseVersion)
    if (!marked.ok) return marked
    return ok({ place, stored, isFinal: isFinal(stored.record, marked.value.mark, store.nowMs()) })
  }

  async #readable(
    member: Member,
    layout: ArtifactPath | OtherPath,
  ): Promise<Result<FoundFile | undefined, Refusal>> {
    const place = recordKeyOf(member.name, layout)
    const found = await this.#parts.store.file(place)
    if (!found.ok) return found
    const stored = found.value
    if (stored === undefined || isQuarantined(stored.record)) return ok(undefined)
    return ok({ place, stored, isFinal: this.#isFinal(place, layout, stored) })
  }

  /** Whether nobody can replace the file any more, as far as this node knows. */
  #isFinal(place: RecordKey, layout: ArtifactPath | OtherPath, stored: StoredFile): boolean {
    const isArtifact = layout.kind === 'artifact'
    if (this.#final.has(stored) || (isArtifact && layout.snapshot !== undefined)) return true
    const { store } = this.#parts
    const mark = isArtifact ? store.knownMark(place, layout.baseVersion) : undefined
    if (!isFinal(stored.record, mark, store.nowMs())) return false
    this.#final.add(stored)
    return true
  }

  /**
   * A complete release is the same on all nodes, so a local copy is enough. Only its absence has to
   * be confirmed by others.
   */
  #known(member: Member, layout: ArtifactPath | OtherPath): FoundFile | undefined {
    if (!isRelease(layout)) return undefined
    const place = recordKeyOf(member.name, layout)
    const stored = this.#parts.store.known(place)
    if (stored === undefined || isQuarantined(stored.record)) return undefined
    return this.#isFinal(place, layout, stored) ? { place, stored, isFinal: true } : undefined
  }

  /**
   * The file that a literal `-SNAPSHOT` name refers to, or that a build inherits from earlier ones.
   */
  async #fileOfBuilds(
    repository: Repository,
    layout: ArtifactPath,
  ): Promise<Result<FoundFile | { readonly lacking: ArtifactPath }, Refusal>> {
    const { artifactDirectory, directory, baseVersion, fileVersion, snapshot, coordinates } = layout
    const version = { ...coordinates, baseVersion }
    const isLiteral = snapshot?.kind === 'literal'
    const metadata = parseLayout(`${directory}/${METADATA_FILE}`)
    const others =
      isLiteral && metadata.kind === 'metadata'
        ? await this.#parts.proxies?.builds(repository, metadata, version)
        : undefined
    if (others?.ok === false) return others
    const builds = await this.#metadata.buildsOf(
      repository,
      artifactDirectory,
      version,
      others?.value ?? [],
    )
    if (!builds.ok) return builds
    const file = isLiteral
      ? builds.value.newest(coordinates)
      : builds.value.inherited(fileVersion, coordinates)
    if (file === undefined) return ok({ lacking: layout })
    const wanted = { ...layout, path: file.path }
    for (const member of membersOf(repository)) {
      const found = await this.#readable(member, wanted)
      if (!found.ok) return found
      if (found.value !== undefined) return ok(found.value)
    }
    const named = parseLayout(file.path)
    return ok({ lacking: named.kind === 'artifact' ? named : layout })
  }
}

/** A release's readable files never change. */
function isRelease(layout: ArtifactPath | OtherPath): boolean {
  return layout.kind === 'artifact' && layout.snapshot === undefined
}

function digest(bytes: Uint8Array, algorithm: ChecksumAlgorithm): string {
  return createHash(algorithm).update(bytes).digest('hex')
}
