import type { Token } from '../../../../api-types/tokens.ts'
import {
  disableUser,
  enableUser,
  listUsers,
  removeUser,
  revokeUserToken,
  type User,
  unlockUser,
} from '../../../../api-types/users.ts'
import { suggestNear } from '../../../../base/nearest.ts'
import { err, ok, type Result } from '../../../../base/result.ts'
import { shellWord } from '../../../../base/shell-word.ts'
import { normalizeUserName } from '../../../../base/user-name.ts'
import type { AccessControl } from '../../../access/access-control.ts'
import { afterUnlock, clusterTokensOf, showUser } from '../../../access/users/user.ts'
import { type UserRecord, type UserStore, userIdOf } from '../../../access/users/user-store.ts'
import { type ApiRefusal, clusterFailure, conflict, notFound } from '../../api-refusal.ts'
import { type Route, route } from '../../route.ts'
import { accountRefusal, SEE_USERS } from './account-refusal.ts'
import { revokeWithGrants } from './tokens.ts'

/** Returns the administration routes that apply to both local and identity provider users. */
export function userRoutes(access: AccessControl): Route[] {
  const { accounts, users, grants, lastUse } = access
  return [
    route(listUsers, async () => {
      const [listed, times] = await Promise.all([users.list(), lastUse.all()])
      if (!listed.ok) return err(clusterFailure(listed.error, 'Try again.'))
      const lastUses = times.ok ? times.value : undefined
      const described = listed.value.map((user) => describeUser(access, user, lastUses))
      return ok({ users: described, warning: accounts.warning })
    }),

    route(removeUser, async ({ params, query, audit }) => {
      const user = await findUser(users, params.name)
      if (!user.ok) return user
      const { name } = user.value
      // Reread the tokens, since another node may have just created one.
      const tokens = await access.tokens.list()
      if (!tokens.ok) return err(clusterFailure(tokens.error, 'Try again.'))
      const clusterTokens = clusterTokensOf(user.value, tokens.value, Date.now())
      if (clusterTokens.length > 0 && query.tokens === undefined) {
        return err(choiceRequired(name, clusterTokens))
      }
      const revokedTokens = query.tokens === 'revoke' ? clusterTokens.map((it) => it.name) : []
      // A token is found through its creator, so creators go last, in case this has to be repeated.
      for (const token of revokedTokens.toReversed()) {
        const revoked = await revokeWithGrants(access, token, () =>
          audit(`token ${token}`, { action: 'revoke' }),
        )
        if (!revoked.ok) return revoked
      }
      // Remove the grants first, so that a new user with this name cannot inherit them.
      const grantsRemoved = await grants.removeAllOf(`user:${name}`)
      if (!grantsRemoved.ok) return err(clusterFailure(grantsRemoved.error, SEE_USERS))
      const removed = await users.change<never>(name, () => ok(undefined))
      if (!removed.ok) return err(clusterFailure(removed.error, SEE_USERS))
      return ok({ ...describeUser(access, user.value), clusterTokens, revokedTokens })
    }),

    route(disableUser, ({ params: { name }, principal }) => {
      if (principal.name === `user:${normalizeUserName(name)}`) return err(OWN_ACCOUNT)
      return updateUser(access, name, (user) => ({
        ...user,
        disabledMs: user.disabledMs ?? Date.now(),
      }))
    }),

    route(enableUser, ({ params: { name } }) =>
      updateUser(access, name, (user) => ({ ...user, disabledMs: undefined })),
    ),

    route(unlockUser, ({ params: { name } }) =>
      updateUser(access, name, (user) => afterUnlock(user, Date.now())),
    ),

    route(revokeUserToken, async ({ params }) => {
      const user = await findUser(users, params.name)
      if (!user.ok) return user
      const { name, tokens } = user.value
      const revoked = await accounts.revokeToken(name, params.token)
      if (revoked.ok) return revoked
      if (revoked.error.kind !== 'unknown-token') return err(accountRefusal(revoked.error))
      const names = tokens.map((token) => token.name).join(', ') || 'none'
      return err(notFound(`${name} has no such token. Their tokens: ${names}.`))
    }),
  ]
}

function choiceRequired(name: string, tokens: readonly Token[]): ApiRefusal {
  const list = tokens.map((token) => `${token.name} (${token.role})`).join(', ')
  const command = `aether user remove ${shellWord(name)}`
  return conflict(
    'tokens-remain',
    `${name} was not removed, because they created cluster tokens that are still valid: ${list}.`,
    `If no CI job needs them: ${command} --revoke-tokens. Otherwise: ${command} --keep-tokens. In the API, add ?tokens=revoke or ?tokens=keep.`,
  )
}

const OWN_ACCOUNT = conflict(
  'own-account',
  'You cannot disable yourself.',
  'Ask another administrator.',
)

/**
 * Returns the administrator's view of a user, including the cluster tokens that the user created,
 * which would outlive the account.
 */
export function describeUser(
  { accounts, tokens }: AccessControl,
  user: UserRecord,
  lastUses?: ReadonlyMap<string, number>,
): User {
  const clusterTokens = clusterTokensOf(user, tokens.all, Date.now(), lastUses)
  return { ...showUser(accounts.current(user), lastUses), clusterTokens }
}

async function findUser(
  users: UserStore,
  rawName: string,
): Promise<Result<UserRecord, ApiRefusal>> {
  const name = normalizeUserName(rawName)
  const user = await users.get(userIdOf(name))
  if (!user.ok) return err(clusterFailure(user.error, SEE_USERS))
  if (user.value === undefined) return err(await unknownUser(users, name))
  return ok(user.value)
}

async function updateUser(
  access: AccessControl,
  rawName: string,
  update: (user: UserRecord) => UserRecord,
): Promise<Result<User, ApiRefusal>> {
  const name = normalizeUserName(rawName)
  const changed = await access.users.change<never>(name, (user) => ok(user && update(user)))
  if (!changed.ok) return err(clusterFailure(changed.error, SEE_USERS))
  const { after } = changed.value
  if (after === undefined) return err(await unknownUser(access.users, name))
  return ok(describeUser(access, after))
}

export async function unknownUser(users: UserStore, name: string): Promise<ApiRefusal> {
  const listed = await users.list()
  const names = listed.ok ? listed.value.map((user) => user.name) : []
  const suggestion = suggestNear(name, names)
  const { problem } = notFound(`There is no such user${suggestion || '.'}`)
  return { problem: { ...problem, next: SEE_USERS } }
}
