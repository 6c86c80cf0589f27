import type { listGrants } from '../../../api-types/grants.ts'
import type { listTokens } from '../../../api-types/tokens.ts'
import type { listUsers } from '../../../api-types/users.ts'
import { type AccessChange, type AccessLists, lockoutWarning } from '../../../safeguards/lockout.ts'
import { call } from '../../api/client.ts'
import { useSession } from '../../api/session.ts'

/**
 * Returns a form `review` callback that warns if a change would lock out the current administrator.
 */
export function useLockoutReview() {
  const { name } = useSession()
  return async (change: AccessChange) => [await lockoutWarning(change, name, readAccessLists)]
}

export async function readAccessLists(): Promise<AccessLists> {
  const [{ users }, { tokens }, { grants }] = await Promise.all([
    call<typeof listUsers>('GET', '/users'),
    call<typeof listTokens>('GET', '/tokens'),
    call<typeof listGrants>('GET', '/grants'),
  ])
  return { users, tokens, grants }
}
