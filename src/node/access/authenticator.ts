import type { IncomingHttpHeaders } from 'node:http'
import type { Socket } from 'node:net'
import { looksLikeToken } from '../../api-types/tokens.ts'
import { boundedMap } from '../../base/bounded-map.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { createPrincipal, type Principal, type Problem } from '../../slice/index.ts'
import {
  type Credential,
  digestOf,
  expiredToken,
  extractToken,
  parseBasicLogin,
  type TokenVerifier,
} from './credential.ts'
import { KeptPasswords } from './kept-passwords.ts'
import { AccessPolicy, type AnonymousAccess } from './policy.ts'
import { callerTokenOf, isExpired, secretsOf, type TokenRecord } from './token.ts'
import type { ClientAddress } from './users/client-address.ts'

export type Instances = {
  /** Returns the blueprint or service that owns an instance token; undefined for other tokens. */
  ownerOf(token: string): string | undefined
  /** Reports whether the token may belong to an instance that this node does not know yet. */
  mayOwnLater(token: string): boolean
  /** Reports whether the blueprint requires the repository. Its grants apply only if it does. */
  requiresRepository(blueprint: string): boolean
  /** Reports whether the socket belongs to a local instance; undefined if not determined yet. */
  isInstance(socket: Socket): boolean | undefined
  /** Determines whether the socket belongs to a local instance. */
  findIsInstance(socket: Socket): Promise<boolean>
}

/** State needed to authenticate tokens and compute their permissions. */
export type AccessState = {
  readonly tokens: readonly TokenRecord[]
  readonly policy?: AccessPolicy
  readonly verifiers?: readonly TokenVerifier[]
  /**
   * Called with the digest of one of `tokens` when it is used: at most once a minute, and again
   * after each `setState`.
   */
  readonly onUse?: (sha256: string) => void
  readonly hasSignIn?: boolean
  /** If true, direct requests without a token get the same access as forwarded requests. */
  readonly requiresTokens?: boolean
}

/** Cache lifetime of a cluster token. Each new lookup records that the token was used. */
const LOOKUP_INTERVAL_MS = 60_000

/** Cache lifetime of an instance token on a connection. Its blueprint may be deleted meanwhile. */
const INSTANCE_CONNECTION_MS = 2_000

/** Size of the credential cache. Evicted tokens are simply verified again. */
const CACHED_MAX = 10_000

type ConnectionCredential = Credential & { readonly header: string }

/** Authenticates requests: maps their credentials to a principal. */
export class Authenticator {
  readonly #access: Readonly<Record<'direct' | 'forwarded', AnonymousAccess>>
  readonly #passwords = new KeptPasswords()
  #state: AccessState | undefined
  #policy = new AccessPolicy()
  #anonymous: Readonly<Record<'direct' | 'forwarded', Principal>>
  #tokens: ReadonlyMap<string, TokenRecord> = new Map()
  #instances: Instances | undefined
  #localToken: TokenRecord | undefined
  #isOutdated = () => false
  /**
   * Credential caches. `setState` replaces both, so that a verification that is still in progress
   * cannot write a stale result into the new caches.
   */
  #byDigest = boundedMap<string, Credential>(CACHED_MAX)
  #byConnection = new WeakMap<object, ConnectionCredential>()
  readonly #byBlueprint = new Map<string, Principal>()

  /** Takes the anonymous access levels for direct requests and for requests through a proxy. */
  constructor(direct: AnonymousAccess, forwarded = direct) {
    this.#access = { direct, forwarded }
    this.#anonymous = this.#anonymousPrincipals()
  }

  /** Whether the tokens have been loaded. No request can be authenticated before that. */
  get isReady(): boolean {
    return this.#state !== undefined
  }

  /** Whether users can sign in to get tokens. */
  get hasSignIn(): boolean {
    return this.#state?.hasSignIn === true
  }

  /** Replaces the state and clears all cached credentials. */
  setState(state: AccessState): void {
    this.#state = state
    this.#policy = state.policy ?? new AccessPolicy()
    this.#anonymous = this.#anonymousPrincipals()
    this.#tokens = new Map(state.tokens.flatMap(secretsOf).map((token) => [token.sha256, token]))
    this.#byDigest = boundedMap(CACHED_MAX)
    this.#passwords.setTokens(state.tokens)
    this.#byConnection = new WeakMap()
    this.#byBlueprint.clear()
  }

  /** Enables authentication of the instances that run on this node. */
  useInstances(instances: Instances): void {
    this.#instances = instances
  }

  /** Adds an administrator token that only this node accepts. */
  useLocalToken(token: string, name: string): void {
    this.#localToken = { name, role: 'admin', createdMs: Date.now(), sha256: digestOf(token) }
  }

