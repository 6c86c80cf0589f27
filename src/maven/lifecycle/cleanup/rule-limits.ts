import { nearest } from '../../../base/nearest.ts'
import { matchesArtifact } from '../../model/artifact-pattern.ts'
import { idsOf } from '../../policy/access/scope.ts'
import type { CleanupRules, HostedRepository } from '../../repositories/repository.ts'
import type { ArtifactStore } from '../../store/store.ts'
import type { Tree } from '../../store/tree.ts'
import { directoriesIn, firstOf } from '../../store/walk.ts'
import { wholeVersionsIn } from '../../store/whole-versions.ts'

/** The artifacts to which a repository's rules apply, and the patterns that name none. */
export class RuleLimits {
  readonly #include: readonly string[]
  readonly #exclude: readonly string[]
  /** Each with the nearest name so far. */
  readonly #unmatched: Map<string, string | undefined>

  constructor({ cleanupInclude = [], cleanupExclude = [] }: CleanupRules) {
    this.#include = cleanupInclude
    this.#exclude = cleanupExclude
    this.#unmatched = new Map([...cleanupInclude, ...cleanupExclude].map((it) => [it, undefined]))
  }

  covers(artifactDirectory: string): boolean {
    const matches = (pattern: string) => matchesArtifact(pattern, artifactDirectory)
    if (this.#exclude.some(matches)) return false
    return this.#include.length === 0 || this.#include.some(matches)
  }

  /** Call it for each artifact of the repository. */
  note(artifactDirectory: string): void {
    const { groupId, artifactId } = idsOf(artifactDirectory)
    for (const [pattern, near] of this.#unmatched) {
      const name = pattern.includes(':') ? `${groupId}:${artifactId}` : groupId
      if (matchesArtifact(pattern, artifactDirectory)) this.#unmatched.delete(pattern)
      else this.#unmatched.set(pattern, nearest(pattern, near ? [near, name] : [name]))
    }
  }

  get areAllMatched(): boolean {
    return this.#unmatched.size === 0
  }

  get warnings(): readonly string[] {
    return Array.from(this.#unmatched, ([pattern, near]) => {
      const setting = this.#include.includes(pattern) ? 'cleanup-include' : 'cleanup-exclude'
      const hint = near === undefined ? '' : ` Did you mean ${near}?`
      return `${setting} ${pattern} matches no artifact of this repository.${hint}`
    })
  }
}

/** Sentences on the patterns that match no artifact now. Reads nothing if there are none. */
export async function checkLimits(
  store: ArtifactStore,
  tree: Tree,
  repository: HostedRepository,
): Promise<readonly string[]> {
  const limits = new RuleLimits(repository)
  if (limits.areAllMatched) return []
  for await (const artifactDirectory of directoriesIn(tree, repository.name, '')) {
    const first = artifactDirectory.ok
      ? await firstOf(
          wholeVersionsIn(
            { store, tree },
            { repository: repository.name, artifactDirectory: artifactDirectory.value },
          ),
        )
      : artifactDirectory
    if (!artifactDirectory.ok || !first.ok) return [UNCHECKED]
    if (first.value?.version !== undefined) limits.note(artifactDirectory.value)
    if (limits.areAllMatched) break
  }
  return limits.warnings
}

const UNCHECKED = 'Could not check whether cleanup-include and cleanup-exclude match any artifact.'
