import { createHash } from 'node:crypto'
import { err, ok, type Result } from '../../base/result.ts'
import type { ChecksumAlgorithm } from '../model/checksum.ts'
import {
  type ArtifactPath,
  type ChecksumPath,
  METADATA_FILE,
  type MetadataPath,
  parseLayout,
} from '../model/layout.ts'
import type { Refusal } from '../model/refusal.ts'
import type { JudgedFile, Use } from '../policy/download-policy.ts'
import type { FetchOutcome } from '../proxy/arriving-file.ts'
import type { ArrivingFile } from '../proxy/index.ts'
import { proxiesOf, type Repository } from '../repositories/repository.ts'
import { checksumOf, type Source } from '../store/content.ts'
import type { FoundFile } from '../store/found-file.ts'
import type { StoredFile } from '../store/store.ts'
import { type FilePath, MemberSearch } from './member-search.ts'
import {
  type Generated,
  MetadataReader,
  notFound,
  type ReaderParts,
  type WantedVersions,
} from './metadata-reader.ts'

/** No member has the file. An upstream may have it under this name. */
type Lacking = { readonly kind: 'lacking'; readonly layout: FilePath }

/** Reads repositories, and hands out only what `DownloadPolicy` allows. */
export class Reader {
  readonly #parts: ReaderParts
  readonly #computed = new WeakMap<StoredFile, ReadonlyMap<ChecksumAlgorithm, string>>()
  readonly #metadata: MetadataReader
  readonly #members: MemberSearch

  constructor(parts: ReaderParts) {
    this.#parts = parts
    this.#metadata = new MetadataReader(parts)
    this.#members = new MemberSearch(parts)
  }

