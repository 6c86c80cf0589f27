import type { Clock } from '../../base/clock.ts'
import { err, ok, type Result } from '../../base/result.ts'
import type { Log, RemoteAnswer, Remotes } from '../../slice/index.ts'
import { CHECKSUM_FILE_BYTES_MAX } from '../model/checksum.ts'
import type { Refusal } from '../model/refusal.ts'
import type { ProxyRepository } from '../repositories/repository.ts'
import { algorithmsOf, announcedSums } from './download-validation.ts'
import { KnownFiles, type KnownFilesParts } from './known-files.ts'
import { resumedBody } from './resumed-body.ts'
import { type Availability, UpstreamHealth } from './upstream-health.ts'
import { type Get, type ProbeOutcome, probe, startOf } from './upstream-probe.ts'
import {
  hasCredentials,
  notFoundRemedy,
  type Retry,
  unavailable,
  withheld,
} from './upstream-refusal.ts'
import { ABSENT, DENIED, isRateLimit, LOOPED, retryAfterMsOf, WITHHELD } from './upstream-status.ts'

/** Retried, since Gradle gives up on a whole repository after one 503. */
const ATTEMPTS_MAX = 2

/** Gradle disconnects after 30 s without an answer. */
const WAIT_MS_MAX = 20_000

/**
 * After so many files in a row that needed their checksum file, it is requested together with the
 * next file. An upstream that lacks many files, or sends checksums as headers, gets no such request.
 */
const CHECKSUM_STREAK_MIN = 4

export type UpstreamParts = KnownFilesParts & {
  readonly remotes: Remotes
  readonly clock: Clock
  readonly log: Log
  readonly sleep: (ms: number) => Promise<void>
  /** Counts requests by outcome; `outdated` is a request that was answered with an old copy. */
  readonly count: (
    labels: Readonly<Record<'repository', string>> & { readonly outcome: UpstreamOutcome },
  ) => void
}

export type UpstreamOutcome = Fetched | 'failed' | 'refused' | 'outdated'

/** What went wrong with an upstream, and when. */
export type UpstreamError = { readonly timeMs: number; readonly reason: string }

export type UpstreamState = {
  readonly admission: Availability
  readonly requests: Readonly<Partial<Record<UpstreamOutcome, number>>>
  /** The latest first. */
  readonly errors: readonly UpstreamError[]
  /** The latest request ended in the first of `errors`. */
  readonly isFailing: boolean
}

/** Enough to see whether one file or the whole server is at fault. */
const ERRORS_MAX = 10

/** The outcome of a body: stored, or a fault. Those of the upstream and of the file are retried. */
export type Taken = Result<void, Fault>
export type Fault =
  /** Without `status` its answer did not come, or not to its end. */
  | { readonly by: 'upstream'; readonly reason: string; readonly status?: number }
  /** The server works, but what it sends is not the file. `remedy` is a sentence. */
  | { readonly by: 'file'; readonly reason: string; readonly remedy?: string }
  | { readonly by: 'us'; readonly refusal: Refusal }

/**
 * `unchanged` only answers conditional requests. `looped`: the upstream has asked us for the same
 * file.
 */
export type Fetched = 'taken' | 'absent' | 'unchanged' | 'looped'

export type UpstreamRequest = {
  /** Percent-encoded. */
  readonly path: string
  readonly headers: Readonly<Record<string, string>>
  /** Further headers, which allow the answer 304. */
  readonly conditions: Readonly<Record<string, string>>
  /** It is in Maven's layout, where a `.sha1` lies beside each file. */
  readonly isArtifact?: boolean
}

/** The beginning of a checksum file; undefined if there is none. */
export type ChecksumFile = Result<Uint8Array | undefined, Fault>

type Take = (answer: RemoteAnswer, earlySha1: Promise<ChecksumFile> | undefined) => Promise<Taken>

/** One attempt: a final outcome, or the reason for another attempt. */
type Tried = { readonly kind: 'final'; readonly result: Result<Fetched, Refusal> } | Again

