/** Explains why a token's role or scope denies a request. Shared by the node and the console. */
import { type Action, type Permission, PermissionIndex, targetOf } from '../slice/principal.ts'
import type { Role, ScopedRole } from './tokens.ts'

/**
 * The action that each role permits. Only `admin` may delete: builds never need to, and deployed
 * artifacts should be kept.
 */
export const ROLE_ACTIONS: Readonly<Record<Role, Action>> = {
  read: 'read',
  deploy: 'deploy',
  release: 'deploy',
  admin: 'administer',
}

/** Returns one permission for each combination of the role's repositories and groupIds. */
export function permissionsOfRole({ role, repositories, groupIds }: ScopedRole): Permission[] {
  const action = ROLE_ACTIONS[role]
  // An absent list means no limit, which a permission expresses with an undefined field.
  return (repositories ?? [undefined]).flatMap((repository) =>
    (groupIds ?? [undefined]).map((groupId) => ({ action, repository, groupId })),
  )
}

/**
 * Returns a clause such as `has only the role read`, or undefined if the token allows `needed`. The
 * clause contains no text from `needed`, so it is safe in an HTTP status line.
 */
export function describeTokenLimit(token: ScopedRole, needed: Permission): string | undefined {
  const { role, groupIds, repositories } = token
  const allows = (scoped: ScopedRole) =>
    new PermissionIndex(permissionsOfRole(scoped)).find(needed.action, targetOf(needed))
  if (!allows({ role })) return `has only the role ${role}`
  if (allows(token)) return undefined
  const isGroupExcluded = needed.groupId !== undefined && !allows({ role, groupIds })
  const isRepositoryExcluded = !allows({ role, repositories })
  if (isRepositoryExcluded && !isGroupExcluded) return 'is limited to other repositories'
  return 'is limited to other groupIds'
}
