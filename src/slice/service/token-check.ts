import { hash } from 'node:crypto'
import type { Feed, ServiceView, TokenOwner } from 'aether/slice'
import { boundedMap } from '../../base/bounded-map.ts'
import type { Clock, MonotonicClock } from '../../base/clock.ts'
import { err, ok, type Result } from '../../base/result.ts'

/**
 * How long the tokens in the view are trusted while the node is disconnected. It covers a node
 * restart. After that, other nodes may have revoked them. The limit does not apply on a single
 * node, or to the tokens of applications.
 */
const DISCONNECTED_MS_MAX = 60_000

/** How long a verdict from the node is cached, and so how long a revoked personal token works. */
const VERDICT_TTL_MS = 1_000

/** Timeout of a verification. It is shorter than the login timeout of clients. */
const VERIFY_TIMEOUT_MS = 5_000

/**
 * Limit of concurrent verifications, so that invalid tokens cannot crowd out the service's data.
 */
const VERIFICATIONS_MAX = 64

/** Capacity of the verdict cache. With more tokens in use, they are just verified more often. */
const CACHED_VERDICTS_MAX = 10_000

export type TokenHolder = TokenOwner & {
  /**
   * Reports whether the token is revoked, has expired, or can no longer be checked. This call is
   * cheap.
   */
  isRevoked(): boolean
}

/**
 * The reason why a token was not accepted. Clients do not retry an invalid token, so report
 * `unavailable` to them as a retryable error.
 */
export type TokenRefusal =
  | { readonly kind: 'unknown' }
  | { readonly kind: 'expired'; readonly detail: string }
  /** `asked` resolves when the node has responded. Check the token again then. */
  | { readonly kind: 'unavailable'; readonly detail: string; readonly asked?: Promise<void> }

export type TokenCheckParts = {
  readonly feed: Pick<Feed, 'verify' | 'disconnectedMs'>
  readonly clock: Clock
  readonly timers: MonotonicClock
}

type Verdict = Result<TokenOwner, TokenRefusal>
type ListedToken = { readonly owner: TokenOwner; readonly expiresMs?: number }
type CachedVerdict = { readonly verdict: Verdict; readonly untilMs: number }

/**
 * Authenticates the tokens of a service's clients. Tokens listed in the view need no request, so
 * they work while the node restarts. The node verifies personal and newly created tokens.
 */
export class TokenCheck {
  readonly #parts: TokenCheckParts
  /** The tokens in the view. All maps here are keyed by token digest, to prevent timing attacks. */
  #listed: ReadonlyMap<string, ListedToken> | undefined
  readonly #verdicts = boundedMap<string, CachedVerdict>(CACHED_VERDICTS_MAX)
  readonly #verifications = new Map<string, Promise<void>>()
  #isAlone = false

  constructor(parts: TokenCheckParts) {
    this.#parts = parts
  }

  use(view: ServiceView): void {
    this.#listed = indexListedTokens(view)
    this.#isAlone = view.isAlone
  }

  check(token: string): Result<TokenHolder, TokenRefusal> {
    const digest = hash('sha256', token, 'hex')
    const verdict = this.#evaluate(token, digest)
    if (!verdict.ok) return verdict
    const wasListed = this.#listed?.has(digest)
    const isRevoked = () => {
      if (wasListed && !this.#listed?.has(digest)) return true
      const current = this.#evaluate(token, digest)
      if (current.ok) return false
      const isBeingVerified =
        current.error.kind === 'unavailable' && current.error.asked !== undefined
      if (!isBeingVerified) return true
      // Until the node responds, the previous verdict applies.
      const previous = this.#verdicts.get(digest)
      return previous !== undefined && !previous.verdict.ok
    }
    return ok({ ...verdict.value, isRevoked })
  }

  /** Returns the current verdict. If there is none, starts a verification by the node. */
  #evaluate(token: string, digest: string): Verdict {
    const { feed, clock, timers } = this.#parts
    if (this.#listed === undefined) return STARTING
    const listed = this.#listed.get(digest)
    if (listed !== undefined) {
      const { owner, expiresMs = Infinity } = listed
      if (expiresMs <= clock.nowMs()) return expired(expiresMs)
      const mayBeRevoked = !this.#isAlone && feed.disconnectedMs > DISCONNECTED_MS_MAX
      if (mayBeRevoked && owner.kind !== 'application') return NODE_UNREACHABLE
      return ok(owner)
    }
    const cached = this.#verdicts.get(digest)
    if (cached !== undefined && timers.nowMs() < cached.untilMs) return cached.verdict
    if (feed.disconnectedMs > 0) return NODE_UNREACHABLE
    let verification = this.#verifications.get(digest)
    if (verification === undefined) {
      if (this.#verifications.size >= VERIFICATIONS_MAX) return CANNOT_VERIFY
      verification = this.#verify(token, digest)
      this.#verifications.set(digest, verification)
    }
    const detail = 'The token is being checked: try again.'
    return err({ kind: 'unavailable', detail, asked: verification })
  }

  async #verify(token: string, digest: string): Promise<void> {
    const { feed, timers } = this.#parts
    const { promise, resolve } = Promise.withResolvers<Verdict>()
    const timer = timers.after(VERIFY_TIMEOUT_MS, () => resolve(CANNOT_VERIFY))
    feed.verify(token).then(
      (verified) => resolve(verdictOf(verified)),
      () => resolve(CANNOT_VERIFY),
    )
    const verdict = await promise
    timer.cancel()
    this.#verdicts.set(digest, { verdict, untilMs: timers.nowMs() + VERDICT_TTL_MS })
    this.#verifications.delete(digest)
  }
}

function indexListedTokens({ blueprints, tokens = [], expiringTokens = [] }: ServiceView) {
  const listed = new Map<string, ListedToken>()
  for (const { sha256, name, blueprint, expiresMs } of [...tokens, ...expiringTokens]) {
    const owner: TokenOwner =
      blueprint === undefined
        ? { kind: 'administrator', name }
        : { kind: 'release', name, blueprint }
    listed.set(sha256, expiresMs === undefined ? { owner } : { owner, expiresMs })
  }
  for (const [blueprint, { tokenSha256 }] of Object.entries(blueprints)) {
    listed.set(tokenSha256, { owner: { kind: 'application', blueprint } })
  }
  return listed
}

function verdictOf(verified: Awaited<ReturnType<Feed['verify']>>): Verdict {
  if (!verified.ok) return CANNOT_VERIFY
  const principal = verified.value?.principal
  if (principal?.may('administer')) return ok({ kind: 'administrator', name: principal.name })
  if (principal?.releases === undefined) return err({ kind: 'unknown' })
  return ok({ kind: 'release', name: principal.name, blueprint: principal.releases })
}

function expired(expiresMs: number): Verdict {
  const when = `The token expired at ${new Date(expiresMs).toISOString()}`
  return err({ kind: 'expired', detail: `${when}: create a new token with aether token create.` })
}

function unavailable(detail: string): Verdict {
  return err({ kind: 'unavailable', detail })
}

const STARTING = unavailable('The service has not loaded the tokens yet: try again.')
const NODE_UNREACHABLE = unavailable(
  'The node is unreachable, so the token cannot be checked: try again.',
)
const CANNOT_VERIFY = unavailable('The node cannot check the token right now: try again.')
