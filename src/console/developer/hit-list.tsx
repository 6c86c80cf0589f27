import { Link } from 'wouter-preact'
import type { SearchHit } from '../../api-types/catalog.ts'
import { formatGav } from '../../maven/model/coordinates.ts'
import { classHref } from '../code/links.ts'
import { Badge } from '../components/feedback.tsx'
import { Time } from '../components/time.tsx'
import { showCount } from '../format.ts'
import { artifactHref } from './links.ts'
import { BlockedBadge } from './marks.tsx'

/** Lists search results. The arrow keys move the focus through them and back to the search box. */
export function HitList({ hits }: { readonly hits: readonly SearchHit[] }) {
  return (
    <ul class="hits" onKeyDown={moveFocus}>
      {hits.map((hit) => (
        <Hit key={`${formatGav(hit)}:${hit.path}`} hit={hit} />
      ))}
    </ul>
  )
}

function moveFocus(event: KeyboardEvent): void {
  if (event.key !== 'ArrowDown' && event.key !== 'ArrowUp') return
  event.preventDefault()
  const focusable = [...document.querySelectorAll<HTMLElement>('.search-box input, [data-result]')]
  const currentIndex = focusable.indexOf(event.target as HTMLElement)
  const step = event.key === 'ArrowDown' ? 1 : -1
  focusable[currentIndex + step]?.focus()
}

function Hit({ hit }: { readonly hit: SearchHit }) {
  const { groupId, artifactId, version, versions, description, name, missingVersion } = hit
  const isCached = hit.isHighestCached === true
  const matches = hit.path === undefined ? (hit.classes ?? []) : [hit.path]
  const displayName = name === artifactId ? undefined : name
  const summary = description ?? displayName
  return (
    <li>
      <div class="row">
        <Link href={artifactHref(hit, isCached ? undefined : version)} data-result>
          <span class="faint">{groupId}:</span>
          <strong>{artifactId}</strong>
        </Link>
        <Badge>{isCached ? `${version} cached` : version}</Badge>
        <BlockedBadge blocked={hit.blocked} />
        {missingVersion && (
          <Badge tone="warning">
            {missingVersion} {isCached ? 'is not cached' : 'was not found'}
          </Badge>
        )}
      </div>
      <div class="faint small">
        {showCount(versions, 'version')} in {hit.repositories.join(', ')} ·{' '}
        <Time ms={hit.updatedMs} />
      </div>
      {summary && <p class="clipped faint">{summary}</p>}
      {matches.map((match) => (
        <p key={match} class="mono">
          {hit.path ?? <Link href={classHref(match, `${artifactId}-${version}.jar`)}>{match}</Link>}
        </p>
      ))}
    </li>
  )
}
