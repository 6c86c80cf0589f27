/**
 * Translates Nexus roles into Aether permissions. A permission is left out if it would include an
 * action that Nexus denies.
 */
import {
  type Action,
  describePermission,
  intersect,
  type Permission,
  PermissionIndex,
  targetOf,
} from '../../slice/index.ts'
import type { Nexus, NexusPrivilege, NexusRepository } from './api.ts'
import { parseSelector } from './content-selector.ts'
import { ROOT } from './path-patterns.ts'
import { isReadOnly } from './repositories.ts'

/** The relevant Nexus actions. A Maven deploy requires `edit`, not `add`. */
type NexusAction = 'browse' | 'read' | 'edit' | 'delete'

type RepositoryRef = Pick<NexusRepository, 'name' | 'format'>

const MAVEN = 'maven2'

/** Stands for all Maven repositories. Only a privilege on the repository `*` matches it. */
const ALL_OF_MAVEN: RepositoryRef = { name: '*', format: MAVEN }

export type Rights = {
  readonly isAdmin: boolean
  /** Permissions, using Aether's repository names. */
  readonly permissions: readonly Permission[]
  /**
   * Nexus permissions omitted because they would allow too much, such as `deploy com.acme in a`.
   */
  readonly withheld: readonly string[]
  /**
   * Whether a read privilege on a group or on all Maven repositories became grants on the current
   * repositories only.
   */
  readonly excludesFutureRepositories: boolean
}

export class NexusRights {
  readonly #nexus: Nexus
  readonly #names: ReadonlyMap<string, string>
  /** The migrated repositories. */
  readonly #repositories: readonly NexusRepository[]
  readonly #privileges: ReadonlyMap<string, NexusPrivilege>

  /** `names` maps each migrated repository to its name in Aether. */
  constructor(nexus: Nexus, names: ReadonlyMap<string, string>) {
    this.#nexus = nexus
    this.#names = names
    this.#repositories = nexus.repositories.filter(({ name }) => names.has(name))
    this.#privileges = new Map(nexus.privileges.map((privilege) => [privilege.name, privilege]))
  }

  /**
   * Returns the permissions of a user with these roles. In Aether, deploy includes read, and delete
   * includes both. Each is therefore granted only where Nexus allows all included actions.
   * Anonymous read access counts as read.
   */
  of(roles: readonly string[], anonymousRoles: readonly string[] = []): Rights {
    const privileges = this.privilegesOf(roles)
    const read = this.#scopesAllowing('read', privileges)
    const anonymousRead = this.#scopesAllowing('read', this.privilegesOf(anonymousRoles))
    const edit = this.#scopesAllowing('edit', privileges)
    const deletes = this.#scopesAllowing('delete', privileges)
    const deploy = intersectScopes('deploy', edit, [...read, ...anonymousRead])
    const permissions = withoutRedundant([
      ...intersectScopes('delete', deletes, deploy),
      ...deploy,
      ...read,
    ])
    const index = new PermissionIndex(permissions)
    const withheld = [...withAction('delete', deletes), ...withAction('deploy', edit)]
      .filter((each) => index.find(each.action, targetOf(each)) === undefined)
      .map(describePermission)
    const isAdmin = privileges.some(({ pattern }) => implies(pattern, 'nexus', '*', '*', '*', '*'))
    const groups = this.#repositories.filter(({ type }) => type === 'group')
    const groupIdsInFutureRepositories = [ALL_OF_MAVEN, ...groups].flatMap((repository) =>
      this.#groupIdsIn(repository, 'read', privileges),
    )
    const isReadableEverywhere = (groupId: string | undefined) =>
      index.find('read', targetOf({ groupId })) !== undefined
    return {
      isAdmin,
      permissions,
      withheld: [...new Set(withheld)],
      excludesFutureRepositories: !groupIdsInFutureRepositories.every(isReadableEverywhere),
    }
  }

  /**
   * Reports whether the roles may read anything at a repository's URL. `name` is the Nexus name.
   */
  readsAt(name: string, roles: readonly string[]): boolean {
    const repository = this.#repositories.find((each) => each.name === name)
    const privileges = this.privilegesOf(roles)
    if (repository === undefined) return false
    return privileges.some((privilege) => allows(privilege, repository, 'read'))
  }

  /**
   * Returns the Nexus names of the repositories in which the roles cannot list and read all files.
   */
  hiddenFrom(roles: readonly string[]): readonly string[] {
    const privileges = this.privilegesOf(roles)
    const allowsEverywhere = (repository: RepositoryRef, action: NexusAction) =>
      privileges.some((each) => !each.contentSelector && allows(each, repository, action))
    const isFullyVisible = (repository: RepositoryRef) =>
      allowsEverywhere(repository, 'read') && allowsEverywhere(repository, 'browse')
    return this.#repositories
      .filter((repository) => repository.type !== 'group' && !isFullyVisible(repository))
      .map(({ name }) => name)
  }

