/** What one request for search results or details may see. */
import { ok, type Result } from '../../base/result.ts'
import type { Principal, Target } from '../../slice/index.ts'
import { groupIdOfDirectory } from '../access/group-id.ts'
import { findBrowsable } from '../access/readable.ts'
import type { Refusal } from '../model/refusal.ts'
import { groupIdOfHome } from '../model/selector.ts'
import { type Member, membersOf, type Repositories } from '../repositories/repository.ts'
import { type ArtifactKey, UNINDEXED } from '../search/index-store.ts'

export type Ids = { readonly groupId: string; readonly artifactId: string }

/** The artifact's directory. */
export function homeOf({ groupId, artifactId }: Ids): string {
  return `${groupId.replaceAll('.', '/')}/${artifactId}`
}

export function idsOf(home: string): Ids {
  return { groupId: groupIdOfHome(home), artifactId: home.slice(home.lastIndexOf('/') + 1) }
}

/** The members of the repository `name`; without one all repositories, the hosted ones first. */
export function scopeOf(
  repositories: Repositories,
  principal: Principal,
  name: string | undefined,
): Result<Scope, Refusal> {
  if (name === undefined) {
    const hosted = repositories.hosted().filter((it) => it.name !== UNINDEXED)
    return ok(new Scope(principal, [...hosted, ...repositories.proxies()]))
  }
  const found = findBrowsable(repositories, principal, name, '')
  return found.ok ? ok(new Scope(principal, membersOf(found.value))) : found
}

export class Scope {
  readonly principal: Principal
  readonly #members: readonly Member[]
  readonly #names: ReadonlySet<string>
  readonly #readsAll: boolean

  constructor(principal: Principal, members: readonly Member[]) {
    this.principal = principal
    this.#members = members
    this.#names = new Set(members.map(({ name }) => name))
    this.#readsAll = principal.may('read')
  }

  /** Whether the artifact is visible in that repository. */
  sees({ repository, home }: ArtifactKey): boolean {
    return this.#may(repository, () => idsOf(home))
  }

  /** The same for the files outside Maven's layout that lie in the directory `home`. */
  seesLooseFiles({ repository, home }: ArtifactKey): boolean {
    return this.#may(repository, () => ({ groupId: groupIdOfDirectory(home) }))
  }

  /** Those in which the artifact is visible, whether or not they have it. */
  membersFor(home: string): readonly Member[] {
    return this.#members.filter(({ name }) => this.sees({ repository: name, home }))
  }

  /** The same by name, with the directory. */
  placesOf(home: string): { readonly repositories: readonly string[]; readonly home: string } {
    return { repositories: this.membersFor(home).map(({ name }) => name), home }
  }

  #may(repository: string, target: () => Target): boolean {
    if (!this.#names.has(repository)) return false
    return this.#readsAll || this.principal.may('read', { repository, ...target() })
  }
}
