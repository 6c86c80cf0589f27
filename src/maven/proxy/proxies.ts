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
import type { ArrivingFile } from './arriving-file.ts'
import { AwaitedVersions, type AwaitedVersionsParts } from './awaited-versions.ts'
import type { ExcludedUpstream } from './claim-advice.ts'
import { type ConnectionTest, statusErrorOf } from './connection-test.ts'
import { explainDeletion } from './deleted-release.ts'
import { ABSENT, type FetchOutcome } from './fetch-outcome.ts'
import { OfflineAnswers } from './offline-answers.ts'
import type { Verdict } from './ownership.ts'
import { buildsIn } from './upstream-builds.ts'
import { placeOf, UpstreamCopies, type UpstreamCopiesParts } from './upstream-copies.ts'
import { UpstreamMetadata } from './upstream-metadata.ts'
import { UpstreamReport } from './upstream-report.ts'
import { type SearchResult, UpstreamSearch } from './upstream-search.ts'
import { VersionLists, type VersionListsParts } from './version-lists.ts'

export type ProxiesParts = UpstreamCopiesParts & AwaitedVersionsParts & VersionListsParts

type UpstreamBuilds = {
  /** Each upstream's builds, described as if all their files were cached. */
  readonly facts: readonly ArtifactFacts[]
  /**
   * Metadata that cannot be merged, because its build is not a timestamp. JitPack uses a commit.
   */
  readonly opaque: Metadata | undefined
}

/**
 * Serves requests from proxy repositories: selects the upstreams to query, and combines their
 * responses. `UpstreamCopies` stores a file as a normal record on its first request, so all nodes
 * can serve it even when the upstream is down.
 */
export class Proxies {
  readonly #parts: ProxiesParts
  readonly #copies: UpstreamCopies
  readonly #report: UpstreamReport
  readonly #offline: OfflineAnswers
  readonly #awaited: AwaitedVersions
  readonly #lists: VersionLists
  readonly #builds = new WeakMap<Metadata, ArtifactFacts>()

  constructor(parts: ProxiesParts) {
    this.#parts = parts
    this.#copies = new UpstreamCopies(parts)
    this.#offline = new OfflineAnswers(parts)
    const metadata = new UpstreamMetadata({
      store: parts.store,
      facts: parts.facts,
      repositories: parts.repositories,
      copies: this.#copies,
      offline: this.#offline,
    })
    this.#lists = new VersionLists(parts, metadata, this.#copies)
    this.#awaited = new AwaitedVersions(parts)
    this.#report = new UpstreamReport(this.#copies, parts.storage)
  }

  /** The upstreams without the rules that select them, which the caller has to apply. */
  get copies(): UpstreamCopies {
    return this.#copies
  }

  /** Fetches a file from the upstreams. The caller has found it in no member. */
  async fetch(
    repository: Repository,
    layout: ArtifactPath | OtherPath,
  ): Promise<Result<FetchOutcome, Refusal>> {
    return this.#search<never>(repository, layout, (proxy) => this.#copies.fetch(proxy, layout))
  }

