/** What the errors of `openid-client` mean. */
import * as oidc from 'openid-client'
import { reasonOf } from '../secure-url.ts'

/** Errors of the token endpoint that are about this client or the provider, not the person. */
const NOT_ABOUT_PERSON = [
  'invalid_client',
  'unauthorized_client',
  'unsupported_grant_type',
  'invalid_scope',
  'server_error',
  'temporarily_unavailable',
  'slow_down',
]

/**
 * Whether the token endpoint has refused a refresh token. The standard says `invalid_grant`
 * (RFC 6749 §5.2), Dex says `invalid_request`, and Entra ID `interaction_required`.
 */
export function isRefusal(cause: unknown): boolean {
  if (!(cause instanceof oidc.ResponseBodyError)) return false
  if (cause.error === 'invalid_grant' || cause.error === 'access_denied') return true
  return cause.status === 400 && !NOT_ABOUT_PERSON.includes(cause.error)
}

/** Codes of `openid-client` for a callback or an ID token that does not fit this sign-in. */
const MISMATCHES = ['OAUTH_INVALID_RESPONSE', 'OAUTH_JWT_CLAIM_COMPARISON_FAILED']

/** Whether the sign-in itself is at fault, and not the provider or the settings. */
export function isRejection(cause: unknown): boolean {
  if (cause instanceof oidc.ClientError) return MISMATCHES.includes(cause.code ?? '')
  if (cause instanceof oidc.ResponseBodyError) return cause.error === 'invalid_grant'
  return cause instanceof oidc.AuthorizationResponseError
}

/** Enough for a provider's first sentences. The text is stored with a suspended user. */
const DESCRIPTION_LENGTH_MAX = 300

/** A clause of one line. Entra ID adds further lines with ids that differ in each answer. */
export function describe(cause: unknown): string {
  if (cause instanceof oidc.WWWAuthenticateChallengeError) {
    const error = cause.cause[0]?.parameters.error ?? 'invalid_client'
    return `the provider returned ${error} with HTTP status ${cause.status}`
  }
  const hasCode =
    cause instanceof oidc.ResponseBodyError || cause instanceof oidc.AuthorizationResponseError
  if (!hasCode) return reasonOf(cause)
  const said = [cause.error, cause.error_description].filter(Boolean).join(': ')
  const [line = ''] = said.slice(0, DESCRIPTION_LENGTH_MAX).split(/\p{C}| Trace ID:/u)
  return `the provider returned ${line.replace(/\.$/, '')}`
}
