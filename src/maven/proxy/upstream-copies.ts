import { boundedMap } from '../../base/bounded-map.ts'
import type { Clock } from '../../base/clock.ts'
import { err, ok, type Result } from '../../base/result.ts'
import type { ArtifactPath, MetadataPath, OtherPath } from '../model/layout.ts'
import { isImmutable } from '../model/media-type.ts'
import { encodePath } from '../model/path.ts'
import { type Refusal, refusal } from '../model/refusal.ts'
import { type RedirectTarget, redirectTarget } from '../repositories/redirect-target.ts'
import type { ProxyRepository } from '../repositories/repository.ts'
import { partitionKeyOf, type RecordKey } from '../store/partition-key.ts'
import type { Sums } from '../store/record.ts'
import type { StoredFile } from '../store/store.ts'
import type { Admission } from '../write/admission.ts'
import { type ArrivingFile, Fetch, type FetchOutcome, fetchOutcomeOf } from './arriving-file.ts'
import { isSkippable } from './classification.ts'
import type { Decompress } from './content-encoding.ts'
import { DownloadReceiver } from './download-receiver.ts'
import { FetchLeases } from './fetch-lease.ts'
import { Interruptible } from './interruptible.ts'
import { NegativeCache } from './negative-cache.ts'
import type { ProxyStorage } from './proxy-storage.ts'
import { type FetchResult, Upstream, type UpstreamParts } from './upstream.ts'
import { viaHeader } from './via.ts'

export type UpstreamCopiesParts = Omit<UpstreamParts, 'clock' | 'healthOf'> & {
  readonly storage: ProxyStorage
  readonly admission: Admission
  readonly decompress: Decompress
  readonly uploadBytesMax: number
  /** Names this server to others; see `via.ts`. */
  readonly serverId: string
}

/** What can be fetched; checksums are computed. */
export type UpstreamPath = ArtifactPath | MetadataPath | OtherPath

/** When there is a copy, requests wait no longer than this for a newer one. */
export const REFRESH_MS_MAX = 5_000

/** The files of a large build. */
const PASSED_ON_MAX = 10_000

type SharedFetch = Fetch<Result<boolean, Refusal>>

/**
 * The copies of upstream files, each in the repository of its upstream. What never changes is
 * fetched once; metadata and others are refreshed when they are old, and served as they are while
 * that fails.
 */
export class UpstreamCopies {
  readonly #parts: UpstreamCopiesParts
  readonly #clock: Clock
  /** Keyed by the settings of their repositories. */
  readonly #upstreams = new Map<string, Upstream>()
  readonly #receiver: DownloadReceiver
  readonly #leases: FetchLeases
  readonly #bodies = new Set<Interruptible>()
  #isClosed = false
  readonly #negativeCache = new NegativeCache()
  /** Fetches in progress, shared by all requests for the same file. */
  readonly #underWay = new Map<string, SharedFetch>()
  /** Checksums of files that reached clients while the disk was full. */
  readonly #passedOn = boundedMap<string, Sums>(PASSED_ON_MAX)

  constructor(parts: UpstreamCopiesParts) {
    this.#parts = parts
    this.#clock = { nowMs: () => parts.store.nowMs() }
    this.#receiver = new DownloadReceiver(parts)
    this.#leases = new FetchLeases(parts)
  }

  /**
   * Resolves with true when there is a copy to read, and with false when the upstream has no such
   * file.
   */
  async fetch(proxy: ProxyRepository, path: UpstreamPath): Promise<Result<boolean, Refusal>> {
    const copy = await this.#changing(proxy, path)
    return copy ?? this.#once(proxy, path).ended
  }

