import { looksLikeToken } from '../../api-types/tokens.ts'
import type { Principal, Problem } from '../../slice/index.ts'
import { tokenOf } from './credential.ts'

/**
 * The answer to unknown credentials. Older Maven shows only the title, so it contains the remedy:
 * the variable for the token is not set, a password was sent, or the node needs no credentials for
 * most requests.
 */
export function wrongCredentials(
  authorization: string,
  anonymous: Principal,
  hasSignIn = false,
): Problem {
  const sent = tokenOf(authorization) ?? authorization
  const isUnset = UNSET.test(sent)
  const isPassword = hasSignIn && !isUnset && !looksLikeToken(sent)
  const open = (['read', 'deploy'] as const).filter((action) => anonymous.may(action)).join(' or ')
  const reasons = [
    ...(isUnset ? ['the environment variable for the token is not set'] : []),
    ...(isPassword ? ['get a token with aether login'] : []),
    ...(open === '' ? [] : [`no credentials are needed to ${open}`]),
  ]
  const detail = isUnset
    ? 'The token is empty or is an unexpanded variable name. ' +
      'Set the variable (usually AETHER_TOKEN) where the client runs.'
    : isPassword
      ? NO_PASSWORDS
      : UNKNOWN_TOKEN
  return {
    status: 401,
    title: reasons.length === 0 ? 'Wrong credentials' : `Wrong credentials - ${reasons.join('; ')}`,
    detail: open === '' ? detail : `${detail} No credentials are needed to ${open}.`,
  }
}

const UNKNOWN_TOKEN =
  'The token is not recognised. Send it as `Bearer <token>` or as the Basic authentication password.'

const NO_PASSWORDS =
  'The password sent is not a token. Aether does not accept account passwords for this request. Run aether login, ' +
  'which offers to add a token to your Maven and Gradle settings.'

/**
 * What clients send for an unset variable: nothing, its name (Maven, Ivy, quotes in a shell,
 * Windows), or `null` (Gradle).
 */
const UNSET = /^(?:Bearer *|null|\$\{[\w.:-]+\}|\$[A-Z][A-Z0-9_]*|%[A-Z][A-Z0-9_]*%|)$/