type Again = Retry & { readonly kind: 'retry' }

/**
 * The server behind a `proxy` repository. Only its definite "not found" becomes `absent`. Every
 * other failure is refused with a status that clients do not cache.
 */
export class Upstream {
  readonly #parts: UpstreamParts
  readonly #proxy: ProxyRepository
  readonly #health = new UpstreamHealth()
  readonly #known: KnownFiles
  readonly #requests: Partial<Record<UpstreamOutcome, number>> = {}
  #errors: readonly UpstreamError[] = []
  /** The path of all failures since the last success; null if they were not for one file only. */
  #onlyFailing: string | null | undefined
  /** The probe that may lift a new block. Requests wait for it. */
  #diagnosis: Promise<void> | undefined
  #isDiagnosing = false
  /** The latest attempt got no answer, or only a part of one. */
  #isSilent = false
  #isFailing = false
  #checksumStreak = 0

  constructor(parts: UpstreamParts, proxy: ProxyRepository) {
    this.#parts = parts
    this.#proxy = proxy
    this.#known = new KnownFiles(parts, proxy)
  }

  /** Since this node started, or the settings of the repository changed. */
  get state(): UpstreamState {
    const health = this.#health.state(this.#nowMs())
    // A silent upstream is not shown as working, though it takes more failures to pause requests.
    const admission: Availability =
      health.kind === 'open' && this.#isSilent ? { kind: 'blocked', waitMs: 0 } : health
    const requests = { ...this.#requests }
    return { admission, requests, errors: this.#errors, isFailing: this.#isFailing }
  }

  /** Fetches a file and passes its body to `take`. */
  async fetch(request: UpstreamRequest, take: Take): Promise<Result<Fetched, Refusal>> {
    let waitedMs = 0
    let last: Retry | undefined
    let attempts = 0
    while (attempts < ATTEMPTS_MAX) {
      await this.#diagnosis
      const admission = this.#health.admit(this.#nowMs())
      if (admission.kind === 'blocked') break
      if (admission.kind === 'rests') {
        waitedMs += admission.waitMs
        last = { reason: this.#lastReason(), ...last, restMs: admission.waitMs }
        if (waitedMs > WAIT_MS_MAX) break
        await this.#parts.sleep(admission.waitMs)
        // The answer to another request may have lengthened the rest meanwhile.
        continue
      }
      attempts += 1
      const tried = await this.#try(request, take)
      if (tried.kind === 'final') return tried.result
      last = tried
    }
    return err(unavailable(this.#proxy, last ?? { reason: this.#lastReason() }))
  }

  /** The checksum file of a file that is arriving. */
  async readChecksum(request: UpstreamRequest, extension: string): Promise<ChecksumFile> {
    const get = this.#getter(request)
    const path = `${request.path}.${extension}`
    const answered = await get(path)
    const isFound = answered.ok && answered.value.status === 200
    this.#checksumStreak = isFound ? this.#checksumStreak + 1 : 0
    if (!answered.ok) return err({ by: 'upstream', reason: answered.error.reason })
    const answer = answered.value
    if (answer.status === 200) {
      return startOf(answer.body, CHECKSUM_FILE_BYTES_MAX).then(ok, (cause: Error) =>
        err({ by: 'upstream', reason: `${path} ended early: ${cause.message}` }),
      )
    }
    answer.discard()
    const { status } = answer
    if (ABSENT.has(status)) return ok(undefined)
    if (isRateLimit(answer)) this.#rest(answer)
    else if (DENIED.has(status)) {
      const isAbsent =
        this.#meansAbsent(status) ||
        (await probe(this.#probeGetter(request), [request.path])) === 'serves'
      if (isAbsent) return ok(undefined)
    }
    return err({ by: 'upstream', reason: `it answers ${status} for ${path}`, status })
  }

  count(outcome: UpstreamOutcome): void {
    this.#requests[outcome] = (this.#requests[outcome] ?? 0) + 1
    this.#parts.count({ repository: this.#proxy.name, outcome })
  }

  /** `absentStatus` means "not found" this time. */
  async #try(request: UpstreamRequest, take: Take, absentStatus?: number): Promise<Tried> {
    const { path, conditions } = request
    const get = this.#getter(request)
    const asked = get(path, conditions)
    const earlySha1 = this.#earlySha1(request)
    const answered = await asked
    if (request.isArtifact && !needsChecksumFile(answered)) this.#checksumStreak = 0
    this.#isSilent = !answered.ok
    if (!answered.ok) {
      this.#onlyFailing = null
      return this.#failed(request, answered.error.reason)
    }
    const answer = answered.value
    const { status } = answer
    // Web servers redirect the name of a directory to its listing.
    const isDirectory = answer.redirectedTo?.endsWith(`/${path}/`)
    if (status === 200 && !isDirectory) {
      // The client's next request may come before this file is stored.
      this.#known.add(path)
      const body = resumedBody(answer, (headers) => get(path, headers))
      return this.#received(request, await take({ ...answer, body }, earlySha1))
    }
    answer.discard()
    if (ABSENT.has(status) || isDirectory) return this.#decided('absent')
    if (status === LOOPED) return this.#decided('looped')
    if (status === 304 && Object.keys(conditions).length > 0) return this.#decided('unchanged')
    if (isRateLimit(answer)) return this.#limited(path, answer)
    if (status === absentStatus) return this.#decided('absent')
    if (DENIED.has(status)) return this.#denied(request, take, answer)
    if (WITHHELD.has(status)) return this.#refused(path, status)
    return this.#failed(request, `it answers ${status}`)
  }

  #earlySha1(request: UpstreamRequest): Promise<ChecksumFile> | undefined {
    if (!request.isArtifact || this.#checksumStreak < CHECKSUM_STREAK_MIN) return undefined
    const reading = this.readChecksum(request, 'sha1')
    // Nobody waits for it if the file itself fails.
    reading.catch(() => {})
    return reading
  }

  #received(request: UpstreamRequest, taken: Taken): Tried {
    if (taken.ok) return this.#decided('taken')
    const fault = taken.error
    if (fault.by === 'us') return { kind: 'final', result: err(fault.refusal) }
    this.#known.remove(request.path)
    if (fault.by === 'upstream') {
      this.#isSilent = fault.status === undefined
      return this.#failed(request, fault.reason)
    }
    this.count('failed')
    this.#succeeded()
    return { ...fault, kind: 'retry', reason: this.#note(request.path, fault.reason) }
  }

  /** Finds out whether 401 or 403 is about this file, or about all requests of this node. */
  async #denied(request: UpstreamRequest, take: Take, answer: RemoteAnswer): Promise<Tried> {
    const { path } = request
    const { status } = answer
    // A missing file is never answered with `Retry-After`.
    if ('retry-after' in answer.headers) return this.#refused(path, status)
    const isAnonymous = !hasCredentials(this.#proxy)
    if (this.#meansAbsent(status)) {
      // The setting does not turn an expired password into "not found".
      const outcome = isAnonymous ? 'serves' : await this.#probe(request)
      if (outcome === 'fails') return this.#failed(request, `it answers ${status}`)
      return outcome === 'refuses' ? this.#refused(path, status) : this.#decided('absent')
    }
    if (!isAnonymous) return this.#refused(path, status)
    const outcome = await this.#probe(request, answer)
    // A rate limit may have ended just before the probe, so the file is requested once more.
    if (outcome === 'serves') return this.#try(request, take, status)
    if (outcome === 'fails') return this.#failed(request, `it answers ${status}`)
    if (status === 401) return this.#refused(path, status)
    const remedy = notFoundRemedy(this.#proxy, status)
    if (outcome === 'refuses') return { ...this.#limited(path, answer), remedy }
    this.count('refused')
    const reason = this.#note(path, `it answers ${status}`)
    return { kind: 'final', result: err(unavailable(this.#proxy, { reason, remedy })) }
  }

  #meansAbsent(status: number): boolean {
    return this.#proxy.notFoundStatuses?.includes(status) === true
  }

  async #probe(request: UpstreamRequest, denial?: RemoteAnswer): Promise<ProbeOutcome> {
    return probe(this.#probeGetter(request), await this.#known.except(request.path), denial)
  }

  /**
   * A probe's outcome leaves out the pause that the upstream has asked for, so it is noted here.
   */
  #probeGetter(request: UpstreamRequest): Get {
    return async (path, headers) => {
      const answered = await this.#getter(request)(path, headers)
      if (answered.ok && isRateLimit(answered.value)) this.#rest(answered.value)
      return answered
    }
  }

  #getter({ headers }: UpstreamRequest): Get {
    return (path, more) => this.#parts.remotes.get(this.#proxy, path, { ...headers, ...more })
  }

  #decided(fetched: Fetched): Tried {
    this.count(fetched)
    this.#isFailing = false
    this.#succeeded()
    return { kind: 'final', result: ok(fetched) }
  }

  #succeeded(): void {
    this.#health.succeed(this.#nowMs())
    this.#onlyFailing = undefined
  }

  #limited(path: string, answer: RemoteAnswer): Again {
    this.count('refused')
    const reason = this.#note(path, `it wants fewer requests (${answer.status})`)
    return { kind: 'retry', reason, restMs: this.#rest(answer) }
  }

  #rest(answer: RemoteAnswer): number {
    return this.#health.rest(this.#nowMs(), retryAfterMsOf(answer, this.#nowMs()))
  }

  #failed(request: UpstreamRequest, reason: string): Again {
    const { path } = request
    this.count('failed')
    this.#onlyFailing = this.#onlyFailing === undefined || this.#onlyFailing === path ? path : null
    const isNewBlock = this.#health.fail(this.#nowMs())
    if (this.#health.state(this.#nowMs()).kind === 'blocked' && !this.#isDiagnosing) {
      const diagnosis = this.#diagnose(request, isNewBlock ? reason : undefined)
      if (isNewBlock) this.#diagnosis = diagnosis
    }
    return { kind: 'retry', reason: this.#note(path, reason) }
  }

  /** Lifts the block if only some files fail. Otherwise the reason of a new block is logged. */
  async #diagnose(request: UpstreamRequest, reason: string | undefined): Promise<void> {
    this.#isDiagnosing = true
    const outcome = await this.#probe(request).catch(() => 'fails')
    this.#isDiagnosing = false
    if (outcome === 'serves' || (outcome === 'unknown' && this.#onlyFailing !== null)) {
      this.#health.succeed(this.#nowMs())
      if (outcome === 'serves') this.#isSilent = false
    } else if (reason !== undefined) {
      const { name, url } = this.#proxy
      const message = 'an upstream keeps failing and gets no requests for a while'
      this.#parts.log.warn({ repository: name, url, reason }, message)
    }
  }

  #refused(path: string, status: number): Tried {
    this.count('refused')
    this.#note(path, `it answers ${status}`)
    return { kind: 'final', result: err(withheld(this.#proxy, status)) }
  }

  /** Returns the reason with its path. */
  #note(path: string, reason: string): string {
    const error = { timeMs: this.#nowMs(), reason: `${path}: ${reason}` }
    this.#errors = [error, ...this.#errors].slice(0, ERRORS_MAX)
    this.#isFailing = true
    return error.reason
  }

  #lastReason(): string {
    return this.#errors[0]?.reason ?? 'it wants fewer requests'
  }

  #nowMs(): number {
    return this.#parts.clock.nowMs()
  }
}

function needsChecksumFile(answered: Result<RemoteAnswer, unknown>): boolean {
  if (!answered.ok || answered.value.status !== 200) return false
  return algorithmsOf(announcedSums(answered.value.headers)).length === 0
}