  /** Fetches like `fetch`, but returns a large file as soon as it begins to arrive. */
  async open(
    repository: Repository,
    layout: ArtifactPath | OtherPath,
  ): Promise<Result<FetchOutcome | ArrivingFile, Refusal>> {
    // A verified file whose record is still being written counts as stored, so the ownership check
    // is skipped.
    for (const proxy of proxiesOf(repository)) {
      const verified = this.#copies.verified(proxy, layout)
      if (verified === undefined) continue
      this.#report.recordMiss(proxy.name)
      return ok(verified)
    }
    return this.#search(repository, layout, async (proxy) => {
      const opened = await this.#copies.open(proxy, layout)
      if (opened.ok && opened.value.kind === 'arriving') this.#report.recordMiss(proxy.name)
      return opened
    })
  }

  /**
   * Refreshes a stale copy of a mutable file, such as `archetype-catalog.xml`, from its upstream.
   * Returns true if the caller must read the record again. The copy is kept if the refresh fails,
   * or if the upstream has deleted the file.
   */
  async refresh(repository: Repository, layout: OtherPath, found: FoundFile): Promise<boolean> {
    if (isImmutable(layout)) return false
    const source = proxiesOf(repository).find(
      (proxy) => placeOf(proxy, layout).partitionKey === found.place.partitionKey,
    )
    if (source === undefined || this.#copies.isCurrent(source, layout, found.stored)) return false
    const verdict = await this.#parts.ownership.judge([source], layout)
    if (!verdict.ok || verdict.value.queried.length === 0) return false
    await this.#copies.fetch(source, layout)
    return true
  }

  /**
   * Fetches a POM for the date that `min_age` needs, and returns the proxy in which to look for the
   * copy. If another proxy supplied the POM while this one was skipped, that copy is used, since a
   * new copy would replace the bytes that builds already received.
   */
  async fetchForAge(proxy: ProxyRepository, pom: ArtifactPath): Promise<ProxyRepository> {
    const { store, repositories } = this.#parts
    if ((await store.localFile(placeOf(proxy, pom))) !== undefined) return proxy
    for (const each of repositories.proxies()) {
      const copy = await store.file(placeOf(each, pom))
      if (copy.ok && copy.value?.record.origin?.standsInFor?.includes(proxy.name)) return each
    }
    await this.#copies.fetch(proxy, pom)
    return proxy
  }

  /** Aborts the downloads in progress. No file is stored after the promise resolves. */
  close(): Promise<void> {
    return this.#copies.close()
  }

  /** Records that a client was served a file. It is cheap enough to call for every file. */
  recordServed(found: FoundFile): void {
    this.#report.recordServed(found)
  }

  /** Returns the status of all proxy repositories, sorted by name. */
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

  /** Shows a failed connection test in the upstream's status, until a test or request succeeds. */
  recordTest(proxy: ProxyRepository, test: ConnectionTest): void {
    this.#copies.upstreamOf(proxy).history.recordTest(statusErrorOf(test))
  }

  /** Reports whether this node is fetching or recording the file. */
  isInFlight(repository: Repository, layout: ArtifactPath | OtherPath): boolean {
    return proxiesOf(repository).some((proxy) => this.#copies.isInFlight(proxy, layout))
  }

  /** Reports whether this node has paused its requests to the upstream after a rate limit. */
  isRateLimited(proxy: ProxyRepository): boolean {
    return this.#copies.upstreamOf(proxy).availability.kind === 'rate-limited'
  }

  /** Returns the checksums of a file that was fetched but could not be stored. */
  passThroughSums(repository: Repository, layout: ArtifactPath | OtherPath): Sums | undefined {
    const sums = proxiesOf(repository).map((proxy) => this.#copies.passThroughSums(proxy, layout))
    return sums.find((each) => each !== undefined)
  }

  /** Clears the negative cache for an artifact, so that its missing files are requested again. */
  forget(artifactDirectory: string): void {
    this.#copies.forget(artifactDirectory)
  }

  /** Resets the circuit breaker and the negative cache of a proxy on this node. */
  reset(name: string): void {
    const proxy = this.#parts.repositories.proxies().find((each) => each.name === name)
    if (proxy !== undefined) this.#copies.reset(proxy)
  }

  /** Returns the metadata of the upstreams that may supply the artifact or group. */
  async metadata(
    repository: Repository,
    layout: MetadataPath,
  ): Promise<Result<readonly Metadata[], Refusal>> {
    return this.#lists.listUpstreams(repository, layout)
  }

  /** Returns metadata with only the cached versions, without querying any upstream. */
  async metadataOfCopies(
    repository: Repository,
    layout: MetadataPath,
  ): Promise<Result<readonly Metadata[], Refusal>> {
    return this.#lists.listCached(proxiesOf(repository), layout)
  }

  /** Returns the builds of a `-SNAPSHOT` version that the upstreams list. */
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
    fetch: (proxy: ProxyRepository) => Promise<SearchResult<Found>>,
  ): Promise<SearchResult<Found>> {
    const proxies = proxiesOf(repository)
    const mayBeFile = proxies.length === 0 ? ok(true) : await this.#mayBeFile(repository, layout)
    if (!mayBeFile.ok) return mayBeFile
    if (!mayBeFile.value) return ABSENT
    const verdict = await this.#parts.ownership.judge(proxies, layout)
    if (!verdict.ok) return verdict
    const { store, tree, repositories, facts } = this.#parts
    const parts = { store, tree, repositories, facts, copies: this.#copies, offline: this.#offline }
    const { queried: upstreams, owners = [] } = verdict.value
    const request = { repository, layout, upstreams, owners, fetch }
    const found = await new UpstreamSearch(parts, request).run()
    if (!found.ok || found.value.kind !== 'absent') return found
    return this.#explainMiss(repository, layout, verdict.value)
  }

  /** Explains why no member has the file. */
  async #explainMiss(
    repository: Repository,
    layout: ArtifactPath | OtherPath,
    { queried, excluded }: Verdict,
  ): Promise<SearchResult<never>> {
    const isNoneQueried = queried.length === 0
    const ifUnknown = isNoneQueried
      ? await this.#offline.findRefusal(proxiesOf(repository), layout)
      : undefined
    if (isNoneQueried && layout.kind === 'artifact') {
      const awaited = await this.#awaited.check(repository, layout, ifUnknown)
      if (awaited) return err(awaited)
    }
    const isClaimed = excluded.some(({ claim }) => claim !== undefined)
    const deleted = await explainDeletion(this.#parts.store, repository, { layout, isClaimed })
    if (deleted !== undefined) return err(deleted)
    // A proxy's own settings are worth mentioning only if no upstream was queried.
    const fallback = isNoneQueried ? excluded[0] : undefined
    const reported = excluded.find(({ remedy }) => remedy) ?? fallback
    if (reported)
      return err({ ...exclusionRefusal(repository, layout, reported, excluded), ifUnknown })
    const hasUpstreams = this.#parts.repositories.proxies().length > 0
    return hasUpstreams ? ABSENT : missWithoutUpstreams(repository, layout)
  }

  /**
   * Reports whether the path may be an ordinary file, and not a directory, a web page or a dot path
   * such as `.index`. Upstreams treat requests for these as scraping.
   */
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

/** Path prefix of Maven's own artifacts, which every Maven build needs from Central. */
const MAVEN_PREFIX = 'org/apache/maven/'

function missWithoutUpstreams(
  { name }: Repository,
  { path }: ArtifactPath | OtherPath,
): Result<FetchOutcome, Refusal> {
  if (!path.startsWith(MAVEN_PREFIX)) return ABSENT
  const detail = `'${name}' has no ${path}, and no upstream is configured. To add Maven Central: aether repo add central.`
  return err(refusal('not-found', detail))
}

/**
 * Returns the error for a file whose upstream is excluded. A request to the proxy repository itself
 * gets `withheld` instead of a 404, because the file may exist upstream.
 */
function exclusionRefusal(
  repository: Repository,
  { path }: ArtifactPath | OtherPath,
  { proxy, reason, remedy = '' }: ExcludedUpstream,
  all: readonly ExcludedUpstream[],
): Refusal {
  const others = all.filter((other) => other.reason === reason && other.proxy !== proxy)
  const otherProxies = others.map((other) => ` (nor is '${other.proxy.name}')`).join('')
  const hasSeveralRemedies = remedy !== '' && others.some((other) => other.remedy !== remedy)
  const choiceAdvice = hasSeveralRemedies
    ? ' Find out which upstream publishes this library. Allow downloads only from the proxy for that upstream.'
    : ''
  const explanation =
    `'${proxy.name}' is not queried${otherProxies} because ${reason}.${choiceAdvice} ${remedy}`.trim()
  const error =
    repository.type === 'proxy'
      ? refusal('withheld', explanation)
      : refusal('not-found', `'${repository.name}' has no ${path}. ${explanation}`)
  return { ...error, namesOtherRepository: remedy !== '' }
}
