/** Role-based access control (RBAC): roles and grants become permissions. */
import type { ExplainedPermission, Grant } from '../../api-types/grants.ts'
import { permissionsOfRole, ROLE_ACTIONS } from '../../api-types/token-limit.ts'
import type { Role, ScopedRole } from '../../api-types/tokens.ts'
import { intersect, type Permission } from '../../slice/index.ts'

/** What requests without a token may do by the node's settings. `all` is all but administering. */
export type AnonymousAccess = 'all' | 'read' | 'none'

const UNLIMITED: ScopedRole = { role: 'admin' }

type Person = { readonly name: string; readonly groups: readonly string[] }

/** Turns roles and grants into the permissions of each kind of principal. Immutable and pure. */
export class AccessPolicy {
  readonly #bySubject: ReadonlyMap<string, readonly Grant[]>
  readonly #isReadableByAll: boolean

  /** `isReadableByAll` is the setting `anonymous_read`. */
  constructor(grants: readonly Grant[] = [], isReadableByAll = false) {
    this.#bySubject = Map.groupBy(grants, ({ subject }) => subject)
    this.#isReadableByAll = isReadableByAll
  }

  ofAnonymous(access: AnonymousAccess): ExplainedPermission[] {
    const granted = this.#grantedTo('anonymous')
    if (access === 'all') return [{ action: 'delete', source: 'loopback' }, ...granted]
    if (access === 'read') return [{ action: 'read', source: 'anonymous_read' }, ...granted]
    return granted
  }

  /** Of a token of the cluster (`token:ci`) or the jobs of a trust rule (`trust:shop`). */
  ofRole(subject: string, scoped: ScopedRole): ExplainedPermission[] {
    const source = `the role ${scoped.role} of ${subject}`
    const own = permissionsOfRole(scoped).map((permission) => ({ ...permission, source }))
    return [...own, ...this.#grantedTo(subject), ...this.#ofEveryone(scoped.role)]
  }

  /** Of a person, or of one of their tokens, which can only take away from it. */
  ofUser({ name, groups }: Person, token = UNLIMITED): ExplainedPermission[] {
    const subjects = [`user:${name}`, ...groups.map((group) => `group:${group}`)]
    return this.ofMembers(subjects, token)
  }

  /** The permissions of a person who is all of these subjects. */
  ofMembers(subjects: readonly string[], token = UNLIMITED): ExplainedPermission[] {
    const granted = subjects.flatMap((subject) => this.#grantedTo(subject))
    return [...limit(granted, permissionsOfRole(token)), ...this.#ofEveryone(token.role)]
  }

  /** Of the instances of a blueprint. What is open to all is not open to them. */
  ofBlueprint(name: string): ExplainedPermission[] {
    return this.#grantedTo(`blueprint:${name}`)
  }

  #grantedTo(subject: string): ExplainedPermission[] {
    const source = `the grant to ${subject}`
    const grants = this.#bySubject.get(subject) ?? []
    return grants.map(({ action, repository, groupId }) => ({
      action,
      repository,
      groupId,
      source,
    }))
  }

  /** What is open to all holds for a token up to its role: a `read` token never deploys by it. */
  #ofEveryone(role: Role): ExplainedPermission[] {
    const anonymous = this.ofAnonymous(this.#isReadableByAll ? 'read' : 'none')
    const open = [...anonymous, ...this.#grantedTo('authenticated')]
    return limit(open, [{ action: ROLE_ACTIONS[role] }])
  }
}

function limit(
  permissions: readonly ExplainedPermission[],
  limits: readonly Permission[],
): ExplainedPermission[] {
  return permissions.flatMap((permission) =>
    limits.flatMap((each) => {
      const both = intersect(permission, each)
      return both === undefined ? [] : [{ ...both, source: permission.source }]
    }),
  )
}
