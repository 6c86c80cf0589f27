import type { AccountRefusal } from '../../../access/users/accounts.ts'
import { OWN_TOKENS_MAX } from '../../../access/users/user.ts'
import { type ApiRefusal, badRequest, conflict, notFound, unanswered } from '../../api-refusal.ts'

export const NO_PROVIDER = conflict(
  'no-identity-provider',
  'Nobody signs in here: this node has no identity provider.',
  'Use a token, or have an administrator add [sign_in.oidc] or [sign_in.ldap] to aether.toml.',
)

const SEE_TOKENS = 'See your tokens: aether token list --personal'

export function refusalOfAccount(refusal: AccountRefusal): ApiRefusal {
  const { kind } = refusal
  switch (refusal.kind) {
    case 'rejected':
      // Not 401: its challenge would make a browser ask for a password in a dialog of its own.
      return problem(403, 'Sign-in refused', kind, `The sign-in failed: ${refusal.reason}.`)
    case 'rate-limited': {
      const seconds = Math.ceil(refusal.waitMs / 1_000)
      const detail = `Too many sign-ins have failed. Try again in ${seconds} s.`
      const headers = { 'Retry-After': String(seconds) }
      return { ...problem(429, 'Too many failed sign-ins', kind, detail), headers }
    }
    case 'provider-unavailable': {
      const detail = `The identity provider cannot be used now: ${refusal.reason}.`
      return problem(502, 'Identity provider unavailable', kind, `${detail} Tokens keep working.`)
    }
    case 'wrong-method':
      return badRequest('People sign in another way here; GET /api/v1/sign-in tells how.')
    case 'other-account':
      return conflict(
        kind,
        'Another account of the identity provider has used this name here before.',
        'An administrator frees it, without its grants: aether user remove <name>',
      )
    case 'signed-out':
      return conflict(kind, 'Your sign-in has ended.', 'Sign in again: aether login')
    case 'name-taken':
      return conflict(kind, 'You have a token of this name already.', SEE_TOKENS)
    case 'too-many':
      return conflict(kind, `You have ${OWN_TOKENS_MAX} tokens, which is the most.`, SEE_TOKENS)
    case 'too-long': {
      const hours = Math.floor(refusal.lifetimeMsMax / 3_600_000)
      const longest = hours < 48 ? `${hours}h` : `${Math.floor(hours / 24)}d`
      return badRequest(`A personal token expires after ${longest} at the latest.`)
    }
    case 'unknown-token':
      return { problem: { ...notFound('You have no such token.').problem, kind, next: SEE_TOKENS } }
    default:
      return unanswered(refusal, 'Try again.')
  }
}

function problem(status: number, title: string, kind: string, detail: string): ApiRefusal {
  return { problem: { status, title, kind, detail } }
}
