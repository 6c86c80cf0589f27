import * as oidc from 'openid-client'
import { fetchAs } from '../../../outbound/fetch.ts'
import { PROVIDER_TIMEOUT_MS, readSecretFile } from './identity-provider.ts'
import type { OidcSettings } from './settings.ts'

export type Tokens = oidc.TokenEndpointResponse & oidc.TokenEndpointResponseHelpers

/** `isByFallback`: the provider has refused the secret in the header, and taken it in the body. */
export type Granted = { readonly tokens: Tokens; readonly isByFallback: boolean }

/** This server as a client of an OpenID provider, with the provider's metadata. */
export class OidcClient {
  readonly config: oidc.Configuration
  readonly #fallback: oidc.Configuration | undefined
  #prefersFallback = false

  private constructor(config: oidc.Configuration, fallback?: oidc.Configuration) {
    this.config = config
    this.#fallback = fallback
  }

  static async discover(settings: OidcSettings): Promise<OidcClient> {
    const { clientId, clientSecretFile } = settings
    const issuer = new URL(settings.issuer)
    const connect = (authentication: oidc.ClientAuth) =>
      oidc.discovery(issuer, clientId, undefined, authentication, {
        [oidc.customFetch]: (url, options) => fetchAs('openid', url, options),
        timeout: PROVIDER_TIMEOUT_MS / 1_000,
        // The settings allow plain HTTP on loopback only.
        execute: issuer.protocol === 'http:' ? [oidc.allowInsecureRequests] : [],
      })
    if (clientSecretFile === undefined) return new OidcClient(await connect(oidc.None()))
    const secret = await readSecretFile(clientSecretFile)
    const [inHeader, inBody] = await Promise.all([
      connect(oidc.ClientSecretBasic(secret)),
      connect(oidc.ClientSecretPost(secret)),
    ])
    const offered = inHeader.serverMetadata().token_endpoint_auth_methods_supported
    if (offered?.includes('client_secret_basic') === false) return new OidcClient(inBody)
    const hasFallback = offered?.includes('client_secret_post') ?? true
    return new OidcClient(inHeader, hasFallback ? inBody : undefined)
  }

  /**
   * Asks the token endpoint. The standard has the secret percent-encoded in the Basic header, which
   * Google and GitLab do not decode. So a refused client tries again with the secret in the body.
   */
  async grant(ask: (config: oidc.Configuration) => Promise<Tokens>): Promise<Granted> {
    const fallback = this.#fallback
    if (fallback === undefined || !this.#prefersFallback) {
      try {
        return { tokens: await ask(this.config), isByFallback: false }
      } catch (cause) {
        if (fallback === undefined || !isClientRefused(cause)) throw cause
      }
    }
    const tokens = await ask(fallback)
    this.#prefersFallback = true
    return { tokens, isByFallback: true }
  }
}

/** With a challenge in the answer the library does not read the error in its body. */
function isClientRefused(cause: unknown): boolean {
  if (cause instanceof oidc.WWWAuthenticateChallengeError) return cause.status === 401
  return cause instanceof oidc.ResponseBodyError && cause.error === 'invalid_client'
}
