import type { Role, ScopedRole } from '../../../api-types/tokens.ts'
import type { Session } from '../../session/session.ts'

export type RoleFlags = {
  readonly role: Role
  readonly group?: readonly string[]
  readonly allGroups?: true
  readonly blueprint?: string
}

export function scopedRoleOf({ role, group, blueprint }: RoleFlags, session: Session): ScopedRole {
  const repositories = session.repositories.length === 0 ? undefined : [...session.repositories]
  return { role, repositories, groupIds: group, blueprint }
}
