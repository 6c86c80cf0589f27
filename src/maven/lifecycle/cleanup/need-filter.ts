/** Selects the needs that can keep a hosted version. A large BOM manages thousands that cannot. */
import { ok, type Result } from '../../../base/result.ts'
import { buildsNamedBy, isResolved, type Need } from '../../dependencies/needs.ts'
import { artifactDirectoryOf } from '../../model/artifact-ids.ts'
import type { Refusal } from '../../model/refusal.ts'
import type { Repositories } from '../../repositories/repository.ts'
import type { Tree } from '../../store/tree.ts'

/** The first two directories of the paths with hosted files, such as `com/acme`. */
export type Prefixes = ReadonlySet<string>

/** Reads the prefixes. They include those of all versions stored before this call. */
export async function readPrefixes(parts: {
  readonly tree: Tree
  readonly repositories: Repositories
}): Promise<Result<Prefixes, Refusal>> {
  const prefixes = new Set<string>()
  for (const { name } of parts.repositories.hosted()) {
    const roots = await parts.tree.directories(name, '')
    if (!roots.ok) return roots
    for (const root of roots.value) {
      const below = await parts.tree.directories(name, root)
      if (!below.ok) return below
      for (const each of below.value) prefixes.add(`${root}/${each}`)
    }
  }
  return ok(prefixes)
}

/**
 * Selects the needs whose cached upstream POMs a cleanup reads, those that name builds, and those
 * that point into a hosted prefix. `omitted` has the prefixes of the other needs.
 */
export function selectNeeds(all: readonly Need[], hosted: Prefixes) {
  const omitted = new Set<string>()
  const needs = all.filter((need) => {
    if (isResolved(need) || buildsNamedBy(need).length > 0) return true
    const prefix = prefixOf(artifactDirectoryOf(need))
    if (!hosted.has(prefix)) omitted.add(prefix)
    return hosted.has(prefix)
  })
  return { needs, omitted: [...omitted] }
}

export function prefixOf(artifactDirectory: string): string {
  return artifactDirectory.split('/', 2).join('/')
}
