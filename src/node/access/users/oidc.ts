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
import { admit, isComplete, nameIn } from './oidc-claims.ts'
import { OidcClient, type Tokens } from './oidc-client.ts'
import { describe, isRefusal, isRejection } from './oidc-errors.ts'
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
  #discovery: { readonly client: Promise<OidcClient>; readonly atMs: number } | undefined

  constructor(settings: OidcSettings, cipher: TokenCipher) {
    this.#settings = settings
    this.#cipher = cipher
  }

  /** Where the browser signs in. */
  async authorizationUrl(request: AuthorizationRequest): Promise<Result<string, SignInFailure>> {
    try {
      const { config } = await this.#discover()
      const url = oidc.buildAuthorizationUrl(config, {
        ...accessParameters(config.serverMetadata(), this.#settings),
        redirect_uri: request.redirectUri,
        state: request.state,
        code_challenge: request.codeChallenge,
        code_challenge_method: 'S256',
        // Binds the code to the verifier even at a provider that ignores PKCE.
        nonce: request.codeChallenge,
      })
      return ok(url.href)
    } catch (cause) {
      return err({ kind: 'unavailable', reason: describe(cause) })
    }
  }

  async signIn({ callbackUrl, state, codeVerifier }: AuthorizationResponse): Promise<SignInResult> {
    const settings = this.#settings
    try {
      const client = await this.#discover()
      const checks = {
        expectedState: state,
        expectedNonce: await oidc.calculatePKCECodeChallenge(codeVerifier),
        pkceCodeVerifier: codeVerifier,
      }
      const { tokens, isByFallback } = await client.grant((config) =>
        oidc.authorizationCodeGrant(config, new URL(callbackUrl), checks),
      )
      // Settings that need no fallback work in released versions, so they only get a warning.
      const whyOpen = isByFallback ? whyOpenToAnyone(settings) : undefined
      if (whyOpen !== undefined) return err({ kind: 'unavailable', reason: whyOpen })
      const sub = tokens.claims()?.sub ?? ''
      const claims = await this.#claimsOf(client, tokens, sub)
      const membership = admit(claims, settings)
      if (!membership.ok) return err({ kind: 'rejected', reason: membership.error })
      const name = nameIn(claims, settings)
      if (!name.ok) return err({ kind: 'rejected', reason: name.error })
      return ok({
        ...membership.value,
        name: name.value,
        subject: this.#subjectPrefix + sub,
        refreshToken: await this.#refreshTokenIn(tokens),
      })
    } catch (cause) {
      return err({ kind: isRejection(cause) ? 'rejected' : 'unavailable', reason: describe(cause) })
    }
  }

  canRecheck({ subject, refreshToken }: Account): boolean {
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
      const { tokens } = await client.grant((config) => oidc.refreshTokenGrant(config, previous))
      refreshToken = await this.#refreshTokenIn(tokens)
      if ((tokens.claims()?.sub ?? sub) !== sub) return { kind: 'refused', reason: OTHER_ACCOUNT }
      const claims = await this.#claimsOf(client, tokens, sub)
      // Without an ID token and a UserInfo endpoint the provider has only confirmed the account.
      const membership = 'sub' in claims ? admit(claims, this.#settings) : ok({ groups, warning })
      if (!membership.ok) return { kind: 'refused', reason: membership.error, refreshToken }
      return { kind: 'active', ...membership.value, refreshToken }
    } catch (cause) {
      const kind = isRefusal(cause) ? 'refused' : 'unavailable'
      return { kind, reason: describe(cause), refreshToken }
    }
  }

  async #refreshTokenIn({ refresh_token: text }: Tokens): Promise<string | undefined> {
    return text === undefined ? undefined : this.#cipher.encrypt(text)
  }

  get #subjectPrefix(): string {
    return `${new URL(this.#settings.issuer).href} `
  }

  /** The claims of the ID token, and those of the UserInfo endpoint if one is missing. */
  async #claimsOf({ config }: OidcClient, tokens: Tokens, sub: string): Promise<Claims> {
    const claims: Claims = tokens.claims() ?? {}
    const hasUserInfo = config.serverMetadata().userinfo_endpoint !== undefined
    if (!hasUserInfo || isComplete(claims, this.#settings)) return claims
    return { ...(await oidc.fetchUserInfo(config, tokens.access_token, sub)), ...claims }
  }

  #discover(): Promise<OidcClient> {
    if (this.#discovery === undefined || Date.now() - this.#discovery.atMs > DISCOVERY_MS) {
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

/** The parameters of an authorization request that ask for the claims and a refresh token. */
function accessParameters(
  provider: oidc.ServerMetadata,
  settings: OidcSettings,
): Record<string, string> {
  const announced = provider.scopes_supported ?? USUAL_SCOPES.slice(0, 2)
  const usual = USUAL_SCOPES.filter((scope) => announced.includes(scope))
  const scopes = new Set(['openid', ...(settings.scopes ?? usual)])
  const issuer = new URL(settings.issuer).href
  // Entra ID needs no consent for a refresh token, and many tenants let no user give one.
  const isEntra = ENTRA.test(issuer) || 'cloud_instance_name' in provider
  const needsConsent = GOOGLE.test(issuer) || (scopes.has('offline_access') && !isEntra)
  const knowsOfflineScope = scopes.has('offline_access') || announced.includes('offline_access')
  return {
    scope: [...scopes].join(' '),
    // Google has this in place of the scope. Others ignore unknown parameters (RFC 6749 §3.1).
    ...(!knowsOfflineScope && { access_type: 'offline' }),
    ...((settings.promptConsent ?? needsConsent) && { prompt: 'consent' }),
  }
}
