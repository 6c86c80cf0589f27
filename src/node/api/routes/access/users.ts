import {
  createOwnToken,
  describeRole,
  listOwnTokens,
  revokeOwnToken,
} from '../../../../api-types/tokens.ts'
import { listUsers, removeUser, whoAmI } from '../../../../api-types/users.ts'
import { err, ok } from '../../../../base/result.ts'
import type { AccessControl } from '../../../access/access-control.ts'
import { showToken } from '../../../access/token.ts'
import { normalUserName } from '../../../access/users/identity-provider.ts'
import { showUser } from '../../../access/users/user.ts'
import { userIdOf } from '../../../access/users/user-store.ts'
import { badRequest, notFound, unanswered } from '../../api-refusal.ts'
import { type Route, route } from '../../route.ts'
import { NO_PROVIDER, refusalOfAccount } from './account-refusal.ts'
import { checkRole } from './checks.ts'

/** What people do for themselves. */
export function ownRoutes({ accounts, users, lastUse }: AccessControl): Route[] {
  return [
    route(whoAmI, ({ principal: { name, permissions = [], login, releases } }) => {
      const shown = permissions.map(({ action, repository, groupId }) => ({
        action,
        repository,
        groupId,
      }))
      return ok({ name, permissions: shown, loginToken: login?.token, releases })
    }),

    route(listOwnTokens, async ({ principal: { login } }) => {
      const [user, times] = await Promise.all([
        users.get(userIdOf(`${login?.user}`)),
        lastUse.all(),
      ])
      if (!user.ok) return err(unanswered(user.error, 'Try again.'))
      const tokens = user.value?.tokens ?? []
      return ok({ tokens: tokens.map((it) => showToken(it, times.ok ? times.value : undefined)) })
    }),

    route(createOwnToken, async ({ principal: { login }, body, audit }) => {
      if (accounts === undefined || login === undefined) return err(NO_PROVIDER)
      const refusal = body.role === 'release' ? NOT_PERSONAL : checkRole(body)
      if (refusal !== undefined) return err(refusal)
      const created = await accounts.createToken(login.user, body)
      if (!created.ok) return err(refusalOfAccount(created.error))
      await audit(`personal token ${body.name} (${describeRole(body)})`)
      return created
    }),

    route(revokeOwnToken, async ({ principal: { login }, params: { name } }) => {
      if (accounts === undefined || login === undefined) return err(NO_PROVIDER)
      const revoked = await accounts.revokeToken(login.user, name)
      return revoked.ok ? revoked : err(refusalOfAccount(revoked.error))
    }),
  ]
}

const NOT_PERSONAL = badRequest('Only an administrator makes tokens with the role release.')

/** What administrators do with people. */
export function userRoutes({ accounts, users, grants, lastUse }: AccessControl): Route[] {
  return [
    route(listUsers, async () => {
      const [listed, times] = await Promise.all([users.list(), lastUse.all()])
      if (!listed.ok) return err(unanswered(listed.error, 'Try again.'))
      const lastUses = times.ok ? times.value : undefined
      const shown = listed.value.map((user) => showUser(accounts?.current(user) ?? user, lastUses))
      return ok({ users: shown, warning: accounts?.warning })
    }),

    route(removeUser, async ({ params }) => {
      const name = normalUserName(params.name)
      // The grants go first: whoever gets the free name must not find them.
      const removed = await users.get(userIdOf(name))
      if (!removed.ok) return err(unanswered(removed.error, SEE_USERS))
      if (removed.value === undefined) {
        return err({ problem: { ...notFound('There is no such user.').problem, next: SEE_USERS } })
      }
      const ungranted = await grants.removeAllOf(`user:${name}`)
      const changed = ungranted.ok
        ? await users.change<never>(name, () => ok(undefined))
        : ungranted
      return changed.ok ? ok(showUser(removed.value)) : err(unanswered(changed.error, SEE_USERS))
    }),
  ]
}

const SEE_USERS = 'See who has signed in: aether user list'
