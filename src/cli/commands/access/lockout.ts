import { listGrants } from '../../../api-types/grants.ts'
import { listTokens } from '../../../api-types/tokens.ts'
import { listUsers, whoAmI } from '../../../api-types/users.ts'
import { ok, type Result } from '../../../base/result.ts'
import { callApi } from '../../../client/api.ts'
import type { Failure } from '../../../client/failure.ts'
import type { Server } from '../../../client/server.ts'
import { type AccessChange, type AccessLists, lockoutWarning } from '../../../safeguards/lockout.ts'
import { confirmWarning } from '../../input/confirm-warning.ts'
import type { Session } from '../../session/session.ts'

/** Warns if a change would lock out the caller. On a terminal, it also prompts for confirmation. */
export async function confirmAccessChange(
  change: AccessChange,
  session: Session,
): Promise<Result<void, Failure>> {
  const { server } = session
  const me = await callApi(server, whoAmI)
  if (!me.ok) {
    if (me.error.kind === 'no-connection') return me
    // The check is only advisory, so other errors do not block the change.
    return ok(undefined)
  }
  const warning = await lockoutWarning(change, me.value.name, () => readAccessLists(server))
  return confirmWarning(warning, session)
}

/**
 * Reads users, tokens and grants. Failures are ignored, because the change itself will report a
 * missing permission or an outage.
 */
async function readAccessLists(server: Server): Promise<AccessLists> {
  const [users, tokens, grants] = await Promise.all([
    callApi(server, listUsers),
    callApi(server, listTokens),
    callApi(server, listGrants),
  ])
  return {
    users: users.ok ? users.value.users : [],
    tokens: tokens.ok ? tokens.value.tokens : [],
    grants: grants.ok ? grants.value.grants : [],
  }
}
