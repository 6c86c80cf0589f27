import { nearest } from '../../../base/nearest.ts'
import { idsOf } from '../../model/artifact-ids.ts'
import { matchesArtifact } from '../../model/artifact-pattern.ts'
import { formatGa } from '../../model/coordinates.ts'
import type { CleanupRules, HostedRepository } from '../../repositories/repository.ts'
import type { ArtifactStore } from '../../store/store.ts'
import type { Tree } from '../../store/tree.ts'
import { firstOf, walkDirectories } from '../../store/walk.ts'
import { streamWholeVersions } from '../../store/whole-versions.ts'

/**
 * Decides which artifacts a repository's rules apply to, and tracks the include and exclude
 * patterns that match no artifact.
 */
export class RuleLimits {
  readonly #include: readonly string[]
  readonly #exclude: readonly string[]
  /** Patterns without a match so far, each with the most similar name seen. */
  readonly #unmatched: Map<string, string | undefined>

  constructor({ cleanupInclude = [], cleanupExclude = [] }: CleanupRules) {
    this.#include = cleanupInclude
    this.#exclude = cleanupExclude
    const patterns = [...cleanupInclude, ...cleanupExclude]
    this.#unmatched = new Map(patterns.map((pattern) => [pattern, undefined]))
  }

  covers(artifactDirectory: string): boolean {
    const matches = (pattern: string) => matchesArtifact(pattern, artifactDirectory)
    if (this.#exclude.some(matches)) return false
    return this.#include.length === 0 || this.#include.some(matches)
  }

  /**
   * Matches an artifact against the unmatched patterns. Call it for each artifact in the
   * repository.
   */
  note(artifactDirectory: string): void {
    const { groupId, artifactId } = idsOf(artifactDirectory)
    for (const [pattern, suggestion] of this.#unmatched) {
      if (matchesArtifact(pattern, artifactDirectory)) {
        this.#unmatched.delete(pattern)
        continue
      }
      const name = pattern.includes(':') ? formatGa({ groupId, artifactId }) : groupId
      const names = suggestion ? [suggestion, name] : [name]
      this.#unmatched.set(pattern, nearest(pattern, names))
    }
  }

  get areAllMatched(): boolean {
    return this.#unmatched.size === 0
  }

  get warnings(): readonly string[] {
    return Array.from(this.#unmatched, ([pattern, suggestion]) => {
      const setting = this.#include.includes(pattern) ? 'cleanup-include' : 'cleanup-exclude'
      const hint = suggestion === undefined ? '' : ` Did you mean ${suggestion}?`
      return `${setting} ${pattern} matches no artifact of this repository.${hint}`
    })
  }
}

/**
 * Returns a warning for each pattern that matches no artifact. Reads nothing if there are no
 * patterns.
 */
export async function warnOfUnmatchedPatterns(
  store: ArtifactStore,
  tree: Tree,
  repository: HostedRepository,
): Promise<readonly string[]> {
  const limits = new RuleLimits(repository)
  if (limits.areAllMatched) return []
  for await (const artifactDirectory of walkDirectories(tree, repository.name, '')) {
    if (!artifactDirectory.ok) return [UNCHECKED]
    const key = { repository: repository.name, artifactDirectory: artifactDirectory.value }
    const first = await firstOf(streamWholeVersions({ store, tree }, key))
    if (!first.ok) return [UNCHECKED]
    if (first.value?.version !== undefined) limits.note(artifactDirectory.value)
    if (limits.areAllMatched) break
  }
  return limits.warnings
}

const UNCHECKED = 'Could not check whether cleanup-include and cleanup-exclude match any artifact.'
