/** Translates Nexus roles and users into Aether groups, grants, local users and tokens. */

import type { Grant } from '../../api-types/grants.ts'
import { LocalUserName } from '../../api-types/local-users.ts'
import { shellWord } from '../../base/shell-word.ts'
import { compareText } from '../../base/text.ts'
import { normalizeUserName } from '../../base/user-name.ts'
import { plain } from '../../client/plain.ts'
import { isForArtifact, type Permission, PermissionIndex, targetOf } from '../../slice/index.ts'
import { type MigratedUser, tokenStemOf } from '../local-users.ts'
import type { Nexus } from './api.ts'
import { parseSelector } from './content-selector.ts'
import type { NexusRights, Rights } from './rights.ts'

/** Maximum number of LDAP users that Nexus lists. */
const LISTED_USERS_MAX = 100

/** Nexus's built-in administrator. It gets no token, because builds should not use it. */
const BUILT_IN_ADMIN = 'admin'

/** The translated rights of a user or role. `who` names it in remarks. */
type NamedRights = Rights & { readonly who: string }

export class NexusAccounts {
  readonly #nexus: Nexus
  readonly #rights: NexusRights
  readonly #anonymousRoles: readonly string[]
  /** Active local users, excluding the anonymous user. */
  readonly #localUsers: readonly { readonly userId: string; readonly roles: readonly string[] }[]
  /** Whether a role's name can serve as a group name. See `#groupOf`. */
  readonly #areRolesGroups: boolean

  constructor(nexus: Nexus, rights: NexusRights) {
    this.#nexus = nexus
    this.#rights = rights
    const { enabled, userId } = nexus.anonymous
    const user = nexus.localUsers.find((each) => each.userId === userId)
    const allowsAnonymous = enabled && user !== undefined && isActive(user)
    this.#anonymousRoles = allowsAnonymous ? (user.roles ?? []) : []
    this.#localUsers = nexus.localUsers
      .filter((each) => isActive(each) && each.userId !== userId)
      .map((each) => ({ userId: each.userId, roles: (each.roles ?? []).toSorted() }))
      .sort((a, b) => compareText(a.userId, b.userId))
    const [directory] = nexus.ldapServers
    this.#areRolesGroups = directory === undefined || directory.ldapGroupsAsRoles === true
  }

  grants(): { readonly grants: readonly Grant[]; readonly remarks: readonly string[] } {
    const { roles, ldapServers, ldapUsers } = this.#nexus
    const anonymous = this.#translateRoles('Anonymous users', this.#anonymousRoles)
    const assignedRoles = new Set(this.#localUsers.flatMap((user) => user.roles))
    const groups = roles
      .filter(({ id, readOnly }) => {
        const mayBeDirectoryGroup = this.#areRolesGroups && !readOnly
        return assignedRoles.has(id) || mayBeDirectoryGroup
      })
      .map(({ id }) => ({
        subject: `group:${this.#groupOf(id)}`,
        ...this.#translateRoles(`The role ${id}`, [id]),
      }))
    const combinationGrants = this.#localUsers.flatMap((user) => {
      const { group, permissions } = this.#combinationOf(user.roles)
      return permissions.map((permission) => ({ subject: `group:${group}`, ...permission }))
    })
    // Skip roles that come from LDAP groups: a grant to the user would remain after the user leaves
    // the group.
    const users = ldapUsers.filter(isActive).map(({ userId, roles, externalRoles }) => {
      const directRoles = (roles ?? []).filter((role) => !externalRoles?.includes(role))
      return {
        subject: `user:${normalizeUserName(userId)}`,
        ...this.#translateRoles(`The user ${userId}`, directRoles),
      }
    })
    const groupGrants = groups.flatMap(grantsOf)
    const grants = [
      ...anonymous.permissions.map((permission) => ({ subject: 'anonymous', ...permission })),
      ...groupGrants,
      ...combinationGrants,
      ...users.flatMap(grantsOf),
    ]
    const translated = [anonymous, ...groups, ...users]
    const remarks = translated.flatMap(remarksOnWithheld)
    if (groupGrants.length > 0 && ldapServers.length === 0) remarks.push(ROLES_ARE_GROUPS_REMARK)
    if (ldapUsers.length >= LISTED_USERS_MAX) remarks.push(MORE_USERS_REMARK)
    remarks.push(...this.#remarksOnPrivileges(), ...remarksOnFutureRepositories(grants, translated))
    return { grants, remarks }
  }

