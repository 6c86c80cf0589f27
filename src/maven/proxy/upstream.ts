import { boundedMap } from '../../base/bounded-map.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { showUpstreamUrl } from '../../base/upstream-url.ts'
import type { Log, RemoteResponse } from '../../slice/index.ts'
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
  rejectsPassword,
} from './classification.ts'
import { GuessedResponses, type GuessMemory } from './guessed-responses.ts'
import { KnownFiles, type KnownFilesParts } from './known-files.ts'
import { RejectedLogin } from './rejected-login.ts'
import { resumedBody } from './resumed-body.ts'
import { Retries } from './retries.ts'
import {
  type Found,
  indicatesOutage,
  type Redirect,
  type Rejected,
  UpstreamClient,
  type UpstreamClientParts,
} from './upstream-client.ts'
import { type Availability, UpstreamHealth } from './upstream-health.ts'
import { type Fetched, UpstreamHistory, type UpstreamHistoryParts } from './upstream-history.ts'
import { type Get, MissingStatus, probe } from './upstream-probe.ts'
import {
  causeOfResponse,
  type Failure,
  failureOf,
  failureWithoutResponse,
  notFoundRemedy,
  type UpstreamFault,
  unavailable,
  versionsRemedy,
  withheld,
} from './upstream-refusal.ts'

/**
 * Limits of the list of failed files. A file on the list gets no delayed retry, so that it does not
 * slow down every build.
 */
const FAILED_FILES = { rememberedMs: 10 * 60_000, max: 1_000 }

/**
 * Maximum wait for the probe of a blocked upstream. A healthy upstream is faster, and a slow probe
 * continues in the background.
 */
const DIAGNOSIS_MS_MAX = 1_500

export type UpstreamParts = KnownFilesParts &
  UpstreamClientParts &
  UpstreamHistoryParts & { readonly log: Log; readonly guessMemory: GuessMemory }

/** The result of storing a body. Errors caused by the upstream or by the file are retried. */
export type ReceiveResult = Result<void, Fault>
export type Fault =
  | UpstreamFault
  /** The server responds, but it sent something other than the file. */
  | (Failure & { readonly by: 'file' })
  | { readonly by: 'us'; readonly refusal: Refusal }

export type UpstreamRequest = {
  /** The percent-encoded path. */
  readonly path: string
  readonly headers: Readonly<Record<string, string>>
  /** The headers of a conditional request, which allow a 304 response. */
  readonly conditions: Readonly<Record<string, string>>
  /** Whether the file is in Maven's layout, where each file has a `.sha1` next to it. */
  readonly isArtifact?: boolean
  /** Whether an older copy is served if the request fails. */
  readonly hasCopy: boolean
}

type ReceiveBody = (
  found: Found,
  earlySha1: Promise<ChecksumFile> | undefined,
) => Promise<ReceiveResult>

export type FetchResult = { readonly outcome: Fetched; readonly redirect?: Redirect | undefined }

type FailureScope =
  | { readonly kind: 'none' }
  | { readonly kind: 'one-file'; readonly path: string }
  | { readonly kind: 'server' }

type Attempt =
  | { readonly kind: 'final'; readonly result: Result<FetchResult, Refusal> }
  | { readonly kind: 'failed'; readonly failure: Failure; readonly isOutage: boolean }
  | { readonly kind: 'paused'; readonly failure: Failure; readonly by: UpstreamHealth }

/**
 * The remote server behind a proxy repository. A file is `absent` only if the response is
 * classified as "not found", or if another proxy's rules stop its redirect. Failures are reported
 * with a status that clients do not cache.
 */
export class Upstream {
  readonly health = new UpstreamHealth()
  readonly history: UpstreamHistory
  readonly checksums: ChecksumFiles
  readonly guesses: GuessedResponses
  readonly rejectedLogin: RejectedLogin
  readonly #parts: UpstreamParts
  readonly #proxy: ProxyRepository
  readonly #client: UpstreamClient
  readonly #knownFiles: KnownFiles
  readonly #failedAtMs = boundedMap<string, number>(FAILED_FILES.max)
  /** Wakes the fetches that wait for a retry. New requests for the same files join those fetches. */
  readonly #waiting = new Set<() => void>()
  #missingStatus: MissingStatus
  /** Whether nothing, one file or the whole server has failed since the last success. */
  #failureScope: FailureScope = { kind: 'none' }
  /** The `UpstreamHealth.round` of the latest probe, so that each incident is probed only once. */
  #diagnosedRound: number | undefined
  /** Whether the latest attempt got no response, or an incomplete response. */
  #isUnresponsive = false
  /** Whether the latest fetch failed in a way that lets a group skip the upstream. */
  #hasFailedSkippably = false

