import { nearest } from '../../../base/nearest.ts'
import { idsOf } from '../../model/artifact-ids.ts'
import { matchesArtifact, matchesVersion } from '../../model/artifact-pattern.ts'
import { formatGa } from '../../model/coordinates.ts'
import { matchesWildcard } from '../../model/wildcard.ts'
import { hasFileRules, hasKeepRule } from '../../repositories/cleanup-rules.ts'
import type { CleanupRules, HostedRepository } from '../../repositories/repository.ts'
import { RAW_FILE_RULES } from '../../repositories/warnings.ts'
import type { ArtifactStore } from '../../store/store.ts'
import type { Tree } from '../../store/tree.ts'
import { firstOf, streamVersions, walkDirectories } from '../../store/walk.ts'
import { streamWholeVersions, type VersionSources } from '../../store/whole-versions.ts'

/**
 * Decides which artifacts, versions and files a repository's rules apply to, and tracks the
 * patterns that match nothing.
 */
export class RuleLimits {
  readonly #include: readonly string[]
  readonly #exclude: readonly string[]
  /** Patterns without a match so far, each with the most similar name seen. */
  readonly #unmatched: Map<string, string | undefined>
  readonly #exempt: readonly string[]
  readonly #unusedExemptions: Set<string>

  constructor({ cleanupInclude = [], cleanupExclude = [], keepMatching = [] }: CleanupRules) {
    this.#exempt = keepMatching
    this.#unusedExemptions = new Set(keepMatching)
    this.#include = cleanupInclude
    this.#exclude = cleanupExclude
    const patterns = [...cleanupInclude, ...cleanupExclude]
    this.#unmatched = new Map(patterns.map((pattern) => [pattern, undefined]))
  }

  /** Returns why the rules do not apply to a version. An exemption may also match one of `paths`. */
  reasonToSkip(artifactDirectory: string, version: string, paths: readonly string[]) {
    const matches = (pattern: string) =>
      matchesVersion(pattern, artifactDirectory, version) ||
      paths.some((path) => matchesWildcard(pattern, path))
    return this.#reasonByPatterns([artifactDirectory], matches)
  }

  /** Does the same for a raw file, which belongs to each group and artifact that it lies below. */
  reasonToSkipFile(path: string): string | undefined {
    this.noteFile(path)
    return this.#reasonByPatterns(prefixesOf(path), (pattern) => matchesWildcard(pattern, path))
  }

  noteFile(path: string): void {
    if (!this.areAllMatched) for (const prefix of prefixesOf(path)) this.note(prefix)
  }

  #reasonByPatterns(directories: readonly string[], isExempt: (pattern: string) => boolean) {
    const exemptions = this.#exempt.filter(isExempt)
    for (const pattern of exemptions) this.#unusedExemptions.delete(pattern)
    const matches = (pattern: string) => directories.some((each) => matchesArtifact(pattern, each))
    if (this.#exclude.some(matches)) return 'in cleanup-exclude'
    if (this.#include.length > 0 && !this.#include.some(matches)) return 'not in cleanup-include'
    return exemptions.length > 0 ? `matches ${exemptions[0]}` : undefined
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

  /** Meaningful only after all versions and files have been examined. */
  get exemptionWarnings(): readonly string[] {
    return Array.from(
      this.#unusedExemptions,
      (each) => `keep-matching ${each} matches nothing yet.`,
    )
  }
}

function prefixesOf(path: string): readonly string[] {
  return path.split('/').map((_, at, names) => names.slice(0, at + 1).join('/'))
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
    else if (hasFileRules(repository)) limits.noteFile(`${artifactDirectory.value}/`)
    if (limits.areAllMatched) break
  }
  return limits.warnings
}

const UNCHECKED = 'Could not check whether cleanup-include and cleanup-exclude match any artifact.'

/** Warns if the rules are for versions, but the repository has only raw files. */
export async function warnOfRawFiles(
  { store, tree }: VersionSources,
  repository: HostedRepository,
): Promise<readonly string[]> {
  if (!hasKeepRule(repository) || hasFileRules(repository)) return []
  let hasFiles = false
  for await (const directory of walkDirectories(tree, repository.name, '')) {
    if (!directory.ok) return []
    const first = await firstOf(streamVersions(store, repository.name, directory.value))
    if (!first.ok || first.value?.version !== undefined) return []
    hasFiles ||= first.value !== undefined
  }
  return hasFiles ? [`This repository has only raw files. ${RAW_FILE_RULES}.`] : []
}