  /** Returns the privileges of the roles, including those of nested roles. */
  privilegesOf(roles: readonly string[]): readonly NexusPrivilege[] {
    const reached = new Set(roles)
    const names = new Set<string>()
    // Iterating over a Set also visits the elements that are added during the loop.
    for (const id of reached) {
      const role = this.#nexus.roles.find((each) => each.id === id)
      for (const inner of role?.roles ?? []) reached.add(inner)
      for (const name of role?.privileges ?? []) names.add(name)
    }
    return [...names].flatMap((name) => this.#privileges.get(name) ?? [])
  }

  /** Returns the scopes in which the privileges allow the action, each as a read permission. */
  #scopesAllowing(
    action: NexusAction,
    privileges: readonly NexusPrivilege[],
  ): readonly Permission[] {
    const listed = this.#repositories.flatMap((repository) => {
      if (action !== 'read' && isReadOnly(repository)) return []
      const groupIds = this.#groupIdsIn(repository, action, privileges)
      return this.#storesBehind(repository.name).flatMap((store) =>
        groupIds.map((groupId) => ({ action: 'read', repository: store, groupId }) as const),
      )
    })
    // In Aether, a permission on all repositories includes raw ones, where Nexus may deny it.
    const rawRepositories = this.#repositories.filter(
      ({ format, type }) => format !== MAVEN && type !== 'group',
    )
    const everywhere = this.#groupIdsIn(ALL_OF_MAVEN, action, privileges).filter((groupId) =>
      rawRepositories.every((repository) => {
        const allowed = this.#groupIdsIn(repository, action, privileges)
        return allowed.includes(undefined) || allowed.includes(groupId)
      }),
    )
    return withoutRedundant([
      ...everywhere.map((groupId) => ({ action: 'read', groupId }) as const),
      ...listed,
    ])
  }

  #groupIdsIn(
    repository: RepositoryRef,
    action: NexusAction,
    privileges: readonly NexusPrivilege[],
  ) {
    return privileges
      .filter((privilege) => allows(privilege, repository, action))
      .flatMap((privilege) => this.#groupIdsOf(privilege))
  }

  /**
   * Returns the Aether names of the hosted and proxy repositories behind a repository. Read access
   * to a Nexus group covers the files of its members.
   */
  #storesBehind(name: string): readonly string[] {
    const reached = new Set([name])
    const stores: string[] = []
    for (const nexusName of reached) {
      const aetherName = this.#names.get(nexusName)
      const repository = this.#nexus.repositories.find((each) => each.name === nexusName)
      if (aetherName === undefined) continue
      if (repository?.type !== 'group') stores.push(aetherName)
      for (const member of repository?.group?.memberNames ?? []) reached.add(member)
    }
    return stores
  }

  /**
   * Returns the groupIds and artifacts that a privilege covers, where undefined means all. A
   * selector path may end at either a groupId or an artifact, so both are returned.
   */
  #groupIdsOf({ type, contentSelector }: NexusPrivilege): readonly (string | undefined)[] {
    if (type !== 'repository-content-selector') return [undefined]
    const selector = this.#nexus.selectors.find(({ name }) => name === contentSelector)
    return parseSelector(selector?.expression ?? '').directories.flatMap((directory) => {
      if (directory === ROOT) return [undefined]
      const artifact = directory.replace(/\.(?=[^.]*$)/, ':')
      const isGroupOnly = artifact === directory || SECOND_LEVEL_DOMAIN.test(directory)
      return isGroupOnly ? [directory] : [directory, artifact]
    })
  }
}

/** Matches names such as `com.acme`, which cannot be artifacts because `com` is not a groupId. */
const SECOND_LEVEL_DOMAIN = /^(?:com|org|net|[a-z]{2})\.[^.]+$/

function allows(privilege: NexusPrivilege, target: RepositoryRef, action: NexusAction): boolean {
  const { type, format, repository, actions, pattern } = privilege
  if (type === 'wildcard')
    return implies(pattern, 'nexus', 'repository-view', target.format, target.name, action)
  if (type !== 'repository-view' && type !== 'repository-content-selector') return false
  const actionNames = (actions ?? []).map((each) => (each === 'ALL' ? '*' : each.toLowerCase()))
  const matches = (allowed: unknown, wanted: string) => allowed === '*' || allowed === wanted
  return (
    matches(format, target.format) &&
    matches(repository, target.name) &&
    actionNames.some((actionName) => matches(actionName, action))
  )
}

/**
 * Reports whether an Apache Shiro wildcard permission implies `wanted`. Each part is a list of
 * names or `*`, and missing trailing parts count as `*`.
 */
function implies(pattern: string | null | undefined, ...wanted: readonly string[]): boolean {
  if (!pattern) return false
  return pattern
    .toLowerCase()
    .split(':')
    .every((part, at) => {
      const names = part.split(',').map((each) => each.trim())
      return names.includes('*') || names.includes(wanted[at]?.toLowerCase() ?? '*')
    })
}

function withAction(action: Action, scopes: readonly Permission[]): readonly Permission[] {
  return scopes.map((scope) => ({ ...scope, action }))
}

function intersectScopes(
  action: Action,
  left: readonly Permission[],
  right: readonly Permission[],
) {
  return withAction(
    action,
    left.flatMap((a) => right.flatMap((b) => intersect(a, b) ?? [])),
  )
}

/** Removes the permissions that another permission includes. */
function withoutRedundant(permissions: readonly Permission[]): readonly Permission[] {
  const unique = new Map(permissions.map((each) => [describePermission(each), each]))
  const includes = (outer: Permission, [text, inner]: [string, Permission]) => {
    const both = outer === inner ? undefined : intersect(outer, inner)
    return both !== undefined && describePermission(both) === text
  }
  const all = [...unique.values()]
  const kept = [...unique].filter((entry) => !all.some((outer) => includes(outer, entry)))
  return kept.map(([, permission]) => permission)
}