  /**
   * Reports whether Nexus allows anonymous reads at a repository's URL. `name` is the Nexus name.
   */
  anonymousReads(name: string): boolean {
    return this.#rights.readsAt(name, this.#anonymousRoles)
  }

  /**
   * Returns the local users. Each user is a member of the groups that stand for their Nexus roles.
   */
  users(): { readonly users: readonly MigratedUser[]; readonly remarks: readonly string[] } {
    const taken = new Set(this.#nexus.ldapUsers.map(({ userId }) => normalizeUserName(userId)))
    const users: MigratedUser[] = []
    const remarks: string[] = []
    for (const { userId, roles } of this.#localUsers) {
      const name = normalizeUserName(userId)
      const groups = roles.map((id) => this.#groupOf(id))
      const { group, permissions } = this.#combinationOf(roles)
      if (permissions.length > 0) groups.push(group)
      if (taken.has(name) || !LocalUserName.safeParse(name).success) {
        remarks.push(
          `The user ${userId} is skipped, because the name is already taken or invalid in Aether. To add them: aether user add <name> --member-of ${shellWord(groups.join(','))}`,
        )
        continue
      }
      taken.add(name)
      users.push({ name, groups })
    }
    return { users, remarks }
  }

  /**
   * Returns idempotent shell commands that create a token with each local user's permissions. An
   * administrator's token gets only the deploy permission.
   */
  tokenCommands(): { readonly commands: readonly string[]; readonly remarks: readonly string[] } {
    const taken = new Set(['admin', 'anonymous'])
    const users = this.#localUsers.map(({ userId, roles }) => ({
      userId,
      ...this.#translateRoles(`The user ${userId}`, roles),
    }))
    const commands = users.flatMap(({ userId, isAdmin, permissions }) => {
      if (userId === BUILT_IN_ADMIN || permissions.length === 0) return []
      const adminNote = isAdmin
        ? ' is an administrator in Nexus, but the token created for this user below gets only the deploy permission'
        : ''
      const title = `# ${plain(userId)}${adminNote}`
      const granted = isAdmin ? [{ action: 'deploy' } as const] : permissions
      return ['', title, ...commandsFor(reserveTokenName(userId, taken), granted)]
    })
    return {
      commands: commands.length === 0 ? [] : [...SCRIPT_HEAD, ...commands],
      remarks: users.flatMap(remarksOnWithheld),
    }
  }

  /**
   * Returns the group name for a role. If Nexus does not map LDAP groups to roles, the name gets a
   * prefix, so that an LDAP group with the same name gains no permissions.
   */
  #groupOf(role: string): string {
    return this.#areRolesGroups ? role : `nexus-${role}`
  }

  /**
   * Returns the permissions that the roles grant only in combination, such as when one role may
   * read and another may write, and a group name for that combination.
   */
  #combinationOf(roles: readonly string[]) {
    const rightsOf = (ids: readonly string[]) => this.#rights.of(ids, this.#anonymousRoles)
    const individual = new PermissionIndex(roles.flatMap((id) => rightsOf([id]).permissions))
    const permissions = rightsOf(roles).permissions.filter(
      (each) => individual.find(each.action, targetOf(each)) === undefined,
    )
    return { group: this.#groupOf(roles.join('+')), permissions }
  }

  #translateRoles(who: string, roles: readonly string[]): NamedRights {
    return { who, ...this.#rights.of(roles, this.#anonymousRoles) }
  }

  #remarksOnPrivileges(): readonly string[] {
    const remarks: string[] = []
    const { roles, selectors, realms } = this.#nexus
    const used = this.#rights.privilegesOf(roles.map(({ id }) => id))
    for (const { name, expression } of selectors) {
      const { directories, fit } = parseSelector(expression)
      if (fit === 'exact' || !used.some((each) => each.contentSelector === name)) continue
      // The root directory has an empty name, and is shown as "all".
      const allowed = directories.join(', ') || 'all'
      const effect = directories.length === 0 ? 'nothing' : `only ${allowed}`
      remarks.push(
        `The content selector ${name} cannot be converted exactly to a list of groupIds: ${expression}\nIn Aether, the converted selector allows ${effect}. If users need other groupIds or artifacts, add grants for them.`,
      )
    }
    const selectorWildcards = used.filter(({ pattern }) => pattern?.includes('content-selector'))
    for (const { name } of selectorWildcards) {
      remarks.push(
        `The privilege ${name} refers to content selectors by a pattern, so it is not migrated. Add equivalent grants.`,
      )
    }
    if (realms.includes('DefaultRole')) remarks.push(DEFAULT_ROLE_REMARK)
    return remarks
  }
}

