/** Lists upstream versions, except those that ownership or the proxies' settings rule out. */
import { parseDuration } from '../../base/quantity.ts'
import { err, ok, type Result } from '../../base/result.ts'
import type { FileFact } from '../model/file-fact.ts'
import { type MetadataPath, parseLayout } from '../model/layout.ts'
import { groupMetadata, type Metadata, withoutVersions } from '../model/metadata/metadata.ts'
import type { Refusal } from '../model/refusal.ts'
import { isSnapshot } from '../model/version.ts'
import type { DownloadPolicy } from '../policy/download-policy.ts'
import { redirectTarget } from '../repositories/redirect-target.ts'
import {
  type ProxyRepository,
  proxiesOf,
  type Repositories,
  type Repository,
  standingInFor,
} from '../repositories/repository.ts'
import type { FactSource } from '../store/facts.ts'
import { recordKeyOf } from '../store/partition-key.ts'
import type { ArtifactStore } from '../store/store.ts'
import type { Tree } from '../store/tree.ts'
import { isSkippable } from './classification.ts'
import { ListReads } from './list-reads.ts'
import { collectMetadata, SLOW_UPSTREAM } from './metadata-sources.ts'
import type { Ownership, Verdict } from './ownership.ts'
import { placeOf, REFRESH_MS_MAX, type UpstreamCopies } from './upstream-copies.ts'
import type { Listing, UpstreamMetadata } from './upstream-metadata.ts'

export type VersionListsParts = {
  readonly store: ArtifactStore
  readonly tree: Tree
  readonly facts: FactSource
  readonly repositories: Repositories
  readonly ownership: Ownership
  readonly policy: DownloadPolicy
  readonly sleep: (ms: number) => Promise<void>
}

type VersionKind = 'release' | 'snapshot'

/**
 * The upstreams to query for each kind of version. Releases and SNAPSHOTs may use different
 * upstreams.
 */
type Verdicts = Readonly<Record<VersionKind, Verdict>>

type Lists = Result<readonly Metadata[], Refusal>

/** Applies the rules for files to the upstreams' `maven-metadata.xml`. */
export class VersionLists {
  readonly #parts: VersionListsParts
  readonly #metadata: UpstreamMetadata
  readonly #copies: UpstreamCopies

  constructor(parts: VersionListsParts, metadata: UpstreamMetadata, copies: UpstreamCopies) {
    this.#parts = parts
    this.#metadata = metadata
    this.#copies = copies
  }

