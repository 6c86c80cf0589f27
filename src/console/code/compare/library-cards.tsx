/** The parts of a comparison that concern other libraries: findings and dependencies. */
import type { Comparison, DependencyChange } from '../../../api-types/compare.ts'
import type { Column } from '../../components/table.tsx'
import { FINDING_COLUMNS } from '../../developer/advisories/columns.tsx'
import { showCount } from '../../format.ts'
import { ListCard } from './list-card.tsx'

type FindingsProps = { readonly findings: NonNullable<Comparison['findings']> }

export function FindingsCards({ findings: { added, removed, unchanged } }: FindingsProps) {
  return (
    <>
      <ListCard title="New findings" columns={FINDING_COLUMNS} rows={added} />
      <ListCard title="Findings that are gone" columns={FINDING_COLUMNS} rows={removed} />
      {unchanged > 0 && (
        <p>{showCount(unchanged, 'finding is', 'findings are')} open in both versions.</p>
      )}
    </>
  )
}

const DEPENDENCY_COLUMNS: readonly Column<DependencyChange>[] = [
  { title: 'Dependency', cell: ({ name }) => <span class="anywhere">{name}</span> },
  { title: 'Before', cell: ({ from }) => from ?? <span class="faint">none</span> },
  { title: 'After', cell: ({ to }) => to ?? <span class="faint">none</span> },
]

export function DependenciesCard({ changes }: { readonly changes: readonly DependencyChange[] }) {
  return <ListCard title="Changed dependencies" columns={DEPENDENCY_COLUMNS} rows={changes} />
}
