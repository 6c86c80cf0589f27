import type { UpstreamStatus } from '../../api-types/repositories.ts'
import { err, ok, type Result } from '../../base/result.ts'
import type { ArtifactFacts } from '../model/file-fact.ts'
import type { ArtifactPath, MetadataPath, OtherPath } from '../model/layout.ts'
import { isImmutable, isPage, mediaTypeOf } from '../model/media-type.ts'
import type { Metadata } from '../model/metadata/metadata.ts'
import type { SnapshotDirectory } from '../model/metadata/snapshot-builds.ts'
import { type Refusal, refusal } from '../model/refusal.ts'
import { isDirectory } from '../repositories/directories.ts'
import { type ProxyRepository, proxiesOf, type Repository } from '../repositories/repository.ts'
import type { FoundFile } from '../store/found-file.ts'
import type { Sums } from '../store/record.ts'
import { ABSENT, type ArrivingFile, type FetchOutcome, fetchOutcomeOf } from './arriving-file.ts'
import { AwaitedVersions, type AwaitedVersionsParts } from './awaited-versions.ts'
import { type ClaimAdviceParts, type Spared, withClaimAdvice } from './claim-advice.ts'
import { explainDeletion } from './deleted-release.ts'
import { OfflineAnswers } from './offline-answers.ts'
import type { Verdict } from './ownership.ts'
import { buildsIn } from './upstream-builds.ts'
import { placeOf, UpstreamCopies, type UpstreamCopiesParts } from './upstream-copies.ts'
import { UpstreamMetadata } from './upstream-metadata.ts'
import { UpstreamReport } from './upstream-report.ts'
import { type Searched, UpstreamSearch } from './upstream-search.ts'
import { VersionLists, type VersionListsParts } from './version-lists.ts'

export type ProxyCacheParts = UpstreamCopiesParts &
  AwaitedVersionsParts &
  VersionListsParts &
  ClaimAdviceParts

type UpstreamBuilds = {
  /** As if all their files were here. */
  readonly facts: readonly ArtifactFacts[]
  /** Metadata whose build is no timestamp, and so cannot be merged: JitPack names a commit. */
  readonly opaque: Metadata | undefined
}

/**
 * The files of `proxy` repositories. Each is fetched at its first request, and is then a record
 * like any other: all nodes serve it, even when the upstream is down. This decides which upstreams
 * are asked, and what their answers mean together.
 */
export class ProxyCache {
  readonly #parts: ProxyCacheParts
  readonly #copies: UpstreamCopies
  readonly #report: UpstreamReport
  readonly #offline: OfflineAnswers
  readonly #awaited: AwaitedVersions
  readonly #lists: VersionLists
  readonly #builds = new WeakMap<Metadata, ArtifactFacts>()

  constructor(parts: ProxyCacheParts) {
    this.#parts = parts
    this.#copies = new UpstreamCopies(parts)
    this.#offline = new OfflineAnswers(parts)
    const metadata = new UpstreamMetadata({
      ...parts,
      copies: this.#copies,
      offline: this.#offline,
    })
    this.#lists = new VersionLists(parts, metadata, this.#copies)
    this.#awaited = new AwaitedVersions(parts)
    this.#report = new UpstreamReport(this.#copies, parts.storage)
  }

  /** Asks the upstreams for a file that no member has. */
  async fetch(
    repository: Repository,
    layout: ArtifactPath | OtherPath,
  ): Promise<Result<FetchOutcome, Refusal>> {
    return this.#search<never>(repository, layout, async (proxy) =>
      fetchOutcomeOf(await this.#copies.fetch(proxy, layout)),
    )
  }

