/** Who gets the rights of a Nexus here: groups for its roles, tokens for its local users. */

import type { Grant } from '../../../api-types/grants.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { normalUserName } from '../../../node/access/users/identity-provider.ts'
import { isForArtifact, type Permission } from '../../../slice/index.ts'
import { plain } from '../../output/plain.ts'
import { matchOfSelector } from './content-selector.ts'
import type { Nexus } from './nexus-api.ts'
import type { NexusRights, Rights } from './nexus-rights.ts'

/** Nexus lists no more users of a directory. */
const LISTED_USERS_MAX = 100

export class NexusAccounts {
  readonly #nexus: Nexus
  readonly #rights: NexusRights
  readonly #remarks: string[]
  readonly #anonymousRoles: readonly string[]

  constructor(nexus: Nexus, rights: NexusRights, remarks: string[]) {
    this.#nexus = nexus
    this.#rights = rights
    this.#remarks = remarks
    const { enabled, userId } = nexus.anonymous
    const user = nexus.localUsers.find((each) => each.userId === userId)
    this.#anonymousRoles = enabled && user && isActive(user) ? (user.roles ?? []) : []
  }

  grants(): readonly Grant[] {
    const { roles, ldapServers, ldapUsers } = this.#nexus
    const anonymous = this.#rightsOf('Anonymous users', this.#anonymousRoles).permissions
    // Where the groups of the directory are no roles, a group of a role's name has no rights.
    const areGroups = ldapServers[0] === undefined || ldapServers[0].ldapGroupsAsRoles === true
    const own = roles.filter(({ readOnly }) => areGroups && !readOnly)
    const ofGroups = own.flatMap(({ id }) =>
      grantsTo(`group:${id}`, this.#rightsOf(`The role ${id}`, [id])),
    )
    // What a user has through a group has to end when they leave it.
    const ofUsers = ldapUsers.filter(isActive).flatMap(({ userId, roles, externalRoles }) => {
      const given = (roles ?? []).filter((role) => !externalRoles?.includes(role))
      return grantsTo(`user:${normalUserName(userId)}`, this.#rightsOf(`The user ${userId}`, given))
    })
    if (ofGroups.length > 0 && ldapServers.length === 0) this.#remarks.push(ROLES_ARE_GROUPS)
    if (ldapUsers.length >= LISTED_USERS_MAX) this.#remarks.push(MORE_USERS)
    this.#remarkOnPrivileges()
    const grants = anonymous.map((permission) => ({ subject: 'anonymous', ...permission }))
    return [...grants, ...ofGroups, ...ofUsers]
  }

  /** For each local user, the commands that make a token with the same rights. */
  tokenCommands(): readonly string[] {
    const { localUsers, anonymous } = this.#nexus
    const users = localUsers.filter((user) => isActive(user) && user.userId !== anonymous.userId)
    const taken = new Set(['admin', 'anonymous'])
    const admins: string[] = []
    const commands = users
      .toSorted((a, b) => (a.userId < b.userId ? -1 : 1))
      .flatMap(({ userId, roles }) => {
        const { isAdmin, permissions } = this.#rightsOf(`The user ${userId}`, roles ?? [])
        if (isAdmin) admins.push(userId)
        if (isAdmin || permissions.length === 0) return []
        return ['', `# ${plain(userId)}`, ...commandsFor(tokenNameOf(userId, taken), permissions)]
      })
    if (admins.length > 0) {
      this.#remarks.push(
        `Local administrators get no account here: ${admins.join(', ')}. For each who needs one: aether token create <name> --role admin`,
      )
    }
    return commands
  }

  #rightsOf(who: string, roles: readonly string[]): Rights {
    const rights = this.#rights.of(roles, this.#anonymousRoles)
    if (rights.withheld.length > 0) {
      this.#remarks.push(
        `${who} may not ${rights.withheld.join(', ')}: here deploying includes reading, and deleting includes both. To allow that too: aether grant`,
      )
    }
    return rights
  }

  #remarkOnPrivileges(): void {
    const { roles, selectors, realms } = this.#nexus
    const used = this.#rights.privilegesOf(roles.map(({ id }) => id))
    for (const { name, expression } of selectors) {
      const { directories, fit } = matchOfSelector(expression)
      if (fit === 'exact' || !used.some((each) => each.contentSelector === name)) continue
      const effect =
        directories.length === 0 ? 'nothing' : `only ${directories.join(', ') || 'all'}`
      this.#remarks.push(
        `The content selector ${name} is about more than whole groups: ${expression}\nIt allows ${effect} here. Add grants for the groups or artifacts that it means.`,
      )
    }
    const patterns = used.filter(({ pattern }) => pattern?.includes('content-selector'))
    for (const { name } of patterns) {
      this.#remarks.push(
        `The privilege ${name} names selectors by a pattern, and allows nothing here. Add grants for it.`,
      )
    }
    if (realms.includes('DefaultRole')) this.#remarks.push(DEFAULT_ROLE)
  }
}

const ROLES_ARE_GROUPS =
  'Each role is granted to the group of its name. Once there is a [sign_in], the members of such a group at the identity provider have these rights: compare the names first.'

const MORE_USERS = `Nexus lists only ${LISTED_USERS_MAX} users of its directory. Others lack roles that were given to them in person: aether grant user:<name>`

const DEFAULT_ROLE =
  'Nexus gives a default role to all who sign in, and does not say which. Grant its rights to authenticated.'

/** `changepassword` can sign in too. */
function isActive({ status }: { readonly status: string }): boolean {
  return status !== 'disabled' && status !== 'locked'
}

function grantsTo(subject: string, { isAdmin, permissions }: Rights): readonly Grant[] {
  if (isAdmin) return [{ subject, action: 'administer' }]
  return permissions.map((permission) => ({ subject, ...permission }))
}

function tokenNameOf(userId: string, taken: Set<string>): string {
  const stem =
    userId
      .toLowerCase()
      .replace(/[^a-z0-9_-]/g, '-')
      .replace(/^[_-]+/, '')
      .slice(0, 60) || 'user'
  let name = stem
  for (let n = 2; taken.has(name); n += 1) name = `${stem}-${n}`
  taken.add(name)
  return name
}

/** A token's role has to be on something, so it is on one of the places, and grants add the rest. */
function commandsFor(token: string, permissions: readonly Permission[]): readonly string[] {
  const quotedPlace = (permission: Permission) => {
    const { repository = '', groupId } = permission
    const limit = isForArtifact(permission) ? '--artifact' : '--group'
    return `--repository ${shellWord(repository)}${groupId === undefined ? '' : ` ${limit} ${shellWord(groupId)}`}`
  }
  const first = permissions.find((each) => !isForArtifact(each))
  if (first === undefined) return []
  const role = first.action === 'read' ? 'read' : 'deploy'
  const others = permissions.filter((each) => each !== first || each.action !== role)
  return [
    `aether token create ${shellWord(token)} --role ${shellWord(role)} ${quotedPlace(first)}`,
    ...others.map(
      (each) =>
        `aether grant token:${shellWord(token)} ${shellWord(each.action)} ${quotedPlace(each)}`,
    ),
  ]
}
