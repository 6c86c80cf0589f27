import * as oidc from 'openid-client'
import { err, ok, type Result } from '../../../base/result.ts'
import { reasonOf } from '../secure-url.ts'
import {
  type Account,
  type AccountStatus,
  type IdentityProvider,
  isPrintableName,
  normalUserName,
  PROVIDER_TIMEOUT_MS,
  readSecretFile,
  type SignInFailure,
  type SignInResult,
} from './identity-provider.ts'
import type { OidcSettings } from './settings.ts'
import type { TokenCipher } from './token-cipher.ts'

export type AuthorizationRequest = {
  readonly redirectUri: string
  readonly state: string
  /** The S256 challenge of RFC 7636. */
  readonly codeChallenge: string
}

export type AuthorizationResponse = {
  readonly callbackUrl: string
  readonly state: string
  readonly codeVerifier: string
}

type Tokens = oidc.TokenEndpointResponse & oidc.TokenEndpointResponseHelpers
type Claims = Readonly<Record<string, unknown>>

/** Requested if the provider announces them: some refuse a scope that they do not know. */
const USUAL_SCOPES = ['profile', 'email', 'groups', 'offline_access']

/** How long the provider's metadata and the client secret are kept. */
const DISCOVERY_MS = 5 * 60_000

/**
 * Signs people in by the authorization code flow with PKCE. The state and the code verifier stay
 * with the client, so any node can finish a sign-in that another has begun.
 */
export class OidcProvider implements IdentityProvider {
  readonly method = 'oidc'
  readonly #settings: OidcSettings
  readonly #cipher: TokenCipher
  #discovery: { readonly config: Promise<oidc.Configuration>; readonly atMs: number } | undefined

  constructor(settings: OidcSettings, cipher: TokenCipher) {
    this.#settings = settings
    this.#cipher = cipher
  }

  /** Where the browser signs in. */
  async authorizationUrl(request: AuthorizationRequest): Promise<Result<string, SignInFailure>> {
    try {
      const config = await this.#discover()
      const announced = config.serverMetadata().scopes_supported ?? USUAL_SCOPES.slice(0, 2)
      const usual = USUAL_SCOPES.filter((scope) => announced.includes(scope))
      const scopes = new Set(['openid', ...(this.#settings.scopes ?? usual)])
      const needsConsent = scopes.has('offline_access') && this.#settings.promptConsent
      const url = oidc.buildAuthorizationUrl(config, {
        redirect_uri: request.redirectUri,
        scope: [...scopes].join(' '),
        state: request.state,
        code_challenge: request.codeChallenge,
        code_challenge_method: 'S256',
        // Binds the code to the verifier even at a provider that ignores PKCE.
        nonce: request.codeChallenge,
        ...(needsConsent && { prompt: 'consent' }),
      })
      return ok(url.href)
    } catch (cause) {
      return err({ kind: 'unavailable', reason: describe(cause) })
    }
  }

  async signIn({ callbackUrl, state, codeVerifier }: AuthorizationResponse): Promise<SignInResult> {
    try {
      const config = await this.#discover()
      const tokens = await oidc.authorizationCodeGrant(config, new URL(callbackUrl), {
        expectedState: state,
        expectedNonce: await oidc.calculatePKCECodeChallenge(codeVerifier),
        pkceCodeVerifier: codeVerifier,
      })
      const sub = tokens.claims()?.sub ?? ''
      const claims = await this.#claimsOf(config, tokens, sub)
      const name = this.#nameIn(claims)
      if (!name.ok) return name
      return ok({
        name: name.value,
        subject: this.#subjectPrefix + sub,
        groups: this.#groupsIn(claims),
        refreshToken: await this.#refreshTokenIn(tokens),
      })
    } catch (cause) {
      return err({ kind: isRejection(cause) ? 'rejected' : 'unavailable', reason: describe(cause) })
    }
  }

  canRecheck({ refreshToken }: Account): boolean {
    return refreshToken !== undefined
  }

  async recheck(account: Account): Promise<AccountStatus> {
    const { subject, groups } = account
    if (!subject.startsWith(this.#subjectPrefix)) return { kind: 'left' }
    const sub = subject.slice(this.#subjectPrefix.length)
    let refreshToken: string | undefined
    try {
      const config = await this.#discover()
      const previous = await this.#cipher.decrypt(account.refreshToken ?? '')
      if (previous === undefined) return { kind: 'left' }
      const tokens = await oidc.refreshTokenGrant(config, previous)
      refreshToken = await this.#refreshTokenIn(tokens)
      if ((tokens.claims()?.sub ?? sub) !== sub) return { kind: 'left' }
      const claims = await this.#claimsOf(config, tokens, sub)
      // Without an ID token and a UserInfo endpoint the provider has only confirmed the account.
      const current = 'sub' in claims ? this.#groupsIn(claims) : groups
      return { kind: 'active', groups: current, refreshToken }
    } catch (cause) {
      if (isInvalidGrant(cause)) return { kind: 'left' }
      return { kind: 'unavailable', reason: describe(cause), refreshToken }
    }
  }

  async #refreshTokenIn({ refresh_token: text }: Tokens): Promise<string | undefined> {
    return text === undefined ? undefined : this.#cipher.encrypt(text)
  }

  get #subjectPrefix(): string {
    return `${new URL(this.#settings.issuer).href} `
  }

  /**
   * The claims of the ID token, and of the UserInfo endpoint if the name or the groups are missing.
   */
  async #claimsOf(config: oidc.Configuration, tokens: Tokens, sub: string): Promise<Claims> {
    const { usernameClaim, groupsClaim } = this.#settings
    const claims: Claims = tokens.claims() ?? {}
    const isComplete = usernameClaim in claims && groupsClaim in claims
    if (isComplete || config.serverMetadata().userinfo_endpoint === undefined) return claims
    return { ...(await oidc.fetchUserInfo(config, tokens.access_token, sub)), ...claims }
  }

  #nameIn(claims: Claims): Result<string, SignInFailure> {
    const { usernameClaim } = this.#settings
    const claim = claims[usernameClaim]
    const name = typeof claim === 'string' ? normalUserName(claim) : ''
    if (!isPrintableName(name)) {
      const known = Object.keys(claims).sort().join(', ')
      const reason = `the claim ${usernameClaim} has no name; set username_claim to one of ${known}`
      return err({ kind: 'rejected', reason })
    }
    if (usernameClaim === 'email' && String(claims['email_verified']) === 'false') {
      return err({ kind: 'rejected', reason: 'the provider has not verified this email address' })
    }
    return ok(name)
  }

  #groupsIn(claims: Claims): string[] {
    return [claims[this.#settings.groupsClaim]].flat().filter((group) => typeof group === 'string')
  }

  #discover(): Promise<oidc.Configuration> {
    if (this.#discovery === undefined || Date.now() - this.#discovery.atMs > DISCOVERY_MS) {
      this.#discovery = { config: discover(this.#settings), atMs: Date.now() }
      this.#discovery.config.catch(() => {
        this.#discovery = undefined
      })
    }
    return this.#discovery.config
  }
}

