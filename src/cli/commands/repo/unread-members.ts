import { listGrants } from '../../../api-types/grants.ts'
import { listRepositories } from '../../../api-types/repositories.ts'
import { callApi, callRepository } from '../../../client/api.ts'
import { unreadableMemberWarnings } from '../../../safeguards/unread-members.ts'
import { warn } from '../../output/warn.ts'
import type { Session } from '../../session/session.ts'

/**
 * Runs `change`, which may add members to the group, and warns about new members that the group's
 * readers are not permitted to read. Errors in this check are ignored.
 */
export async function warnOfUnreadableMembers<Changed extends { readonly ok: boolean }>(
  group: string,
  session: Session,
  change: () => Promise<Changed>,
): Promise<Changed> {
  const { server } = session
  const grants = await callApi(server, listGrants)
  if (!grants.ok) return change()
  const hasRepositoryGrants = grants.value.grants.some(({ repository }) => repository)
  if (!hasRepositoryGrants) return change()
  const before = await callRepository(server, listRepositories, {})
  const changed = await change()
  if (!changed.ok) return changed
  const after = await callRepository(server, listRepositories, {})
  if (!before.ok || !after.ok) return changed
  const lists = { before: before.value.repositories, after: after.value.repositories }
  for (const warning of unreadableMemberWarnings(group, lists, grants.value.grants))
    warn(session, warning)
  return changed
}
