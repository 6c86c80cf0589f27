import { Link } from 'wouter-preact'
import { commonName } from '../../../api-types/advisories-text.ts'
import type { Decision, TreeEntry } from '../../../api-types/dependency-tree.ts'
import { DottedName } from '../../components/dotted-name.tsx'
import { Badge } from '../../components/feedback.tsx'
import { Icon } from '../../components/icon.tsx'
import { AdvisoryLink, SeverityBadge } from '../advisories/columns.tsx'
import { artifactHref } from '../links.ts'
import { BlockedBadge } from '../marks.tsx'
import type { TreeRow } from './tree-rows.ts'

export function TreeLine({
  entry,
  isMatch,
  isOpen,
  onToggle,
}: TreeRow & { readonly onToggle: () => void }) {
  const { depth, artifactId, version, findings, lowerThan, decidedBy, gap } = entry
  const name = <DottedName name={artifactId} />
  return (
    <li class={isMatch ? 'match' : undefined} style={{ '--depth': `${depth}` }}>
      {isOpen !== undefined && (
        <button
          type="button"
          aria-expanded={isOpen}
          aria-label={`Dependencies of ${artifactId}`}
          onClick={onToggle}
        >
          <Icon name="chevron" />
        </button>
      )}
      <div class={entry.omittedFor === undefined ? undefined : 'faint'}>
        <div class="row">
          {depth > 0 && <span class="unseen">Level {depth + 1}:</span>}
          {entry.isHere ? (
            <Link href={artifactHref(entry, version)}>{name}</Link>
          ) : (
            <span>{name}</span>
          )}
          <span>{version}</span>
          <span class="faint small">
            <DottedName name={remarksOn(entry).join(' · ')} />
          </span>
          <BlockedBadge blocked={entry.blocked} />
          {lowerThan && <Badge tone="warning">lower than {lowerThan.version}</Badge>}
          {findings && (
            <span class="row small">
              <SeverityBadge severity={findings.worst.severity} />
              <AdvisoryLink name={commonName(findings.worst)} />
              {findings.count > 1 && `and ${findings.count - 1} more`}
            </span>
          )}
          {gap && (
            <span class="faint small">
              <Badge>gap</Badge> <DottedName name={gap} />
            </span>
          )}
        </div>
        {decidedBy && (lowerThan || isMatch) && (
          <p class="small">
            {lowerThan && `${shortName(lowerThan.pom)} asks for ${lowerThan.version}, but `}
            {version} wins because {shortName(decidedBy.pom)} {REASONS[decidedBy.rule]}.
          </p>
        )}
      </div>
    </li>
  )
}

const REASONS: Readonly<Record<Decision['rule'], string>> = {
  declared: 'declares it directly',
  managed: 'sets it in its dependency management',
  range: 'restricts it to a range',
  nearest: 'declares it nearer to the root',
  first: 'declares it first, at the same depth',
}

function shortName(coordinates: string): string {
  return coordinates.split(':').slice(1).join(' ')
}

function remarksOn(entry: TreeEntry) {
  const { scope, version, range, managedFrom, relocatedFrom, omittedFor } = entry
  return [
    entry.groupId,
    entry.type,
    entry.classifier,
    scope !== 'compile' && scope,
    entry.isOptional && 'optional',
    range && range !== version && `selected from ${range}`,
    managedFrom && `managed from ${managedFrom}`,
    relocatedFrom && `relocated from ${relocatedFrom}`,
    omittedFor && (omittedFor === version ? 'duplicate' : `omitted for ${omittedFor}`),
  ].filter(Boolean)
}
