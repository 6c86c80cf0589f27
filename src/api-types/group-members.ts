import type { Repository } from './repositories.ts'

/**
 * Returns the hosted and proxy repositories that a name resolves to: the transitive members of a
 * group, or the repository itself.
 */
export function leafRepositories(
  all: readonly Pick<Repository, 'name' | 'members'>[],
  name: string,
): string[] {
  const members = new Map(all.map((each) => [each.name, each.members]))
  // Iterating a Set also visits the items that are added during the iteration.
  const reached = new Set([name])
  for (const repository of reached) {
    for (const member of members.get(repository) ?? []) reached.add(member)
  }
  return [...reached].filter((each) => members.get(each) === undefined)
}
