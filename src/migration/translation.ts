import type { RepositoryType } from '../api-types/repository-settings.ts'
import type { Configuration, RepositoryEntry, ServerState } from '../configuration/configuration.ts'
import { repositoryNameFor } from '../maven/index.ts'
import type { WhyWithheld } from './inventory.ts'
import type { MigratedUser } from './local-users.ts'

/** What another server's configuration becomes here. */
export type Translation = Pick<Configuration, 'repositories' | 'grants'> & {
  /** The name here, by the name there. */
  readonly names: ReadonlyMap<string, string>
  /** What differs or has no counterpart, and what to do. A remark may have several lines. */
  readonly remarks: readonly string[]
  readonly users?: readonly MigratedUser[]
  readonly whyWithheld?: WhyWithheld
  /** Commands that make a token for each local user. */
  readonly tokenCommands?: readonly string[]
}

/** A repository of the other server, under its name there. */
export type NamedEntry = RepositoryEntry & { readonly name: string }

/** The repositories of this server, whose names may be taken. */
export type Target = Pick<ServerState, 'repositories' | 'declared'>

/** The nodes run what is in it. */
const RESERVED = 'infra'

/** Of the 63 characters of a name, these leave room for a number. */
const STEM_LENGTH_MAX = 60

/**
 * Names for the repositories of another server. Old URLs find a name that was only lower-cased and
 * had its dots replaced. One that is taken for another type gets a number, the same in each run.
 */
export function chooseNames(
  repositories: readonly { readonly name: string; readonly type: RepositoryType }[],
  target: Target,
  remarks: string[],
): Map<string, string> {
  const names = new Map<string, string>()
  const unchangedFirst = repositories.toSorted(
    (a, b) =>
      Number(repositoryNameFor(a.name) !== a.name) - Number(repositoryNameFor(b.name) !== b.name) ||
      (a.name < b.name ? -1 : 1),
  )
  const taken = new Set([RESERVED, ...target.declared])
  for (const { name, type } of unchangedFirst) {
    const valid =
      repositoryNameFor(name)
        .replace(/[^a-z0-9_-]/g, '-')
        .replace(/^[_-]+/, '') || 'repository'
    const isFree = (each: string) =>
      !taken.has(each) && (target.repositories.get(each)?.type ?? type) === type
    let chosen = valid.slice(0, STEM_LENGTH_MAX + 3)
    for (let n = 2; !isFree(chosen); n += 1) chosen = `${valid.slice(0, STEM_LENGTH_MAX)}-${n}`
    taken.add(chosen)
    names.set(name, chosen)
    if (chosen === repositoryNameFor(name)) continue
    remarks.push(
      `${name} is renamed to ${chosen} in Aether, because its name is already taken or invalid. Change its URL in builds.`,
    )
  }
  return names
}

/** Leaves out the groups that would have no members, also once such a group is left out. */
export function withoutEmptyGroups<T extends { readonly name: string; readonly type: string }>(
  repositories: readonly T[],
  membersOf: (group: T) => readonly string[],
  remarks: string[],
): readonly T[] {
  const names = new Set(repositories.map(({ name }) => name))
  const empty = repositories.find(
    (each) => each.type === 'group' && !membersOf(each).some((member) => names.has(member)),
  )
  if (empty === undefined) return repositories
  remarks.push(
    `The group ${empty.name} is skipped, because none of its members are known or migrated. To create it: aether repo add --members`,
  )
  return withoutEmptyGroups(
    repositories.filter((each) => each !== empty),
    membersOf,
    remarks,
  )
}

/** An upstream's address may have a login, which belongs into no file. */
export function withoutLogin(url: string): string {
  return url.replace(/(?<=:\/\/)[^/]*@/, '').replace(/\/+$/, '')
}
