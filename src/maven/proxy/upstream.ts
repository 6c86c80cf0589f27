import { concat } from '../../base/bytes.ts'
import type { Clock } from '../../base/clock.ts'
import { err, ok, type Result } from '../../base/result.ts'
import type { Log, RemoteAnswer, Remotes } from '../../slice/index.ts'
import { type Refusal, refusal } from '../refusal.ts'
import type { ProxyRepository } from '../repository.ts'
import { type Admission, RemoteHealth } from './remote-health.ts'
import { resumedBody } from './resumed-body.ts'

/** Retried, since Gradle gives up on a whole repository after one 503. */
const ATTEMPTS_MAX = 2

/** Gradle disconnects after 30 s without an answer. */
const WAIT_MS_MAX = 20_000

/** The `Retry-After` for clients. With a long one they would fail at once. */
const RETRY_AFTER_S = 5
const RETRY_AFTER_S_MAX = 60

export type UpstreamParts = {
  readonly remotes: Remotes
  readonly clock: Clock
  readonly log: Log
  readonly sleep: (ms: number) => Promise<void>
  /** Counts requests by outcome; `outdated` is a request that was answered with an old copy. */
  readonly count: (
    labels: Readonly<Record<'repository', string>> & { readonly outcome: RemoteOutcome },
  ) => void
}

export type RemoteOutcome = Fetched | 'failed' | 'refused' | 'outdated'

/** What went wrong with a remote, and when. */
export type RemoteError = { readonly timeMs: number; readonly reason: string }

export type UpstreamState = {
  readonly admission: Admission
  readonly requests: Readonly<Partial<Record<RemoteOutcome, number>>>
  /** The latest first. */
  readonly errors: readonly RemoteError[]
}

/** Enough to see whether one file or the whole server is at fault. */
const ERRORS_MAX = 10

/** The outcome of a body: stored, or a fault. Faults of the remote are retried. */
export type Taken = Result<void, Fault>
export type Fault =
  | { readonly by: 'remote'; readonly reason: string }
  | { readonly by: 'us'; readonly refusal: Refusal }

/** `unchanged` only answers conditional requests. `looped`: the remote has asked us for the same file. */
export type Fetched = 'taken' | 'absent' | 'unchanged' | 'looped'

export type UpstreamRequest = {
  /** Percent-encoded. */
  readonly path: string
  readonly headers: Readonly<Record<string, string>>
  /** Further headers, which allow the answer 304. */
  readonly conditions: Readonly<Record<string, string>>
}

/** One attempt: a final outcome, or the reason for another attempt. */
type Tried =
  | { readonly final: Result<Fetched, Refusal> }
  | { readonly reason: string; readonly restMs?: number }

/**
 * The server behind a `proxy` repository. Only its definite "not found" becomes `absent`. Every other failure is refused with a
 * status that clients do not cache.
 */
export class Upstream {
  readonly #parts: UpstreamParts
  readonly #proxy: ProxyRepository
  readonly #health = new RemoteHealth()
  readonly #requests: Partial<Record<RemoteOutcome, number>> = {}
  #errors: readonly RemoteError[] = []

  constructor(parts: UpstreamParts, proxy: ProxyRepository) {
    this.#parts = parts
    this.#proxy = proxy
  }

