import { rightOfGrant } from '../../api-types/grant-right.ts'
import type { ScopedRole } from '../../api-types/tokens.ts'
import type { Unavailable } from '../../base/port.ts'
import { ok, type Result } from '../../base/result.ts'
import { shellWord } from '../../base/shell-word.ts'
import type { RepositoryRight } from '../../slice/index.ts'
import type { AccessControl } from './access-control.ts'

export type RightStores = Pick<AccessControl, 'grants' | 'tokens' | 'trust'>

/**
 * Returns the grants, cluster tokens and trust rules that refer to a repository. Personal tokens
 * are left out, because they add no permissions.
 */
export async function listRepositoryRights(
  repository: string,
  stores: RightStores,
): Promise<Result<readonly RepositoryRight[], Unavailable>> {
  const [grants, tokens, rules] = await Promise.all([
    stores.grants.list(),
    stores.tokens.list(),
    stores.trust.list(),
  ])
  if (!grants.ok) return grants
  if (!tokens.ok) return tokens
  if (!rules.ok) return rules
  const includesRepository = ({ repositories }: ScopedRole) => repositories?.includes(repository)
  return ok([
    ...grants.value.filter((grant) => grant.repository === repository).map(rightOfGrant),
    ...tokens.value.filter(includesRepository).map(({ name, role }) => ({
      description: `role ${role} of the token ${name}`,
      revokeCommand: `aether token revoke ${shellWord(name)}`,
    })),
    ...rules.value.filter(includesRepository).map(({ name, role }) => ({
      description: `role ${role} of the trust rule ${name}`,
      revokeCommand: `aether trust remove ${shellWord(name)}`,
    })),
  ])
}
