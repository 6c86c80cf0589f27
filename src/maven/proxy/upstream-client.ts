import type { Clock } from '../../base/clock.ts'
import { Semaphore } from '../../base/semaphore.ts'
import type { RemoteCause, RemoteResponse, Remotes } from '../../slice/index.ts'
import { type RedirectTarget, redirectTarget } from '../repositories/redirect-target.ts'
import type { ProxyRepository, Repositories } from '../repositories/repository.ts'
import {
  allowsSkipping,
  type Classification,
  classify,
  isOutage,
  isRateLimit,
  type ResponseHead,
  retryAfterMsOf,
} from './classification.ts'
import { readExplanation } from './explanation.ts'
import type { GuessTraffic } from './guess-traffic.ts'
import { HANGING_MS, type Ticket, UpstreamHealth } from './upstream-health.ts'

/**
 * The transport's connection limit, less the connections for guesses. Further requests wait in this
 * client's queue, so that the circuit breaker can still stop them.
 */
const REQUESTS_MAX = 32

/** Maximum queue length, enough for the parallel downloads of hundreds of builds. */
const QUEUED_MAX = 10_000

/** Maximum wait in the queue. It is long because large downloads may occupy all connections. */
const QUEUE_MS_MAX = 2 * 60_000

/** The wait after a rate limit that guesses may have caused. A limit per second is over by then. */
const REPEAT_AFTER_MS = 2_000

export type UpstreamClientParts = {
  readonly remotes: Remotes
  readonly repositories: Pick<Repositories, 'proxies'>
  readonly clock: Clock
  readonly sleep: (ms: number) => Promise<void>
  readonly healthOf: (proxy: ProxyRepository) => UpstreamHealth
  readonly guessTrafficOf: (proxy: ProxyRepository) => GuessTraffic
}

/** A redirect into the URL of another proxy. `url` has no query, which may hold a signature. */
export type Redirect = RedirectTarget & { readonly url: string }

type Routed = { readonly redirect?: Redirect | undefined }

/** A successful response. It occupies a connection until the caller reads or discards the body. */
export type Found = Routed & { readonly kind: 'found'; readonly response: RemoteResponse }

export type Rejected = Routed & {
  readonly kind: Exclude<Classification, 'found'>
  readonly response: ResponseHead
}

/**
 * A request that got no response. `excluded`: another proxy's rule stopped a redirect. `busy`: the
 * request got no slot in the queue.
 */
type NoResponse = Routed & {
  readonly kind: 'no-response' | 'excluded' | 'busy'
  readonly reason: string
  readonly cause?: RemoteCause
}

/** A request that a circuit breaker or a rate limit has stopped. */
type Paused = Routed & {
  readonly kind: 'paused'
  readonly reason: string
  readonly by: UpstreamHealth
}

export type Exchange = Found | Rejected | NoResponse | Paused

/** The state of one request's redirects. `stop` is the result if a redirect was not followed. */
type Route = {
  readonly redirect?: Redirect
  readonly stop?: Exchange
  readonly admission?: { readonly breaker: UpstreamHealth; readonly ticket: Ticket }
}

/** Reports a trial that may hang, with the result to use if it does. */
type OnTrial = (paused: Paused) => void

export type RequestHeaders = Readonly<Record<string, string>>

const BUSY: Exchange = {
  kind: 'busy',
  reason: 'timeout while waiting for a free connection',
  cause: 'timeout',
}

const ELSEWHERE: Exchange = { kind: 'excluded', reason: "it redirects to another proxy's upstream" }

/**
 * Sends single requests to an upstream through a queue and a circuit breaker, and classifies the
 * responses.
 */
export class UpstreamClient {
  readonly #parts: UpstreamClientParts
  readonly #proxy: ProxyRepository
  readonly #queue = new Semaphore(REQUESTS_MAX, QUEUED_MAX)
  /**
   * A circuit breaker for each redirect target, by URL. The target proxy's own breaker is not used,
   * because that proxy may have different CAs and HTTP proxies.
   */
  readonly #redirectBreakers = new Map<string, UpstreamHealth>()
  #pending = 0

  constructor(parts: UpstreamClientParts, proxy: ProxyRepository) {
    this.#parts = parts
    this.#proxy = proxy
  }

