/** The parts of a comparison that concern other libraries: findings and dependencies. */

import { Link } from 'wouter-preact'
import type { Comparison, DependencyChange } from '../../../api-types/compare.ts'
import { Badge } from '../../components/feedback.tsx'
import type { Column } from '../../components/table.tsx'
import { FINDING_COLUMNS } from '../../developer/advisories/columns.tsx'
import { showCount } from '../../format.ts'
import { href } from '../../location.ts'
import { ListCard } from './list-card.tsx'

type FindingsProps = { readonly findings: NonNullable<Comparison['findings']> }

export function FindingsCards({ findings: { added, removed, unchanged } }: FindingsProps) {
  return (
    <>
      <ListCard
        title="New findings"
        columns={FINDING_COLUMNS}
        rows={added}
        count={showCount(added.length, 'finding')}
      />
      <ListCard
        title="Findings that are gone"
        columns={FINDING_COLUMNS}
        rows={removed}
        count={showCount(removed.length, 'finding')}
      />
      {unchanged > 0 && (
        <p>{showCount(unchanged, 'finding is', 'findings are')} open in both versions.</p>
      )}
    </>
  )
}

const DEPENDENCY_COLUMNS: readonly Column<DependencyChange>[] = [
  {
    title: 'Library',
    cell: ({ name }) => {
      const [groupId, ...rest] = name.split(':')
      return (
        <>
          {rest.join(':')}
          <div class="faint small">{groupId}</div>
        </>
      )
    },
  },
  { title: 'Version', cell: (change) => <VersionChange {...change} /> },
]

/** A version that is neither a range nor an unresolved property. */
const EXACT_VERSION = /^[\w.+-]+$/

function VersionChange({ name, from, to, before, after }: DependencyChange) {
  if (from === undefined)
    return (
      <div class="row">
        {to} <Badge tone="good">added</Badge>
      </div>
    )
  if (to === undefined)
    return (
      <div class="row">
        {from} <Badge tone="bad">removed</Badge>
      </div>
    )
  const [groupId = '', artifactId = ''] = name.split(':')
  const old = before?.version ?? ''
  const now = after?.version ?? ''
  return (
    <div class="card-head">
      <span>
        {from} → <strong>{to}</strong>
      </span>
      {old !== now && EXACT_VERSION.test(old) && EXACT_VERSION.test(now) && (
        <Link
          href={href`/compare/${groupId}/${artifactId}?from=${old}&to=${now}`}
          aria-label={`Compare ${artifactId}`}
        >
          Compare
        </Link>
      )}
    </div>
  )
}

type DependenciesProps = { readonly title: string; readonly changes: readonly DependencyChange[] }

export function DependenciesCard({ title, changes }: DependenciesProps) {
  return (
    <ListCard
      title={title}
      columns={DEPENDENCY_COLUMNS}
      rows={changes}
      count={showCount(changes.length, 'library', 'libraries')}
      layout="details"
    />
  )
}