  constructor(parts: UpstreamParts, proxy: ProxyRepository) {
    this.#parts = parts
    this.#proxy = proxy
    this.history = new UpstreamHistory(parts, proxy)
    this.rejectedLogin = new RejectedLogin(parts, proxy)
    this.#client = new UpstreamClient(parts, proxy)
    this.#knownFiles = new KnownFiles(parts, proxy)
    this.#missingStatus = new MissingStatus(parts.clock)
    this.guesses = new GuessedResponses({ ...parts, client: this.#client, upstream: this }, proxy)
    this.checksums = new ChecksumFiles(proxy, this.#client, this.guesses, () => this.#missingStatus)
  }

  /**
   * The state to display. An unresponsive upstream shows as `blocked` even before it has failed
   * often enough for requests to be paused.
   */
  get availability(): Availability {
    const state = this.health.state(this.#nowMs())
    if (state.kind !== 'open' || !this.#isUnresponsive) return state
    return { kind: 'blocked', waitMs: 0, mayEndSoon: true }
  }

  get isDown(): boolean {
    return this.#hasFailedSkippably || this.health.isPausedByFailure(this.#nowMs())
  }

  get missingStatus(): number | undefined {
    return this.#missingStatus.current
  }

  /** Cancels any pause, and forgets how the upstream reports missing files. */
  reset(): void {
    this.health.reset()
    this.rejectedLogin.clear()
    this.#client.reset()
    this.guesses.reset()
    this.#missingStatus = new MissingStatus(this.#parts.clock)
    this.#isUnresponsive = false
    this.#hasFailedSkippably = false
    for (const wake of this.#waiting) wake()
  }

  /** Fetches a file and passes its body to `receive`. */
  async fetch(
    request: UpstreamRequest,
    receive: ReceiveBody,
  ): Promise<Result<FetchResult, Refusal>> {
    const fetched = await this.#fetchWithRetries(request, receive)
    this.#hasFailedSkippably = !fetched.ok && fetched.error.maySkip === true
    return fetched
  }

  async #fetchWithRetries(
    request: UpstreamRequest,
    receive: ReceiveBody,
  ): Promise<Result<FetchResult, Refusal>> {
    const failedAtMs = this.#failedAtMs.get(request.path)
    const hasFailed =
      failedAtMs !== undefined && this.#nowMs() - failedAtMs < FAILED_FILES.rememberedMs
    const retries = new Retries({ hasCopy: request.hasCopy, hasFailed })
    let failureToReport: Failure | undefined
    for (;;) {
      const startMs = this.#nowMs()
      const attempt = await this.#attempt(request, receive)
      if (attempt.kind === 'final') return attempt.result
      const isPaused = attempt.kind === 'paused'
      // A failure that lets a group skip the upstream, such as an outage, must not hide an earlier
      // failure that does not, such as a checksum mismatch.
      const keepsEarlierFailure =
        attempt.failure.maySkip && failureToReport !== undefined && !failureToReport.maySkip
      if (!isPaused && !keepsEarlierFailure) failureToReport = attempt.failure
      const health = isPaused ? attempt.by : this.health
      const state = health.state(this.#nowMs())
      const delayMs = isPaused
        ? retries.whilePaused(state)
        : retries.afterFailure(attempt.isOutage, this.#nowMs() - startMs)
      if (delayMs === undefined) {
        if (!hasFailed && !isPaused) this.#failedAtMs.set(request.path, this.#nowMs())
        const pauseMs = state.kind === 'rate-limited' ? state.waitMs : 0
        return err(unavailable(this.#proxy, failureToReport ?? attempt.failure, pauseMs))
      }
      if (delayMs > 0) await this.#sleepUnlessReset(delayMs)
    }
  }

  async #sleepUnlessReset(delayMs: number): Promise<void> {
    const reset = Promise.withResolvers<void>()
    this.#waiting.add(reset.resolve)
    await Promise.race([this.#parts.sleep(delayMs), reset.promise])
    this.#waiting.delete(reset.resolve)
  }

  /**
   * Makes one attempt to fetch the file. `isRepeated` is true if the file was just denied, and the
   * upstream has since served a known file to a probe.
   */
  async #attempt(
    request: UpstreamRequest,
    receive: ReceiveBody,
    { isRepeated = false } = {},
  ): Promise<Attempt> {
    const sent = this.guesses.takeOr(request.path, () =>
      this.#client.request(request.path, { ...request.headers, ...request.conditions }),
    )
    const earlySha1 = this.checksums.readEarly(request)
    const exchange = await sent
    if (request.isArtifact) this.checksums.observe(exchange)
    const { redirect } = exchange
    if (exchange.kind === 'paused') {
      const failure = redirect ? { reason: exchange.reason } : this.history.lastFailure()
      const maySkip = !exchange.by.isDenied
      return { kind: 'paused', failure: { ...failure, maySkip }, by: exchange.by }
    }
    this.#isUnresponsive = exchange.kind === 'no-response' && !redirect
    switch (exchange.kind) {
      case 'found':
        return this.#receive(request, exchange, (found) => receive(found, earlySha1))
      case 'not-found':
        this.#missingStatus.observe(exchange.response)
        return this.#finish(request, 'absent', redirect)
      case 'excluded':
        return this.#finish(request, 'absent', redirect)
      case 'denied':
        return this.#examineDenial(request, receive, exchange, isRepeated)
      case 'rate-limited':
        return this.#recordRateLimit(request, exchange.response)
      case 'busy':
        return this.#giveUp(
          this.history.fail(request.path, 'failed', failureWithoutResponse(this.#proxy, exchange)),
        )
      case 'no-response':
        this.#failureScope = { kind: 'server' }
        return this.#recordFailure(request, failureWithoutResponse(this.#proxy, exchange), {
          isOutage: true,
        })
      case 'failed': {
        const { response } = exchange
        if (response.status === LOOP_DETECTED) return this.#finish(request, 'looped', redirect)
        const remedy = versionsRemedy(this.#proxy, response.status)
        const failure = { ...failureOf(response), remedy }
        return this.#recordFailure(request, failure, { isOutage: indicatesOutage(exchange) })
      }
    }
  }

  async #receive(
    request: UpstreamRequest,
    found: Found,
    receive: (found: Found) => Promise<ReceiveResult>,
  ): Promise<Attempt> {
    const { path } = request
    const { response, redirect } = found
    this.rejectedLogin.clear()
    if (response.status === 304) {
      response.discard()
      return this.#finish(request, 'unchanged', redirect)
    }
    // The file becomes a probe target before it is stored, because the client's next request may
    // already need a probe.
    this.#knownFiles.add(path)
    let current: RemoteResponse = response
    const body = resumedBody(response, async (headers) => {
      const rest = await this.#followUpGet(request)(path, headers)
      if (rest.kind !== 'found') return err(rest)
      current = rest.response
      return ok(current)
    })
    const receiving = receive({ ...found, response: { ...response, body } })
    const received = await receiving.finally(() => current.discard())
    if (received.ok) return this.#finish(request, 'taken', redirect)
    const fault = received.error
    if (fault.by === 'us') return { kind: 'final', result: err(fault.refusal) }
    this.#knownFiles.remove(path)
    this.#isUnresponsive = fault.by === 'upstream' && fault.isSilent
    return this.#recordFailure(request, fault, { isOutage: fault.by === 'upstream' })
  }

  /** Collects the evidence that `classify` needs to distinguish a missing file from a denial. */
  async #examineDenial(
    request: UpstreamRequest,
    receive: ReceiveBody,
    { response, redirect }: Rejected,
    isRepeated: boolean,
  ): Promise<Attempt> {
    const { path } = request
    const proxy = redirect?.proxy ?? this.#proxy
    const isAnonymous = !hasCredentials(proxy) && !hasCredentials(this.#proxy)
    const isNotFoundStatus = !redirect && proxy.notFoundStatuses?.includes(response.status)
    const mayMeanMissing = isAmbiguous(response) && (isAnonymous || isNotFoundStatus)
    if (!mayMeanMissing) return this.#deny(path, response)
    const denial = isAnonymous ? response : undefined
    let knownFile: ProbeOutcome = isRepeated ? 'serves' : await this.#probe(request, denial)
    if (knownFile === 'serves' && isAnonymous && !isRepeated) {
      const isLearned = await this.#missingStatus.learn(this.#followUpGet(request), response)
      // A ban may have ended just before the probe, so the file is requested once more.
      if (isLearned) return this.#attempt(request, receive, { isRepeated: true })
      knownFile = 'fails'
    }
    const missingStatus = this.#missingStatus.knownFor(response)
    const remedy = notFoundRemedy(proxy, response.status)
    switch (classify(response, { proxy, path, knownFile, missingStatus })) {
      case 'not-found':
        return this.#finish(request, 'absent', redirect)
      case 'failed':
        return this.#recordFailure(request, failureOf(response), { isOutage: true })
      case 'rate-limited':
        this.#parts.healthOf(proxy).pauseForRateLimit(this.#nowMs(), undefined, { isDenied: true })
        this.#parts.guessTrafficOf(proxy).rateLimitedAtMs = this.#nowMs()
        return this.#recordRateLimit(request, response, remedy)
      default: {
        // Without a known file to probe with, a 403 may be a ban, a denial or a missing file.
        const isInconclusive = knownFile === 'unknown' && response.status === 403
        if (!isInconclusive) return this.#deny(path, response)
        return this.#giveUp(this.history.fail(path, 'refused', { ...failureOf(response), remedy }))
      }
    }
  }

  async #probe(request: UpstreamRequest, denial?: ResponseHead): Promise<ProbeOutcome> {
    return probe(
      this.#followUpGet(request),
      await this.#knownFiles.probePathsFor(request.path),
      denial,
    )
  }

  #followUpGet({ headers }: UpstreamRequest): Get {
    return (path, extraHeaders) => this.#client.followUp(path, { ...headers, ...extraHeaders })
  }

  #finish({ path }: UpstreamRequest, outcome: Fetched, redirect: Redirect | undefined): Attempt {
    this.history.succeed(path, outcome)
    this.health.succeed(this.#nowMs())
    this.#failedAtMs.delete(path)
    this.#failureScope = { kind: 'none' }
    return { kind: 'final', result: ok({ outcome, redirect }) }
  }

  #deny(path: string, response: ResponseHead): Attempt {
    this.history.fail(path, 'refused', failureOf(response))
    if (hasCredentials(this.#proxy) && rejectsPassword(response)) this.rejectedLogin.record()
    return {
      kind: 'final',
      result: err(withheld(this.#proxy, response, this.#missingStatus.knownFor(response))),
    }
  }

  #giveUp(failure: Failure): Attempt {
    return { kind: 'final', result: err(unavailable(this.#proxy, failure)) }
  }

  #recordRateLimit({ path }: UpstreamRequest, response: ResponseHead, remedy?: string): Attempt {
    const { status, explanation } = response
    const reason = `it is rate limiting requests (${status})`
    const maySkip = allowsSkipping(response)
    const cause = causeOfResponse(response)
    const limit = { reason, cause, explanation, remedy, maySkip }
    const failure = this.history.fail(path, 'refused', limit)
    return { kind: 'failed', failure, isOutage: false }
  }

  async #recordFailure(
    request: UpstreamRequest,
    failure: Failure,
    { isOutage }: { readonly isOutage: boolean },
  ): Promise<Attempt> {
    const { path } = request
    const recorded = this.history.fail(path, 'failed', failure)
    this.#failureScope = withFailedPath(this.#failureScope, path)
    const state = this.health.state(this.#nowMs())
    if (state.kind === 'blocked' && this.#diagnosedRound !== this.health.round) {
      this.#diagnosedRound = this.health.round
      const diagnosis = this.#diagnose(request, state.mayEndSoon ? failure.reason : undefined)
      await Promise.race([diagnosis, this.#parts.sleep(DIAGNOSIS_MS_MAX)])
    }
    return { kind: 'failed', failure: recorded, isOutage }
  }

  /**
   * Probes a blocked upstream, and unblocks it if only some files fail. Otherwise it logs `reason`,
   * which is set only for a new block.
   */
  async #diagnose(request: UpstreamRequest, reason: string | undefined): Promise<void> {
    const outcome = await this.#probe(request).catch(() => 'fails')
    const mayBeOneFile = outcome === 'unknown' && this.#failureScope.kind !== 'server'
    if (outcome === 'serves' || mayBeOneFile) {
      this.health.recordResponse()
      if (outcome === 'serves') this.#isUnresponsive = false
    } else if (reason !== undefined) {
      const { name, url } = this.#proxy
      const message = 'an upstream keeps failing, so requests to it are paused'
      this.#parts.log.warn({ repository: name, url: showUpstreamUrl(url), reason }, message)
    }
  }

  #nowMs(): number {
    return this.#parts.clock.nowMs()
  }
}

/** Adds a failed file to the scope. Failures of different files are attributed to the server. */
function withFailedPath(scope: FailureScope, path: string): FailureScope {
  if (scope.kind === 'none') return { kind: 'one-file', path }
  return scope.kind === 'one-file' && scope.path === path ? scope : { kind: 'server' }
}
