/** Creates the token that `--write` stores for builds. It can only read and deploy. */
import { randomBytes } from 'node:crypto'
import { createOwnToken, createToken, listTokens } from '../../../api-types/tokens.ts'
import { whoAmI } from '../../../api-types/users.ts'
import { ok, type Result } from '../../../base/result.ts'
import { callApi } from '../../../client/api.ts'
import type { Failure } from '../../../client/failure.ts'
import { Server } from '../../../client/server.ts'
import { type Changes, NEW_CLUSTER_TOKEN, NEW_TOKEN, type WriteRequest } from './user-files.ts'

/** The token to store in the settings files. `name` is set if the token was just created. */
type BuildToken = { readonly token?: string | undefined; readonly name?: string }

export async function obtainBuildToken(
  requested: WriteRequest['token'],
  changes: readonly Changes[],
  server: Server,
): Promise<Result<BuildToken, Failure>> {
  if (requested !== NEW_TOKEN && requested !== NEW_CLUSTER_TOKEN) return ok({ token: requested })
  const kept = requested === NEW_CLUSTER_TOKEN ? await findUsableToken(changes, server) : undefined
  if (kept !== undefined) return ok({ token: kept })
  const name = `builds-${randomBytes(4).toString('hex')}`
  const endpoint = requested === NEW_TOKEN ? createOwnToken : createToken
  const created = await callApi(server, endpoint, { body: { name, role: 'deploy' } })
  return created.ok ? ok({ name, token: created.value.token }) : created
}

/** A few tools on a few machines. A stage cannot be shared with any number of tokens. */
const LISTED_MAX = 10

/** Returns the names of the newest cluster tokens that `--write` has created for this caller. */
export async function listBuildTokens(server: Server): Promise<string[]> {
  const [identity, listed] = await Promise.all([
    callApi(server, whoAmI),
    callApi(server, listTokens),
  ])
  if (!identity.ok || !listed.ok) return []
  return listed.value.tokens
    .filter(
      ({ name, createdBy }) =>
        /^builds-[0-9a-f]{8}$/.test(name) && createdBy === identity.value.name,
    )
    .toSorted((a, b) => (b.createdMs ?? 0) - (a.createdMs ?? 0))
    .slice(0, LISTED_MAX)
    .map(({ name }) => name)
}

/** Returns the token that the files have for this server, if it may deploy but not administer. */
async function findUsableToken(changes: readonly Changes[], { url }: Server) {
  const token = changes.find(({ stored }) => stored.server === 'this')?.stored.password
  if (token === undefined || !/^aether_[\w-]+$/.test(token)) return undefined
  const identity = await callApi(new Server(url, token, () => {}), whoAmI)
  const actions = identity.ok ? identity.value.permissions.map(({ action }) => action) : []
  return actions.includes('deploy') && !actions.includes('administer') ? token : undefined
}
