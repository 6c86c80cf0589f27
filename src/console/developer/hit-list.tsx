import { Link } from 'wouter-preact'
import type { SearchHit } from '../../api-types/catalog.ts'
import { Badge } from '../components/feedback.tsx'
import { Time } from '../components/time.tsx'
import { showCount } from '../format.ts'
import { artifactHref } from './links.ts'
import { BlockedBadge } from './marks.tsx'

/** Found artifacts. The arrow keys move through them, and back up to the search. */
export function HitList({ hits }: { readonly hits: readonly SearchHit[] }) {
  return (
    <ul class="hits" onKeyDown={moveFocus}>
      {hits.map((hit) => (
        <Hit key={`${hit.groupId}:${hit.artifactId}:${hit.version}:${hit.path}`} hit={hit} />
      ))}
    </ul>
  )
}

function moveFocus(event: KeyboardEvent): void {
  if (event.key !== 'ArrowDown' && event.key !== 'ArrowUp') return
  event.preventDefault()
  const stops = [...document.querySelectorAll<HTMLElement>('.search-box input, [data-result]')]
  stops[stops.indexOf(event.target as HTMLElement) + (event.key === 'ArrowDown' ? 1 : -1)]?.focus()
}

function Hit({ hit }: { readonly hit: SearchHit }) {
  const { groupId, artifactId, version, versions, description, name, missingVersion } = hit
  const isCached = hit.isHighestCached === true
  const matches = hit.path === undefined ? (hit.classes ?? []) : [hit.path]
  const about = description ?? (name === artifactId ? undefined : name)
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
      {about && <p class="clipped faint">{about}</p>}
      {matches.map((match) => (
        <p key={match} class="mono">
          {match}
        </p>
      ))}
    </li>
  )
}
