/** Checks whether the groupId or artifact of a grant matches anything that is stored. */
import { browse } from '../../../../api-types/catalog.ts'
import type { Grant } from '../../../../api-types/grants.ts'
import { nearest } from '../../../../base/nearest.ts'
import { type InlineService, readMethod } from '../../admin/read-method.ts'

/** Maximum page size of `browse`. A directory with more entries produces no warning. */
const ENTRIES_MAX = 1_000

/**
 * Returns a warning if the grant matches nothing. Returns undefined if it matches, or if that
 * cannot be determined now.
 */
export async function unmatchedTargetWarning(
  service: InlineService,
  { repository, groupId: target }: Grant,
): Promise<string | undefined> {
  if (target === undefined) return undefined
  const [groupId = '', artifactId] = target.split(':')
  const names = [...groupId.split('.'), ...(artifactId === undefined ? [] : [artifactId])]
  const scope = repository ? ` in ${repository}` : ''
  const unmatched = `${target} does not match any stored artifacts${scope} yet`
  for (const [depth, name] of names.entries()) {
    const path = names.slice(0, depth).join('/')
    const page = await readMethod(service, browse, { path, repository, limit: ENTRIES_MAX })
    if (page === undefined || page.isIndexing || page.next !== undefined) return undefined
    const entries = page.entries.filter(({ kind }) => kind === 'directory' || kind === 'artifact')
    const found = entries.find((entry) => entry.name === name)
    if (found === undefined) {
      const nearestName = nearest(
        name,
        entries.map((entry) => entry.name),
      )
      if (nearestName === undefined) return unmatched
      const corrected = formatTarget(names.with(depth, nearestName), artifactId)
      return `${unmatched}; did you mean ${corrected}?`
    }
    const isLast = depth === names.length - 1
    if (isLast && artifactId === undefined && found.kind === 'artifact') {
      return `${unmatched}; did you mean the artifact ${found.artifact}?`
    }
  }
  return undefined
}

/** Joins path segments into a groupId, or into `groupId:artifactId` if there is an artifactId. */
function formatTarget(names: readonly string[], artifactId: string | undefined): string {
  if (artifactId === undefined) return names.join('.')
  return `${names.slice(0, -1).join('.')}:${names.at(-1)}`
}
