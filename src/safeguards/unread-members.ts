import type { Grant } from '../api-types/grants.ts'
import { leafRepositories } from '../api-types/group-members.ts'
import type { Repository } from '../api-types/repositories.ts'
import { shellWord } from '../base/shell-word.ts'

type Repositories = readonly Pick<Repository, 'name' | 'members'>[]

/**
 * A grant names no group, so whoever has read all members of one gets nothing of a new member.
 * Returns a sentence for each of them.
 */
export function unreadMembers(
  group: string,
  { before, after }: { readonly before: Repositories; readonly after: Repositories },
  grants: readonly Grant[],
): readonly string[] {
  const earlier = leafRepositories(before, group)
  const joined = leafRepositories(after, group).filter((name) => !earlier.includes(name))
  const whole = grants.filter(({ groupId }) => groupId === undefined)
  const bySubject = Map.groupBy(whole, ({ subject }) => subject)
  const reads = (subject: string, name: string) =>
    [subject, 'anonymous', ...(subject === 'anonymous' ? [] : ['authenticated'])]
      .flatMap((each) => bySubject.get(each) ?? [])
      .some(({ repository = name }) => repository === name)
  const readers = [...bySubject]
    .filter(([, own]) => own.some(({ repository = '' }) => earlier.includes(repository)))
    .map(([subject]) => subject)
    .filter((subject) => earlier.every((name) => reads(subject, name)))
  return joined.flatMap((name) =>
    readers
      .filter((subject) => !reads(subject, name))
      .map(
        (subject) =>
          `${subject} cannot read ${name}, but can read the other repositories in the group ${group}. To grant access: aether grant ${shellWord(subject)} read --repository ${shellWord(name)}`,
      ),
  )
}
