/** Principals, which identify the sender of a request, and the rule that authorizes them. */

/** The actions in ascending order. Each action implies the ones before it. */
export const ACTIONS = ['read', 'deploy', 'delete', 'administer'] as const

export type Action = (typeof ACTIONS)[number]

/** A subset of the stored artifacts. An absent field means all repositories, or all groups. */
export type Target = {
  /** A hosted or proxy repository. Access to a group repository is checked per member. */
  readonly repository?: string | undefined
  /** A groupId, including its subgroups. */
  readonly groupId?: string | undefined
  /** Limits the target to one artifact of the group. */
  readonly artifactId?: string | undefined
}

/** An allowed action on a target. Permissions are additive: there are no deny rules. */
export type Permission = Pick<Target, 'repository'> & {
  readonly action: Action
  /**
   * A groupId with its subgroups, or one artifact as `groupId:artifactId`. Grants are stored in
   * this form.
   */
  readonly groupId?: string | undefined
}

export function isForArtifact({ groupId }: Pick<Permission, 'groupId'>): boolean {
  return groupId?.includes(':') === true
}

/** Returns the target that a permission covers. */
export function targetOf({
  repository,
  groupId: groupOrArtifact,
}: Omit<Permission, 'action'>): Target {
  const [groupId, artifactId] = groupOrArtifact?.split(':') ?? []
  return { repository, groupId, artifactId }
}

/** The authenticated sender of a request. Handlers authorize it with `may`. */
export type Principal = {
  /**
   * A token name, or a name such as `user:<name>`, `trust:<rule>`, `instance of <blueprint>` or
   * `anonymous`. Never the token itself.
   */
  readonly name: string
  readonly isAnonymous: boolean
  /**
   * Reports whether the action is allowed on all of `target`. The default target is everything, so
   * code that is unaware of targets denies a principal with limited permissions.
   */
  may(action: Action, target?: Target): boolean
  /** The permissions that `may` checks. */
  readonly permissions?: readonly Permission[] | undefined
  /** The user and the token name, if the token was issued directly by a sign-in. */
  readonly login?: { readonly user: string; readonly token: string } | undefined
  /** The expiring token with which the request was sent, without its secret. */
  readonly token?: { readonly name: string; readonly expiresMs: number } | undefined
  /**
   * Explains why a personal token is missing a permission that its user has. Returns undefined in
   * all other cases. It is not sent to other processes.
   */
  readonly explainLimit?: ((needed: Permission) => string | undefined) | undefined
  /** When an earlier user with this name was removed. Older records refer to that user. */
  readonly nameReusedMs?: number | undefined
  /** The only blueprint that this principal may update. Administrators may apply any blueprint. */
  readonly releases?: string | undefined
  /** The blueprints whose status and logs this principal was granted. Absent if there are none. */
  readonly views?: readonly string[] | undefined
  /** The air-gapped site for which this principal's downloads are recorded, if any. */
  readonly records?: string | undefined
  /** The blueprint or service that this principal is an instance of, if any. */
  readonly instanceOf?: string | undefined
}

/** Creates a principal from its serializable data by adding `may`. */
export function createPrincipal(data: Omit<Principal, 'may'>): Principal {
  const index = new PermissionIndex(data.permissions ?? [])
  return { ...data, may: (action, target) => index.find(action, target) !== undefined }
}

/**
 * Reports whether the action is allowed on any part of `target`. Linear in the number of
 * permissions.
 */
export function maySomewhere(principal: Principal, action: Action, target: Target = {}): boolean {
  const { repository, groupId, artifactId } = target
  const groupOrArtifact = artifactId === undefined ? groupId : `${groupId}:${artifactId}`
  const requested = { action, repository, groupId: groupOrArtifact }
  const overlaps = (permission: Permission) => intersect(permission, requested)?.action === action
  return principal.may(action, target) || principal.permissions?.some(overlaps) === true
}