  /** Since this node started, or the settings of the repository changed. */
  get state(): UpstreamState {
    const admission = this.#health.state(this.#nowMs())
    return { admission, requests: { ...this.#requests }, errors: this.#errors }
  }

  /** Fetches a file and passes its body to `take`. */
  async fetch(
    request: UpstreamRequest,
    take: (answer: RemoteAnswer) => Promise<Taken>,
  ): Promise<Result<Fetched, Refusal>> {
    let waitedMs = 0
    let restMs = 0
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      const admission = this.#health.admit(this.#nowMs())
      if (admission.kind === 'blocked') break
      if (admission.kind === 'rests') {
        waitedMs += admission.waitMs
        restMs = admission.waitMs
        if (waitedMs > WAIT_MS_MAX) break
        await this.#parts.sleep(admission.waitMs)
      }
      const tried = await this.#try(request, take)
      if ('final' in tried) return tried.final
      restMs = tried.restMs ?? 0
    }
    return err(this.#undecided(restMs))
  }

  /** A small file that accompanies another one; undefined when there is none. */
  async read(
    { path, headers }: Omit<UpstreamRequest, 'conditions'>,
    bytesMax: number,
  ): Promise<Result<Uint8Array | undefined, Fault>> {
    const { remotes } = this.#parts
    const answered = await remotes.get(this.#proxy, path, headers)
    if (!answered.ok) return err({ by: 'remote', reason: answered.error.reason })
    const { status, body, discard } = answered.value
    if (status !== 200) {
      discard()
      if (ABSENT.has(status)) return ok(undefined)
      return err({ by: 'remote', reason: `it answers ${status} for ${path}` })
    }
    const parts: Uint8Array[] = []
    try {
      for await (const part of body) {
        parts.push(part)
        if (parts.reduce((sum, { length }) => sum + length, 0) <= bytesMax) continue
        discard()
        return ok(undefined)
      }
    } catch (cause) {
      return err({ by: 'remote', reason: `${path} ended early: ${(cause as Error).message}` })
    }
    return ok(concat(parts))
  }

  async #try(
    { path, headers, conditions }: UpstreamRequest,
    take: (answer: RemoteAnswer) => Promise<Taken>,
  ): Promise<Tried> {
    const get = (further: Readonly<Record<string, string>>) =>
      this.#parts.remotes.get(this.#proxy, path, { ...headers, ...further })
    const answered = await get(conditions)
    if (!answered.ok) return this.#failed(path, answered.error.reason)
    const answer = answered.value
    const { status } = answer
    // Web servers redirect the name of a directory to its listing.
    if (answer.redirectedTo?.endsWith(`/${path}/`)) {
      answer.discard()
      return this.#decided('absent')
    }
    if (status === 200) {
      const taken = await take({ ...answer, body: resumedBody(answer, get) })
      if (taken.ok) return this.#decided('taken')
      if (taken.error.by === 'remote') return this.#failed(path, taken.error.reason)
      return { final: err(taken.error.refusal) }
    }
    answer.discard()
    if (ABSENT.has(status)) return this.#decided('absent')
    if (status === LOOPED) return this.#decided('looped')
    if (status === 304 && Object.keys(conditions).length > 0) return this.#decided('unchanged')
    if (status === 429 || (status === 403 && this.#proxy.username === undefined)) {
      this.count('refused')
      const restMs = this.#health.rest(this.#nowMs(), restMsOf(answer, this.#nowMs()))
      return this.#tryAgain(path, `it wants fewer requests (${status})`, restMs)
    }
    if (REFUSED.has(status)) {
      this.count('refused')
      this.#note(path, `it answers ${status}`)
      return { final: err(this.#refused(status)) }
    }
    return this.#failed(path, `it answers ${status}`)
  }

  #decided(fetched: Fetched): Tried {
    this.count(fetched)
    this.#health.succeed()
    return { final: ok(fetched) }
  }

  count(outcome: RemoteOutcome): void {
    this.#requests[outcome] = (this.#requests[outcome] ?? 0) + 1
    this.#parts.count({ repository: this.#proxy.name, outcome })
  }

  #note(path: string, reason: string): void {
    const error = { timeMs: this.#nowMs(), reason: `${path}: ${reason}` }
    this.#errors = [error, ...this.#errors].slice(0, ERRORS_MAX)
  }

  #tryAgain(path: string, reason: string, restMs?: number): Tried {
    this.#note(path, reason)
    return { reason, ...(restMs === undefined ? {} : { restMs }) }
  }

  #failed(path: string, reason: string): Tried {
    this.count('failed')
    const { log } = this.#parts
    const { name, url } = this.#proxy
    if (this.#health.fail(this.#nowMs())) {
      const message = 'a remote repository keeps failing and gets no requests for a while'
      log.warn({ repository: name, url, reason }, message)
    }
    return this.#tryAgain(path, reason)
  }

  #undecided(restMs: number): Refusal {
    const { name, url } = this.#proxy
    const detail = `'${name}' cannot tell whether this file exists: ${url} fails (${this.#errors[0]?.reason}). Try again.`
    const retryAfterS = Math.max(RETRY_AFTER_S, Math.ceil(restMs / 1_000))
    return {
      ...refusal('unavailable', detail),
      retryAfterS: Math.min(retryAfterS, RETRY_AFTER_S_MAX),
    }
  }

  #refused(status: number): Refusal {
    const { name, url, username } = this.#proxy
    const advice =
      username === undefined
        ? 'Give the repository a username and a password_file.'
        : `Check the password of ${username}.`
    const detail = `${url} refuses '${name}' this file (${status}).`
    return refusal('withheld', status === 451 ? detail : `${detail} ${advice}`)
  }

  #nowMs(): number {
    return this.#parts.clock.nowMs()
  }
}

/** RFC 5842, 7.2. */
const LOOPED = 508

const ABSENT: ReadonlySet<number> = new Set([404, 410])
const REFUSED: ReadonlySet<number> = new Set([401, 403, 407, 451])

/** `Retry-After` contains seconds or a date. */
function restMsOf({ headers }: RemoteAnswer, nowMs: number): number | undefined {
  const wanted = headers['retry-after']
  if (wanted === undefined) return undefined
  const ms = /^\d+$/.test(wanted) ? Number(wanted) * 1_000 : Date.parse(wanted) - nowMs
  return Number.isNaN(ms) ? undefined : Math.max(0, ms)
}
