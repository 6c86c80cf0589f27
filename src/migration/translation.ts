import type { RepositoryType } from '../api-types/repository-settings.ts'
import { INFRA_REPOSITORY } from '../base/names.ts'
import type { Configuration, RepositoryEntry, ServerState } from '../configuration/configuration.ts'
import { repositoryNameFor } from '../maven/index.ts'
import type { WhyWithheld } from './inventory.ts'
import type { MigratedUser } from './local-users.ts'

/** A source server's configuration, translated for Aether. */
export type Translation = Pick<Configuration, 'repositories' | 'grants'> & {
  /** Repository names in Aether, by their names on the source server. */
  readonly names: ReadonlyMap<string, string>
  /**
   * Notes on differences and unsupported settings, with advice. A remark may span several lines.
   */
  readonly remarks: readonly string[]
  readonly users?: readonly MigratedUser[]
  readonly whyWithheld?: WhyWithheld
  /** The source's raw repositories in which files may be replaced. */
  readonly replaceableRaw?: readonly string[]
  /** Shell commands that create a token for each local user. */
  readonly tokenCommands?: readonly string[]
}

/** A repository's settings, with its name on the source server. */
export type NamedEntry = RepositoryEntry & { readonly name: string }

/** Aether's existing repositories, whose names may conflict with migrated names. */
export type Target = Pick<ServerState, 'repositories' | 'declared'>

/** Maximum name length before a numeric suffix is added. */
const STEM_LENGTH_MAX = 60

/** Maximum length of a repository name in Aether. */
const NAME_LENGTH_MAX = 63

/**
 * Chooses an Aether name for each source repository. Old URLs keep working if a name is only
 * lower-cased or has its dots replaced. A name that conflicts, such as with a repository of another
 * type, gets a numeric suffix. Names are assigned in a fixed order, so that a repeated run chooses
 * the same suffixes.
 */
export function chooseNames(
  repositories: readonly { readonly name: string; readonly type: RepositoryType }[],
  target: Target,
  remarks: string[],
): Map<string, string> {
  const names = new Map<string, string>()
  const isRenamed = (name: string) => repositoryNameFor(name) !== name
  const unchangedFirst = repositories.toSorted((a, b) => {
    if (isRenamed(a.name) !== isRenamed(b.name)) return isRenamed(a.name) ? 1 : -1
    return a.name < b.name ? -1 : 1
  })
  const taken = new Set([INFRA_REPOSITORY, ...target.declared])
  for (const { name, type } of unchangedFirst) {
    const valid =
      repositoryNameFor(name)
        .replace(/[^a-z0-9_-]/g, '-')
        .replace(/^[_-]+/, '') || 'repository'
    const isFree = (candidate: string) => {
      if (taken.has(candidate)) return false
      const existing = target.repositories.get(candidate)
      return existing === undefined || existing.type === type
    }
    let chosen = valid.slice(0, NAME_LENGTH_MAX)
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

/** Removes groups without members, repeatedly, since removing a group can make another empty. */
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

/** Removes credentials, which must not be written to a file, and trailing slashes from a URL. */
export function withoutLogin(url: string): string {
  return url.replace(/(?<=:\/\/)[^/]*@/, '').replace(/\/+$/, '')
}