/**
 * Reports whether the principal may see metrics and the cluster's state. Anonymous downloads do not
 * allow that. Only a server that is wholly open, so that anyone may delete, needs no token for it.
 */
export function mayMonitor(principal: Pick<Principal, 'isAnonymous' | 'may'>): boolean {
  return principal.may(principal.isAnonymous ? 'delete' : 'read')
}

/** Returns the intersection of two permissions, or undefined if they do not overlap. */
export function intersect(a: Permission, b: Permission): Permission | undefined {
  const repository = a.repository ?? b.repository
  if (b.repository !== undefined && b.repository !== repository) return undefined
  const [outer, inner] = isWithin(b.groupId, a.groupId) ? [a, b] : [b, a]
  if (!isWithin(inner.groupId, outer.groupId)) return undefined
  const action = implies(a.action, b.action) ? b.action : a.action
  return { action, repository, groupId: inner.groupId }
}

/** Formats a permission, such as `deploy com.acme in releases` or `read everything`. */
export function describePermission({ action, repository, groupId }: Permission): string {
  if (action === 'administer') return action
  const where = repository === undefined ? '' : ` in ${repository}`
  return `${action} ${groupId ?? 'everything'}${where}`
}

type ByRepository<P> = Map<string | undefined, Map<string | undefined, P>>

/** Finds a permission that allows an action, in time independent of the number of permissions. */
export class PermissionIndex<P extends Permission> {
  /** The strongest permission by repository and groupId. An undefined key means all. */
  readonly #groupPermissions: ByRepository<P> = new Map()
  readonly #artifactPermissions: ByRepository<P> = new Map()

  constructor(permissions: readonly P[]) {
    for (const permission of permissions) {
      const { action, repository, groupId } = permission
      const strongest = isForArtifact(permission)
        ? this.#artifactPermissions
        : this.#groupPermissions
      const byGroup = strongest.get(repository) ?? new Map<string | undefined, P>()
      strongest.set(repository, byGroup)
      const existing = byGroup.get(groupId)
      if (existing === undefined || !implies(existing.action, action))
        byGroup.set(groupId, permission)
    }
  }

  /** Returns a permission that allows the action on all of `target`, or undefined. */
  find(action: Action, target?: Target): P | undefined {
    const everywhere = this.#findIn(undefined, action, target)
    if (everywhere !== undefined || target?.repository === undefined) return everywhere
    return this.#findIn(target.repository, action, target)
  }

  #findIn(repository: string | undefined, action: Action, target?: Target): P | undefined {
    const groupId = target?.groupId
    if (target?.artifactId !== undefined) {
      const artifactPermission = this.#artifactPermissions
        .get(repository)
        ?.get(`${groupId}:${target.artifactId}`)
      if (artifactPermission !== undefined && implies(artifactPermission.action, action))
        return artifactPermission
    }
    const byGroup = this.#groupPermissions.get(repository)
    if (byGroup === undefined) return undefined
    for (let group = groupId; ; group = parentGroup(group)) {
      const permission = byGroup.get(group)
      if (permission !== undefined && implies(permission.action, action)) return permission
      if (group === undefined) return undefined
    }
  }
}

function implies(granted: Action, requested: Action): boolean {
  const level = ACTIONS.indexOf(requested)
  return level >= 0 && ACTIONS.indexOf(granted) >= level
}

/**
 * Reports whether a group or artifact is within the group `outer`. Whole segments are compared, so
 * `com.acmeevil` is not within `com.acme`.
 */
function isWithin(groupId: string | undefined, outer: string | undefined): boolean {
  if (outer === undefined || groupId === outer) return true
  if (groupId === undefined || outer.includes(':')) return false
  return groupId.startsWith(`${outer}.`) || groupId.startsWith(`${outer}:`)
}

function parentGroup(groupId: string): string | undefined {
  const dot = groupId.lastIndexOf('.')
  return dot < 0 ? undefined : groupId.slice(0, dot)
}