  /** The same, but a large file can be read as soon as it begins to arrive. */
  async open(
    repository: Repository,
    layout: ArtifactPath | OtherPath,
  ): Promise<Result<FetchOutcome | ArrivingFile, Refusal>> {
    // A verified file counts as a stored copy, so its checksum request repeats no ownership check.
    for (const proxy of proxiesOf(repository)) {
      const verified = this.#copies.verified(proxy, layout)
      if (verified === undefined) continue
      this.#report.missed(proxy.name)
      return ok(verified)
    }
    return this.#search(repository, layout, async (proxy) => {
      const opened = await this.#copies.open(proxy, layout)
      if (opened.ok && opened.value.kind === 'arriving') this.#report.missed(proxy.name)
      return opened
    })
  }

  /**
   * Refreshes an old copy of a file that can change, such as `archetype-catalog.xml`, at the
   * upstream that it came from. True when its record has to be read again. The copy stays if that
   * fails, or if the upstream has deleted the file.
   */
  async refresh(repository: Repository, layout: OtherPath, found: FoundFile): Promise<boolean> {
    if (isImmutable(layout)) return false
    const source = proxiesOf(repository).find(
      (proxy) => placeOf(proxy, layout).partitionKey === found.place.partitionKey,
    )
    if (source === undefined || this.#copies.isCurrent(source, layout, found.stored)) return false
    const verdict = await this.#parts.ownership.judge([source], layout)
    if (!verdict.ok || verdict.value.asked.length === 0) return false
    await this.#copies.fetch(source, layout)
    return true
  }

  /**
   * Fetches a POM for the date that `min_age` needs, and returns the proxy that has the copy. A
   * substitute's copy is used instead, since a new copy would replace the bytes that builds got.
   */
  async fetchForAge(proxy: ProxyRepository, pom: ArtifactPath): Promise<ProxyRepository> {
    const { store, repositories } = this.#parts
    if (store.known(placeOf(proxy, pom)) !== undefined) return proxy
    for (const each of repositories.proxies()) {
      const copy = await store.file(placeOf(each, pom))
      if (copy.ok && copy.value?.record.origin?.standsInFor?.includes(proxy.name)) return each
    }
    await this.#copies.fetch(proxy, pom)
    return proxy
  }

  /** When this resolves nothing more is fetched or stored. */
  close(): Promise<void> {
    return this.#copies.close()
  }

  /** Call it for each file that a client gets; it is cheap. */
  served(found: FoundFile): void {
    this.#report.served(found)
  }

  /** All proxy repositories, ascending by name. */
  async status(): Promise<Result<readonly UpstreamStatus[], Refusal>> {
    const { repositories } = this.#parts
    const proxies = repositories.proxies()
    const found: UpstreamStatus[] = []
    for (const proxy of proxies.toSorted((a, b) => (a.name < b.name ? -1 : 1))) {
      const status = await this.#report.status(proxy)
      if (!status.ok) return status
      found.push(status.value)
    }
    return ok(found)
  }

  /** Whether this node is fetching or recording the file. */
  isUnderWay(repository: Repository, layout: ArtifactPath | OtherPath): boolean {
    return proxiesOf(repository).some((proxy) => this.#copies.isUnderWay(proxy, layout))
  }

  /** The checksums of a file that was fetched and could not be stored. */
  sumsOf(repository: Repository, layout: ArtifactPath | OtherPath): Sums | undefined {
    const sums = proxiesOf(repository).map((proxy) => this.#copies.passedOn(proxy, layout))
    return sums.find((known) => known !== undefined)
  }

  /**
   * The next requests ask for files of the artifact in this directory that were missing a moment
   * ago.
   */
  forget(artifactDirectory: string): void {
    this.#copies.forget(artifactDirectory)
  }

  /** Resets the circuit breaker and the negative cache of a proxy on this node. */
  reset(name: string): void {
    const proxy = this.#parts.repositories.proxies().find((each) => each.name === name)
    if (proxy !== undefined) this.#copies.reset(proxy)
  }

  /** What the upstreams list of an artifact or a group; nothing for our own artifacts. */
  async metadata(
    repository: Repository,
    layout: MetadataPath,
  ): Promise<Result<readonly Metadata[], Refusal>> {
    return this.#lists.ofUpstreams(proxiesOf(repository), layout)
  }

  /** As `metadata`, but of the versions that have copies here. It asks no upstream. */
  async metadataOfCopies(
    repository: Repository,
    layout: MetadataPath,
  ): Promise<Result<readonly Metadata[], Refusal>> {
    return this.#lists.ofCopies(proxiesOf(repository), layout)
  }

  /** The builds of a `-SNAPSHOT` version that the upstreams list. */
  async builds(
    repository: Repository,
    layout: MetadataPath,
    version: SnapshotDirectory,
  ): Promise<Result<UpstreamBuilds, Refusal>> {
    const found = await this.metadata(repository, layout)
    if (!found.ok) return found
    const facts = found.value.map((metadata) => {
      const builds = this.#builds.get(metadata) ?? buildsIn(metadata, version)
      this.#builds.set(metadata, builds)
      return builds
    })
    const opaque = found.value.find(({ snapshot }, at) => snapshot && facts[at]?.files.length === 0)
    return ok({ facts, opaque })
  }

  /** Searches the upstreams that may supply the file, and explains why the others may not. */
  async #search<Found extends ArrivingFile>(
    repository: Repository,
    layout: ArtifactPath | OtherPath,
    fetch: (proxy: ProxyRepository) => Promise<Searched<Found>>,
  ): Promise<Searched<Found>> {
    const all = proxiesOf(repository)
    const isFile = all.length === 0 ? ok(true) : await this.#mayBeFile(repository, layout)
    if (!isFile.ok || !isFile.value) return fetchOutcomeOf(isFile)
    const verdict = await this.#parts.ownership.judge(all, layout)
    if (!verdict.ok) return verdict
    const parts = { facts: this.#parts.facts, copies: this.#copies, offline: this.#offline }
    const request = { repository, layout, upstreams: verdict.value.asked, fetch }
    const found = await new UpstreamSearch(parts, request).run()
    if (!found.ok || found.value.kind !== 'absent') return found
    return this.#missing(repository, layout, verdict.value)
  }

  /** Explains why no member has the file. */
  async #missing(
    repository: Repository,
    layout: ArtifactPath | OtherPath,
    { asked, spared }: Verdict,
  ): Promise<Searched<never>> {
    const isUnasked = asked.length === 0
    const ifUnknown = isUnasked
      ? await this.#offline.refusalOf(proxiesOf(repository), layout)
      : undefined
    if (isUnasked && layout.kind === 'artifact') {
      const awaited = await this.#awaited.check(repository, layout, ifUnknown)
      if (awaited) return err(awaited)
    }
    const isClaimed = spared.some(({ claim }) => claim !== undefined)
    const deleted = await explainDeletion(this.#parts.store, repository, { layout, isClaimed })
    if (deleted !== undefined) return err(deleted)
    const advised = await withClaimAdvice(this.#parts, layout, spared)
    // A proxy's own settings are worth mentioning only if no upstream was queried.
    const reason = advised.find(({ remedy }) => remedy) ?? (isUnasked ? advised[0] : undefined)
    if (reason) return err({ ...sparedRefusal(repository, layout, reason, advised), ifUnknown })
    const hasUpstreams = this.#parts.repositories.proxies().length > 0
    return hasUpstreams ? ABSENT : withoutUpstreams(repository, layout)
  }

  /** Upstreams take requests for directories, pages and their index for a sign of scraping. */
  async #mayBeFile(
    repository: Repository,
    layout: ArtifactPath | OtherPath,
  ): Promise<Result<boolean, Refusal>> {
    if (layout.kind === 'artifact' || layout.version !== undefined) return ok(true)
    const { path } = layout
    if (path.startsWith('.') || isPage(mediaTypeOf(path))) return ok(false)
    const isKnownDirectory = await isDirectory(this.#parts, repository, path)
    return isKnownDirectory.ok ? ok(!isKnownDirectory.value) : isKnownDirectory
  }
}

/** Every build with Maven wants these, and only Central can have them. */
const MAVEN_HOME = 'org/apache/maven/'

function withoutUpstreams(
  { name }: Repository,
  { path }: ArtifactPath | OtherPath,
): Result<FetchOutcome, Refusal> {
  if (!path.startsWith(MAVEN_HOME)) return ABSENT
  const detail = `'${name}' has no ${path}, and no upstream is configured. To add Maven Central: aether repo add central.`
  return err(refusal('not-found', detail))
}

/** A request to the proxy repository itself must learn that the file may exist upstream. */
function sparedRefusal(
  repository: Repository,
  { path }: ArtifactPath | OtherPath,
  { proxy, reason, remedy = '' }: Spared,
  all: readonly Spared[],
): Refusal {
  const others = all.filter((it) => it.reason === reason && it.proxy !== proxy)
  const nor = others.map((it) => ` (nor is '${it.proxy.name}')`).join('')
  const choose =
    others.some((it) => it.remedy !== remedy) && remedy !== ''
      ? ' Find out which upstream publishes this library. Allow downloads only from the proxy for that upstream.'
      : ''
  const why = `'${proxy.name}' is not queried${nor} because ${reason}.${choose} ${remedy}`.trim()
  const refused =
    repository.type === 'proxy'
      ? refusal('withheld', why)
      : refusal('not-found', `'${repository.name}' has no ${path}. ${why}`)
  return { ...refused, namesOtherRepository: remedy !== '' }
}