const SCRIPT_HEAD = [
  '# Existing tokens are kept, and get the grants below. The configuration file does not list',
  '# these grants, so aether config apply --prune would remove them.',
  'exists() { aether token list | grep "^$1 " >/dev/null; }',
]

const ALL_REPOSITORIES_REMARK =
  "A permission on all repositories also applies to future repositories, this server's existing repositories, and build caches. Anyone who can read all repositories can also read the metrics and the cluster status."

const EXISTING_REPOSITORIES_REMARK =
  'The following users and roles get grants only on the repositories that exist now. Their Nexus permissions cover a repository group or all Maven repositories. In Aether, these become one grant for each repository. To grant access to a repository that you add later: aether grant <who> read --repository <name>'

const ROLES_ARE_GROUPS_REMARK =
  'The permissions of each Nexus role are granted to the user group with the same name. Before you configure [sign_in], check the groups with these names at your identity provider. Their members will get these permissions.'

const MORE_USERS_REMARK = `Nexus lists at most ${LISTED_USERS_MAX} LDAP users. Roles assigned directly to the remaining users are not migrated. To grant their permissions: aether grant user:<name>`

const DEFAULT_ROLE_REMARK =
  'Nexus gives a default role to all signed-in users, but does not report which role. Look up that role in Nexus, and grant its permissions to "authenticated", which stands for all signed-in users.'

/** Reports whether a user can sign in, which includes the status `changepassword`. */
function isActive({ status }: { readonly status: string }): boolean {
  return status !== 'disabled' && status !== 'locked'
}

function remarksOnWithheld({ who, withheld }: NamedRights): readonly string[] {
  if (withheld.length === 0) return []
  return [
    `${who} may not ${withheld.join(', ')} in Aether. These permissions were not migrated, because they would give more access than in Nexus: in Aether, deploy includes read, and delete includes deploy and read. To grant the permissions anyway: aether grant`,
  ]
}

function remarksOnFutureRepositories(
  grants: readonly Grant[],
  translated: readonly NamedRights[],
): readonly string[] {
  const remarks: string[] = []
  if (grants.some(({ action, repository }) => action !== 'administer' && !repository)) {
    remarks.push(ALL_REPOSITORIES_REMARK)
  }
  const listed = translated
    .filter((each) => each.excludesFutureRepositories)
    .map(({ who }) => `  ${who}`)
  if (listed.length > 0) remarks.push([EXISTING_REPOSITORIES_REMARK, ...listed].join('\n'))
  return remarks
}

function grantsOf({
  subject,
  isAdmin,
  permissions,
}: Rights & { readonly subject: string }): readonly Grant[] {
  if (isAdmin) return [{ subject, action: 'administer' }]
  return permissions.map((permission) => ({ subject, ...permission }))
}

/** Returns a token name for the user that is not in `taken`, and adds it to `taken`. */
function reserveTokenName(userId: string, taken: Set<string>): string {
  const stem = tokenStemOf(userId)
  let name = stem
  for (let n = 2; taken.has(name); n += 1) name = `${stem}-${n}`
  taken.add(name)
  return name
}

/**
 * Returns the commands that create a token and grant it the permissions. A token needs a role,
 * which is scoped to the first permission that is not limited to an artifact. Without such a
 * permission, no token is created. The grants still cover every permission, because a token from an
 * earlier run may have a different scope.
 */
function commandsFor(token: string, permissions: readonly Permission[]): readonly string[] {
  const command = (words: readonly string[], permission: Permission) => {
    const { repository, groupId } = permission
    const scopeFlag = isForArtifact(permission) ? '--artifact' : '--group'
    const scopeFlags = [
      ...(repository === undefined ? [] : ['--repository', repository]),
      ...(groupId === undefined ? [] : [scopeFlag, groupId]),
    ]
    return ['aether', ...words, ...scopeFlags].map(shellWord).join(' ')
  }
  const first = permissions.find((each) => !isForArtifact(each))
  if (first === undefined) return []
  const role = first.action === 'read' ? 'read' : 'deploy'
  return [
    `exists ${shellWord(token)} ||`,
    command(['token', 'create', token, '--role', role], first),
    ...permissions.map((each) => command(['grant', `token:${token}`, each.action], each)),
  ]
}
