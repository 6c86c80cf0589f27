import type { Repository } from '../../../api-types/repositories.ts'
import { buildCacheSnippets } from '../../../base/build-settings/build-cache.ts'
import { useSession } from '../../api/session.ts'
import { Card } from '../../components/page.tsx'
import { SetupFiles } from '../../components/setup-files.tsx'
import { showNumber } from '../../format.ts'
import { href } from '../../location.ts'
import { Figures } from '../components/figures.tsx'
import { UsageBar } from '../components/usage-bar.tsx'

type CacheProps = { readonly cache: Repository }

/** Shows a build cache's statistics across all nodes, and the build settings for using it. */
export function BuildCacheCards({ cache }: CacheProps) {
  const url = useSession().publicUrl + href`/repository/${cache.name}`
  const figures = [
    { label: 'Hits', value: showFigure(cache.hits) },
    { label: 'Misses', value: showFigure(cache.misses) },
    { label: 'Discarded uploads', value: showFigure(cache.discarded) },
    { label: 'Entries', value: showFigure(cache.entries), note: <CacheSize cache={cache} /> },
  ]
  return (
    <>
      <Card title="Usage since creation">
        <Figures figures={figures} />
      </Card>
      <Card title="Connect a build">
        <SetupFiles label="Build cache configuration files" snippets={buildCacheSnippets(url)} />
      </Card>
    </>
  )
}

export function CacheSize({ cache: { usedBytes, size } }: CacheProps) {
  if (usedBytes === undefined) return <span class="faint">–</span>
  return <UsageBar usedBytes={usedBytes} bytesMax={size} isFullNormal />
}

/** Formats a count, or returns a dash if the node could not read it. */
export function showFigure(count: number | undefined): string {
  return count === undefined ? '–' : showNumber(count)
}
