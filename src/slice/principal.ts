/** Who sends a request, and the one rule that decides what they may do. */

/** Each action includes those before it. */
export const ACTIONS = ['read', 'deploy', 'delete', 'administer'] as const

export type Action = (typeof ACTIONS)[number]

/** A part of the stored artifacts. An absent field means all repositories, or all groups. */
export type Target = {
  /** A hosted or a proxy repository. A group repository is decided for each of its members. */
  readonly repository?: string | undefined
  /** With all groups below it. */
  readonly groupId?: string | undefined
  /** Only this artifact of the group. */
  readonly artifactId?: string | undefined
}

/** Permissions only add: there is no way to deny something. */
export type Permission = Pick<Target, 'repository'> & {
  readonly action: Action
  /**
   * A group with all below it, or one artifact as `groupId:artifactId`. Nodes and services of 0.3.0
   * would ignore a further field and allow the whole group, but no path has a group with a colon.
   */
  readonly groupId?: string | undefined
}

export function isForArtifact({ groupId }: Pick<Permission, 'groupId'>): boolean {
  return groupId?.includes(':') === true
}

/** All that a permission is about. */
export function targetOf({ repository, groupId: named }: Omit<Permission, 'action'>): Target {
  const [groupId, artifactId] = named?.split(':') ?? []
  return { repository, groupId, artifactId }
}

/** The authenticated sender of a request. The handler decides with `may`. */
export type Principal = {
  /** A token's name, `user:<name>`, `trust:<rule>` or `anonymous`. Never the token. */
  readonly name: string
  readonly isAnonymous: boolean
  /**
   * Whether the action is allowed on all of `target`, which is everything by default. Code that
   * knows nothing of targets therefore refuses a principal whose rights are limited.
   */
  may(action: Action, target?: Target): boolean
  /** What `may` decides by. Absent on nodes of 0.2.0, where every right is on everything. */
  readonly permissions?: readonly Permission[] | undefined
  /** The person and the name of the token, if the token comes straight from a sign-in. */
  readonly login?: { readonly user: string; readonly token: string } | undefined
  /**
   * Of a personal token: says how the token is limited, if its user has this permission and the
   * token does not. It is not sent to other processes.
   */
  readonly explainLimit?: ((needed: Permission) => string | undefined) | undefined
  /** When an earlier user with this name was removed. Older records mean that user. */
  readonly nameReusedMs?: number | undefined
  /** The one blueprint that it may update; administrators may apply any. */
  readonly releases?: string | undefined
  /** The closed site for which the files that it asks for are noted, if any. */
  readonly records?: string | undefined
  /** The blueprint or service whose instance it is, if any. */
  readonly instanceOf?: string | undefined
}

/** Adds `may` to the plain data of a principal, which can be sent as JSON. */
export function createPrincipal(data: Omit<Principal, 'may'>): Principal {
  const index = new PermissionIndex(data.permissions ?? [])
  return { ...data, may: (action, target) => index.find(action, target) !== undefined }
}

/** Whether the action is allowed on any part of `target`. Takes time for each permission. */
export function maySomewhere(principal: Principal, action: Action, target: Target = {}): boolean {
  const { repository, groupId, artifactId } = target
  const named = artifactId === undefined ? groupId : `${groupId}:${artifactId}`
  const wanted = { action, repository, groupId: named }
  const isPart = (permission: Permission) => intersect(permission, wanted)?.action === action
  return principal.may(action, target) || principal.permissions?.some(isPart) === true
}

/** What both permissions allow; undefined when they have nothing in common. */
export function intersect(a: Permission, b: Permission): Permission | undefined {
  const repository = a.repository ?? b.repository
  if (b.repository !== undefined && b.repository !== repository) return undefined
  const [outer, inner] = isWithin(b.groupId, a.groupId) ? [a, b] : [b, a]
  if (!isWithin(inner.groupId, outer.groupId)) return undefined
  const action = includes(a.action, b.action) ? b.action : a.action
  return { action, repository, groupId: inner.groupId }
}

/** Such as `deploy com.acme in releases`, or `read everything`. */
export function describePermission({ action, repository, groupId }: Permission): string {
  if (action === 'administer') return action
  const where = repository === undefined ? '' : ` in ${repository}`
  return `${action} ${groupId ?? 'everything'}${where}`
}

type ByRepository<P> = Map<string | undefined, Map<string | undefined, P>>

/** Finds the permission that allows an action, in a time that is independent of their number. */
export class PermissionIndex<P extends Permission> {
  /** The strongest permission by repository and groupId. The key undefined means all. */
  readonly #ofGroups: ByRepository<P> = new Map()
  readonly #ofArtifacts: ByRepository<P> = new Map()

  constructor(permissions: readonly P[]) {
    for (const permission of permissions) {
      const { action, repository, groupId } = permission
      const strongest = isForArtifact(permission) ? this.#ofArtifacts : this.#ofGroups
      const byGroup = strongest.get(repository) ?? new Map<string | undefined, P>()
      strongest.set(repository, byGroup)
      const known = byGroup.get(groupId)
      if (known === undefined || !includes(known.action, action)) byGroup.set(groupId, permission)
    }
  }

  /** A permission that allows the action on all of `target`; undefined when there is none. */
  find(action: Action, target?: Target): P | undefined {
    const everywhere = this.#findIn(undefined, action, target)
    if (everywhere !== undefined || target?.repository === undefined) return everywhere
    return this.#findIn(target.repository, action, target)
  }

  #findIn(repository: string | undefined, action: Action, target?: Target): P | undefined {
    const groupId = target?.groupId
    if (target?.artifactId !== undefined) {
      const own = this.#ofArtifacts.get(repository)?.get(`${groupId}:${target.artifactId}`)
      if (own !== undefined && includes(own.action, action)) return own
    }
    const byGroup = this.#ofGroups.get(repository)
    if (byGroup === undefined) return undefined
    for (let group = groupId; ; group = parentGroup(group)) {
      const permission = byGroup.get(group)
      if (permission !== undefined && includes(permission.action, action)) return permission
      if (group === undefined) return undefined
    }
  }
}

function includes(held: Action, wanted: Action): boolean {
  const rank = ACTIONS.indexOf(wanted)
  return rank >= 0 && ACTIONS.indexOf(held) >= rank
}

/** By whole segments: `com.acmeevil` is not within `com.acme`. An artifact is within its group. */
function isWithin(groupId: string | undefined, outer: string | undefined): boolean {
  if (outer === undefined || groupId === outer) return true
  if (groupId === undefined || outer.includes(':')) return false
  return groupId.startsWith(`${outer}.`) || groupId.startsWith(`${outer}:`)
}

function parentGroup(groupId: string): string | undefined {
  const dot = groupId.lastIndexOf('.')
  return dot < 0 ? undefined : groupId.slice(0, dot)
}
