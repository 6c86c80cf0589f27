import { hash } from 'node:crypto'
import type { Feed, ServiceView, TokenOwner } from 'aether/slice'
import { boundedMap } from '../../base/bounded-map.ts'
import type { Clock, MonotonicClock } from '../../base/clock.ts'
import { err, ok, type Result } from '../../base/result.ts'

/** Longer than a restart of the node. Other nodes may have revoked tokens meanwhile. */
const AWAY_MS = 60_000

/** How long an answer of the node is used, and so how long a revoked personal token goes on. */
const ANSWER_MS = 1_000

/** Shorter than clients wait for a login. */
const ASK_TIMEOUT_MS = 5_000

/** Wrong tokens must not fill the connection to the node, which the service's data needs. */
const ASKING_MAX = 64

/** More tokens in use than these are only verified more often. */
const ANSWERS_MAX = 10_000

export type TokenHolder = TokenOwner & {
  /** Whether the token was revoked, has expired, or can no longer be checked. Cheap. */
  isRevoked(): boolean
}

/** Clients give up on a wrong token, so `unavailable` has to reach them as "try again". */
export type TokenRefusal =
  | { readonly kind: 'unknown' }
  | { readonly kind: 'expired'; readonly detail: string }
  /** `asked` resolves when the node has answered: check the token once more then. */
  | { readonly kind: 'unavailable'; readonly detail: string; readonly asked?: Promise<void> }

export type TokenCheckParts = {
  readonly feed: Pick<Feed, 'verify' | 'disconnectedMs'>
  readonly clock: Clock
  readonly timers: MonotonicClock
}

type Verdict = Result<TokenOwner, TokenRefusal>
type Listed = { readonly owner: TokenOwner; readonly expiresMs?: number }
type Answer = { readonly verdict: Verdict; readonly untilMs: number }

/**
 * Tells a service whose token a client shows. Those in the view need no request, so they work while
 * the node restarts. The node is asked about the others: personal tokens, and ones just created.
 */
export class TokenCheck {
  readonly #parts: TokenCheckParts
  /** All three are by the token's digest, so that the time of a look-up reveals nothing. */
  #listed: ReadonlyMap<string, Listed> | undefined
  readonly #answers = boundedMap<string, Answer>(ANSWERS_MAX)
  readonly #asking = new Map<string, Promise<void>>()
  #isAlone = false

  constructor(parts: TokenCheckParts) {
    this.#parts = parts
  }

  use(view: ServiceView): void {
    this.#listed = listedIn(view)
    this.#isAlone = view.isAlone
  }

  check(token: string): Result<TokenHolder, TokenRefusal> {
    const digest = hash('sha256', token, 'hex')
    const verdict = this.#verdictOn(token, digest)
    if (!verdict.ok) return verdict
    const wasListed = this.#listed?.has(digest)
    const isRevoked = () => {
      if (wasListed && !this.#listed?.has(digest)) return true
      const now = this.#verdictOn(token, digest)
      if (now.ok) return false
      const isBeingAsked = now.error.kind === 'unavailable' && now.error.asked !== undefined
      return !isBeingAsked || this.#answers.get(digest)?.verdict.ok === false
    }
    return ok({ ...verdict.value, isRevoked })
  }

  #verdictOn(token: string, digest: string): Verdict {
    const { feed, clock, timers } = this.#parts
    if (this.#listed === undefined) return STARTING
    const listed = this.#listed.get(digest)
    if (listed !== undefined) {
      const { owner, expiresMs = Infinity } = listed
      if (expiresMs <= clock.nowMs()) return expired(expiresMs)
      const mayBeRevoked = !this.#isAlone && feed.disconnectedMs > AWAY_MS
      return mayBeRevoked && owner.kind !== 'application' ? NODE_AWAY : ok(owner)
    }
    const answer = this.#answers.get(digest)
    if (answer !== undefined && timers.nowMs() < answer.untilMs) return answer.verdict
    if (feed.disconnectedMs > 0) return NODE_AWAY
    if (!this.#asking.has(digest) && this.#asking.size >= ASKING_MAX) return NO_ANSWER
    const asked = this.#asking.get(digest) ?? this.#ask(token, digest)
    this.#asking.set(digest, asked)
    return err({ kind: 'unavailable', detail: 'The token is being checked: try again.', asked })
  }

  async #ask(token: string, digest: string): Promise<void> {
    const { feed, timers } = this.#parts
    const { promise, resolve } = Promise.withResolvers<Verdict>()
    const timer = timers.after(ASK_TIMEOUT_MS, () => resolve(NO_ANSWER))
    feed.verify(token).then(
      (verified) => resolve(verdictOf(verified)),
      () => resolve(NO_ANSWER),
    )
    const verdict = await promise
    timer.cancel()
    this.#answers.set(digest, { verdict, untilMs: timers.nowMs() + ANSWER_MS })
    this.#asking.delete(digest)
  }
}

function listedIn({ blueprints, tokens = [], expiringTokens = [] }: ServiceView) {
  const listed = new Map<string, Listed>()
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
  if (!verified.ok) return NO_ANSWER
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
const NODE_AWAY = unavailable('The node is unreachable, so the token cannot be checked: try again.')
const NO_ANSWER = unavailable('The node cannot check the token right now: try again.')
