import {
  addUser,
  changePassword,
  changeUser,
  resetUser,
} from '../../../../api-types/local-users.ts'
import { describeChanges } from '../../../../base/field-changes.ts'
import { suggestNear } from '../../../../base/nearest.ts'
import { err, ok } from '../../../../base/result.ts'
import { shellWord } from '../../../../base/shell-word.ts'
import { normalizeUserName } from '../../../../base/user-name.ts'
import type { AccessControl } from '../../../access/access-control.ts'
import { clientAddressOf } from '../../../access/users/client-address.ts'
import type { LocalRefusal } from '../../../access/users/local-accounts.ts'
import { nameTakenRefusal } from '../../../access/users/local-user.ts'
import { showUser } from '../../../access/users/user.ts'
import { userIdOf } from '../../../access/users/user-store.ts'
import { type ApiRefusal, clusterFailure, conflict } from '../../api-refusal.ts'
import { type Route, route } from '../../route.ts'
import { accountRefusal, NO_PROVIDER } from './account-refusal.ts'
import { type AccessRouteParts, joinWarnings, openAccessWarning } from './checks.ts'
import { describeUser, unknownUser } from './users.ts'

/** Returns the routes that add local users and manage their passwords and groups. */
export function localUserRoutes({ access, publicUrlFor }: AccessRouteParts): Route[] {
  const { localAccounts, users } = access
  const refusalFor = async (name: string, refusal: LocalRefusal) =>
    refusal.kind === 'unknown-user' ? await unknownUser(users, name) : accountRefusal(refusal)
  return [
    route(addUser, async ({ body, exchange, audit }) => {
      const name = normalizeUserName(body.name)
      const refusal = await requireFreeName(access, name)
      if (refusal !== undefined) return err(refusal)
      const added = await localAccounts.add(name, body.groups)
      if (!added.ok) return err(accountRefusal(added.error))
      const { groups } = added.value.user
      await audit(`user:${name} (groups: ${groups.join(', ')})`)
      const warnings = joinWarnings({
        'ungranted-groups': await ungrantedGroupsWarning(access, groups),
        'open-access': openAccessWarning(access),
      })
      return ok({
        ...added.value,
        user: showUser(added.value.user),
        publicUrl: publicUrlFor(exchange.request),
        ...warnings,
      })
    }),

    route(changeUser, async ({ params, body, audit }) => {
      const name = normalizeUserName(params.name)
      const before = await users.get(userIdOf(name))
      if (!before.ok) return err(clusterFailure(before.error, 'Try again.'))
      const changed = await localAccounts.setGroups(name, body.groups)
      if (!changed.ok) return err(await refusalFor(name, changed.error))
      const user = showUser(changed.value)
      const detail = describeChanges({ groups: before.value?.groups }, { groups: user.groups })
      await audit(`groups of user:${name} to [${user.groups.join(', ')}]`, { detail })
      return ok({ user, warning: await ungrantedGroupsWarning(access, user.groups) })
    }),

    route(resetUser, async ({ params, exchange, audit }) => {
      const name = normalizeUserName(params.name)
      const reset = await localAccounts.reset(name)
      if (!reset.ok) return err(await refusalFor(name, reset.error))
      await audit(`user:${name}`)
      const user = describeUser(access, reset.value.user)
      return ok({ ...reset.value, user, publicUrl: publicUrlFor(exchange.request) })
    }),

    route(changePassword, async ({ principal: { login }, body, exchange, audit }) => {
      if (login === undefined) return err(NO_PROVIDER)
      const address = clientAddressOf(exchange.request)
      const changed = await localAccounts.changePassword(login, body, address)
      if (!changed.ok) return err(accountRefusal(changed.error))
      await audit(`password for user:${login.user}`)
      return ok({ user: login.user })
    }),
  ]
}

/**
 * Checks that no user or grant uses the name. Identity provider users can get grants before their
 * first sign-in, and a new local user must not inherit those grants.
 */
async function requireFreeName(
  { users, grants }: AccessControl,
  name: string,
): Promise<ApiRefusal | undefined> {
  const [user, allGrants] = await Promise.all([users.get(userIdOf(name)), grants.list()])
  if (!user.ok) return clusterFailure(user.error, 'Try again.')
  if (user.value !== undefined) return accountRefusal(nameTakenRefusal(user.value))
  if (!allGrants.ok) return clusterFailure(allGrants.error, 'Try again.')
  const subject = `user:${name}`
  if (!allGrants.value.some((grant) => grant.subject === subject)) return undefined
  return conflict(
    'name-has-grants',
    `Grants for ${subject} already exist. ` +
      'They may be meant for an identity provider user with the same name.',
    `Choose another name. Or revoke those grants first, so that the new user does not inherit them. After you add the user, recreate the grants that the user needs. To list the grants: aether access list ${shellWord(subject)}`,
  )
}

/**
 * Returns a warning for groups without grants. Groups are not declared anywhere, so a typo would
 * otherwise go unnoticed.
 */
async function ungrantedGroupsWarning(
  { grants }: AccessControl,
  groups: readonly string[],
): Promise<string | undefined> {
  const allGrants = await grants.list()
  if (!allGrants.ok) return undefined
  const groupsWithGrants = new Set(
    allGrants.value.flatMap(({ subject }) => /^group:(.*)/.exec(subject)?.[1] ?? []),
  )
  const ungranted = groups.filter((group) => !groupsWithGrants.has(group))
  const [first] = ungranted
  if (first === undefined) return undefined
  const remedy = `: aether grant ${shellWord(`group:${first}`)} read`
  const hint = suggestNear(first, [...groupsWithGrants]) || remedy
  return `no permissions are granted to ${ungranted.join(', ')} yet${hint}`
}
