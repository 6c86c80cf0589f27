import { abbreviateList, describeRefusal } from '../../../api-types/advisories-text.ts'
import type { previewRefusal } from '../../../api-types/advisory-methods.ts'
import type { listGrants } from '../../../api-types/grants.ts'
import type { listRepositories, Repository } from '../../../api-types/repositories.ts'
import { unreadableMemberWarnings } from '../../../safeguards/unread-members.ts'
import { attempt } from '../../api/api-error.ts'
import { call, callRepository } from '../../api/client.ts'

/**
 * Applies a change that may add members to a group. Returns the changed repository and its
 * warnings, including any about group readers who cannot read the new members.
 */
export async function withMemberWarnings<Changed extends Repository>(
  group: string,
  change: () => Promise<Changed>,
) {
  const list = () => attempt(callRepository<typeof listRepositories>('list-repositories', {}))
  const before = await list()
  const changed = await change()
  const [after, grantList] = await Promise.all([
    list(),
    attempt(call<typeof listGrants>('GET', '/grants')),
  ])
  const warnings = [...(changed.warnings ?? [])]
  if (before.ok && after.ok && grantList.ok) {
    const lists = { before: before.value.repositories, after: after.value.repositories }
    warnings.push(...unreadableMemberWarnings(group, lists, grantList.value.grants))
  }
  return { changed, warnings }
}

/** Returns a warning if rejecting versions with these severities would break recent builds. */
export async function refusalWarning(
  repository: string,
  severities: unknown,
): Promise<string | undefined> {
  if (!Array.isArray(severities)) return undefined
  const input = { repository, refuse: severities }
  const preview = await attempt(callRepository<typeof previewRefusal>('preview-refusal', input))
  if (!preview.ok)
    return `could not determine which builds this would break. ${preview.error.message}`
  const { totalVersions, versions, days } = preview.value
  if (totalVersions === 0) return undefined
  const examples = abbreviateList(versions.map(({ component }) => component))
  return `${describeRefusal(repository, totalVersions, days)}: ${examples}`
}
