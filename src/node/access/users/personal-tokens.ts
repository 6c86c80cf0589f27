import { randomBytes } from 'node:crypto'
import { setTimeout as sleep } from 'node:timers/promises'
import { describeTokenLimit } from '../../../api-types/token-limit.ts'
import { PERSONAL_TOKEN, type Token } from '../../../api-types/tokens.ts'
import { boundedMap } from '../../../base/bounded-map.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import {
  createPrincipal,
  describePermission,
  intersect,
  type Permission,
  type Principal,
  type Problem,
} from '../../../slice/index.ts'
import { type Credential, digestOf, expiredToken, type TokenVerifier } from '../credential.ts'
import { type AccessPolicy, subjectsOf } from '../policy.ts'
import { callerTokenOf, makeTokenText, secretsOf, type TokenRecord } from '../token.ts'
import { suspendIfUnconfirmed, suspensionReason } from './suspension.ts'
import { type UserRecord, type UserStore, userIdOf } from './user-store.ts'

export type PersonalTokensOptions = {
  readonly users: UserStore
  readonly policy: () => AccessPolicy
  readonly onUse: (sha256: string) => void
  /** Interval at which each user is rechecked with the identity provider. */
  readonly recheckMs: number
  /** Whether an identity provider is configured. If not, only local users' tokens are accepted. */
  readonly hasProvider: boolean
}

/**
 * Cache lifetime of a verified token. A revocation ends it earlier, but the clock also suspends a
 * user whom the identity provider has not confirmed.
 */
const CACHE_LIFETIME_MS = 2_000

/** Time after which a request continues with the user's last known record, as in a failover. */
const READ_TIMEOUT_MS = 1_000

/** Cache lifetime of a token that was verified against the last known record. */
const FALLBACK_LIFETIME_MS = 10_000

/** Number of last known user records to keep, at a few kilobytes each. */
const LAST_KNOWN_MAX = 5_000

/** Generates the text of a personal token. It embeds the user id, which locates the user record. */
export function makePersonalTokenText(user: string): string {
  return makeTokenText(`u${userIdOf(user)}_`)
}

/**
 * Creates a login token. `shown` is returned to the user, and `record` is stored. The role `admin`
 * grants nothing here: it only leaves the user's permissions unrestricted.
 */
export function makeLoginToken(user: string, nowMs: number, lifetimeMs: number) {
  const text = makePersonalTokenText(user)
  const token: Token = {
    name: `login-${randomBytes(4).toString('hex')}`,
    role: 'admin',
    isLogin: true,
    createdMs: nowMs,
    expiresMs: nowMs + lifetimeMs,
  }
  return { shown: { ...token, token: text }, record: { ...token, sha256: digestOf(text) } }
}

/**
 * Verifies personal tokens against their owner's record, without contacting the identity provider.
 */
export class PersonalTokens implements TokenVerifier {
  readonly #options: PersonalTokensOptions
  #lastKnown = boundedMap<string, UserRecord>(LAST_KNOWN_MAX)

  constructor(options: PersonalTokensOptions) {
    this.#options = options
  }

  recognises(token: string): boolean {
    return PERSONAL_TOKEN.test(token)
  }

