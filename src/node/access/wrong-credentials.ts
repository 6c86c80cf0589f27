import { looksLikeToken } from '../../api-types/tokens.ts'
import type { Principal, Problem } from '../../slice/index.ts'
import { extractToken } from './credential.ts'

/**
 * Returns the 401 for unknown credentials. Older Maven versions show only the title, so the title
 * includes any hints: the token variable is not set, a password was sent instead of a token, or the
 * node allows anonymous access.
 */
export function wrongCredentials(
  authorization: string,
  anonymous: Principal,
  hasSignIn = false,
): Problem {
  const token = extractToken(authorization) ?? authorization
  const isUnset = UNSET.test(token)
  const isPassword = hasSignIn && !isUnset && !looksLikeToken(token)
  const openActions = (['read', 'deploy'] as const)
    .filter((action) => anonymous.may(action))
    .join(' or ')

  const hints: string[] = []
  let detail = UNKNOWN_TOKEN
  if (isUnset) {
    hints.push('the environment variable for the token is not set')
    detail = UNSET_VARIABLE
  } else if (isPassword) {
    hints.push('get a token with aether login')
    detail = NO_PASSWORDS
  }
  if (openActions !== '') {
    hints.push(`no credentials are needed to ${openActions}`)
    detail += ` No credentials are needed to ${openActions}.`
  }
  const title = hints.length === 0 ? 'Wrong credentials' : `Wrong credentials - ${hints.join('; ')}`
  return { status: 401, title, detail }
}

const UNSET_VARIABLE =
  'The token is empty or is an unexpanded variable name. ' +
  'Set the variable (usually AETHER_TOKEN) where the client runs.'

const UNKNOWN_TOKEN =
  'The token is not recognised. Send it as `Bearer <token>` or as the Basic authentication password.'

const NO_PASSWORDS =
  'The password sent is not a token. Aether does not accept account passwords for this request. Run aether login, ' +
  'which offers to add a token to your Maven and Gradle settings. Run it in the directory of your project.'

/**
 * Values that clients send for an unset variable: an empty string, the unexpanded variable (Maven,
 * Ivy, shell quotes, Windows), or `null` (Gradle).
 */
const UNSET = /^(?:Bearer *|null|\$\{[\w.:-]+\}|\$[A-Z][A-Z0-9_]*|%[A-Z][A-Z0-9_]*%|)$/