  /**
   * Sets the check for a stale token list. While it returns true, an unknown token gets 503 instead
   * of 401, because the token may have been created recently.
   */
  setOutdatedCheck(isOutdated: () => boolean): void {
    this.#isOutdated = isOutdated
  }

  /** Returns the principal of a request without credentials. */
  anonymous(headers: IncomingHttpHeaders): Principal {
    return isForwarded(headers) ? this.#anonymous.forwarded : this.#anonymous.direct
  }

  /**
   * Returns the principal of a request without credentials, like `anonymous`, except that local
   * instances get no anonymous permissions. Returns undefined if it is not known yet whether the
   * socket belongs to an instance; call `verifyAnonymous` in that case.
   */
  authenticateAnonymous(headers: IncomingHttpHeaders, socket: Socket): Principal | undefined {
    const principal = this.anonymous(headers)
    if (this.#instances === undefined || principal.permissions?.length === 0) return principal
    const isInstance = this.#instances.isInstance(socket)
    if (isInstance === undefined) return undefined
    return isInstance ? NOBODY : principal
  }

  async verifyAnonymous(headers: IncomingHttpHeaders, socket: Socket): Promise<Principal> {
    const isInstance = await this.#instances?.findIsInstance(socket)
    return isInstance ? NOBODY : this.anonymous(headers)
  }

  /**
   * Returns the principal for an `Authorization` header if it can be determined without I/O.
   * Otherwise returns undefined; call `verifyHeader` in that case. The result is cached per
   * connection, since clients repeat the header with every request.
   */
  authenticate(header: string, connection: object): Principal | undefined {
    const nowMs = Date.now()
    const cached = this.#byConnection.get(connection)
    if (
      cached !== undefined &&
      nowMs < cached.validUntilMs &&
      constantTimeEquals(cached.header, header)
    ) {
      return cached.principal
    }
    const credential = this.#lookUpHeader(header, nowMs)
    if (credential === undefined) return undefined
    const { principal } = credential
    const validUntilMs =
      principal.instanceOf === undefined ? credential.validUntilMs : nowMs + INSTANCE_CONNECTION_MS
    this.#byConnection.set(connection, { principal, validUntilMs, header })
    return principal
  }

  /** Verifies an `Authorization` header, which may contain a token or an imported password. */
  async verifyHeader(
    header: string,
    address: ClientAddress,
  ): Promise<Result<Credential | undefined, Problem>> {
    const login = parseBasicLogin(header)
    if (login === undefined || looksLikeToken(login.password)) {
      return this.verify(extractToken(header) ?? '')
    }
    const checked = await this.#passwords.check(login, address)
    if (!checked.ok) return err(tooManyFailures(checked.error.waitMs))
    const token = this.#passwords.verifiedToken(login)
    if (token === undefined) return this.verify(login.password)
    const credential = this.#lookUpDigest(token.sha256, Date.now())
    return credential ? ok(credential) : err(expiredToken(token.expiresMs ?? 0, ASK_ADMINISTRATOR))
  }

  /** Verifies a token of any kind. Returns undefined for an unknown token. */
  async verify(token: string): Promise<Result<Credential | undefined, Problem>> {
    const credential = this.#lookUp(token, Date.now())
    if (credential !== undefined) return ok(credential)
    if (this.#state === undefined || this.#instances?.mayOwnLater(token)) return err(NOT_READY)
    const sha256 = digestOf(token)
    const expiresMs = this.#tokens.get(sha256)?.expiresMs
    if (expiresMs !== undefined) return err(expiredToken(expiresMs, ASK_ADMINISTRATOR))
    const cache = this.#byDigest
    const verifier = this.#state.verifiers?.find((each) => each.recognises(token))
    const verified = (await verifier?.verify(token)) ?? ok(undefined)
    if (!verified.ok) return verified
    if (verified.value === undefined) return this.#isOutdated() ? err(NO_QUORUM) : verified
    cache.set(sha256, verified.value)
    return verified
  }

  /**
   * Reports whether the cluster token in a previously accepted header has been revoked or has
   * expired. Personal and CI job tokens are not checked.
   */
  isRevoked(header: string): boolean {
    const token = extractToken(header) ?? ''
    if (this.#state?.verifiers?.some((each) => each.recognises(token))) return false
    return this.#lookUpHeader(header, Date.now()) === undefined
  }

  #lookUpHeader(header: string, nowMs: number): Credential | undefined {
    const text = extractToken(header)
    if (text === undefined) return undefined
    const credential = this.#lookUp(text, nowMs)
    if (credential !== undefined) return credential
    const login = parseBasicLogin(header)
    const imported = login && this.#passwords.verifiedToken(login)
    return imported && this.#lookUpDigest(imported.sha256, nowMs)
  }

  /**
   * Looks up an instance token, a cluster token, or another token whose verification is cached.
   * Only MACs and digests are compared, so that the timing reveals nothing about a token's text.
   */
  #lookUp(text: string, nowMs: number): Credential | undefined {
    const owner = this.#instances?.ownerOf(text)
    if (owner !== undefined)
      return { principal: this.#instancePrincipal(owner), validUntilMs: Infinity }
    return this.#lookUpDigest(digestOf(text), nowMs)
  }

  #lookUpDigest(sha256: string, nowMs: number): Credential | undefined {
    const cached = this.#byDigest.get(sha256)
    if (cached !== undefined && nowMs < cached.validUntilMs) return cached
    if (sha256 === this.#localToken?.sha256 && this.isReady) {
      return { principal: tokenPrincipal(this.#localToken, this.#policy), validUntilMs: Infinity }
    }
    const token = this.#tokens.get(sha256)
    if (token === undefined || isExpired(token, nowMs)) return undefined
    const validUntilMs = Math.min(token.expiresMs ?? Infinity, nowMs + LOOKUP_INTERVAL_MS)
    const principal = cached?.principal ?? tokenPrincipal(token, this.#policy)
    this.#state?.onUse?.(sha256)
    const credential = { principal, validUntilMs }
    this.#byDigest.set(sha256, credential)
    return credential
  }

  /**
   * Returns the principal of an instance. It reads the current permissions on every check, because
   * an instance keeps its connections open for as long as it runs.
   */
  #instancePrincipal(owner: string): Principal {
    const currentPrincipal = () =>
      this.#instances?.requiresRepository(owner) ? this.#blueprintPrincipal(owner) : NOBODY
    return {
      name: `instance of ${owner}`,
      isAnonymous: false,
      instanceOf: owner,
      may: (action, target) => currentPrincipal().may(action, target),
      get permissions() {
        return currentPrincipal().permissions
      },
    }
  }

  #blueprintPrincipal(blueprint: string): Principal {
    const granted =
      this.#byBlueprint.get(blueprint) ??
      createPrincipal({ ...ANONYMOUS, permissions: this.#policy.ofBlueprint(blueprint) })
    this.#byBlueprint.set(blueprint, granted)
    return granted
  }

  #anonymousPrincipals() {
    const { forwarded } = this.#access
    const direct = this.#state?.requiresTokens ? forwarded : this.#access.direct
    const principalWith = (access: AnonymousAccess) =>
      createPrincipal({ ...ANONYMOUS, permissions: this.#policy.ofAnonymous(access) })
    return { direct: principalWith(direct), forwarded: principalWith(forwarded) }
  }
}

const ANONYMOUS = { name: 'anonymous', isAnonymous: true }

const NOBODY = createPrincipal(ANONYMOUS)

const ASK_ADMINISTRATOR = 'An administrator can create a new token with aether token create.'

/** Error for a token that may be valid, but cannot be checked yet. */
const NOT_READY: Problem = {
  status: 503,
  title: 'Not ready',
  detail: 'This node has not loaded the tokens yet; see /health/ready for the reason.',
}

const NO_QUORUM: Problem = {
  status: 503,
  title: 'Not ready',
  detail:
    'This node does not recognise this token and cannot reach the other nodes to check it; ' +
    'see /health/ready for the reason.',
}

function tooManyFailures(waitMs: number): Problem {
  const wait = `Try again in ${Math.ceil(waitMs / 1_000)} s, or use a token.`
  const detail = `Too many wrong passwords were sent for this name or from this address. ${wait}`
  return { status: 429, title: 'Too many wrong passwords', kind: 'rate-limited', detail }
}

function tokenPrincipal(token: TokenRecord, policy: AccessPolicy): Principal {
  const { name, role, blueprint, records } = token
  return createPrincipal({
    name,
    isAnonymous: false,
    permissions: policy.ofRole(`token:${name}`, token),
    releases: role === 'release' ? blueprint : undefined,
    views: policy.viewedBy([`token:${name}`]),
    records,
    token: callerTokenOf(token),
  })
}

/** Reports whether the request has passed through a proxy (RFC 7239, RFC 9110 §7.6.3). */
export function isForwarded(headers: IncomingHttpHeaders): boolean {
  return PROXY_HEADERS.some((name) => headers[name] !== undefined)
}

const PROXY_HEADERS = [
  'forwarded',
  'via',
  'x-forwarded-for',
  'x-forwarded-host',
  'x-forwarded-port',
  'x-forwarded-prefix',
  'x-forwarded-proto',
  'x-real-ip',
]

/**
 * Compares two headers in a time that depends only on their length. Timing matters because a proxy
 * sends the requests of many clients over one connection.
 */
function constantTimeEquals(expected: string, actual: string): boolean {
  let difference = expected.length ^ actual.length
  for (let index = 0; index < actual.length; index++)
    difference |= expected.charCodeAt(index) ^ actual.charCodeAt(index)
  return difference === 0
}
