/** Selects the needs that can keep a hosted version. A large BOM manages thousands that cannot. */
import { ok, type Result } from '../../../base/result.ts'
import { buildsNamedBy, isResolved, type Need } from '../../dependencies/needs.ts'
import { artifactDirectoryOf } from '../../model/artifact-ids.ts'
import type { Refusal } from '../../model/refusal.ts'
import type { Repositories } from '../../repositories/repository.ts'
import type { Tree } from '../../store/tree.ts'

/**
 * The organisations with hosted files. An organisation is the first two directories of a path, such
 * as `com/acme`.
 */
export type Organisations = ReadonlySet<string>

/** Reads the organisations. They include those of all versions stored before this call. */
export async function readOrganisations(parts: {
  readonly tree: Tree
  readonly repositories: Repositories
}): Promise<Result<Organisations, Refusal>> {
  const organisations = new Set<string>()
  for (const { name } of parts.repositories.hosted()) {
    const roots = await parts.tree.directories(name, '')
    if (!roots.ok) return roots
    for (const root of roots.value) {
      const below = await parts.tree.directories(name, root)
      if (!below.ok) return below
      for (const each of below.value) organisations.add(`${root}/${each}`)
    }
  }
  return ok(organisations)
}

/**
 * Selects the needs whose cached upstream POMs a cleanup reads, those that name builds, and those
 * that point into a hosted organisation. `omitted` has the organisations of the other needs.
 */
export function selectNeeds(all: readonly Need[], hosted: Organisations) {
  const omitted = new Set<string>()
  const needs = all.filter((need) => {
    if (isResolved(need) || buildsNamedBy(need).length > 0) return true
    const organisation = organisationOf(artifactDirectoryOf(need))
    if (!hosted.has(organisation)) omitted.add(organisation)
    return hosted.has(organisation)
  })
  return { needs, omitted: [...omitted] }
}

export function organisationOf(artifactDirectory: string): string {
  return artifactDirectory.split('/', 2).join('/')
}