  async verify(text: string): Promise<Result<Credential, Problem>> {
    const userId = PERSONAL_TOKEN.exec(text)?.[1] ?? ''
    const { user, isCurrent } = await this.#read(userId)
    const sha256 = digestOf(text)
    const token = user?.tokens.flatMap(secretsOf).find((each) => each.sha256 === sha256)
    if (user === undefined || token === undefined) return err(isCurrent ? REVOKED : UNAVAILABLE)
    if (user.local === undefined && !this.#options.hasProvider) return err(PROVIDER_GONE)
    if (user.disabledMs !== undefined) return err(DISABLED)
    const { expiresMs = 0 } = token
    const nowMs = Date.now()
    if (expiresMs <= nowMs) return err(expiredToken(expiresMs, SIGN_IN_AGAIN))
    const reason = suspensionReason(suspendIfUnconfirmed(user, this.#options.recheckMs, nowMs))
    if (reason !== undefined) return err(suspended(reason))
    this.#options.onUse(sha256)
    const cacheMs = isCurrent ? CACHE_LIFETIME_MS : FALLBACK_LIFETIME_MS
    const validUntilMs = Math.min(expiresMs, nowMs + cacheMs)
    return ok({ principal: this.#principalOf(user, token), validUntilMs })
  }

  /** Drops the last known records, including those of the reads in progress. */
  forget(): void {
    this.#lastKnown = boundedMap(LAST_KNOWN_MAX)
  }

  async #read(id: string): Promise<{ user: UserRecord | undefined; isCurrent: boolean }> {
    const { users } = this.#options
    const lastKnown = this.#lastKnown
    const reading = users.get(id)
    const timely = await Promise.race([reading, sleep(READ_TIMEOUT_MS, undefined, { ref: false })])
    const fallback = timely?.ok ? undefined : (lastKnown.get(id) ?? users.peek(id))
    if (fallback !== undefined) return { user: fallback, isCurrent: false }
    const read = await reading
    if (!read.ok) return { user: undefined, isCurrent: false }
    if (read.value === undefined) lastKnown.delete(id)
    else lastKnown.set(id, read.value)
    return { user: read.value, isCurrent: true }
  }

  #principalOf(user: UserRecord, token: TokenRecord): Principal {
    return createPrincipal({
      name: `user:${user.name}`,
      isAnonymous: false,
      nameReusedMs: user.nameReusedMs,
      permissions: this.#options.policy().ofUser(user, token),
      // A token with a lower role is meant for builds, which must not read logs.
      views: token.role === 'admin' ? this.#options.policy().viewedBy(subjectsOf(user)) : undefined,
      login: token.isLogin ? { user: user.name, token: token.name } : undefined,
      token: callerTokenOf(token),
      explainLimit: (needed) => this.#explainLimit(user, token, needed),
    })
  }

  /**
   * Explains how the token's restrictions deny something that its user may do; undefined if they do
   * not. `needed` may be a whole repository, so every grant that overlaps it is considered.
   */
  #explainLimit(user: UserRecord, token: TokenRecord, needed: Permission): string | undefined {
    let explanation: string | undefined
    for (const granted of this.#options.policy().ofUser(user)) {
      const part = intersect(granted, needed)
      if (part?.action !== needed.action) continue
      const limit = describeTokenLimit(token, part)
      if (limit === undefined) return undefined
      explanation ??= `the token '${token.name}' ${limit}, although ${user.name} may ${describePermission(granted)}`
    }
    return explanation
  }
}

const SIGN_IN_AGAIN = 'Get a new token with aether login.'

function suspended(reason: string): Problem {
  return {
    status: 401,
    title: 'Suspended - run aether login',
    kind: 'suspended',
    detail: `This token is suspended: ${reason}. To reactivate it, run aether login.`,
    next: 'Sign in again: aether login',
  }
}

const DISABLED: Problem = {
  status: 401,
  title: 'User disabled',
  kind: 'disabled',
  detail: 'An administrator has disabled the user who owns this token.',
}

const REVOKED: Problem = {
  status: 401,
  title: 'Wrong credentials - run aether login',
  detail: `The token was revoked, its user was removed, or the user's password was reset. ${SIGN_IN_AGAIN}`,
}

const PROVIDER_GONE: Problem = {
  status: 401,
  title: 'Wrong credentials',
  detail:
    'The token belongs to an identity provider user, ' +
    'but this node has no identity provider configured.',
}

const UNAVAILABLE: Problem = {
  status: 503,
  title: 'Unavailable',
  detail: 'This node cannot reach enough other nodes to check a personal token. Try again.',
}
