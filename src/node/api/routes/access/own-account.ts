import { splitByArtifact } from '../../../../api-types/grants.ts'
import {
  createOwnToken,
  describeRole,
  listOwnTokens,
  revokeOwnToken,
  rotateOwnToken,
  rotateOwnTokenWithOverlap,
  type ScopedRole,
} from '../../../../api-types/tokens.ts'
import { whoAmI } from '../../../../api-types/users.ts'
import { err, ok } from '../../../../base/result.ts'
import { maySomewhere, type Principal } from '../../../../slice/index.ts'
import { showToken } from '../../../access/token.ts'
import { userIdOf } from '../../../access/users/user-store.ts'
import { badRequest, clusterFailure } from '../../api-refusal.ts'
import { type Route, route } from '../../route.ts'
import { accountRefusal, NO_PROVIDER } from './account-refusal.ts'
import { type AccessRouteParts, checkRepositories, checkRole } from './checks.ts'

/** Returns the routes with which users view their own account and manage their personal tokens. */
export function ownAccountRoutes(parts: AccessRouteParts): Route[] {
  const { accounts, users, lastUse } = parts.access
  const rotate = async (name: string, { login }: Principal, overlapMs?: number) => {
    if (login === undefined) return err(NO_PROVIDER)
    const rotated = await accounts.rotateToken(login.user, name, overlapMs)
    return rotated.ok ? rotated : err(accountRefusal(rotated.error))
  }
  return [
    route(whoAmI, ({ principal, exchange }) => {
      const { name, permissions: all = [], login, releases } = principal
      const summaries = all.map(({ action, repository, groupId }) => ({
        action,
        repository,
        groupId,
      }))
      const [permissions, artifactPermissions] = splitByArtifact(summaries)
      return ok({
        name,
        permissions,
        artifactPermissions,
        loginToken: login?.token,
        token: principal.token,
        releases,
        views: principal.views,
        publicUrl: parts.publicUrlFor(exchange.request),
      })
    }),

    route(listOwnTokens, async ({ principal: { login } }) => {
      const [user, times] = await Promise.all([
        users.get(userIdOf(`${login?.user}`)),
        lastUse.all(),
      ])
      if (!user.ok) return err(clusterFailure(user.error, 'Try again.'))
      const lastUses = times.ok ? times.value : undefined
      const tokens = (user.value?.tokens ?? []).map((token) => showToken(token, lastUses))
      return ok({ tokens, isLocalUser: user.value?.local ? true : undefined })
    }),

    route(createOwnToken, async ({ principal, body, audit }) => {
      const { login } = principal
      if (login === undefined) return err(NO_PROVIDER)
      const refusal = body.role === 'release' ? RELEASE_ROLE_DENIED : checkRole(body)
      if (refusal !== undefined) return err(refusal)
      const created = await accounts.createToken(login.user, body)
      if (!created.ok) return err(accountRefusal(created.error))
      await audit(`personal token ${body.name} (${describeRole(body)})`)
      return ok({ ...created.value, warning: await noAccessWarning(parts, principal, body) })
    }),

    route(rotateOwnToken, ({ principal, params }) => rotate(params.name, principal)),

    route(rotateOwnTokenWithOverlap, ({ principal, params, body }) =>
      rotate(params.name, principal, body.overlapMs),
    ),

    route(revokeOwnToken, async ({ principal: { login }, params: { name } }) => {
      if (login === undefined) return err(NO_PROVIDER)
      const revoked = await accounts.revokeToken(login.user, name)
      return revoked.ok ? revoked : err(accountRefusal(revoked.error))
    }),
  ]
}

/**
 * Returns a warning if a personal token is restricted to something that its owner cannot read. The
 * text does not reveal whether a hidden repository exists.
 */
async function noAccessWarning(
  parts: AccessRouteParts,
  owner: Principal,
  { repositories = [], groupIds = [] }: ScopedRole,
): Promise<string | undefined> {
  for (const repository of repositories) {
    const isReadable = maySomewhere(owner, 'read', { repository })
    if (isReadable && (await checkRepositories(parts, [repository])) === undefined) continue
    return (
      `there is no hosted or proxy repository ${repository} that you can read. ` +
      'A token restricted to that name has no access'
    )
  }
  const groupId = groupIds.find((each) => !maySomewhere(owner, 'read', { groupId: each }))
  if (groupId === undefined) return undefined
  return `you cannot read anything in ${groupId}, so a token restricted to it has no access`
}

const RELEASE_ROLE_DENIED = badRequest(
  'Only an administrator can create tokens with the release role.',
)