  /**
   * Requests a file. If the request is a trial that hangs, the result is `paused`, and the trial
   * continues in the background until the circuit breaker has its outcome.
   */
  async request(path: string, headers: RequestHeaders): Promise<Exchange> {
    const hanging = Promise.withResolvers<Paused>()
    const sent = this.#sendIfAdmitted(path, headers, (paused) => {
      hanging.resolve(this.#parts.sleep(HANGING_MS).then(() => paused))
    })
    const exchange = await Promise.race([sent, hanging.promise])
    if (exchange.kind === 'paused') void sent.then(discardBody, () => {})
    return exchange
  }

  /** Sends a request, and checks the circuit breaker when the request leaves the queue. */
  #sendIfAdmitted(path: string, headers: RequestHeaders, onTrial: OnTrial): Promise<Exchange> {
    const { clock, healthOf } = this.#parts
    return this.#enqueue(async () => {
      const health = healthOf(this.#proxy)
      const ticket = health.admit(clock.nowMs())
      const reason = 'requests to the upstream are paused'
      const paused: Paused = { kind: 'paused', reason, by: health }
      if (ticket === undefined) return paused
      if (ticket.mayHang) onTrial(paused)
      const exchange = await this.#send(path, headers, onTrial)
      // A redirect shows that this upstream works, even if the redirect's target fails.
      if (indicatesOutage(exchange) && !exchange.redirect) {
        const isDenied = exchange.kind === 'no-response' && exchange.cause === 'denied'
        health.fail(ticket, clock.nowMs(), { isDenied })
      } else {
        health.recordResponse()
      }
      return exchange
    })
  }

  /**
   * Requests a checksum, a probe or the rest of a file. A rate limit stops these requests, but the
   * upstream's circuit breaker does not.
   */
  followUp(path: string, headers: RequestHeaders): Promise<Exchange> {
    return this.#enqueue(async () => this.#rateLimitOf(this.#proxy) ?? this.#send(path, headers))
  }

  /**
   * Sends a guess. It takes no slot in the queue, and follows no redirect to another proxy's
   * upstream. Its outcome pauses no other request, even if it is a rate limit.
   */
  async guess(path: string, headers: RequestHeaders): Promise<Exchange> {
    const { remotes, repositories } = this.#parts
    let isElsewhere = false
    const mayRedirect = (url: string | undefined) => {
      isElsewhere = redirectTarget(repositories, this.#proxy, url) !== undefined
      return !isElsewhere
    }
    const sent = await remotes.get({ ...this.#proxy, mayRedirect }, path, headers)
    if (!sent.ok)
      return isElsewhere ? ELSEWHERE : { kind: 'no-response', reason: sent.error.reason }
    const response = sent.value
    if (mayRedirect(response.redirectedTo))
      return this.#classify(response, path, headers, undefined)
    response.discard()
    return ELSEWHERE
  }

  /** Whether a further request would have to wait in the queue. */
  get isBusy(): boolean {
    return this.#pending >= REQUESTS_MAX
  }

  reset(): void {
    this.#redirectBreakers.clear()
  }

  /**
   * Runs `send` in a queue slot. Resolves with the response head, but holds the slot until the body
   * has been read or discarded.
   */
  #enqueue(send: () => Promise<Exchange>): Promise<Exchange> {
    const { promise, resolve, reject } = Promise.withResolvers<Exchange>()
    let hasSlot = false
    const occupySlot = async () => {
      hasSlot = true
      const exchange = await send()
      if (exchange.kind !== 'found') return resolve(exchange)
      await new Promise<void>((release) => {
        resolve({ ...exchange, response: withEndCallback(exchange.response, release) })
      })
    }
    this.#pending += 1
    const mustWait = this.#pending > REQUESTS_MAX
    const timeout = mustWait ? this.#parts.sleep(QUEUE_MS_MAX) : undefined
    void this.#queue
      .run(occupySlot, timeout)
      .then(() => {
        // The queue was full, or the wait for a slot timed out.
        if (!hasSlot) resolve(BUSY)
      }, reject)
      .finally(() => {
        this.#pending -= 1
      })
    return promise
  }

  /** Sends a request, and repeats it once after a rate limit that guesses may have caused. */
  async #send(
    path: string,
    headers: RequestHeaders,
    onTrial?: OnTrial,
    { isRepeated = false } = {},
  ): Promise<Exchange> {
    const { remotes, repositories, clock } = this.#parts
    let route: Route = {}
    const mayRedirect = (url: string) => {
      const target = redirectTarget(repositories, this.#proxy, url)
      if (target === undefined) return true
      const { origin, pathname } = new URL(url)
      route = this.#checkRedirect({ ...target, url: origin + pathname }, route, onTrial)
      return route.stop === undefined
    }
    const sent = await remotes.get({ ...this.#proxy, mayRedirect }, path, headers)
    if (!sent.ok) {
      const { reason, cause = 'other' } = sent.error
      const isDenied = cause === 'denied'
      route.admission?.breaker.fail(route.admission.ticket, clock.nowMs(), { isDenied })
      return route.stop ?? { kind: 'no-response', reason, cause, redirect: route.redirect }
    }
    const response = sent.value
    route.admission?.breaker.recordResponse()
    if (route.stop !== undefined) {
      response.discard()
      return route.stop
    }
    if (isRateLimit(response)) {
      const proxy = route.redirect?.proxy ?? this.#proxy
      const guesses = this.#parts.guessTrafficOf(proxy)
      guesses.rateLimitedAtMs = clock.nowMs()
      if (!isRepeated && guesses.mayHaveCausedLimit(clock.nowMs())) {
        response.discard()
        return this.#repeat(path, headers, onTrial)
      }
      this.#pauseForRateLimit(proxy, response)
    }
    return this.#classify(response, path, headers, route.redirect)
  }

  async #repeat(path: string, headers: RequestHeaders, onTrial?: OnTrial): Promise<Exchange> {
    await this.#parts.sleep(REPEAT_AFTER_MS)
    const paused = this.#rateLimitOf(this.#proxy)
    return paused ?? this.#send(path, headers, onTrial, { isRepeated: true })
  }

  #pauseForRateLimit(proxy: ProxyRepository, response: ResponseHead): void {
    const { clock, healthOf } = this.#parts
    const nowMs = clock.nowMs()
    const isDenied = !allowsSkipping(response)
    healthOf(proxy).pauseForRateLimit(nowMs, retryAfterMsOf(response, nowMs), { isDenied })
  }

  /** Returns the route after a redirect, with `stop` set if the redirect must not be followed. */
  #checkRedirect(redirect: Redirect, route: Route, onTrial?: OnTrial): Route {
    const { proxy, exclusion } = redirect
    if (exclusion !== undefined) return { stop: { kind: 'excluded', reason: exclusion, redirect } }
    const rateLimit = this.#rateLimitOf(proxy)
    if (rateLimit !== undefined) {
      const reason = 'it redirects to a server that is rate limiting requests'
      return { stop: { ...rateLimit, reason, redirect } }
    }
    if (route.admission !== undefined) return { ...route, redirect }
    const breaker = this.#redirectBreakers.get(proxy.url) ?? new UpstreamHealth()
    this.#redirectBreakers.set(proxy.url, breaker)
    const ticket = breaker.admit(this.#parts.clock.nowMs())
    const reason = 'it redirects to a server that does not respond'
    const paused: Paused = { kind: 'paused', reason, by: breaker, redirect }
    if (ticket === undefined) return { stop: paused }
    if (ticket.mayHang) onTrial?.(paused)
    return { redirect, admission: { breaker, ticket } }
  }

  async #classify(
    response: RemoteResponse,
    path: string,
    headers: RequestHeaders,
    redirect: Redirect | undefined,
  ): Promise<Exchange> {
    const { sleep } = this.#parts
    const proxy = redirect?.proxy ?? this.#proxy
    const context = { proxy, path, headers }
    const kind = classify(response, context)
    if (kind === 'found') return { kind, response, redirect }
    if (kind === 'not-found') {
      response.discard()
      return { kind, response, redirect }
    }
    // The explanation may change the result, for example to `not-found` for a version policy.
    const explanation = await readExplanation(response, sleep, [this.#proxy.url, proxy.url])
    const explained = { ...response, explanation }
    return { kind: classify(explained, context), response: explained, redirect }
  }

  #rateLimitOf(proxy: ProxyRepository): Paused | undefined {
    const health = this.#parts.healthOf(proxy)
    if (health.state(this.#parts.clock.nowMs()).kind !== 'rate-limited') return undefined
    return { kind: 'paused', reason: 'it is rate limiting requests', by: health }
  }
}

export function indicatesOutage(exchange: Exchange): boolean {
  if (exchange.kind === 'no-response') return true
  return exchange.kind === 'failed' && isOutage(exchange.response)
}

export function discardBody(exchange: Exchange): void {
  if (exchange.kind === 'found') exchange.response.discard()
}

/** Wraps a response, so that `onEnd` is called when its body has been read or discarded. */
function withEndCallback(response: RemoteResponse, onEnd: () => void): RemoteResponse {
  let hasEnded = false
  const end = () => {
    hasEnded = true
    onEnd()
  }
  async function* body(): AsyncGenerator<Uint8Array> {
    try {
      yield* response.body
    } finally {
      end()
    }
  }
  const discard = () => {
    if (!hasEnded) response.discard()
    end()
  }
  return { ...response, body: body(), discard }
}
