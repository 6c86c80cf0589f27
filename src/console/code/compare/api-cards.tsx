/** The parts of a comparison that come from class files. */
import { Link } from 'wouter-preact'
import type {
  ApiChanges,
  BreakingChange,
  CheckedDependent,
  Declaration,
} from '../../../api-types/compare.ts'
import { describeDetail, describeKind } from '../../../api-types/compare-text.ts'
import { simpleNameOf } from '../../../base/text.ts'
import { Badge } from '../../components/feedback.tsx'
import type { Column } from '../../components/table.tsx'
import { coordinatesHref } from '../../developer/links.ts'
import { type SourceVersion, sourceHref } from '../links.ts'
import { ListCard } from './list-card.tsx'

/** Classes link to their sources in `version`, which is undefined if there are none. */
type Props = { readonly api: ApiChanges; readonly version: SourceVersion | undefined }

export function BreakingCard({ api, version }: Props) {
  const columns: Column<BreakingChange>[] = [
    {
      title: 'Change',
      cell: (change) => (
        <Badge tone={change.unlessInheritedFrom ? 'warning' : 'bad'}>{describeKind(change)}</Badge>
      ),
    },
    classColumn(version),
    {
      title: 'Member',
      cell: (change) => (
        <div class="anywhere">
          <Member of={change} />
          <div class="faint mono">{describeDetail(change)}</div>
        </div>
      ),
    },
  ]
  return (
    <>
      <ListCard
        title="Breaking changes"
        columns={columns}
        rows={api.breaking}
        total={api.totalBreaking}
      />
      <ListCard
        title="Possible changes"
        columns={columns}
        rows={api.uncertain}
        total={api.totalUncertain}
      />
    </>
  )
}

export function AddedCard({ api, version }: Props) {
  const member = { title: 'Member', cell: (added: Declaration) => <Member of={added} /> }
  return (
    <ListCard
      title="Added"
      columns={[classColumn(version), member]}
      rows={api.added}
      total={api.totalAdded}
    />
  )
}

function Member({ of: { member } }: { readonly of: Declaration }) {
  return member ? (
    <code class="anywhere">{member}</code>
  ) : (
    <span class="faint">the whole class</span>
  )
}

function classColumn(version: SourceVersion | undefined): Column<Declaration> {
  return {
    title: 'Class',
    sortBy: ({ className }) => className,
    cell: ({ className }) => {
      const name = simpleNameOf(className)
      return (
        <div class="class-name">
          {version ? (
            <Link href={sourceHref(version, '', { class: className })}>{name}</Link>
          ) : (
            name
          )}
          <div class="faint small">{className.slice(0, -name.length - 1)}</div>
        </div>
      )
    },
  }
}

const STATUS_BADGES = {
  affected: { tone: 'bad', children: 'would break' },
  'not-checked': { tone: 'warning', children: 'not checked' },
  unaffected: { tone: 'good', children: 'not affected' },
} as const

const DEPENDENT_COLUMNS: readonly Column<CheckedDependent>[] = [
  { title: 'Result', cell: ({ status }) => <Badge {...STATUS_BADGES[status]} /> },
  {
    title: 'Latest release',
    cell: ({ dependent, requires }) => (
      <div class="class-name">
        <Link href={coordinatesHref(dependent)}>{dependent}</Link>
        {requires && <div class="faint small">uses {requires}</div>}
      </div>
    ),
  },
  { title: 'Broken uses', cell: (dependent) => <BrokenUses of={dependent} /> },
]

export function DependentsCard({ releases }: { readonly releases: readonly CheckedDependent[] }) {
  return <ListCard title="Dependents" columns={DEPENDENT_COLUMNS} rows={releases} />
}

function BrokenUses({ of }: { readonly of: CheckedDependent }) {
  const { dependent, references, totalReferences, problem } = of
  const [groupId = '', artifactId = '', version = ''] = dependent.split(':')
  if (totalReferences === 0) return <span class="faint anywhere">{problem ?? 'none'}</span>
  return (
    <div class="anywhere">
      {problem && <p class="faint">{problem}</p>}
      {references.map(({ caller, className, member, memberId }) => (
        <p key={`${caller} ${className} ${memberId}`}>
          <Link href={sourceHref({ groupId, artifactId, version }, '', { class: caller })}>
            {simpleNameOf(caller)}
          </Link>
          {' → '}
          {simpleNameOf(className)} {member && <code>{member}</code>}
        </p>
      ))}
      {totalReferences > references.length && (
        <p class="faint">and {totalReferences - references.length} more</p>
      )}
    </div>
  )
}
