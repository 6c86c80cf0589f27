/** Selects the needs that can keep a hosted version. A large BOM manages thousands that cannot. */
import { sha256Hex } from '../../../base/hash.ts'
import { ok, type Result } from '../../../base/result.ts'
import type { Need } from '../../dependencies/needs.ts'
import { artifactDirectoryOf } from '../../model/artifact-ids.ts'
import type { Refusal } from '../../model/refusal.ts'
import type { Repositories } from '../../repositories/repository.ts'
import type { Tree } from '../../store/tree.ts'

/** A predicate on needs. Filters with the same digest accept the same needs. */
export type NeedFilter = { readonly digest: string; readonly accepts: (need: Need) => boolean }

/**
 * Reports whether a cleanup also reads the cached upstream POM of this need, which may in turn need
 * hosted versions.
 */
export function isFollowed({ role }: Need): boolean {
  return role !== 'managed dependency' && role !== 'plugin'
}

/**
 * Builds a filter that accepts the followed needs (see `isFollowed`), and the needs that point into
 * an organisation with hosted files. An organisation is the first two directories of a path, such
 * as `com/acme`. The filter is valid for all versions stored before this call.
 */
export async function readNeedFilter(parts: {
  readonly tree: Tree
  readonly repositories: Repositories
}): Promise<Result<NeedFilter, Refusal>> {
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
  return ok({
    digest: sha256Hex(JSON.stringify([...organisations].sort())),
    accepts: (need) => isFollowed(need) || organisations.has(organisationOf(need)),
  })
}

function organisationOf(need: Need): string {
  return artifactDirectoryOf(need).split('/', 2).join('/')
}
