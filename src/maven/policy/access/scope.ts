/** What one request for search results or details may see. */
import { ok, type Result } from '../../../base/result.ts'
import type { Principal, Target } from '../../../slice/index.ts'
import type { Refusal } from '../../model/refusal.ts'
import { groupIdOfArtifact } from '../../model/selector.ts'
import { type Member, membersOf, type Repositories } from '../../repositories/repository.ts'
import type { ArtifactKey } from '../../store/partition-key.ts'
import { groupIdOfDirectory } from './group-id.ts'
import { findBrowsable } from './readable.ts'

/** The repository of the platform's own services, which no build resolves. */
export const UNINDEXED = 'infra'

export type Ids = { readonly groupId: string; readonly artifactId: string }

/** The artifact's directory. */
export function artifactDirectoryOf({ groupId, artifactId }: Ids): string {
  return `${groupId.replaceAll('.', '/')}/${artifactId}`
}

export function idsOf(artifactDirectory: string): Ids {
  return {
    groupId: groupIdOfArtifact(artifactDirectory),
    artifactId: artifactDirectory.slice(artifactDirectory.lastIndexOf('/') + 1),
  }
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

  /** All repositories in the scope, whatever is visible in them. */
  get members(): readonly Member[] {
    return this.#members
  }

  /** Whether the artifact is visible in that repository. */
  sees({ repository, artifactDirectory }: ArtifactKey): boolean {
    return this.#may(repository, () => idsOf(artifactDirectory))
  }

  /** The same for the files outside Maven's layout that lie in `artifactDirectory`. */
  seesLooseFiles({ repository, artifactDirectory }: ArtifactKey): boolean {
    return this.#may(repository, () => ({ groupId: groupIdOfDirectory(artifactDirectory) }))
  }

  /** Those in which the artifact is visible, whether or not they have it. */
  membersFor(artifactDirectory: string): readonly Member[] {
    return this.#members.filter(({ name }) => this.sees({ repository: name, artifactDirectory }))
  }

  /** The same by name, with the directory. */
  placesOf(artifactDirectory: string): {
    readonly repositories: readonly string[]
    readonly artifactDirectory: string
  } {
    return {
      repositories: this.membersFor(artifactDirectory).map(({ name }) => name),
      artifactDirectory,
    }
  }

  #may(repository: string, target: () => Target): boolean {
    if (!this.#names.has(repository)) return false
    return this.#readsAll || this.principal.may('read', { repository, ...target() })
  }
}
