import { boundedMap } from '../../base/bounded-map.ts'
import { err, ok, type Result } from '../../base/result.ts'
import type { Log, RemoteAnswer } from '../../slice/index.ts'
import type { Refusal } from '../model/refusal.ts'
import type { ProxyRepository } from '../repositories/repository.ts'
import { type ChecksumFile, ChecksumFiles } from './checksum-files.ts'
import {
  allowsSkipping,
  classify,
  hasCredentials,
  isAmbiguous,
  LOOP_DETECTED,
  type ProbeOutcome,
  type ResponseHead,
} from './classification.ts'
import { KnownFiles, type KnownFilesParts } from './known-files.ts'
import { resumedBody } from './resumed-body.ts'
import { Retries } from './retries.ts'
import {
  type Found,
  type Redirect,
  type Rejected,
  showsOutage,
  UpstreamClient,
  type UpstreamClientParts,
} from './upstream-client.ts'
import { type Availability, UpstreamHealth } from './upstream-health.ts'
import { type Fetched, UpstreamHistory, type UpstreamHistoryParts } from './upstream-history.ts'
import { type Get, MissingStatus, probe } from './upstream-probe.ts'
import {
  type Failure,
  failureOf,
  failureWithoutResponse,
  notFoundRemedy,
  type UpstreamFault,
  unavailable,
  versionsRemedy,
  withheld,
} from './upstream-refusal.ts'

/** A file that keeps failing delays a build only once in this time. */
const FAILED_FILES = { rememberedMs: 10 * 60_000, max: 1_000 }

/** A working upstream responds to a probe sooner. A slower probe continues in the background. */
const DIAGNOSIS_MS_MAX = 1_500

export type UpstreamParts = KnownFilesParts &
  UpstreamClientParts &
  UpstreamHistoryParts & { readonly log: Log }

/** The outcome of a body: stored, or a fault. Those of the upstream and of the file are retried. */
export type Taken = Result<void, Fault>
export type Fault =
  | UpstreamFault
  /** The server works, but what it sends is not the file. `remedy` is a sentence. */
  | { readonly by: 'file'; readonly reason: string; readonly remedy?: string }
  | { readonly by: 'us'; readonly refusal: Refusal }

export type UpstreamRequest = {
  /** Percent-encoded. */
  readonly path: string
  readonly headers: Readonly<Record<string, string>>
  /** Further headers, which allow the answer 304. */
  readonly conditions: Readonly<Record<string, string>>
  /** It is in Maven's layout, where a `.sha1` lies beside each file. */
  readonly isArtifact?: boolean
  /** An older copy is served if this fails. */
  readonly hasCopy: boolean
}

type Take = (found: Found, earlySha1: Promise<ChecksumFile> | undefined) => Promise<Taken>

export type FetchResult = { readonly outcome: Fetched; readonly redirect?: Redirect | undefined }

type Attempt =
  | { readonly kind: 'final'; readonly result: Result<FetchResult, Refusal> }
  | { readonly kind: 'failed'; readonly failure: Failure; readonly isOutage: boolean }
  | { readonly kind: 'paused'; readonly failure: Failure; readonly by: UpstreamHealth }

/**
 * The server behind a `proxy` repository. Only its definite "not found" becomes `absent`. Every
 * other failure is refused with a status that clients do not cache.
 */
export class Upstream {
  readonly health = new UpstreamHealth()
  readonly history: UpstreamHistory
  readonly checksums: ChecksumFiles
  readonly #parts: UpstreamParts
  readonly #proxy: ProxyRepository
  readonly #client: UpstreamClient
  readonly #known: KnownFiles
  readonly #failedAtMs = boundedMap<string, number>(FAILED_FILES.max)
  #missing: MissingStatus
  /** The path of all failures since the last success; null if they were not for one file only. */
  #onlyFailing: string | null | undefined
  #diagnosedRound: number | undefined
  /** The latest attempt got no response, or only a part of it. */
  #isSilent = false
  /** The latest fetch failed in a way that lets a group skip the upstream. */
  #hasFailedSkippably = false

