import { boundedMap } from '../../base/bounded-map.ts'
import type { Clock } from '../../base/clock.ts'
import { err, ok, type Result } from '../../base/result.ts'
import type { ArtifactPath, MetadataPath, OtherPath } from '../model/layout.ts'
import { isImmutable } from '../model/media-type.ts'
import { encodePath } from '../model/path.ts'
import { type Refusal, refusal } from '../model/refusal.ts'
import { type RedirectTarget, redirectTarget } from '../repositories/redirect-target.ts'
import type { ProxyRepository } from '../repositories/repository.ts'
import { budgeted } from '../store/heap-budget.ts'
import { partitionKeyOf, type RecordKey } from '../store/partition-key.ts'
import type { Sums } from '../store/record.ts'
import type { StoredFile } from '../store/store.ts'
import type { Admission } from '../write/admission.ts'
import type { ArrivingFile } from './arriving-file.ts'
import { isSkippable } from './classification.ts'
import type { Decompress } from './content-encoding.ts'
import { DownloadReceiver } from './download-receiver.ts'
import { FetchLeases } from './fetch-lease.ts'
import { ABSENT, COPIED, type FetchOutcome } from './fetch-outcome.ts'
import { GuessTraffic } from './guess-traffic.ts'
import { createGuessMemory } from './guessed-responses.ts'
import { InterruptibleBody } from './interruptible-body.ts'
import { copyAgeMsMax, inMavenAndIvyLayout } from './mutable-copies.ts'
import { type LastResponse, NegativeCache } from './negative-cache.ts'
import type { ProxyStorage } from './proxy-storage.ts'
import { SharedFetch } from './shared-fetch.ts'
import { type FetchResult, Upstream, type UpstreamParts } from './upstream.ts'
import { fetchKeyOf, fileKeyOf, settingsKeyOf, upstreamKeyOf } from './upstream-keys.ts'
import { viaHeader } from './via.ts'

export type UpstreamCopiesParts = Omit<
  UpstreamParts,
  'clock' | 'healthOf' | 'guessTrafficOf' | 'guessMemory'
> & {
  readonly storage: ProxyStorage
  readonly admission: Admission
  readonly decompress: Decompress
  readonly uploadBytesMax: number
  /** The id that identifies this server to other servers. See `via.ts`. */
  readonly serverId: string
}

/** A path that can be fetched from an upstream. Checksums are computed, not fetched. */
export type UpstreamPath = ArtifactPath | MetadataPath | OtherPath

/** Maximum time that a request waits for a refresh if an older copy exists. */
export const REFRESH_MS_MAX = 5_000

/** Maximum number of unstored files whose checksums are kept: enough for a large build. */
const PASS_THROUGH_SUMS_MAX = 10_000

/**
 * Fetches upstream files and caches them in their proxy repository. Immutable files are fetched
 * once. Other files, such as metadata, are refreshed when they are old, and the old copy is served
 * while the refresh fails.
 */
export class UpstreamCopies {
  readonly #parts: UpstreamCopiesParts
  readonly #clock: Clock
  /** The upstreams, keyed by the serialized settings of their proxy repositories. */
  readonly #upstreams = new Map<string, Upstream>()
  /** The guesses to each upstream server, keyed by its origin. */
  readonly #guessTraffic = new Map<string, GuessTraffic>()
  readonly #receiver: DownloadReceiver
  readonly #leases: FetchLeases
  readonly #bodies = new Set<InterruptibleBody>()
  #isClosed = false
  readonly #negativeCache = new NegativeCache()
  readonly #guessMemory = createGuessMemory()
  /** Fetches in progress, shared by all requests for the same file. */
  readonly #inFlight = new Map<string, SharedFetch>()
  /** Checksums of files that reached clients while the disk was full. */
  readonly #passThroughSums = boundedMap<string, Sums>(budgeted('checksums', PASS_THROUGH_SUMS_MAX))

  constructor(parts: UpstreamCopiesParts) {
    this.#parts = parts
    this.#clock = { nowMs: () => parts.store.nowMs() }
    this.#receiver = new DownloadReceiver(parts)
    this.#leases = new FetchLeases(parts)
  }

  /** Fetches a file unless a current copy exists. */
  async fetch(proxy: ProxyRepository, path: UpstreamPath): Promise<Result<FetchOutcome, Refusal>> {
    const refreshed = await this.#refreshMutable(proxy, path)
    return refreshed ?? this.#sharedFetch(proxy, path).outcome
  }

