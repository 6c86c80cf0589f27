import * as oidc from 'openid-client'
import { err, ok, type Result } from '../../../base/result.ts'
import type { TokenCipher } from '../token-cipher.ts'
import type { Claims } from '../trust/claims.ts'
import {
  type Account,
  type AccountStatus,
  type IdentityProvider,
  OTHER_PROVIDER,
  type SignInFailure,
  type SignInResult,
} from './identity-provider.ts'
import { admit, extractUserName, hasConfiguredClaims } from './oidc-claims.ts'
import { OidcClient, type Tokens } from './oidc-client.ts'
import { describeOidcError, isRefreshTokenRejected, isSignInRejected } from './oidc-errors.ts'
import { GOOGLE, whyOpenToAnyone } from './open-issuers.ts'
import type { OidcSettings } from './settings.ts'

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

/** Default scopes. Only advertised scopes are requested: some providers reject unknown scopes. */
const DEFAULT_SCOPES = ['profile', 'email', 'groups', 'offline_access']

/** Scopes that a provider is assumed to support if it advertises none. */
const ASSUMED_SCOPES = ['profile', 'email']

/** Cache lifetime of the provider's metadata and the client secret. */
const DISCOVERY_CACHE_MS = 5 * 60_000

/**
 * Signs users in with the authorization code flow and PKCE. The client keeps the state and the code
 * verifier, so any node can finish a sign-in that another node started.
 */
export class OidcProvider implements IdentityProvider {
  readonly method = 'oidc'
  readonly #settings: OidcSettings
  readonly #cipher: TokenCipher
  /** Set if the settings would admit anyone. Rechecks continue, so that builds keep working. */
  readonly #refusal: SignInFailure | undefined
  #discovery: { readonly client: Promise<OidcClient>; readonly atMs: number } | undefined

  constructor(settings: OidcSettings, cipher: TokenCipher) {
    this.#settings = settings
    this.#cipher = cipher
    const reason = whyOpenToAnyone(settings)
    this.#refusal = reason === undefined ? undefined : { kind: 'rejected', reason }
  }