  /**
   * The same, but the file can be read as soon as it begins to arrive, if it is large or cannot be
   * stored.
   */
  async open(
    proxy: ProxyRepository,
    path: UpstreamPath,
  ): Promise<Result<FetchOutcome | ArrivingFile, Refusal>> {
    const copy = await this.#changing(proxy, path)
    if (copy !== undefined) return fetchOutcomeOf(copy)
    for (;;) {
      const fetch = this.#once(proxy, path)
      const begun = await fetch.begun()
      if (begun.kind === 'ended') return fetchOutcomeOf(await fetch.ended)
      if (begun.body.isWhole) return ok(begun)
      await fetch.ended
    }
  }

  /** Gives up what is being fetched. When this resolves nothing more is stored. */
  async close(): Promise<void> {
    this.#isClosed = true
    for (const body of this.#bodies) body.interrupt(STOPPING)
    while (this.#bodies.size > 0) {
      await Promise.all(Array.from(this.#underWay.values(), ({ ended }) => ended))
    }
  }

  /** Whether this node is fetching or recording the file. */
  isUnderWay(proxy: ProxyRepository, path: UpstreamPath): boolean {
    return this.#underWay.size > 0 && this.#underWay.has(fetchKeyOf(proxy, path))
  }

  /** Whether a request for the file would wait for an upstream that a group may skip instead. */
  isPaused(proxy: ProxyRepository, path: UpstreamPath): boolean {
    const nowMs = this.#clock.nowMs()
    if (!isSkippable(proxy) || !this.upstreamOf(proxy).health.isPausedByFailure(nowMs)) return false
    const isKnownMiss = this.#negativeCache.countMiss(keyOf(proxy, path), nowMs) > 0
    return !isKnownMiss && !this.isUnderWay(proxy, path)
  }

  /** Whether a group would skip the upstream, judging by its latest response on this node. */
  isDown(proxy: ProxyRepository): boolean {
    return isSkippable(proxy) && this.upstreamOf(proxy).isDown
  }

  /** Returns the file if this node has verified it and is still writing its record. */
  verified(proxy: ProxyRepository, path: UpstreamPath): ArrivingFile | undefined {
    return this.#underWay.get(fetchKeyOf(proxy, path))?.verified
  }

  /** The checksums of a file that was fetched and could not be stored. */
  passedOn(proxy: ProxyRepository, path: UpstreamPath): Sums | undefined {
    return this.#passedOn.get(keyOf(proxy, path))
  }

  /** Returns the other proxy whose rules are the reason that the file counts as missing. */
  excludedBy(proxy: ProxyRepository, path: UpstreamPath): RedirectTarget | undefined {
    const url = this.#negativeCache.excludedUrl(keyOf(proxy, path))
    const target = redirectTarget(this.#parts.repositories, proxy, url)
    return target?.exclusion === undefined ? undefined : target
  }

  /** Resets the circuit breaker and the negative cache on this node. */
  reset(proxy: ProxyRepository): void {
    this.upstreamOf(proxy).reset()
    this.#negativeCache.forgetPrefix(`${proxy.name} `)
  }

  /**
   * These versions exist, so their files are requested again, although they were missing a moment
   * ago.
   */
  expect(proxy: ProxyRepository, artifactDirectory: string, versions: readonly string[]): void {
    this.#negativeCache.forgetBelow(
      new Set(versions.map((version) => `${serverOf(proxy)}/${artifactDirectory}/${version}`)),
    )
  }

  /** Requests the files of an artifact again that were missing. */
  forget(artifactDirectory: string): void {
    this.#negativeCache.forgetArtifact(artifactDirectory)
  }

  /**
   * An existing copy of a file that can change, refreshed if that is soon done. Undefined when
   * there is none.
   */
  async #changing(
    proxy: ProxyRepository,
    path: UpstreamPath,
  ): Promise<Result<boolean, Refusal> | undefined> {
    if (isImmutable(path)) return undefined
    const found = await this.#parts.store.file(placeOf(proxy, path))
    if (!found.ok) return found
    if (found.value === undefined) return undefined
    if (this.isCurrent(proxy, path, found.value)) return ok(true)
    const late = this.#parts.sleep(REFRESH_MS_MAX).then(() => ok(true))
    return Promise.race([this.#once(proxy, path).ended, late])
  }

  /** One fetch for all concurrent requests for a file. It continues when the clients disconnect. */
  #once(proxy: ProxyRepository, path: UpstreamPath): SharedFetch {
    const key = fetchKeyOf(proxy, path)
    const underWay = this.#underWay.get(key)
    if (underWay !== undefined) return underWay
    const started: SharedFetch = new Fetch((fetch) =>
      this.#update(proxy, path, fetch).finally(() => this.#underWay.delete(key)),
    )
    this.#underWay.set(key, started)
    return started
  }

  async #update(
    proxy: ProxyRepository,
    path: UpstreamPath,
    fetch: SharedFetch,
    hasWaited = false,
  ): Promise<Result<boolean, Refusal>> {
    // Another request may have fetched it since the caller's look-up.
    const found = await this.#parts.store.file(placeOf(proxy, path))
    if (!found.ok) return found
    const copy = found.value
    if (copy !== undefined && this.isCurrent(proxy, path, copy)) return ok(true)
    const key = keyOf(proxy, path)
    const own = copy && isFromUpstreamOf(proxy, copy) ? copy : undefined
    // When this upstream had the file before, one missing answer is not enough.
    const isGone = (misses: number) => misses >= (own === undefined ? 1 : 2)
    const isRuleLifted = this.#negativeCache.excludedUrl(key) && !this.excludedBy(proxy, path)
    if (isRuleLifted) this.#negativeCache.forget(key)
    const known = this.#negativeCache.countMiss(key, this.#clock.nowMs())
    if (known > 0) return ok(!isGone(known))
    const ask = () => this.#ask(proxy, path, copy, fetch)
    const isShared = copy === undefined && proxy.via === undefined && !hasWaited
    const fetched = await (isShared ? this.#leases.share(placeOf(proxy, path), ask) : ask())
    if (fetched === 'may-be-here') return this.#update(proxy, path, fetch, true)
    if (!fetched.ok) {
      if (copy === undefined) return fetched
      this.upstreamOf(proxy).history.count('outdated')
      return ok(true)
    }
    const { outcome, redirect } = fetched.value
    if (outcome === 'looped') {
      return proxy.via === undefined || copy !== undefined ? ok(copy !== undefined) : err(LOOPED)
    }
    if (outcome === 'absent') {
      const excludedUrl = redirect?.exclusion === undefined ? undefined : redirect.url
      return ok(!isGone(this.#negativeCache.add(key, this.#clock.nowMs(), excludedUrl)))
    }
    this.#negativeCache.forget(key)
    return outcome === 'unchanged' ? this.#confirm(placeOf(proxy, path), redirect?.url) : ok(true)
  }

  async #confirm(
    place: RecordKey,
    redirectedTo: string | undefined,
  ): Promise<Result<boolean, Refusal>> {
    const checkedMs = this.#clock.nowMs()
    const noted = await this.#parts.store.changeFile(place, (record) =>
      record.origin === undefined
        ? undefined
        : { ...record, origin: { ...record.origin, checkedMs, redirectedTo } },
    )
    return noted.ok ? ok(true) : noted
  }

  /** Whether the copy is served without asking its upstream. */
  isCurrent(proxy: ProxyRepository, path: UpstreamPath, copy: StoredFile): boolean {
    if (isImmutable(path) || proxy.offline) return true
    if (!isFromUpstreamOf(proxy, copy)) return false
    const ageMs = this.#clock.nowMs() - (copy.record.origin?.checkedMs ?? 0)
    return ageMs >= 0 && ageMs < proxy.metadataAgeMsMax
  }

  /** Asks the upstream, with conditions when there is a copy. */
  async #ask(
    proxy: ProxyRepository,
    layout: UpstreamPath,
    existing: StoredFile | undefined,
    { begin, fail }: SharedFetch,
  ): Promise<Result<FetchResult, Refusal>> {
    const upstream = this.upstreamOf(proxy)
    const headers = viaHeader(proxy, this.#parts.serverId)
    const request = {
      path: encodePath(layout.path),
      headers,
      conditions: conditionsOf(proxy, existing),
      isArtifact: layout.kind === 'artifact',
      hasCopy: existing !== undefined,
    }
    const arriving = {
      proxy,
      upstream,
      request,
      layout,
      place: placeOf(proxy, layout),
      existing,
      begin,
      fail,
      passedOn: (sums: Sums) => this.#passedOn.set(keyOf(proxy, layout), sums),
    }
    return upstream.fetch(request, async ({ response, redirect }, earlySha1) => {
      const body = new Interruptible(response.body)
      if (this.#isClosed) body.interrupt(STOPPING)
      this.#bodies.add(body)
      try {
        const file = { ...arriving, earlySha1, redirectedTo: redirect?.url }
        return await this.#receiver.take(file, { ...response, body })
      } finally {
        this.#bodies.delete(body)
      }
    })
  }

  /** Returns the state of a proxy's upstream on this node. New settings start a new state. */
  upstreamOf(proxy: ProxyRepository): Upstream {
    const key = settingsKeyOf(proxy)
    let known = this.#upstreams.get(key)
    if (known === undefined) {
      const healthOf = (each: ProxyRepository) => this.upstreamOf(each).health
      known = new Upstream({ ...this.#parts, clock: this.#clock, healthOf }, proxy)
      this.#upstreams.set(key, known)
    }
    return known
  }
}

const WITHOUT_DERIVED_FIELDS = {
  via: undefined,
  standsInFor: undefined,
  exclusiveGroups: undefined,
}

const settingsKeys = new WeakMap<ProxyRepository, string>()

function settingsKeyOf(proxy: ProxyRepository): string {
  const key = settingsKeys.get(proxy) ?? JSON.stringify({ ...proxy, ...WITHOUT_DERIVED_FIELDS })
  settingsKeys.set(proxy, key)
  return key
}

const STOPPING = new Error('the node is stopping')

/** For the server that asked: it may have the file itself. */
const LOOPED = refusal('looped', 'Proxy loop: the request came from an upstream of this server.')

/** Where the copy of an upstream file is. */
export function placeOf(
  { name }: ProxyRepository,
  { artifactDirectory, path }: UpstreamPath,
): RecordKey {
  return { partitionKey: partitionKeyOf(name, artifactDirectory), path }
}

/**
 * Includes the URL, since an upstream may get the same name later, and how it is logged in to:
 * GitLab answers 404 until it gets a token.
 */
function serverOf({ name, url, username, header, bearer }: ProxyRepository): string {
  return `${name} ${username ?? header ?? bearer} ${url}`
}

function keyOf(proxy: ProxyRepository, { path }: UpstreamPath): string {
  return `${serverOf(proxy)}/${path}`
}

/** A request that came through another server never waits for one that may wait for that server. */
function fetchKeyOf(proxy: ProxyRepository, path: UpstreamPath): string {
  return `${proxy.via ?? ''} ${keyOf(proxy, path)}`
}

/** The age, date and ETag of a copy from another URL say nothing about this upstream's file. */
function isFromUpstreamOf({ url }: ProxyRepository, { record }: StoredFile): boolean {
  return record.origin?.url === url
}

function conditionsOf(
  proxy: ProxyRepository,
  copy: StoredFile | undefined,
): Readonly<Record<string, string>> {
  if (copy === undefined || !isFromUpstreamOf(proxy, copy)) return {}
  const { etag, lastModified } = copy.record.origin ?? {}
  return {
    ...(etag === undefined ? {} : { 'if-none-match': etag }),
    ...(lastModified === undefined ? {} : { 'if-modified-since': lastModified }),
  }
}
