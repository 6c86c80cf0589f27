import { HOUR_MS } from '../../../../base/duration.ts'
import type { AccountRefusal } from '../../../access/users/accounts.ts'
import { OWN_TOKENS_MAX } from '../../../access/users/user.ts'
import {
  type ApiRefusal,
  badRequest,
  clusterFailure,
  conflict,
  notFound,
} from '../../api-refusal.ts'

export const SEE_USERS = 'See the users: aether user list'

export const NO_PROVIDER = conflict(
  'no-identity-provider',
  'Sign-in is not available: this node has no identity provider and no local users.',
  'Use a token, or ask an administrator to create an account: aether user add <name>',
)

const SEE_TOKENS = 'See your tokens: aether token list --personal'

export function accountRefusal(refusal: AccountRefusal): ApiRefusal {
  const { kind } = refusal
  switch (refusal.kind) {
    case 'rejected':
      // Not 401, whose challenge would make a browser show its own password dialog.
      return problem(403, 'Sign-in refused', kind, `The sign-in failed: ${refusal.reason}.`)
    case 'rate-limited': {
      const seconds = Math.ceil(refusal.waitMs / 1_000)
      const detail = `Too many sign-ins have failed. Try again in ${seconds} s.`
      const headers = { 'Retry-After': String(seconds) }
      return { ...problem(429, 'Too many failed sign-ins', kind, detail), headers }
    }
    case 'provider-unavailable': {
      const detail = `The identity provider is currently unavailable: ${refusal.reason}.`
      return problem(502, 'Identity provider unavailable', kind, `${detail} Tokens keep working.`)
    }
    case 'wrong-method':
      return badRequest('This server uses a different sign-in method; see GET /api/v1/sign-in.')
    case 'no-identity-provider':
      return NO_PROVIDER
    case 'local-account':
      return conflict(
        kind,
        'A local user already has this name.',
        'An administrator can remove the existing user, including the grants of that user: ' +
          'aether user remove <name>',
      )
    case 'provider-has-name':
      return conflict(
        kind,
        'A user from the identity provider already has this name.',
        'Choose another name, or remove that user with their grants and tokens: ' +
          'aether user remove <name>',
      )
    case 'user-exists':
      return conflict(kind, 'This user already exists.', 'For a new link: aether user reset <name>')
    case 'not-local':
      return conflict(
        kind,
        'This user is managed by an identity provider.',
        'Change their password and groups at the identity provider.',
      )
    case 'unknown-user':
      return { problem: { ...notFound('There is no such user.').problem, kind, next: SEE_USERS } }
    case 'link-invalid': {
      const detail = 'This link has been used, has expired, or is incomplete.'
      const next = 'An administrator can create a new link: aether user reset <name>'
      return { problem: { status: 403, title: 'Link not valid', kind, detail, next } }
    }
    case 'other-account':
      return conflict(
        kind,
        'This user name is already linked to a different identity provider account.',
        'An administrator can remove the existing user, including the grants of that user: ' +
          'aether user remove <name>',
      )
    case 'disabled':
      return problem(403, 'User disabled', kind, 'An administrator has disabled this user.')
    case 'signed-out':
      return conflict(kind, 'Your sign-in has ended.', 'Sign in again: aether login')
    case 'name-taken':
      return conflict(kind, 'You already have a token with this name.', SEE_TOKENS)
    case 'login-token':
      return conflict(kind, 'A sign-in token cannot be rotated.', 'Sign in again: aether login')
    case 'too-many':
      return conflict(kind, `You have reached the limit of ${OWN_TOKENS_MAX} tokens.`, SEE_TOKENS)
    case 'too-long': {
      const lifetimeText = formatLifetime(refusal.lifetimeMsMax)
      return badRequest(`The maximum lifetime of a personal token is ${lifetimeText}.`)
    }
    case 'unknown-token':
      return { problem: { ...notFound('You have no such token.').problem, kind, next: SEE_TOKENS } }
    default:
      return clusterFailure(refusal, 'Try again.')
  }
}

/** Formats a lifetime in whole days, or in whole hours if it is less than two days. */
function formatLifetime(lifetimeMs: number): string {
  const hours = Math.floor(lifetimeMs / HOUR_MS)
  const days = Math.floor(hours / 24)
  return days < 2 ? `${hours}h` : `${days}d`
}

function problem(status: number, title: string, kind: string, detail: string): ApiRefusal {
  return { problem: { status, title, kind, detail } }
}
