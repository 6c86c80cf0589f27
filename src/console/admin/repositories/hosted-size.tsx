import type { browse } from '../../../api-types/catalog.ts'
import type { Repository } from '../../../api-types/repositories.ts'
import { INFRA_REPOSITORY } from '../../../base/names.ts'
import { callRepository } from '../../api/client.ts'
import { useLoad } from '../../api/use-load.ts'
import { UsageBar } from '../components/usage-bar.tsx'
import { SPARINGLY } from '../refresh.ts'

/** The maximum page size of the `browse` method. */
const TOP_DIRECTORIES_MAX = 1_000

/**
 * Shows the size of a hosted repository. The node tracks the size of a repository that has a quota.
 * For other repositories, the size is summed from the search index.
 */
export function HostedSize({ repository }: { readonly repository: Repository }) {
  const { name, usedBytes, quota } = repository
  const load = async (signal: AbortSignal) => {
    if (usedBytes !== undefined) return usedBytes
    if (name === INFRA_REPOSITORY) return undefined
    const input = { repository: name, limit: TOP_DIRECTORIES_MAX }
    const { entries, next, isIndexing } = await callRepository<typeof browse>(
      'browse',
      input,
      signal,
    )
    const isComplete = next === undefined && !isIndexing
    return isComplete ? entries.reduce((sum, { bytes }) => sum + bytes, 0) : undefined
  }
  const { value, problem } = useLoad(load, [name, usedBytes], { ...SPARINGLY, keepsPrevious: true })
  if (value === undefined || problem) return <span class="faint">–</span>
  return <UsageBar usedBytes={value} bytesMax={quota} />
}
