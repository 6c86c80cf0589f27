import type { Repository } from './repositories.ts'

/** The hosted and proxy repositories behind a name: itself, unless it is a group. */
export function storesBehind(
  all: readonly Pick<Repository, 'name' | 'members'>[],
  name: string,
): string[] {
  const members = new Map(all.map((each) => [each.name, each.members]))
  // A set also visits what is added while it is iterated.
  const reached = new Set([name])
  for (const each of reached) for (const member of members.get(each) ?? []) reached.add(member)
  return [...reached].filter((each) => members.get(each) === undefined)
}
