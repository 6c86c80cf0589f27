/** What a token's role and scope exclude. The node and the console use the same words for it. */
import { type Action, type Permission, PermissionIndex, targetOf } from '../slice/principal.ts'
import type { Role, ScopedRole } from './tokens.ts'

/** No role deletes without administering: no build needs to, and deployed artifacts should stay. */
export const ROLE_ACTIONS: Readonly<Record<Role, Action>> = {
  read: 'read',
  deploy: 'deploy',
  release: 'deploy',
  admin: 'administer',
}

/** Returns the action of the role on each pair of a repository and a group. */
export function permissionsOfRole({ role, repositories, groupIds }: ScopedRole): Permission[] {
  const action = ROLE_ACTIONS[role]
  return (repositories ?? [undefined]).flatMap((repository) =>
    (groupIds ?? [undefined]).map((groupId) => ({ action, repository, groupId })),
  )
}

/**
 * Returns a clause such as `has only the role read`, or undefined if the token allows `needed`. It
 * has no text from `needed`, so it can be part of a status line.
 */
export function describeTokenLimit(token: ScopedRole, needed: Permission): string | undefined {
  const { role, groupIds, repositories } = token
  const allows = (scoped: ScopedRole) =>
    new PermissionIndex(permissionsOfRole(scoped)).find(needed.action, targetOf(needed))
  if (!allows({ role })) return `has only the role ${role}`
  if (allows(token)) return undefined
  const isGroupExcluded = needed.groupId !== undefined && !allows({ role, groupIds })
  const isAboutGroups = isGroupExcluded || allows({ role, repositories })
  return `is limited to other ${isAboutGroups ? 'groupIds' : 'repositories'}`
}
