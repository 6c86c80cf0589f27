/** Badges and notices shared by the catalog pages. */
import type { SearchHit } from '../../api-types/catalog.ts'
import { Caveats } from '../components/caveats.tsx'
import { Badge } from '../components/feedback.tsx'

export function BlockedBadge({ blocked }: Pick<SearchHit, 'blocked'>) {
  if (blocked === undefined) return null
  return (
    <span title={blocked.reason}>
      <Badge tone="bad">blocked</Badge>
    </span>
  )
}

export function IndexingNotice({ isIndexing }: { readonly isIndexing: boolean }) {
  if (!isIndexing) return null
  return (
    <Caveats
      summary="Some artifacts may be missing."
      notes={['Stored artifacts are being indexed.']}
    />
  )
}
