import * as oidc from 'openid-client'
import { fetchAs } from '../../../outbound/fetch.ts'
import { PROVIDER_TIMEOUT_MS, readSecretFile } from './identity-provider.ts'
import type { OidcSettings } from './settings.ts'

export type Tokens = oidc.TokenEndpointResponse & oidc.TokenEndpointResponseHelpers

/** OIDC client for one provider, configured from the provider's discovery metadata. */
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
    const authMethods = inHeader.serverMetadata().token_endpoint_auth_methods_supported
    if (authMethods?.includes('client_secret_basic') === false) return new OidcClient(inBody)
    const hasFallback = authMethods?.includes('client_secret_post') ?? true
    return new OidcClient(inHeader, hasFallback ? inBody : undefined)
  }

  /**
   * Sends a request to the token endpoint. The standard percent-encodes the client secret in the
   * Basic header, which Google and GitLab do not decode. If the client is rejected, the request is
   * therefore retried with the secret in the body.
   */
  async grant(send: (config: oidc.Configuration) => Promise<Tokens>): Promise<Tokens> {
    const fallback = this.#fallback
    if (fallback === undefined) return send(this.config)
    if (!this.#prefersFallback) {
      try {
        return await send(this.config)
      } catch (cause) {
        if (!isClientRejected(cause)) throw cause
      }
    }
    const tokens = await send(fallback)
    this.#prefersFallback = true
    return tokens
  }
}

/**
 * Reports whether the provider rejected the client's credentials. If the response has a
 * `WWW-Authenticate` challenge, `openid-client` does not parse the error in its body.
 */
function isClientRejected(cause: unknown): boolean {
  if (cause instanceof oidc.WWWAuthenticateChallengeError) return cause.status === 401
  return cause instanceof oidc.ResponseBodyError && cause.error === 'invalid_client'
}
