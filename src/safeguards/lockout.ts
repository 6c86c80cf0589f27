/** Keeps administrators from accidentally locking themselves out. */
import type { AnyGrant, Grant } from '../api-types/grants.ts'
import type { Token } from '../api-types/tokens.ts'
import type { User } from '../api-types/users.ts'

export type AccessChange =
  | { readonly kind: 'reset-user' | 'revoke-token'; readonly name: string }
  | {
      readonly kind: 'remove-user'
      readonly name: string
      readonly tokens?: 'revoke' | 'keep' | undefined
    }
  | { readonly kind: 'set-groups'; readonly name: string; readonly groups: readonly string[] }
  | { readonly kind: 'revoke-grants'; readonly grants: readonly AnyGrant[] }

/** The lists that determine who is an administrator. */
export type AccessLists = {
  readonly users: readonly User[]
  readonly tokens: readonly Token[]
  readonly grants: readonly Grant[]
}

/**
 * Returns a warning if the change would lock out `caller`, which is the name that `/me` reports.
 * Clients then prompt for confirmation.
 */
export async function lockoutWarning(
  change: AccessChange,
  caller: string,
  readLists: () => Promise<AccessLists>,
): Promise<string | undefined> {
  switch (change.kind) {
    case 'revoke-token':
      return change.name === caller
        ? `you are signed in with this token, so revoking it locks you out. ${RECOVERY_NOTE}`
        : undefined
    case 'remove-user': {
      const subject = userSubject(change.name)
      if (subject === caller) return `this is your own account. ${RECOVERY_NOTE}`
      if (change.tokens !== 'revoke') return undefined
      const user = (await readLists()).users.find(({ name }) => userSubject(name) === subject)
      return user?.clusterTokens?.some(({ name }) => name === caller)
        ? `this revokes the token that you are signed in with. ${RECOVERY_NOTE}`
        : undefined
    }
    case 'reset-user':
      return userSubject(change.name) === caller ? OWN_RESET_WARNING : undefined
    case 'set-groups': {
      if (userSubject(change.name) !== caller) return undefined
      const lists = await readLists()
      // Only the caller's entry is read afterwards, so changing all users does no harm.
      const users = lists.users.map((user) => ({ ...user, groups: change.groups }))
      return lostPermissionWarning(caller, lists, { ...lists, users })
    }
    case 'revoke-grants': {
      const revokedSubjects = change.grants
        .filter(({ action }) => action === 'administer')
        .map(({ subject }) => subject.replace(/^user:(.*)/, (_, name) => userSubject(name)))
      if (revokedSubjects.length === 0) return undefined
      const lists = await readLists()
      const grants = lists.grants.filter(({ subject }) => !revokedSubjects.includes(subject))
      return lostPermissionWarning(caller, lists, { ...lists, grants })
    }
  }
}

const RECOVERY_NOTE = 'Only another administrator can restore your access'

const OWN_RESET_WARNING =
  'this is your own account. You will be signed out, and will need the new link to sign in again'

function userSubject(userName: string): string {
  return `user:${userName.trim().normalize().toLowerCase()}`
}

function lostPermissionWarning(
  caller: string,
  before: AccessLists,
  after: AccessLists,
): string | undefined {
  if (!isAdministrator(caller, before) || isAdministrator(caller, after)) return undefined
  return `this removes your own administrator permission. ${RECOVERY_NOTE}`
}

function isAdministrator(name: string, { users, tokens, grants }: AccessLists): boolean {
  if (tokens.some((token) => token.name === name && token.role === 'admin')) return true
  const groups = users.find((user) => `user:${user.name}` === name)?.groups ?? []
  const groupSubjects = groups.map((group) => `group:${group}`)
  const subjects = [name, `token:${name}`, 'authenticated', ...groupSubjects]
  return grants.some(({ subject, action }) => action === 'administer' && subjects.includes(subject))
}