  /**
   * Fetches a file like `fetch`, but returns a file that is large or cannot be stored as soon as it
   * begins to arrive.
   */
  async open(
    proxy: ProxyRepository,
    path: UpstreamPath,
  ): Promise<Result<FetchOutcome | ArrivingFile, Refusal>> {
    const refreshed = await this.#refreshMutable(proxy, path)
    if (refreshed !== undefined) return refreshed
    for (;;) {
      const fetch = this.#sharedFetch(proxy, path)
      const file = await fetch.whenReadable()
      if (file.kind === 'ended') return fetch.outcome
      if (file.body.isReadableFromStart) return ok(file)
      // The start of a file that is not being stored has left memory, so it is fetched again.
      await fetch.outcome
    }
  }

  /** Guesses a file, unless it is being fetched or known to be missing. See `GuessedResponses`. */
  guess(
    proxy: ProxyRepository,
    file: ArtifactPath,
    isAllowed: () => Promise<boolean>,
  ): Promise<Uint8Array | undefined> {
    // A fetch may end, or begin, while `isAllowed` looks for the record.
    const needsRequest = () => this.#needsRequest(proxy, file)
    const isWanted = async () => needsRequest() && (await isAllowed()) && needsRequest()
    const headers = viaHeader(proxy, this.#parts.serverId)
    return this.upstreamOf(proxy).guesses.guess(encodePath(file.path), headers, isWanted)
  }

  /** Waits for a fetch in progress, and returns its file if that can be read while it arrives. */
  async arriving(proxy: ProxyRepository, path: UpstreamPath): Promise<ArrivingFile | undefined> {
    const file = await this.#inFlight.get(fetchKeyOf(proxy, path))?.whenReadable()
    return file?.kind === 'arriving' ? file : undefined
  }

  /**
   * Aborts the downloads in progress, and any that begin later. No file is stored after the promise
   * resolves.
   */
  async close(): Promise<void> {
    this.#isClosed = true
    for (const body of this.#bodies) body.interrupt(STOPPING)
    while (this.#bodies.size > 0) {
      await Promise.all(Array.from(this.#inFlight.values(), ({ outcome }) => outcome))
    }
  }

  /** Reports whether this node is fetching or recording the file. */
  isInFlight(proxy: ProxyRepository, path: UpstreamPath): boolean {
    return this.#inFlight.size > 0 && this.#inFlight.has(fetchKeyOf(proxy, path))
  }

  /** Reports whether a request for the file would wait for an upstream that keeps failing. */
  isPaused(proxy: ProxyRepository, path: UpstreamPath): boolean {
    if (proxy.offline) return false
    const { health } = this.upstreamOf(proxy)
    return health.isPausedByFailure(this.#clock.nowMs()) && this.#needsRequest(proxy, path)
  }

  /** Reports whether a request for the file would send credentials that were just rejected. */
  async isLoginRejected(proxy: ProxyRepository, path: UpstreamPath): Promise<boolean> {
    if (proxy.offline) return false
    const { rejectedLogin } = this.upstreamOf(proxy)
    return (await rejectedLogin.isCurrent()) && this.#needsRequest(proxy, path)
  }

  #needsRequest(proxy: ProxyRepository, path: UpstreamPath): boolean {
    const nowMs = this.#clock.nowMs()
    const isKnownMiss = this.#negativeCache.consecutiveMisses(fileKeyOf(proxy, path), nowMs) > 0
    return !isKnownMiss && !this.isInFlight(proxy, path)
  }

  /** Reports whether a group would skip the upstream, based on its latest response to this node. */
  isDown(proxy: ProxyRepository): boolean {
    return isSkippable(proxy) && this.upstreamOf(proxy).isDown
  }

  lastResponse(proxy: ProxyRepository, path: UpstreamPath): LastResponse | undefined {
    return this.#negativeCache.lastResponse(fileKeyOf(proxy, path))
  }

  /** Returns the file if this node has verified it and is still writing its record. */
  verified(proxy: ProxyRepository, path: UpstreamPath): ArrivingFile | undefined {
    return this.#inFlight.get(fetchKeyOf(proxy, path))?.verifiedFile
  }

  /** Returns the checksums of a file that was fetched but could not be stored. */
  passThroughSums(proxy: ProxyRepository, path: UpstreamPath): Sums | undefined {
    return this.#passThroughSums.get(fileKeyOf(proxy, path))
  }

  /**
   * Returns the redirect target if the file counts as missing because that proxy's rules stopped
   * the redirect.
   */
  excludedBy(proxy: ProxyRepository, path: UpstreamPath): RedirectTarget | undefined {
    const url = this.#negativeCache.excludedUrl(fileKeyOf(proxy, path))
    const target = redirectTarget(this.#parts.repositories, proxy, url)
    return target?.exclusion === undefined ? undefined : target
  }

  /** Resets the circuit breaker and the negative cache on this node. */
  reset(proxy: ProxyRepository): void {
    this.upstreamOf(proxy).reset()
    this.#negativeCache.forgetPrefix(`${proxy.name} `)
  }

  /**
   * Removes the files of these versions from the negative cache, because the upstream's metadata
   * shows that the versions exist.
   */
  forgetMissingVersions(
    proxy: ProxyRepository,
    artifactDirectory: string,
    versions: readonly string[],
  ): void {
    this.#negativeCache.forgetDirectories(
      new Set(versions.map((version) => `${upstreamKeyOf(proxy)}/${artifactDirectory}/${version}`)),
    )
  }

  /** Removes all files of an artifact from the negative cache. */
  forget(artifactDirectory: string): void {
    for (const directory of inMavenAndIvyLayout(artifactDirectory)) {
      this.#negativeCache.forgetArtifact(directory)
    }
  }

  /**
   * Refreshes the existing copy of a mutable file if it is old, and waits at most `REFRESH_MS_MAX`
   * for that. Returns undefined if the file is immutable or has no copy.
   */
  async #refreshMutable(
    proxy: ProxyRepository,
    path: UpstreamPath,
  ): Promise<Result<FetchOutcome, Refusal> | undefined> {
    if (isImmutable(path)) return undefined
    const found = await this.#parts.store.file(placeOf(proxy, path))
    if (!found.ok) return found
    if (found.value === undefined) return undefined
    // Another node may have stored the copy.
    this.#passThroughSums.delete(fileKeyOf(proxy, path))
    if (this.isCurrent(proxy, path, found.value)) return COPIED
    const timeout = this.#parts.sleep(REFRESH_MS_MAX).then(() => COPIED)
    return Promise.race([this.#sharedFetch(proxy, path).outcome, timeout])
  }

  /** Starts or joins the shared fetch of a file. The fetch continues if its clients disconnect. */
  #sharedFetch(proxy: ProxyRepository, path: UpstreamPath): SharedFetch {
    const key = fetchKeyOf(proxy, path)
    const inFlight = this.#inFlight.get(key)
    if (inFlight !== undefined) return inFlight
    const started = new SharedFetch((fetch) =>
      this.#update(proxy, path, fetch).finally(() => this.#inFlight.delete(key)),
    )
    this.#inFlight.set(key, started)
    return started
  }

  /**
   * Downloads the file, unless its copy is current or the negative cache has it. `hasWaited` is
   * true if another node has just released its lease on the file.
   */
  async #update(
    proxy: ProxyRepository,
    path: UpstreamPath,
    fetch: SharedFetch,
    { hasWaited = false } = {},
  ): Promise<Result<FetchOutcome, Refusal>> {
    // Another request may have fetched the file since the caller looked it up.
    const found = await this.#parts.store.file(placeOf(proxy, path))
    if (!found.ok) return found
    const copy = found.value
    if (copy !== undefined && this.isCurrent(proxy, path, copy)) return COPIED
    const key = fileKeyOf(proxy, path)
    const copyFromUpstream = copy && isFromUpstreamOf(proxy, copy) ? copy : undefined
    // If the copy came from this upstream, the file counts as gone only after a second miss.
    const missesUntilGone = copyFromUpstream === undefined ? 1 : 2
    const outcomeAfter = (misses: number) => (misses >= missesUntilGone ? ABSENT : COPIED)
    const isRuleLifted = this.#negativeCache.excludedUrl(key) && !this.excludedBy(proxy, path)
    if (isRuleLifted) this.#negativeCache.forget(key)
    const missCount = this.#negativeCache.consecutiveMisses(key, this.#clock.nowMs())
    if (missCount > 0) return outcomeAfter(missCount)
    const download = () => this.#download(proxy, path, copy, fetch)
    const usesLease = copy === undefined && proxy.via === undefined && !hasWaited
    const fetched = usesLease
      ? await this.#leases.share(placeOf(proxy, path), download)
      : await download()
    if (fetched === 'may-be-here') return this.#update(proxy, path, fetch, { hasWaited: true })
    if (!fetched.ok) {
      if (!fetched.error.isUpstreamDown) this.#negativeCache.addWithheld(key)
      if (copy === undefined) return fetched
      this.upstreamOf(proxy).history.count('outdated')
      return COPIED
    }
    const { outcome, redirect } = fetched.value
    if (outcome === 'looped') {
      if (copy !== undefined) return COPIED
      return proxy.via === undefined ? ABSENT : err(LOOPED)
    }
    if (outcome === 'absent') {
      const excludedUrl = redirect?.exclusion === undefined ? undefined : redirect.url
      const newMissCount = this.#negativeCache.add(key, path, this.#clock.nowMs(), excludedUrl)
      return outcomeAfter(newMissCount)
    }
    this.#negativeCache.forget(key)
    this.#passThroughSums.delete(key)
    return outcome === 'unchanged' ? this.#markChecked(placeOf(proxy, path), redirect?.url) : COPIED
  }

  async #markChecked(
    place: RecordKey,
    redirectedTo: string | undefined,
  ): Promise<Result<FetchOutcome, Refusal>> {
    const checkedMs = this.#clock.nowMs()
    const updated = await this.#parts.store.changeFile(place, (record) =>
      record.origin === undefined
        ? undefined
        : { ...record, origin: { ...record.origin, checkedMs, redirectedTo } },
    )
    return updated.ok ? COPIED : updated
  }

  /** Reports whether the copy can be served without a request to its upstream. */
  isCurrent(proxy: ProxyRepository, path: UpstreamPath, copy: StoredFile): boolean {
    if (isImmutable(path) || proxy.offline) return true
    if (!isFromUpstreamOf(proxy, copy)) return false
    const ageMs = this.#clock.nowMs() - (copy.record.origin?.checkedMs ?? 0)
    return ageMs >= 0 && ageMs < copyAgeMsMax(proxy, path)
  }

  /** Requests and stores the file. The request is conditional if a copy exists. */
  async #download(
    proxy: ProxyRepository,
    layout: UpstreamPath,
    existing: StoredFile | undefined,
    { offer, fail }: SharedFetch,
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
    const incoming = {
      proxy,
      upstream,
      request,
      layout,
      place: placeOf(proxy, layout),
      existing,
      onReadable: offer,
      onFailure: fail,
      onPassThrough: (sums: Sums) => {
        // If a copy exists, clients receive that copy.
        if (existing === undefined) this.#passThroughSums.set(fileKeyOf(proxy, layout), sums)
      },
    }
    return upstream.fetch(request, async ({ response, redirect }, earlySha1) => {
      const body = new InterruptibleBody(response.body)
      if (this.#isClosed) body.interrupt(STOPPING)
      this.#bodies.add(body)
      try {
        const file = { ...incoming, earlySha1, redirectedTo: redirect?.url }
        const received = await this.#receiver.receive(file, { ...response, body })
        const isInterrupted = !received.ok && received.error.by === 'upstream'
        if (isInterrupted) this.#negativeCache.addWithheld(fileKeyOf(proxy, layout))
        return received
      } finally {
        this.#bodies.delete(body)
      }
    })
  }

  /** Returns the state of a proxy's upstream on this node. Changed settings get a fresh state. */
  upstreamOf(proxy: ProxyRepository): Upstream {
    const key = settingsKeyOf(proxy)
    let upstream = this.#upstreams.get(key)
    if (upstream === undefined) {
      const healthOf = (each: ProxyRepository) => this.upstreamOf(each).health
      const guessTrafficOf = (each: ProxyRepository) => this.#guessTrafficOf(each)
      const shared = { ...this.#parts, clock: this.#clock, guessMemory: this.#guessMemory }
      upstream = new Upstream({ ...shared, healthOf, guessTrafficOf }, proxy)
      this.#upstreams.set(key, upstream)
    }
    return upstream
  }

  #guessTrafficOf({ url }: ProxyRepository): GuessTraffic {
    const { origin } = new URL(url)
    const traffic = this.#guessTraffic.get(origin) ?? new GuessTraffic()
    this.#guessTraffic.set(origin, traffic)
    return traffic
  }
}

const STOPPING = new Error('the node is stopping')

/**
 * The error for another server's request that has looped. It is not a 404, because that server may
 * have the file itself.
 */
const LOOPED = refusal('looped', 'Proxy loop: the request came from an upstream of this server.')

/** Returns the record key of an upstream file's copy. */
export function placeOf(
  { name }: ProxyRepository,
  { artifactDirectory, path }: UpstreamPath,
): RecordKey {
  return { partitionKey: partitionKeyOf(name, artifactDirectory), path }
}

/**
 * Reports whether the copy came from the proxy's current URL. If it did not, its age, date and ETag
 * say nothing about this upstream's file.
 */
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
