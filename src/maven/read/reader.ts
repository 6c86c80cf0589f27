import { createHash } from 'node:crypto'
import { boundedMap } from '../../base/bounded-map.ts'
import { err, ok, type Result } from '../../base/result.ts'
import type { ChecksumAlgorithm } from '../model/checksum.ts'
import {
  type ArtifactPath,
  type ChecksumPath,
  METADATA_FILE,
  type MetadataPath,
  parseLayout,
} from '../model/layout.ts'
import type { SnapshotBuilds } from '../model/metadata/snapshot-builds.ts'
import type { Refusal } from '../model/refusal.ts'
import type { FileToCheck, Purpose } from '../policy/download-policy.ts'
import type { FetchOutcome } from '../proxy/fetch-outcome.ts'
import type { ArrivingFile } from '../proxy/index.ts'
import { proxiesOf, type Repository } from '../repositories/repository.ts'
import { readChecksum, type Source } from '../store/content.ts'
import type { FoundFile } from '../store/found-file.ts'
import { budgeted } from '../store/heap-budget.ts'
import { type FilePath, type LocalResult, MemberSearch } from './member-search.ts'
import {
  type Generated,
  MetadataReader,
  notFound,
  type ReaderParts,
  type WantedVersions,
} from './metadata-reader.ts'

/** The result if no member has the file. `layout` is the path to request from upstreams. */
type Missing = { readonly kind: 'lacking'; readonly layout: FilePath }

/** Limit on cached checksums, about 400 bytes each. It covers a few dozen projects. */
const COMPUTED_CHECKSUMS_MAX = 8_192