  /**
   * The first member's file with this name; a `-SNAPSHOT` name stands for the newest build of all.
   * Quarantined is not found.
   */
  async file(
    repository: Repository,
    layout: FilePath,
    use?: Use,
  ): Promise<Result<FoundFile, Refusal>> {
    const found = await this.#find<never>(repository, layout, (lacking) =>
      this.#parts.proxies.fetch(repository, lacking),
    )
    return found.ok ? this.#serve(layout, found.value, use) : found
  }

  /** The same, but a large file of an upstream can be read while it arrives. */
  async open(
    repository: Repository,
    layout: FilePath,
    use?: Use,
  ): Promise<Result<FoundFile | ArrivingFile, Refusal>> {
    const { proxies, policy } = this.#parts
    const found = await this.#find<ArrivingFile>(repository, layout, (lacking) =>
      proxies.open(repository, lacking),
    )
    if (!found.ok) return found
    // No byte leaves before it is known that the file is not blocked.
    const mustWait = found.value.kind === 'arriving' && !policy.canDecide(found.value.sums)
    return mustWait ? this.file(repository, layout, use) : this.#serve(layout, found.value, use)
  }

  /**
   * What `file` gives, if this node can tell at once that it is served, as for most requests: a
   * complete release that it has, in whichever member.
   */
  fileAtHand(repository: Repository, layout: FilePath, use?: Use): FoundFile | undefined {
    const found = this.#members.known(repository, layout)
    if (found === undefined) return undefined
    const judged = judgedFileOf(layout, found)
    if (this.#parts.policy.decide(judged).kind !== 'served') return undefined
    this.#count(use, judged, found)
    return found
  }

  async #serve<File extends FoundFile | ArrivingFile>(
    layout: FilePath,
    file: File,
    use: Use | undefined,
  ): Promise<Result<File, Refusal>> {
    const judged = judgedFileOf(layout, file)
    const refused = await this.#parts.policy.check(judged)
    if (refused !== undefined) return err(refused)
    this.#count(use, judged, file)
    return ok(file)
  }

  #count(use: Use | undefined, judged: JudgedFile, file: FoundFile | ArrivingFile): void {
    if (use === undefined) return
    const found = file.kind === 'stored' ? file : undefined
    this.#parts.policy.countUse(use, judged, found)
    if (found !== undefined) this.#parts.proxies.served(found)
  }

  /** Searches the group's members, then fetches from an upstream. */
  async #find<Arriving extends ArrivingFile>(
    repository: Repository,
    layout: FilePath,
    fetch: (lacking: FilePath) => Promise<Result<FetchOutcome | Arriving, Refusal>>,
  ): Promise<Result<FoundFile | Arriving, Refusal>> {
    const { policy, bundled } = this.#parts
    const blocked = policy.checkBlocks(layout)
    if (blocked !== undefined) return err(blocked)
    const supplied = bundled?.has(repository, layout.path) ? await bundled.supply() : undefined
    const found = await this.#search(repository, layout)
    if (!found.ok) return found
    if (found.value.kind === 'stored') return this.#refreshed(repository, layout, found.value)
    const lacking = found.value.layout
    const refused = policy.checkBeforeFetch(repository, lacking)
    if (refused !== undefined) return err(refused)
    const got = await fetch(lacking)
    if (!got.ok) return got
    if (got.value.kind === 'arriving') return ok(got.value)
    for (const proxy of got.value.kind === 'copied' ? proxiesOf(repository) : []) {
      const fetched = await this.#members.find(proxy, lacking)
      if (!fetched.ok) return fetched
      if (fetched.value !== undefined) return ok({ ...fetched.value, isFetched: true })
    }
    return supplied?.ok === false ? supplied : notFound(repository, layout)
  }

  /** The file, or a newer copy of one that can change at its upstream. */
  async #refreshed(
    repository: Repository,
    layout: FilePath,
    found: FoundFile,
  ): Promise<Result<FoundFile, Refusal>> {
    const isRefreshed =
      layout.kind === 'other' && (await this.#parts.proxies.refresh(repository, layout, found))
    if (!isRefreshed) return ok(found)
    const again = await this.#search(repository, layout)
    return again.ok ? ok(again.value.kind === 'stored' ? again.value : found) : again
  }

  async #search(
    repository: Repository,
    layout: FilePath,
  ): Promise<Result<FoundFile | Lacking, Refusal>> {
    const snapshot = layout.kind === 'artifact' ? layout.snapshot : undefined
    if (snapshot?.kind !== 'literal') {
      const found = await this.#members.find(repository, layout)
      if (!found.ok) return found
      if (found.value !== undefined) return ok(found.value)
    }
    if (layout.kind !== 'artifact' || snapshot === undefined) return ok({ kind: 'lacking', layout })
    return this.#fileOfBuilds(repository, layout)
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
    const passedOn = this.#parts.proxies.sumsOf(repository, target)
    const blocked = this.#parts.policy.checkBlocks(target, passedOn)
    if (blocked !== undefined) return err(blocked)
    const sum = passedOn?.[algorithm]
    if (sum !== undefined) return ok(sum)
    if (this.#parts.proxies.isUnderWay(repository, target)) {
      // Maven asks as soon as it has a fetched file, and need not wait until that is recorded.
      const opened = await this.open(repository, target)
      if (!opened.ok) return opened
      const verified = opened.value.kind === 'arriving' && opened.value.body.sums?.[algorithm]
      if (verified) return ok(verified)
    }
    const found = await this.file(repository, target)
    if (!found.ok) return found
    return this.#checksumOf(found.value, algorithm)
  }

  /** As `MetadataReader.read`. */
  metadata(repository: Repository, layout: MetadataPath): Promise<Result<Generated, Refusal>> {
    return this.#metadata.read(repository, layout)
  }

  /** As `MetadataReader.listedVersions`. */
  listedVersions(
    repository: Repository,
    layout: MetadataPath,
  ): Promise<Result<readonly string[], Refusal>> {
    return this.#metadata.listedVersions(repository, layout)
  }

  /** As `MetadataReader.versions`. */
  versions(
    repository: Repository,
    artifact: { readonly groupId: string; readonly artifactId: string },
    which: WantedVersions = 'listed',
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

  /**
   * The file that a literal `-SNAPSHOT` name refers to, or that a build inherits from earlier ones.
   */
  async #fileOfBuilds(
    repository: Repository,
    layout: ArtifactPath,
  ): Promise<Result<FoundFile | Lacking, Refusal>> {
    const { artifactDirectory, directory, baseVersion, fileVersion, snapshot, coordinates } = layout
    const version = { ...coordinates, baseVersion }
    const isLiteral = snapshot?.kind === 'literal'
    const metadata = parseLayout(`${directory}/${METADATA_FILE}`)
    const others =
      isLiteral && metadata.kind === 'metadata'
        ? await this.#parts.proxies.builds(repository, metadata, version)
        : undefined
    if (others?.ok === false) return others
    const builds = await this.#metadata.buildsOf(
      repository,
      artifactDirectory,
      version,
      others?.value.facts ?? [],
    )
    if (!builds.ok) return builds
    const file = isLiteral
      ? builds.value.newest(coordinates)
      : builds.value.inherited(fileVersion, coordinates)
    if (file === undefined) return ok({ kind: 'lacking', layout })
    const found = await this.#members.find(repository, { ...layout, path: file.path })
    if (!found.ok) return found
    if (found.value !== undefined) return ok(found.value)
    const named = parseLayout(file.path)
    return ok({ kind: 'lacking', layout: named.kind === 'artifact' ? named : layout })
  }
}

/** A stored file is judged by its own name, which may be of a build that `layout` stands for. */
function judgedFileOf(layout: FilePath, file: FoundFile | ArrivingFile): JudgedFile {
  const { repository } = file
  if (file.kind === 'arriving') {
    const { timeMs, sums, lastModified, redirectedTo, standsInFor } = file
    const origin = { lastModified, redirectedTo, standsInFor }
    return { repository, layout, record: { timeMs, sums, origin } }
  }
  const { path } = file.place
  const own = path === layout.path ? layout : parseLayout(path)
  return { repository, layout: own, record: file.stored.record }
}

function digest(bytes: Uint8Array, algorithm: ChecksumAlgorithm): string {
  return createHash(algorithm).update(bytes).digest('hex')
}
