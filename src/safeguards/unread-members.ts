import type { Grant } from '../api-types/grants.ts'
import { leafRepositories } from '../api-types/group-members.ts'
import type { Repository } from '../api-types/repositories.ts'
import { shellWord } from '../base/shell-word.ts'

type Repositories = readonly Pick<Repository, 'name' | 'members'>[]

/**
 * Returns a warning for each subject that could read all members of a group, but cannot read a new
 * member. Grants apply to the members and not to the group, so they do not extend to new members.
 */
export function unreadableMemberWarnings(
  group: string,
  { before, after }: { readonly before: Repositories; readonly after: Repositories },
  grants: readonly Grant[],
): readonly string[] {
  const oldMembers = leafRepositories(before, group)
  const newMembers = leafRepositories(after, group).filter((name) => !oldMembers.includes(name))
  const repositoryGrants = grants.filter(({ groupId }) => groupId === undefined)
  const bySubject = Map.groupBy(repositoryGrants, ({ subject }) => subject)
  const canRead = (subject: string, name: string) => {
    const subjects = subject === 'anonymous' ? [subject] : [subject, 'anonymous', 'authenticated']
    return subjects
      .flatMap((grantee) => bySubject.get(grantee) ?? [])
      .some(({ repository }) => repository === undefined || repository === name)
  }
  const readers = [...bySubject]
    .filter(([, subjectGrants]) =>
      subjectGrants.some(({ repository = '' }) => oldMembers.includes(repository)),
    )
    .map(([subject]) => subject)
    .filter((subject) => oldMembers.every((name) => canRead(subject, name)))
  return newMembers.flatMap((name) =>
    readers
      .filter((subject) => !canRead(subject, name))
      .map(
        (subject) =>
          `${subject} cannot read ${name}, but can read the other repositories in the group ${group}. To grant access: aether grant ${shellWord(subject)} read --repository ${shellWord(name)}`,
      ),
  )
}