async function discover(settings: OidcSettings): Promise<oidc.Configuration> {
  const { clientId, clientSecretFile } = settings
  const issuer = new URL(settings.issuer)
  const secret = clientSecretFile && (await readSecretFile(clientSecretFile))
  return oidc.discovery(issuer, clientId, undefined, secret ? sendSecret(secret) : oidc.None(), {
    timeout: PROVIDER_TIMEOUT_MS / 1_000,
    // The settings allow plain HTTP on loopback only.
    execute: issuer.protocol === 'http:' ? [oidc.allowInsecureRequests] : [],
  })
}

/** In the Authorization header, which is the default of the standard, unless it is not offered. */
function sendSecret(secret: string): oidc.ClientAuth {
  return (server, ...request) => {
    const offered = server.token_endpoint_auth_methods_supported
    const isBasic = offered?.includes('client_secret_basic') ?? true
    const send = isBasic ? oidc.ClientSecretBasic(secret) : oidc.ClientSecretPost(secret)
    return send(server, ...request)
  }
}

/** The code or the refresh token is no longer good (RFC 6749 §5.2). */
function isInvalidGrant(cause: unknown): boolean {
  return cause instanceof oidc.ResponseBodyError && cause.error === 'invalid_grant'
}

/** Codes of `openid-client` for a callback or an ID token that does not fit this sign-in. */
const MISMATCHES = ['OAUTH_INVALID_RESPONSE', 'OAUTH_JWT_CLAIM_COMPARISON_FAILED']

/** Whether the sign-in itself is at fault, and not the provider or the settings. */
function isRejection(cause: unknown): boolean {
  if (cause instanceof oidc.ClientError) return MISMATCHES.includes(cause.code ?? '')
  return cause instanceof oidc.AuthorizationResponseError || isInvalidGrant(cause)
}

function describe(cause: unknown): string {
  const hasCode =
    cause instanceof oidc.ResponseBodyError || cause instanceof oidc.AuthorizationResponseError
  if (!hasCode) return reasonOf(cause)
  return `the provider says ${[cause.error, cause.error_description].filter(Boolean).join(': ')}`
}