  /** Returns the provider URL at which the browser signs in. */
  async authorizationUrl(request: AuthorizationRequest): Promise<Result<string, SignInFailure>> {
    if (this.#refusal !== undefined) return err(this.#refusal)
    try {
      const { config } = await this.#discover()
      const url = oidc.buildAuthorizationUrl(config, {
        ...accessParameters(config.serverMetadata(), this.#settings),
        redirect_uri: request.redirectUri,
        state: request.state,
        code_challenge: request.codeChallenge,
        code_challenge_method: 'S256',
        // The nonce binds the code to the verifier even if the provider ignores PKCE.
        nonce: request.codeChallenge,
      })
      return ok(url.href)
    } catch (cause) {
      return err({ kind: 'unavailable', reason: describeOidcError(cause) })
    }
  }

  async signIn({ callbackUrl, state, codeVerifier }: AuthorizationResponse): Promise<SignInResult> {
    if (this.#refusal !== undefined) return err(this.#refusal)
    const settings = this.#settings
    try {
      const client = await this.#discover()
      const checks = {
        expectedState: state,
        expectedNonce: await oidc.calculatePKCECodeChallenge(codeVerifier),
        pkceCodeVerifier: codeVerifier,
      }
      const tokens = await client.grant((config) =>
        oidc.authorizationCodeGrant(config, new URL(callbackUrl), checks),
      )
      const sub = tokens.claims()?.sub ?? ''
      const claims = await this.#loadClaims(client, tokens, sub)
      const membership = admit(claims, settings)
      if (!membership.ok) return err({ kind: 'rejected', reason: membership.error })
      const name = extractUserName(claims, settings)
      if (!name.ok) return err({ kind: 'rejected', reason: name.error })
      return ok({
        ...membership.value,
        name: name.value,
        subject: this.#subjectPrefix + sub,
        refreshToken: await this.#encryptRefreshToken(tokens),
      })
    } catch (cause) {
      return err({
        kind: isSignInRejected(cause) ? 'rejected' : 'unavailable',
        reason: describeOidcError(cause),
      })
    }
  }

  canRecheck({ subject, refreshToken }: Account): boolean {
    // `recheck` rejects the accounts of another provider, and needs no refresh token for that.
    return refreshToken !== undefined || !subject.startsWith(this.#subjectPrefix)
  }

  async recheck(account: Account): Promise<AccountStatus> {
    const { subject, groups, warning } = account
    if (!subject.startsWith(this.#subjectPrefix)) return OTHER_PROVIDER
    const sub = subject.slice(this.#subjectPrefix.length)
    let refreshToken: string | undefined
    try {
      const client = await this.#discover()
      const previous = await this.#cipher.decrypt(account.refreshToken ?? '')
      if (previous === undefined) return { kind: 'refused', reason: OTHER_KEY }
      const tokens = await client.grant((config) => oidc.refreshTokenGrant(config, previous))
      refreshToken = await this.#encryptRefreshToken(tokens)
      const returnedSub = tokens.claims()?.sub
      if (returnedSub !== undefined && returnedSub !== sub) {
        return { kind: 'refused', reason: OTHER_ACCOUNT }
      }
      const claims = await this.#loadClaims(client, tokens, sub)
      // Without an ID token or UserInfo endpoint there are no claims, so keep the known groups.
      const membership = 'sub' in claims ? admit(claims, this.#settings) : ok({ groups, warning })
      if (!membership.ok) return { kind: 'refused', reason: membership.error, refreshToken }
      return { kind: 'active', ...membership.value, refreshToken }
    } catch (cause) {
      const kind = isRefreshTokenRejected(cause) ? 'refused' : 'unavailable'
      return { kind, reason: describeOidcError(cause), refreshToken }
    }
  }

  async #encryptRefreshToken({ refresh_token: text }: Tokens): Promise<string | undefined> {
    return text === undefined ? undefined : this.#cipher.encrypt(text)
  }

  get #subjectPrefix(): string {
    return `${new URL(this.#settings.issuer).href} `
  }

  /** Returns the ID token's claims, completed from the UserInfo endpoint if any are missing. */
  async #loadClaims({ config }: OidcClient, tokens: Tokens, sub: string): Promise<Claims> {
    const claims: Claims = tokens.claims() ?? {}
    const hasUserInfo = config.serverMetadata().userinfo_endpoint !== undefined
    if (!hasUserInfo || hasConfiguredClaims(claims, this.#settings)) return claims
    return { ...(await oidc.fetchUserInfo(config, tokens.access_token, sub)), ...claims }
  }

  #discover(): Promise<OidcClient> {
    if (this.#discovery === undefined || Date.now() - this.#discovery.atMs > DISCOVERY_CACHE_MS) {
      this.#discovery = { client: OidcClient.discover(this.#settings), atMs: Date.now() }
      this.#discovery.client.catch(() => {
        this.#discovery = undefined
      })
    }
    return this.#discovery.client
  }
}

const OTHER_KEY = 'the refresh token was encrypted with a key that this cluster does not have'
const OTHER_ACCOUNT = 'the provider returned a different account'

const ENTRA = /^https:\/\/(?:login\.microsoftonline\.\w+|sts\.windows\.net)\//

/** Returns the authorization parameters that request the claims and a refresh token. */
function accessParameters(
  provider: oidc.ServerMetadata,
  settings: OidcSettings,
): Record<string, string> {
  const advertised = provider.scopes_supported ?? ASSUMED_SCOPES
  const defaults = DEFAULT_SCOPES.filter((scope) => advertised.includes(scope))
  const scopes = new Set(['openid', ...(settings.scopes ?? defaults)])
  const issuer = new URL(settings.issuer).href
  // Entra ID needs no consent for a refresh token, and many tenants forbid user consent.
  const isEntra = ENTRA.test(issuer) || 'cloud_instance_name' in provider
  const needsConsent = GOOGLE.test(issuer) || (scopes.has('offline_access') && !isEntra)
  const supportsOfflineScope = scopes.has('offline_access') || advertised.includes('offline_access')
  return {
    scope: [...scopes].join(' '),
    // Google uses this instead of the scope. Others ignore unknown parameters (RFC 6749 §3.1).
    ...(!supportsOfflineScope && { access_type: 'offline' }),
    ...((settings.promptConsent ?? needsConsent) && { prompt: 'consent' }),
  }
}
