/** Determines which repositories and artifacts a search or details request may see. */

import { INFRA_REPOSITORY } from '../../../base/names.ts'
import { ok, type Result } from '../../../base/result.ts'
import type { Principal, Target } from '../../../slice/index.ts'
import { idsOf } from '../../model/artifact-ids.ts'
import type { Refusal } from '../../model/refusal.ts'
import { type Member, membersOf, type Repositories } from '../../repositories/repository.ts'
import type { ArtifactKey } from '../../store/partition-key.ts'
import { groupIdOfDirectory } from './group-id.ts'
import { findBrowsable } from './readable.ts'

/**
 * Returns a scope with the members of the repository `name` that the principal may browse. Without
 * a name, the scope has the hosted repositories except `INFRA_REPOSITORY`, followed by the
 * proxies.
 */
export function scopeOf(
  repositories: Repositories,
  principal: Principal,
  name: string | undefined,
): Result<Scope, Refusal> {
  if (name === undefined) {
    const hosted = repositories
      .hosted()
      .filter((repository) => repository.name !== INFRA_REPOSITORY)
    return ok(new Scope(principal, [...hosted, ...repositories.proxies()]))
  }
  const found = findBrowsable(repositories, principal, name, '')
  return found.ok ? ok(new Scope(principal, membersOf(found.value))) : found
}

/** The repositories that a request covers, and what its principal may read in them. */
export class Scope {
  readonly principal: Principal
  readonly #members: readonly Member[]
  readonly #names: ReadonlySet<string>
  readonly #mayReadAll: boolean

  constructor(principal: Principal, members: readonly Member[]) {
    this.principal = principal
    this.#members = members
    this.#names = new Set(members.map(({ name }) => name))
    this.#mayReadAll = principal.may('read')
  }

  /** All repositories in the scope. The principal may be unable to read some of them. */
  get members(): readonly Member[] {
    return this.#members
  }

  /** Reports whether the artifact is visible in the given repository. */
  sees({ repository, artifactDirectory }: ArtifactKey): boolean {
    return this.#mayRead(repository, () => idsOf(artifactDirectory))
  }

  /** Reports whether the non-Maven files in `artifactDirectory` are visible in the repository. */
  seesLooseFiles({ repository, artifactDirectory }: ArtifactKey): boolean {
    return this.#mayRead(repository, () => ({ groupId: groupIdOfDirectory(artifactDirectory) }))
  }

  /** Returns the members in which the artifact would be visible, whether or not they have it. */
  membersFor(artifactDirectory: string): readonly Member[] {
    return this.#members.filter(({ name }) => this.sees({ repository: name, artifactDirectory }))
  }

  /** Returns the artifact directory with the names of the repositories in which it is visible. */
  placesOf(artifactDirectory: string): {
    readonly repositories: readonly string[]
    readonly artifactDirectory: string
  } {
    return {
      repositories: this.membersFor(artifactDirectory).map(({ name }) => name),
      artifactDirectory,
    }
  }

  #mayRead(repository: string, target: () => Target): boolean {
    if (!this.#names.has(repository)) return false
    return this.#mayReadAll || this.principal.may('read', { repository, ...target() })
  }
}