  constructor(parts: UpstreamParts, proxy: ProxyRepository) {
    this.#parts = parts
    this.#proxy = proxy
    this.history = new UpstreamHistory(parts, proxy)
    this.#client = new UpstreamClient(parts, proxy)
    this.#known = new KnownFiles(parts, proxy)
    this.#missing = new MissingStatus(parts.clock)
    this.checksums = new ChecksumFiles(proxy, this.#client, () => this.#missing)
  }

  /** A silent upstream is not shown as working, though it takes more failures to pause requests. */
  get availability(): Availability {
    const state = this.health.state(this.#nowMs())
    if (state.kind !== 'open' || !this.#isSilent) return state
    return { kind: 'blocked', waitMs: 0, mayEndSoon: true }
  }

  get isDown(): boolean {
    return this.#hasFailedSkippably || this.health.isPausedByFailure(this.#nowMs())
  }

  get missingStatus(): number | undefined {
    return this.#missing.current
  }

  /** Ends any pause, and forgets how the upstream reports missing files. */
  reset(): void {
    this.health.reset()
    this.#client.reset()
    this.#missing = new MissingStatus(this.#parts.clock)
    this.#isSilent = false
    this.#hasFailedSkippably = false
  }

  /** Fetches a file and passes its body to `take`. */
  async fetch(request: UpstreamRequest, take: Take): Promise<Result<FetchResult, Refusal>> {
    const fetched = await this.#fetchWithRetries(request, take)
    this.#hasFailedSkippably = !fetched.ok && fetched.error.maySkip === true
    return fetched
  }

  async #fetchWithRetries(
    request: UpstreamRequest,
    take: Take,
  ): Promise<Result<FetchResult, Refusal>> {
    const failedAgoMs = this.#nowMs() - (this.#failedAtMs.get(request.path) ?? -Infinity)
    const hasFailed = failedAgoMs < FAILED_FILES.rememberedMs
    const retries = new Retries({ hasCopy: request.hasCopy, hasFailed })
    let ownFailure: Failure | undefined
    for (;;) {
      const startMs = this.#nowMs()
      const attempt = await this.#attempt(request, take)
      if (attempt.kind === 'final') return attempt.result
      const isPaused = attempt.kind === 'paused'
      // An outage must not hide a wrong checksum of an earlier attempt.
      const isHiding = attempt.failure.maySkip && ownFailure !== undefined && !ownFailure.maySkip
      if (!isPaused && !isHiding) ownFailure = attempt.failure
      const state = (isPaused ? attempt.by : this.health).state(this.#nowMs())
      const delayMs = isPaused
        ? retries.whilePaused(state)
        : retries.afterFailure(attempt.isOutage, this.#nowMs() - startMs)
      if (delayMs === undefined) {
        if (!hasFailed && !isPaused) this.#failedAtMs.set(request.path, this.#nowMs())
        const pauseMs = state.kind === 'rests' ? state.waitMs : 0
        return err(unavailable(this.#proxy, ownFailure ?? attempt.failure, pauseMs))
      }
      if (delayMs > 0) await this.#parts.sleep(delayMs)
    }
  }

  /** `isRepeated`: the file was denied a moment ago, and a known file was served since. */
  async #attempt(request: UpstreamRequest, take: Take, isRepeated = false): Promise<Attempt> {
    const sent = this.#client.request(request.path, { ...request.headers, ...request.conditions })
    const earlySha1 = this.checksums.readEarly(request)
    const exchange = await sent
    if (request.isArtifact) this.checksums.observe(exchange)
    const { redirect } = exchange
    if (exchange.kind === 'paused') {
      const failure = redirect ? { reason: exchange.reason } : this.history.lastFailure()
      const maySkip = !exchange.by.isDenied
      return { kind: 'paused', failure: { ...failure, maySkip }, by: exchange.by }
    }
    this.#isSilent = exchange.kind === 'no-response' && !redirect
    switch (exchange.kind) {
      case 'found':
        return this.#receive(request, exchange, (found) => take(found, earlySha1))
      case 'not-found':
        this.#missing.observe(exchange.response)
        return this.#finish(request, 'absent', redirect)
      case 'excluded':
        return this.#finish(request, 'absent', redirect)
      case 'denied':
        return this.#examineDenial(request, take, exchange, isRepeated)
      case 'rate-limited':
        return this.#limited(request, exchange.response)
      case 'busy':
        return this.#giveUp(
          this.history.fail(request.path, 'failed', failureWithoutResponse(this.#proxy, exchange)),
        )
      case 'no-response':
        this.#onlyFailing = null
        return this.#failed(request, failureWithoutResponse(this.#proxy, exchange), true)
      case 'failed': {
        const { response } = exchange
        if (response.status === LOOP_DETECTED) return this.#finish(request, 'looped', redirect)
        const remedy = versionsRemedy(this.#proxy, response.status)
        return this.#failed(request, { ...failureOf(response), remedy }, showsOutage(exchange))
      }
    }
  }

  async #receive(
    request: UpstreamRequest,
    found: Found,
    take: (found: Found) => Promise<Taken>,
  ): Promise<Attempt> {
    const { path } = request
    const { response, redirect } = found
    if (response.status === 304) {
      response.discard()
      return this.#finish(request, 'unchanged', redirect)
    }
    // The client's next request may come before this file is stored.
    this.#known.add(path)
    let current: RemoteAnswer = response
    const body = resumedBody(response, async (headers) => {
      const rest = await this.#getter(request)(path, headers)
      if (rest.kind !== 'found') return err(rest)
      current = rest.response
      return ok(current)
    })
    const taking = take({ ...found, response: { ...response, body } })
    const taken = await taking.finally(() => current.discard())
    if (taken.ok) return this.#finish(request, 'taken', redirect)
    const fault = taken.error
    if (fault.by === 'us') return { kind: 'final', result: err(fault.refusal) }
    this.#known.remove(path)
    this.#isSilent = fault.by === 'upstream' && fault.isSilent
    return this.#failed(request, fault, fault.by === 'upstream')
  }

  /** Collects the evidence that `classify` needs to tell a missing file from a denied file. */
  async #examineDenial(
    request: UpstreamRequest,
    take: Take,
    { response, redirect }: Rejected,
    isRepeated: boolean,
  ): Promise<Attempt> {
    const { path } = request
    const proxy = redirect?.proxy ?? this.#proxy
    const isAnonymous = !hasCredentials(proxy) && !hasCredentials(this.#proxy)
    const isConfigured = !redirect && proxy.notFoundStatuses?.includes(response.status)
    if (!isAmbiguous(response) || !(isAnonymous || isConfigured)) return this.#deny(path, response)
    const denial = isAnonymous ? response : undefined
    let knownFile: ProbeOutcome = isRepeated ? 'serves' : await this.#probe(request, denial)
    if (knownFile === 'serves' && isAnonymous && !isRepeated) {
      const isLearned = await this.#missing.learn(this.#getter(request), response)
      // A ban may have ended just before the probe, so the file is requested once more.
      if (isLearned) return this.#attempt(request, take, true)
      knownFile = 'fails'
    }
    const missingStatus = this.#missing.knownFor(response)
    const remedy = notFoundRemedy(proxy, response.status)
    switch (classify(response, { proxy, path, knownFile, missingStatus })) {
      case 'not-found':
        return this.#finish(request, 'absent', redirect)
      case 'failed':
        return this.#failed(request, failureOf(response), true)
      case 'rate-limited':
        this.#parts.healthOf(proxy).rest(this.#nowMs(), undefined, { isDenied: true })
        return this.#limited(request, response, remedy)
      default:
        if (knownFile !== 'unknown' || response.status !== 403) return this.#deny(path, response)
        return this.#giveUp(this.history.fail(path, 'refused', { ...failureOf(response), remedy }))
    }
  }

  async #probe(request: UpstreamRequest, denial?: ResponseHead): Promise<ProbeOutcome> {
    return probe(this.#getter(request), await this.#known.except(request.path), denial)
  }

  #getter({ headers }: UpstreamRequest): Get {
    return (path, more) => this.#client.followUp(path, { ...headers, ...more })
  }

  #finish({ path }: UpstreamRequest, outcome: Fetched, redirect: Redirect | undefined): Attempt {
    this.history.succeed(path, outcome)
    this.health.succeed(this.#nowMs())
    this.#failedAtMs.delete(path)
    this.#onlyFailing = undefined
    return { kind: 'final', result: ok({ outcome, redirect }) }
  }

  #deny(path: string, response: ResponseHead): Attempt {
    this.history.fail(path, 'refused', failureOf(response))
    return {
      kind: 'final',
      result: err(withheld(this.#proxy, response, this.#missing.knownFor(response))),
    }
  }

  #giveUp(failure: Failure): Attempt {
    return { kind: 'final', result: err(unavailable(this.#proxy, failure)) }
  }

  #limited({ path }: UpstreamRequest, response: ResponseHead, remedy?: string): Attempt {
    const { status, explanation } = response
    const reason = `it is rate limiting requests (${status})`
    const maySkip = allowsSkipping(response)
    const failure = this.history.fail(path, 'refused', { reason, explanation, remedy, maySkip })
    return { kind: 'failed', failure, isOutage: false }
  }

  async #failed(request: UpstreamRequest, failure: Failure, isOutage: boolean): Promise<Attempt> {
    const { path } = request
    const recorded = this.history.fail(path, 'failed', failure)
    this.#onlyFailing = this.#onlyFailing === undefined || this.#onlyFailing === path ? path : null
    const state = this.health.state(this.#nowMs())
    if (state.kind === 'blocked' && this.#diagnosedRound !== this.health.round) {
      this.#diagnosedRound = this.health.round
      const diagnosis = this.#diagnose(request, state.mayEndSoon ? failure.reason : undefined)
      await Promise.race([diagnosis, this.#parts.sleep(DIAGNOSIS_MS_MAX)])
    }
    return { kind: 'failed', failure: recorded, isOutage }
  }

  /** Lifts the block if only some files fail. Otherwise the reason of a new block is logged. */
  async #diagnose(request: UpstreamRequest, reason: string | undefined): Promise<void> {
    const outcome = await this.#probe(request).catch(() => 'fails')
    if (outcome === 'serves' || (outcome === 'unknown' && this.#onlyFailing !== null)) {
      this.health.respond()
      if (outcome === 'serves') this.#isSilent = false
    } else if (reason !== undefined) {
      const { name, url } = this.#proxy
      const message = 'an upstream keeps failing, so requests to it are paused'
      this.#parts.log.warn({ repository: name, url, reason }, message)
    }
  }

  #nowMs(): number {
    return this.#parts.clock.nowMs()
  }
}
