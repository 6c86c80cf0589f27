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
  loginOf,
  type TokenVerifier,
  tokenOf,
} from './credential.ts'
import { KeptPasswords } from './kept-passwords.ts'
import { AccessPolicy, type AnonymousAccess } from './policy.ts'
import { isExpired, type TokenRecord } from './token.ts'
import type { ClientAddress } from './users/client-address.ts'

export type Instances = {
  /** The blueprint or service whose instance has this token; undefined for other tokens. */
  ownerOf(token: string): string | undefined
  /** Whether the token may be that of an instance which is not known yet. */
  mayOwnLater(token: string): boolean
  /** Whether the blueprint requires the repository; only then do its grants count. */
  requiresRepository(blueprint: string): boolean
  /** Whether the connection comes from an instance on this machine; undefined until found out. */
  isInstance(socket: Socket): boolean | undefined
  findIsInstance(socket: Socket): Promise<boolean>
}

/** Everything that decides who a token belongs to and what they may do. */
export type AccessState = {
  readonly tokens: readonly TokenRecord[]
  readonly policy?: AccessPolicy
  readonly verifiers?: readonly TokenVerifier[]
  /** Called with the digest of one of `tokens` when it is used, at most once a minute. */
  readonly onUse?: (sha256: string) => void
  readonly hasSignIn?: boolean
  /** Direct requests without a token get no more than forwarded requests. */
  readonly requiresTokens?: boolean
}

/** After this time a token of the cluster is looked up again, which notes its use. */
const LOOKUP_INTERVAL_MS = 60_000

/** More tokens in use than these are only verified more often. */
const CACHED_MAX = 10_000

type ConnectionCredential = Credential & { readonly header: string }