  async listUpstreams(repository: Repository, layout: MetadataPath): Promise<Lists> {
    const { store, tree, repositories } = this.#parts
    const parts = { store, tree, repositories, copies: this.#copies, metadata: this.#metadata }
    const reads = new ListReads(parts, { repository, layout })
    const proxies = proxiesOf(repository)
    const verdicts = await this.#judge(proxies, layout)
    if (!verdicts.ok) return verdicts
    const { release, snapshot } = verdicts.value
    if (release.queried.length + snapshot.queried.length === 0) {
      return this.#listPluginPrefixes(proxies, layout, reads)
    }
    const listings = await this.#collect(verdicts.value, layout, reads)
    if (!listings.ok) return listings
    const down = release.queried.filter(
      (proxy) => this.#copies.isDown(proxy) || reads.isIgnored(proxy),
    )
    const ordered = proxies.flatMap((proxy, index) => {
      const listing = listings.value.find((each) => each.proxy === proxy)
      const skipped = down.filter((each) => proxies.indexOf(each) < index)
      return listing ? { ...listing, proxy: standingInFor(proxy, skipped) } : []
    })
    return this.#filterServable(ordered, verdicts.value, layout)
  }

  /** Lists only the versions that have cached files, without any request to an upstream. */
  async listCached(proxies: readonly ProxyRepository[], layout: MetadataPath): Promise<Lists> {
    const verdicts = await this.#judge(proxies, layout)
    if (!verdicts.ok) return verdicts
    const { release, snapshot } = verdicts.value
    const listings: Listing[] = []
    const queried = proxies.filter((each) => isQueried(release, each) || isQueried(snapshot, each))
    for (const proxy of queried) {
      const cached = await this.#metadata.listCached(proxy, layout)
      if (!cached.ok) return cached
      if (cached.value) listings.push({ ...cached.value, proxy: { ...proxy, offline: true } })
    }
    return this.#filterServable(listings, verdicts.value, layout)
  }

  /**
   * Returns the plugin prefixes of a group's metadata. A claim on `com.acme` covers the artifact
   * `com.acme:plugins`, but not the plugin group `com.acme.plugins` at the same path.
   */
  async #listPluginPrefixes(
    proxies: readonly ProxyRepository[],
    layout: MetadataPath,
    reads: ListReads,
  ): Promise<Lists> {
    const verdict = await this.#parts.ownership.judgeAsGroup(proxies, layout)
    if (!verdict.ok) return verdict
    if (verdict.value === undefined) return ok([])
    const listings = await this.#collect(
      { release: verdict.value, snapshot: NO_UPSTREAMS },
      layout,
      reads,
    )
    if (!listings.ok) return listings
    return ok(listings.value.flatMap(({ metadata }) => groupMetadata(metadata.plugins) ?? []))
  }

  async #judge(
    proxies: readonly ProxyRepository[],
    layout: MetadataPath,
  ): Promise<Result<Verdicts, Refusal>> {
    const judge = (kind: VersionKind) => {
      const accepting = proxies.filter(({ versions }) => versions === 'any' || versions === kind)
      return this.#parts.ownership.judge(accepting, layout)
    }
    const release = layout.level.kind === 'version' ? ok(NO_UPSTREAMS) : await judge('release')
    if (!release.ok) return release
    const snapshot = await judge('snapshot')
    return snapshot.ok ? ok({ release: release.value, snapshot: snapshot.value }) : snapshot
  }

  /**
   * Reads the listings of all queried upstreams. Fails if the releases are unavailable, since a
   * range would then resolve to a SNAPSHOT. Unavailable SNAPSHOTs are left out if there are
   * releases.
   */
  async #collect(
    { release, snapshot }: Verdicts,
    layout: MetadataPath,
    reads: ListReads,
  ): Promise<Result<readonly Listing[], Refusal>> {
    const { sleep } = this.#parts
    const deadline = () => sleep(REFRESH_MS_MAX)
    const isOwner = (proxy: ProxyRepository) =>
      [release, snapshot].some(({ owners }) => owners?.includes(proxy))
    const sourcesFor = (kindVerdicts: Verdicts) => ({
      hasCopy: async (proxy: ProxyRepository) => {
        const copy = await this.#metadata.readCopy(proxy, layout)
        if (!copy.ok || copy.value === undefined) return false
        return this.#filterOffered(copy.value, [], kindVerdicts) !== undefined
      },
      isPaused: (proxy: ProxyRepository) =>
        isSkippable(proxy) && !isOwner(proxy) && this.#copies.isPaused(proxy, layout),
      deadline,
      read: async (proxy: ProxyRepository) => {
        const read = await reads.read(proxy)
        if (!read.ok && isOwner(proxy)) return err(withoutSkipping(read.error))
        if (!read.ok || read.value === undefined) return read
        // A list without this kind of version must not hide the failure of another upstream.
        const offered = this.#filterOffered(read.value, [], kindVerdicts)
        return offered === undefined ? ok(undefined) : read
      },
    })
    const releases = await collectMetadata(
      release.queried,
      sourcesFor({ release, snapshot: NO_UPSTREAMS }),
    )
    if (!releases.ok || snapshot.queried.length === 0) return releases
    const sources = sourcesFor({ release: NO_UPSTREAMS, snapshot })
    const collecting = collectMetadata(snapshot.queried, sources)
    if (releases.value.length === 0) return collecting
    // If a cached list exists, `collectMetadata` enforces the deadline and falls back to that list.
    const hasCopies = await Promise.all(snapshot.queried.map(sources.hasCopy))
    const timeout = hasCopies.includes(true) ? [] : [deadline().then(() => err(SLOW_UPSTREAM))]
    const snapshots = await Promise.race([collecting, ...timeout])
    if (!snapshots.ok) return releases
    const distinct = new Set([...releases.value, ...snapshots.value])
    return ok([...distinct])
  }

  /** Reduces each listing to the versions that its proxy offers and no `min_age` withholds. */
  async #filterServable(
    listings: readonly Listing[],
    verdicts: Verdicts,
    layout: MetadataPath,
  ): Promise<Lists> {
    const { policy, facts } = this.#parts
    const lists: Metadata[] = []
    const tooNew = new Set<string>()
    const storedEarlier = new Set<string>()
    for (const listing of listings) {
      const offered = this.#filterOffered(listing, listings, verdicts)
      if (offered === undefined) continue
      const { proxy } = listing
      const artifactFacts = await facts.of(proxy.name, layout.artifactDirectory)
      if (!artifactFacts.ok) return artifactFacts
      const { files } = artifactFacts.value
      const redirectedTo =
        listing.redirectedTo ?? (await this.#readRedirectUrl(proxy, layout, files))
      const listed = await policy.listedByUpstream(proxy, layout, offered, redirectedTo)
      const withheld = await this.#withheldBySkippedMembers(proxy, verdicts.release, files)
      const oldEnough =
        withheld.size === 0 ? listed : withoutVersions(listed, (version) => withheld.has(version))
      lists.push(oldEnough)
      if (listings.length === 1) break
      // A version that this member withholds is removed from all lists, even if another member
      // would serve it. The exception is a version that an earlier member has already stored.
      const served = new Set([...oldEnough.versions, ...storedEarlier])
      for (const version of offered.versions) {
        if (!served.has(version)) tooNew.add(version)
      }
      for (const { baseVersion } of files) storedEarlier.add(baseVersion)
    }
    return ok(lists.map((list) => withoutVersions(list, (version) => tooNew.has(version))))
  }

  /**
   * Filters a listing to the kinds of version that are fetched through its proxy. If the upstream
   * redirects to another proxy's URL, a kind is dropped if that proxy excludes it, or already
   * offers it in `listings`. Returns undefined if nothing is left.
   */
  #filterOffered(
    listing: Listing,
    listings: readonly Listing[],
    verdicts: Verdicts,
  ): Metadata | undefined {
    const { proxy, metadata, redirectedTo } = listing
    const offers = (kind: VersionKind) => {
      if (!isQueried(verdicts[kind], proxy)) return false
      const url = metadata.versions.length > 0 ? samplePomUrl(redirectedTo, kind) : redirectedTo
      const target = redirectTarget(this.#parts.repositories, proxy, url)
      if (target === undefined) return true
      const targetListing = listings.find((each) => each.proxy.name === target.proxy.name)
      const isDuplicate =
        targetListing !== undefined && isQueried(verdicts[kind], targetListing.proxy)
      return target.exclusion === undefined && !isDuplicate
    }
    const offersReleases = offers('release')
    const offersSnapshots = offers('snapshot')
    if (!offersReleases && !offersSnapshots) return undefined
    const isOffered = (version: string) => (isSnapshot(version) ? offersSnapshots : offersReleases)
    const offered = withoutVersions(metadata, (version) => !isOffered(version))
    if (offered === metadata) return metadata
    const isEmpty = offered.versions.length === 0 && offered.plugins.length === 0
    return isEmpty ? undefined : offered
  }

  /**
   * Returns the versions that this proxy supplied while an earlier member was skipped, and that the
   * skipped member's `min_age` still withholds. A file whose record cannot be read withholds
   * nothing here, but is still checked when it is downloaded.
   */
  async #withheldBySkippedMembers(
    proxy: ProxyRepository,
    { queried }: Verdict,
    files: readonly FileFact[],
  ): Promise<ReadonlySet<string>> {
    const { store, policy } = this.#parts
    const versions = new Set<string>()
    const index = queried.findIndex(({ name }) => name === proxy.name)
    const earlierMembers = index < 0 ? [] : queried.slice(0, index)
    const minAgesMs = earlierMembers.map(({ minAge }) => parseDuration(minAge ?? '') ?? 0)
    const longestMinAgeMs = Math.max(0, ...minAgesMs)
    if (longestMinAgeMs === 0) return versions
    for (const { path, baseVersion, timeMs } of files) {
      if (store.wallMs() - timeMs >= longestMinAgeMs || versions.has(baseVersion)) continue
      const layout = parseLayout(path)
      const copy = await store.file(recordKeyOf(proxy.name, layout))
      if (!copy.ok || copy.value?.record.origin?.standsInFor === undefined) continue
      const file = { repository: proxy.name, layout, record: copy.value.record }
      if (policy.decide(file).kind !== 'young') continue
      const denial = await policy.check(file)
      if (denial !== undefined) versions.add(baseVersion)
    }
    return versions
  }

  /** Returns the URL to which the newest file was redirected, if a `min_age` could depend on it. */
  async #readRedirectUrl(
    proxy: ProxyRepository,
    layout: MetadataPath,
    files: readonly { readonly path: string; readonly timeMs: number }[],
  ): Promise<string | undefined> {
    const { repositories, store } = this.#parts
    const hasOtherMinAge = repositories
      .proxies()
      .some(({ name, minAge }) => minAge && name !== proxy.name)
    if (!hasOtherMinAge || files.length === 0) return undefined
    const { path } = files.reduce((a, b) => (a.timeMs > b.timeMs ? a : b))
    const copy = await store.file({ ...placeOf(proxy, layout), path })
    return copy.ok ? copy.value?.record.origin?.redirectedTo : undefined
  }
}

const NO_UPSTREAMS: Verdict = { queried: [], excluded: [] }

function withoutSkipping({ maySkip: _, ...refusal }: Refusal): Refusal {
  return refusal
}

function isQueried({ queried }: Verdict, proxy: ProxyRepository): boolean {
  return queried.some(({ name }) => name === proxy.name)
}

/** Converts a version list's URL to a sample POM's URL, to which the rules for files apply. */
function samplePomUrl(listUrl: string | undefined, kind: VersionKind): string | undefined {
  const version = kind === 'release' ? '1' : '1-SNAPSHOT'
  return listUrl?.replace(/([^/]+)\/[^/]+$/, `$1/${version}/$1-${version}.pom`)
}
