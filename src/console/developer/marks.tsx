/** Badges and notices shared by the catalog pages. */
import type { SearchHit } from '../../api-types/catalog.ts'
import { Badge, Notice } from '../components/feedback.tsx'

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
    <Notice>
      Stored artifacts are being indexed. Some may be missing until indexing finishes.
    </Notice>
  )
}