/** Finds out who sends a request. */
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
  /** Both caches are replaced with the state, so a verification under way cannot fill the new. */
  #byDigest = boundedMap<string, Credential>(CACHED_MAX)
  #byConnection = new WeakMap<object, ConnectionCredential>()
  readonly #byBlueprint = new Map<string, Principal>()

  /** The rights of requests without credentials: `direct` ones, and those that a proxy passed. */
  constructor(direct: AnonymousAccess, forwarded = direct) {
    this.#access = { direct, forwarded }
    this.#anonymous = this.#anonymousPrincipals()
  }

  /** Whether the tokens are known; before that nobody can be authenticated. */
  get isReady(): boolean {
    return this.#state !== undefined
  }

  /** Whether people get their tokens by signing in. */
  get hasSignIn(): boolean {
    return this.#state?.hasSignIn === true
  }

  /** Replaces the state, and forgets every token that was verified with the old one. */
  use(state: AccessState): void {
    this.#state = state
    this.#policy = state.policy ?? new AccessPolicy()
    this.#anonymous = this.#anonymousPrincipals()
    this.#tokens = new Map(state.tokens.map((token) => [token.sha256, token]))
    this.#byDigest = boundedMap(CACHED_MAX)
    this.#passwords.use(state.tokens)
    this.#byConnection = new WeakMap()
    this.#byBlueprint.clear()
  }

  /** Recognises the instances on this node from now on. */
  useInstances(instances: Instances): void {
    this.#instances = instances
  }

  /** Accepts one more administrator's token, which the cluster does not know. */
  useLocalToken(token: string, name: string): void {
    this.#localToken = { name, role: 'admin', createdMs: Date.now(), sha256: digestOf(token) }
  }

  /** While `isOutdated` holds, a token that is unknown here may be new, and is not called wrong. */
  doubtWhile(isOutdated: () => boolean): void {
    this.#isOutdated = isOutdated
  }

  /** The principal of a request without credentials. */
  anonymous(headers: IncomingHttpHeaders): Principal {
    return isForwarded(headers) ? this.#anonymous.forwarded : this.#anonymous.direct
  }

  /**
   * As `anonymous`, but an instance has only its token's rights. Undefined when the connection's
   * owner matters and is not known yet; then call `verifyAnonymous`.
   */
  authenticateAnonymous(headers: IncomingHttpHeaders, socket: Socket): Principal | undefined {
    const principal = this.anonymous(headers)
    if (this.#instances === undefined || principal.permissions?.length === 0) return principal
    const isInstance = this.#instances.isInstance(socket)
    if (isInstance === undefined) return undefined
    return isInstance ? NOBODY : principal
  }

  async verifyAnonymous(headers: IncomingHttpHeaders, socket: Socket): Promise<Principal> {
    return (await this.#instances?.findIsInstance(socket)) ? NOBODY : this.anonymous(headers)
  }

  /**
   * The principal of an `Authorization` header, if it is known without waiting; otherwise call
   * `verify`. Cached for the connection, since clients repeat the header with every request.
   */
  authenticate(header: string, connection: object): Principal | undefined {
    const nowMs = Date.now()
    const cached = this.#byConnection.get(connection)
    if (cached !== undefined && nowMs < cached.validUntilMs && isSame(cached.header, header)) {
      return cached.principal
    }
    const credential = this.#lookUpHeader(header, nowMs)
    if (credential !== undefined) this.#byConnection.set(connection, { ...credential, header })
    return credential?.principal
  }

  /** As `verify`, for an `Authorization` header, which may also have a kept password. */
  async verifyHeader(
    header: string,
    address: ClientAddress,
  ): Promise<Result<Credential | undefined, Problem>> {
    const login = loginOf(header)
    if (login === undefined || looksLikeToken(login.password)) {
      return this.verify(tokenOf(header) ?? '')
    }
    const isRight = await this.#passwords.check(login, address)
    if (!isRight.ok) return err(tooManyFailures(isRight.error.waitMs))
    const token = this.#passwords.known(login)
    if (token === undefined) return this.verify(login.password)
    const credential = this.#lookUpDigest(token.sha256, Date.now())
    return credential ? ok(credential) : err(expiredToken(token.expiresMs ?? 0, ASK_ADMINISTRATOR))
  }

  /** The principal of a token of any kind; undefined for an unknown one. */
  async verify(token: string): Promise<Result<Credential | undefined, Problem>> {
    const known = this.#lookUp(token, Date.now())
    if (known !== undefined) return ok(known)
    if (this.#state === undefined || this.#instances?.mayOwnLater(token)) return err(NOT_READY)
    const sha256 = digestOf(token)
    const expiresMs = this.#tokens.get(sha256)?.expiresMs
    if (expiresMs !== undefined) return err(expiredToken(expiresMs, ASK_ADMINISTRATOR))
    const cache = this.#byDigest
    const verifier = this.#state.verifiers?.find((each) => each.recognises(token))
    const verified = (await verifier?.verify(token)) ?? ok(undefined)
    if (verified.ok && verified.value !== undefined) cache.set(sha256, verified.value)
    const isUnknown = verified.ok && verified.value === undefined
    return isUnknown && this.#isOutdated() ? err(NO_QUORUM) : verified
  }

  /** Whether a header that was accepted has a token of the cluster that is no longer valid. */
  isRevoked(header: string): boolean {
    const token = tokenOf(header) ?? ''
    if (this.#state?.verifiers?.some((each) => each.recognises(token))) return false
    return this.#lookUpHeader(header, Date.now()) === undefined
  }

  #lookUpHeader(header: string, nowMs: number): Credential | undefined {
    const text = tokenOf(header)
    if (text === undefined) return undefined
    const credential = this.#lookUp(text, nowMs)
    const login = credential === undefined ? loginOf(header) : undefined
    const kept = login && this.#passwords.known(login)
    return kept ? this.#lookUpDigest(kept.sha256, nowMs) : credential
  }

  /** Looked up by digest, so the time that it takes reveals nothing about the text of a token. */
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

  /** An instance keeps its connections for as long as it runs, so its rights are never copied. */
  #instancePrincipal(owner: string): Principal {
    const rights = () =>
      this.#instances?.requiresRepository(owner) ? this.#grantedTo(owner) : NOBODY
    return {
      name: `instance of ${owner}`,
      isAnonymous: false,
      instanceOf: owner,
      may: (action, target) => rights().may(action, target),
      get permissions() {
        return rights().permissions
      },
    }
  }

  #grantedTo(blueprint: string): Principal {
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

/** The token may be valid, but cannot be checked yet. */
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
    records,
  })
}

/** Whether a proxy has forwarded the request (RFC 7239, RFC 9110 §7.6.3), from anywhere. */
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

/** In constant time for a length: a proxy sends the requests of many clients on one connection. */
function isSame(known: string, given: string): boolean {
  let difference = known.length ^ given.length
  for (let at = 0; at < given.length; at++)
    difference |= known.charCodeAt(at) ^ given.charCodeAt(at)
  return difference === 0
}