/** Reads files from repositories, and returns only those that `DownloadPolicy` allows. */
export class Reader {
  readonly #parts: ReaderParts
  /** By algorithm and SHA-256 of the content. */
  readonly #computedChecksums = boundedMap<string, string>(
    budgeted('checksums', COMPUTED_CHECKSUMS_MAX),
  )
  readonly #metadata: MetadataReader
  readonly #members: MemberSearch
  readonly #firstSeen = new WeakMap<SnapshotBuilds, { revision: number; timeMs: number }>()

  constructor(parts: ReaderParts) {
    this.#parts = parts
    this.#metadata = new MetadataReader(parts)
    this.#members = new MemberSearch(parts)
  }

  /**
   * Returns the file from the first member that has it. A `-SNAPSHOT` name resolves to the newest
   * build across all members. A quarantined file counts as not found.
   */
  async file(
    repository: Repository,
    layout: FilePath,
    use?: Purpose,
  ): Promise<Result<FoundFile, Refusal>> {
    const found = await this.#find<never>(repository, layout, (missing) =>
      this.#parts.proxies.fetch(repository, missing),
    )
    return found.ok ? this.#serve(layout, found.value, use) : found
  }

  /** Returns a file like `file`, but a large upstream file can be read while it is arriving. */
  async open(
    repository: Repository,
    layout: FilePath,
    use?: Purpose,
  ): Promise<Result<FoundFile | ArrivingFile, Refusal>> {
    const { proxies, policy } = this.#parts
    const found = await this.#find<ArrivingFile>(repository, layout, (missing) =>
      proxies.open(repository, missing),
    )
    if (!found.ok) return found
    // Send no bytes until the file is known not to be blocked.
    const mustWait = found.value.kind === 'arriving' && !policy.canDecide(found.value.sums)
    if (mustWait) return this.file(repository, layout, use)
    return this.#serve(layout, found.value, use)
  }

  /**
   * Returns the result of `file` if this node can tell that the file is served. This fast path
   * covers most requests: any complete release in the local replica. It is synchronous unless the
   * disk has to be read first.
   */
  cachedFile(
    repository: Repository,
    layout: FilePath,
    use?: Purpose,
  ): LocalResult | Promise<LocalResult> {
    const found = this.#members.findLocal(repository, layout)
    return found instanceof Promise
      ? found.then((loaded) => this.#serveLocal(layout, loaded, use))
      : this.#serveLocal(layout, found, use)
  }

  /** Returns a stored file that is served and can no longer change. It never fetches anything. */
  async finalFile(repository: Repository, layout: FilePath): Promise<LocalResult> {
    const found = await this.#members.find(repository, layout)
    if (!found.ok || !found.value?.isFinal) return undefined
    return this.#serveLocal(layout, found.value, 'uncounted')
  }

  #serveLocal(layout: FilePath, found: LocalResult, use: Purpose | undefined): LocalResult {
    if (found === undefined) return undefined
    const judged = judgedFileOf(layout, found)
    if (this.#parts.policy.decide(judged).kind !== 'served') return undefined
    if (use !== undefined && !this.#parts.policy.tryHandOut(use, found)) return undefined
    this.#countUse(use, judged, found)
    return found
  }

  async #serve<File extends FoundFile | ArrivingFile>(
    layout: FilePath,
    file: File,
    use: Purpose | undefined,
  ): Promise<Result<File, Refusal>> {
    const { policy } = this.#parts
    const judged = judgedFileOf(layout, file)
    const denial = await policy.check(judged)
    if (denial !== undefined) return err(denial)
    if (use !== undefined && file.kind === 'stored') {
      const held = policy.tryHandOut(use, file) ? undefined : await policy.handOut(file)
      const refused = held ?? (await policy.sealForDownload(use, file))
      if (refused) return err(refused)
    }
    this.#countUse(use, judged, file)
    return ok(file)
  }

  #countUse(use: Purpose | undefined, judged: FileToCheck, file: FoundFile | ArrivingFile): void {
    if (use === undefined || use === 'uncounted') return
    const found = file.kind === 'stored' ? file : undefined
    this.#parts.policy.countUse(use, judged, found)
    if (found !== undefined) this.#parts.proxies.recordServed(found)
  }

  /** Searches the repository's members, and fetches from an upstream if none has the file. */
  async #find<Arriving extends ArrivingFile>(
    repository: Repository,
    layout: FilePath,
    fetch: (missing: FilePath) => Promise<Result<FetchOutcome | Arriving, Refusal>>,
  ): Promise<Result<FoundFile | Arriving, Refusal>> {
    const { policy, bundled } = this.#parts
    const blocked = policy.checkBlocks(layout)
    if (blocked !== undefined) return err(blocked)
    const bundledDeploy = bundled?.has(repository, layout.path)
      ? await bundled.deployMissing()
      : undefined
    const found = await this.#search(repository, layout)
    if (!found.ok) return found
    if (found.value.kind === 'stored') return this.#refresh(repository, layout, found.value)
    const missing = found.value.layout
    const denial = policy.checkBeforeFetch(repository, missing)
    if (denial !== undefined) return err(denial)
    const outcome = await fetch(missing)
    if (!outcome.ok) return outcome
    if (outcome.value.kind === 'arriving') return ok(outcome.value)
    const proxies = outcome.value.kind === 'copied' ? proxiesOf(repository) : []
    for (const proxy of proxies) {
      const fetched = await this.#members.find(proxy, missing)
      if (!fetched.ok) return fetched
      if (fetched.value !== undefined) return ok({ ...fetched.value, isFetched: true })
    }
    if (bundledDeploy?.ok === false) return bundledDeploy
    // An upstream may list a file of an earlier build without serving it under this build's name.
    const isOfBuild = layout.kind === 'artifact' && layout.snapshot?.kind === 'timestamped'
    if (isOfBuild && proxiesOf(repository).length > 0) {
      const listed = await this.#findInBuilds(repository, layout, { asksUpstreams: true })
      if (listed.ok && listed.value.kind === 'stored') return ok(listed.value)
      const inherited = listed.ok && listed.value.kind === 'lacking' ? listed.value.layout : missing
      if (inherited.path !== missing.path) return this.#find(repository, inherited, fetch)
    }
    return notFound(repository, layout)
  }

  /**
   * Refreshes a cached file outside Maven's layout, which can change at its upstream, and returns
   * the current copy. Returns any other file as it is.
   */
  async #refresh(
    repository: Repository,
    layout: FilePath,
    found: FoundFile,
  ): Promise<Result<FoundFile, Refusal>> {
    const isRefreshed =
      layout.kind === 'other' && (await this.#parts.proxies.refresh(repository, layout, found))
    if (!isRefreshed) return ok(found)
    const refreshed = await this.#search(repository, layout)
    if (!refreshed.ok) return refreshed
    return ok(refreshed.value.kind === 'stored' ? refreshed.value : found)
  }

  async #search(
    repository: Repository,
    layout: FilePath,
  ): Promise<Result<FoundFile | Missing, Refusal>> {
    const snapshot = layout.kind === 'artifact' ? layout.snapshot : undefined
    if (snapshot?.kind !== 'literal') {
      const found = await this.#members.find(repository, layout)
      if (!found.ok) return found
      if (found.value !== undefined) return ok(found.value)
    }
    if (layout.kind !== 'artifact' || snapshot === undefined) return ok({ kind: 'lacking', layout })
    return this.#findInBuilds(repository, layout, { asksUpstreams: snapshot.kind === 'literal' })
  }

  source(found: FoundFile): Promise<Result<Source, Refusal>> {
    return this.#parts.store.readSource(found.place, found.stored)
  }

  /** Returns the hex checksum of a stored file or of generated metadata. */
  async checksum(repository: Repository, layout: ChecksumPath): Promise<Result<string, Refusal>> {
    const { target, algorithm } = layout
    if (target.kind === 'metadata') {
      const generated = await this.metadata(repository, target)
      return generated.ok ? ok(digest(generated.value.bytes, algorithm)) : generated
    }
    const upstreamSums = this.#parts.proxies.passThroughSums(repository, target)
    const blocked = this.#parts.policy.checkBlocks(target, upstreamSums)
    if (blocked !== undefined) return err(blocked)
    const sum = upstreamSums?.[algorithm]
    if (sum !== undefined) return ok(sum)
    if (this.#parts.proxies.isInFlight(repository, target)) {
      // Maven requests the checksum right after the file, and need not wait for its record.
      const opened = await this.open(repository, target)
      if (!opened.ok) return opened
      const verifiedSums = opened.value.kind === 'arriving' ? opened.value.body.sums : undefined
      const verifiedSum = verifiedSums?.[algorithm]
      if (verifiedSum) return ok(verifiedSum)
    }
    const found = await this.file(repository, target)
    if (!found.ok) return found
    return this.#readOrComputeChecksum(found.value, algorithm)
  }

  /** Generates a `maven-metadata.xml`. See `MetadataReader.read`. */
  metadata(repository: Repository, layout: MetadataPath): Promise<Result<Generated, Refusal>> {
    return this.#metadata.read(repository, layout)
  }

  /** Returns the versions in an artifact's metadata. See `MetadataReader.listedVersions`. */
  listedVersions(
    repository: Repository,
    layout: MetadataPath,
  ): Promise<Result<readonly string[], Refusal>> {
    return this.#metadata.listedVersions(repository, layout)
  }

  /** Returns the listed versions that have stored files. See `MetadataReader.versions`. */
  versions(
    repository: Repository,
    artifact: { readonly groupId: string; readonly artifactId: string },
    which: WantedVersions = 'listed',
  ): Promise<Result<readonly string[], Refusal>> {
    return this.#metadata.versions(repository, artifact, which)
  }

  /**
   * Returns a file's checksum. A checksum that is not in the record is computed from the file, and
   * cached.
   */
  async #readOrComputeChecksum(
    found: FoundFile,
    algorithm: ChecksumAlgorithm,
  ): Promise<Result<string, Refusal>> {
    const { stored } = found
    const key = `${algorithm} ${stored.record.sums.sha256}`
    const existing = stored.record.sums[algorithm] ?? this.#computedChecksums.get(key)
    if (existing !== undefined) return ok(existing)
    const source = await this.source(found)
    if (!source.ok) return source
    const { blobs } = this.#parts.store
    const sum = await readChecksum(blobs, source.value, stored.record.sums, algorithm)
    if (sum.ok) this.#computedChecksums.set(key, sum.value)
    return sum
  }

  /**
   * Finds the file that a literal `-SNAPSHOT` name refers to, or that a build inherits from an
   * earlier build.
   */
  async #findInBuilds(
    repository: Repository,
    layout: ArtifactPath,
    { asksUpstreams }: { readonly asksUpstreams: boolean },
  ): Promise<Result<FoundFile | Missing, Refusal>> {
    const { artifactDirectory, directory, baseVersion, fileVersion, coordinates } = layout
    const version = { ...coordinates, baseVersion }
    const metadata = parseLayout(`${directory}/${METADATA_FILE}`)
    const upstreamBuilds =
      asksUpstreams && metadata.kind === 'metadata'
        ? await this.#parts.proxies.builds(repository, metadata, version)
        : undefined
    if (upstreamBuilds?.ok === false) return upstreamBuilds
    const builds = await this.#metadata.readBuilds(
      repository,
      artifactDirectory,
      version,
      upstreamBuilds?.value.facts ?? [],
    )
    if (!builds.ok) return builds
    const file = builds.value.resolve(fileVersion, coordinates)
    if (file === undefined) return ok({ kind: 'lacking', layout })
    const found = await this.#members.find(repository, { ...layout, path: file.path })
    if (!found.ok) return found
    if (found.value !== undefined) {
      return ok({ ...found.value, resolvedMs: this.#unchangedSinceMs(builds.value) })
    }
    const buildLayout = parseLayout(file.path)
    return ok({ kind: 'lacking', layout: buildLayout.kind === 'artifact' ? buildLayout : layout })
  }

  /**
   * Returns when this node first saw the builds under the current blocks and groups. After a block
   * or a delete, a name refers to an older file, whose own date would make Coursier keep its copy.
   */
  #unchangedSinceMs(builds: SnapshotBuilds): number {
    const { revision } = this.#parts.policy
    const seen = this.#firstSeen.get(builds)
    if (seen?.revision === revision) return seen.timeMs
    const timeMs = this.#parts.store.nowMs()
    this.#firstSeen.set(builds, { revision, timeMs })
    return timeMs
  }
}

/**
 * Builds the input for `DownloadPolicy`. A stored file is judged by its own path, which differs
 * from `layout` if a SNAPSHOT name was resolved to a build.
 */
function judgedFileOf(layout: FilePath, file: FoundFile | ArrivingFile): FileToCheck {
  const { repository } = file
  if (file.kind === 'arriving') {
    const { timeMs, sums, lastModified, redirectedTo, standsInFor } = file
    const origin = { lastModified, redirectedTo, standsInFor }
    return { repository, layout, record: { timeMs, sums, origin } }
  }
  const { path } = file.place
  const storedLayout = path === layout.path ? layout : parseLayout(path)
  return { repository, layout: storedLayout, record: file.stored.record }
}

function digest(bytes: Uint8Array, algorithm: ChecksumAlgorithm): string {
  return createHash(algorithm).update(bytes).digest('hex')
}
