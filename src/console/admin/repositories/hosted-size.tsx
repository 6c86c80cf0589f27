import type { browse } from '../../../api-types/catalog.ts'
import type { Repository } from '../../../api-types/repositories.ts'
import { callRepository } from '../../api/client.ts'
import { useLoad } from '../../api/use-load.ts'
import { UsageBar } from '../components/usage-bar.tsx'

/** The most that one page of a listing has. */
const TOP_DIRECTORIES_MAX = 1_000

/** The repository of services, which the search index leaves out. */
const UNINDEXED = 'infra'

/** The size of a hosted repository. The node counts it for a quota; else the search index knows. */
export function HostedSize({ repository }: { readonly repository: Repository }) {
  const { name, usedBytes, quota } = repository
  const load = async (signal: AbortSignal) => {
    if (usedBytes !== undefined) return usedBytes
    if (name === UNINDEXED) return undefined
    const input = { repository: name, limit: TOP_DIRECTORIES_MAX }
    const { entries, next, isIndexing } = await callRepository<typeof browse>(
      'browse',
      input,
      signal,
    )
    const isComplete = next === undefined && !isIndexing
    return isComplete ? entries.reduce((sum, { bytes }) => sum + bytes, 0) : undefined
  }
  const { value } = useLoad(load, [name, usedBytes], { keepsPrevious: true })
  if (value === undefined) return <span class="faint">–</span>
  return <UsageBar usedBytes={value} bytesMax={quota} />
}
