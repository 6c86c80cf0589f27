import { whoAmI } from '../../../api-types/users.ts'
import { err, ok } from '../../../base/result.ts'
import { callApi } from '../../../client/api.ts'
import { refused } from '../../../client/failure.ts'
import { Server } from '../../../client/server.ts'
import { savedAdminToken } from '../../session/kept-tokens.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'

/** Runs `aether token show-admin`. The server is asked only whether the token is still valid. */
export async function showAdmin({ server: { url }, environment }: Session): CommandOutcome {
  const token = savedAdminToken(url, environment.env)
  if (token === undefined) {
    const next = `Run this command as the user who started the server. The Linux package has the token in /etc/aether/admin.token. ${REPLACE}`
    return err(refused(`this user has no saved admin token for ${url}`, next))
  }
  const identity = await callApi(new Server(url, token, () => {}), whoAmI)
  if (!identity.ok && identity.error.statusCode === 401) {
    return err(refused(`${url} does not accept the saved admin token`, REPLACE))
  }
  return ok({ data: { token }, text: token })
}

const REPLACE = 'To replace a lost token, start the server once with --new-admin-token.'
