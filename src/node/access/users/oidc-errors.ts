/** Classifies and describes the errors of `openid-client`. */
import * as oidc from 'openid-client'
import { reasonOf } from '../error-reason.ts'

/** Token endpoint errors that concern this client or the provider, and not the user. */
const NON_USER_ERRORS = [
  'invalid_client',
  'unauthorized_client',
  'unsupported_grant_type',
  'invalid_scope',
  'server_error',
  'temporarily_unavailable',
  'slow_down',
]

/**
 * Reports whether the token endpoint rejected a refresh token. The standard error is
 * `invalid_grant` (RFC 6749 §5.2), but Dex returns `invalid_request`, and Entra ID
 * `interaction_required`.
 */
export function isRefreshTokenRejected(cause: unknown): boolean {
  if (!(cause instanceof oidc.ResponseBodyError)) return false
  if (cause.error === 'invalid_grant' || cause.error === 'access_denied') return true
  return cause.status === 400 && !NON_USER_ERRORS.includes(cause.error)
}

/** `openid-client` error codes for a callback or ID token that does not match the sign-in. */
const MISMATCHES = ['OAUTH_INVALID_RESPONSE', 'OAUTH_JWT_CLAIM_COMPARISON_FAILED']

/** Reports whether the sign-in was rejected, as opposed to a provider or configuration error. */
export function isSignInRejected(cause: unknown): boolean {
  if (cause instanceof oidc.ClientError) return MISMATCHES.includes(cause.code ?? '')
  if (cause instanceof oidc.ResponseBodyError) return cause.error === 'invalid_grant'
  return cause instanceof oidc.AuthorizationResponseError
}

/** Length limit for a provider's error text, which is stored with a suspended user. */
const DESCRIPTION_LENGTH_MAX = 300

/**
 * Describes an error as a one-line sentence fragment. Drops the extra lines that Entra ID adds,
 * whose ids differ in every response.
 */
export function describeOidcError(cause: unknown): string {
  if (cause instanceof oidc.WWWAuthenticateChallengeError) {
    const error = cause.cause[0]?.parameters.error ?? 'invalid_client'
    return `the provider returned ${error} with HTTP status ${cause.status}`
  }
  const hasCode =
    cause instanceof oidc.ResponseBodyError || cause instanceof oidc.AuthorizationResponseError
  if (!hasCode) return reasonOf(cause)
  const text = [cause.error, cause.error_description].filter(Boolean).join(': ')
  const [line = ''] = text.slice(0, DESCRIPTION_LENGTH_MAX).split(/\p{C}| Trace ID:/u)
  return `the provider returned ${line.replace(/\.$/, '')}`
}
