import type { UpstreamStatus } from '../../api-types/repositories.ts'
import type { Clock } from '../../base/clock.ts'
import type { ProxyRepository } from '../repositories/repository.ts'
import { hasCredentials } from './classification.ts'
import type { Failure } from './upstream-refusal.ts'

/**
 * The outcome of a completed fetch. `taken`: the file was received. `unchanged`: a conditional
 * request got 304. `looped`: the upstream reported a proxy loop.
 */
export type Fetched = 'taken' | 'absent' | 'unchanged' | 'looped'

/** The label under which a request is counted. `outdated`: the client got an old copy instead. */
type Outcome = Fetched | 'failed' | 'refused' | 'outdated'

type UpstreamError = UpstreamStatus['errors'][number]

export type UpstreamHistoryParts = {
  readonly clock: Clock
  readonly count: (labels: { readonly repository: string; readonly outcome: Outcome }) => void
}

/** Number of errors that are kept: enough to see whether one file or the whole server fails. */
const ERRORS_MAX = 10

/** The request counts and the latest errors of an upstream on this node. */
export class UpstreamHistory {
  readonly #parts: UpstreamHistoryParts
  readonly #proxy: ProxyRepository
  readonly #requests: Record<string, number> = {}
  /** The latest errors, newest first. */
  #errors: UpstreamStatus['errors'] = []
  #isFailing = false
  #hasFailedTest = false
  #lastRemedy: string | undefined

  constructor(parts: UpstreamHistoryParts, proxy: ProxyRepository) {
    this.#parts = parts
    this.#proxy = proxy
  }

  get report(): Pick<UpstreamStatus, 'requests' | 'errors' | 'isFailing'> {
    const isFailing = this.#isFailing || this.#hasFailedTest
    return { requests: { ...this.#requests }, errors: this.#errors, isFailing }
  }

  count(outcome: Outcome): void {
    this.#requests[outcome] = (this.#requests[outcome] ?? 0) + 1
    this.#parts.count({ repository: this.#proxy.name, outcome })
  }

  succeed(path: string, outcome: Fetched): void {
    this.count(outcome)
    this.#isFailing = false
    this.#hasFailedTest = false
    this.#errors = this.#errors.map((error) =>
      error.failingPath === path ? { ...error, failingPath: undefined } : error,
    )
  }

  /** Records a failure, and returns it with the path in its reason. */
  fail(path: string, outcome: 'failed' | 'refused', failure: Failure): Failure {
    this.count(outcome)
    this.#isFailing = true
    this.#lastRemedy = failure.remedy
    const reason = `${path}: ${failure.reason}`
    const text = failure.explanation
    const error = {
      timeMs: this.#parts.clock.nowMs(),
      reason,
      cause: failure.cause ?? 'other',
      failingPath: path,
      ...(text && { explanation: { text, isPrivate: hasCredentials(this.#proxy) } }),
    }
    this.#addError(error)
    return { ...failure, reason }
  }

  /**
   * Records the result of a connection test. A success outdates only a failed test, since the test
   * fetches no file.
   */
  recordTest(failure: Pick<UpstreamError, 'reason' | 'cause'> | undefined): void {
    this.#hasFailedTest = failure !== undefined
    if (failure !== undefined) this.#addError({ ...failure, timeMs: this.#parts.clock.nowMs() })
  }

  #addError(error: UpstreamError): void {
    const others = this.#errors.filter((each) => each.reason !== error.reason)
    this.#errors = [error, ...others].slice(0, ERRORS_MAX)
  }

  /**
   * Returns the latest failure, to explain why requests are paused. Assumes a rate limit if none is
   * recorded.
   */
  lastFailure(): Failure {
    const [error] = this.#errors
    if (error === undefined) return { reason: 'it is rate limiting requests' }
    return { reason: error.reason, explanation: error.explanation?.text, remedy: this.#lastRemedy }
  }
}
