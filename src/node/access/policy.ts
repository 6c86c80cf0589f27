/** Role-based access control (RBAC): computes permissions from roles and grants. */

import { isRepositoryGrant } from '../../api-types/any-grant.ts'
import type { AnyGrant, ExplainedPermission, ExplainedView } from '../../api-types/grants.ts'
import { permissionsOfRole, ROLE_ACTIONS } from '../../api-types/token-limit.ts'
import type { Role, ScopedRole } from '../../api-types/tokens.ts'
import { intersect, type Permission } from '../../slice/index.ts'

/** Configured access level for requests without a token. `all` excludes administration. */
export type AnonymousAccess = 'all' | 'read' | 'none'

const UNLIMITED: ScopedRole = { role: 'admin' }

type Person = { readonly name: string; readonly groups: readonly string[] }

/** Computes the permissions of each kind of principal from roles and grants. Immutable and pure. */
export class AccessPolicy {
  readonly #bySubject: ReadonlyMap<string, readonly AnyGrant[]>
  readonly #isReadableByAll: boolean

  /** Indexes the grants by subject. `isReadableByAll` is the setting `anonymous_read`. */
  constructor(grants: readonly AnyGrant[] = [], isReadableByAll = false) {
    this.#bySubject = Map.groupBy(grants, ({ subject }) => subject)
    this.#isReadableByAll = isReadableByAll
  }

  ofAnonymous(access: AnonymousAccess): ExplainedPermission[] {
    const granted = this.#grantedTo('anonymous')
    if (access === 'all') return [{ action: 'delete', source: 'loopback' }, ...granted]
    if (access === 'read') return [{ action: 'read', source: 'anonymous_read' }, ...granted]
    return granted
  }

  /** Returns the permissions of a cluster token (`token:ci`) or a trust rule (`trust:shop`). */
  ofRole(subject: string, scoped: ScopedRole): ExplainedPermission[] {
    const source = `the role ${scoped.role} of ${subject}`
    const own = permissionsOfRole(scoped).map((permission) => ({ ...permission, source }))
    return [...own, ...this.#grantedTo(subject), ...this.#publicPermissions(scoped.role)]
  }

  /** Returns the permissions of a user. A personal `token` can only restrict them. */
  ofUser(user: Person, token = UNLIMITED): ExplainedPermission[] {
    return this.ofMembers(subjectsOf(user), token)
  }

  /** Returns the combined permissions of the user and group `subjects`, restricted by `token`. */
  ofMembers(subjects: readonly string[], token = UNLIMITED): ExplainedPermission[] {
    const granted = subjects.flatMap((subject) => this.#grantedTo(subject))
    return [...restrict(granted, permissionsOfRole(token)), ...this.#publicPermissions(token.role)]
  }

  /** Returns the permissions of a blueprint's instances. Public permissions do not apply. */
  ofBlueprint(name: string): ExplainedPermission[] {
    return this.#grantedTo(`blueprint:${name}`)
  }

  /** Returns the blueprints that grants allow any of `subjects` to view. */
  viewsOf(subjects: readonly string[]): ExplainedView[] {
    return subjects
      .flatMap((subject) => this.#bySubject.get(subject) ?? [])
      .flatMap(({ subject, blueprint }) =>
        blueprint === undefined ? [] : { blueprint, source: `the grant to ${subject}` },
      )
  }

  /** Returns the distinct names in `viewsOf`, or undefined if there are none. */
  viewedBy(subjects: readonly string[]): string[] | undefined {
    const names = new Set(this.viewsOf(subjects).map(({ blueprint }) => blueprint))
    return names.size === 0 ? undefined : [...names]
  }

  #grantedTo(subject: string): ExplainedPermission[] {
    const source = `the grant to ${subject}`
    const grants = this.#bySubject.get(subject) ?? []
    return grants.filter(isRepositoryGrant).map(({ action, repository, groupId }) => ({
      action,
      repository,
      groupId,
      source,
    }))
  }

  /**
   * Returns the permissions that every user, token and CI job has, capped by the token's role. For
   * example, a `read` token cannot deploy even where anonymous users can.
   */
  #publicPermissions(role: Role): ExplainedPermission[] {
    const anonymous = this.ofAnonymous(this.#isReadableByAll ? 'read' : 'none')
    const open = [...anonymous, ...this.#grantedTo('authenticated')]
    return restrict(open, [{ action: ROLE_ACTIONS[role] }])
  }
}

/** Returns the grant subjects that name a user or their groups. */
export function subjectsOf({ name, groups }: Person): string[] {
  return [`user:${name}`, ...groups.map((group) => `group:${group}`)]
}

function restrict(
  permissions: readonly ExplainedPermission[],
  limits: readonly Permission[],
): ExplainedPermission[] {
  return permissions.flatMap((permission) =>
    limits.flatMap((limit) => {
      const overlap = intersect(permission, limit)
      return overlap === undefined ? [] : [{ ...overlap, source: permission.source }]
    }),
  )
}
