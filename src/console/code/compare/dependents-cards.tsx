/** Shows who would break. Third-party libraries are listed apart, since their paths are optional. */
import type { ComponentChildren } from 'preact'
import { Link } from 'wouter-preact'
import type {
  BrokenReference,
  CheckedDependent,
  CheckedDependents,
  ThirdPartyCaller,
  UncheckedLibrary,
} from '../../../api-types/compare.ts'
import { describeKind } from '../../../api-types/compare-text.ts'
import { simpleNameOf } from '../../../base/text.ts'
import { Badge } from '../../components/feedback.tsx'
import type { Column } from '../../components/table.tsx'
import { coordinatesHref } from '../../developer/links.ts'
import { sourceHref } from '../links.ts'
import { ListCard, ShortList } from './list-card.tsx'

const RESULTS = {
  affected: { rank: 0, tone: 'bad', text: 'would break' },
  'third-party': { rank: 1, tone: 'warning', text: 'may break' },
  'not-checked': { rank: 2, tone: 'warning', text: 'not checked' },
  unaffected: { rank: 3, tone: 'good', text: 'not affected' },
} as const

/** A dependent, with its third-party libraries that no longer link. */
type Row = CheckedDependent & { readonly callers: readonly string[] }

function resultOf({ status, callers }: Row) {
  return RESULTS[status === 'unaffected' && callers.length > 0 ? 'third-party' : status]
}

export function DependentsCards({ dependents }: { readonly dependents: CheckedDependents }) {
  const { releases, thirdParty = [], uncheckedLibraries = [] } = dependents
  const rows = releases.map((release) => {
    const callers = thirdParty.filter((caller) => caller.dependents.includes(release.dependent))
    return { ...release, callers: callers.map(({ library }) => library) }
  })
  rows.sort((a, b) => resultOf(a).rank - resultOf(b).rank)
  return (
    <>
      <ListCard title="Dependents" columns={DEPENDENT_COLUMNS} rows={rows} layout="details" />
      <ListCard
        title="Third-party callers"
        description="These libraries use what has changed. An application fails only if it runs that code."
        columns={CALLER_COLUMNS}
        rows={thirdParty}
        layout="details"
      />
      <ListCard
        title="Third-party jars that were not checked"
        columns={UNCHECKED_COLUMNS}
        rows={uncheckedLibraries}
        layout="details"
      />
    </>
  )
}

const DEPENDENT_COLUMNS: readonly Column<Row>[] = [
  {
    title: 'Dependent',
    sortBy: ({ dependent }) => shortNameOf(dependent),
    cell: ({ dependent, requires, via = [], running = [] }) => (
      <Artifact name={dependent}>
        {requires && `uses ${requires} `}
        {via[0] && <span title={via.join(' → ')}>through {shortNameOf(via[0])}</span>}
        {running.length > 0 && <div>runs as {running.join(', ')}</div>}
      </Artifact>
    ),
  },
  {
    title: 'Result',
    sortBy: (row) => resultOf(row).rank,
    cell: (row) => (
      <div class="labelled">
        <Badge tone={resultOf(row).tone}>{resultOf(row).text}</Badge>
        <div class="short-list">
          {row.totalReferences > 0 && <BrokenUses of={row} owner={row.dependent} />}
          {row.problem && <div class="faint">{row.problem}</div>}
          {row.callers.length > 0 && (
            <div class="faint">Third-party callers: {row.callers.map(shortNameOf).join(', ')}</div>
          )}
        </div>
      </div>
    ),
  },
]

const LIBRARY_COLUMN: Column<ThirdPartyCaller | UncheckedLibrary> = {
  title: 'Library',
  cell: ({ library, dependents }) => (
    <Artifact name={library}>
      <ShortList items={dependents} render={(name) => <div>in {shortNameOf(name)}</div>} />
    </Artifact>
  ),
}

const CALLER_COLUMNS: readonly Column<ThirdPartyCaller>[] = [
  LIBRARY_COLUMN,
  { title: 'Broken uses', cell: (caller) => <BrokenUses of={caller} owner={caller.library} /> },
]

const UNCHECKED_COLUMNS: readonly Column<UncheckedLibrary>[] = [
  LIBRARY_COLUMN,
  { title: 'Reason', cell: ({ problem }) => problem },
]

/** Parses `g:a:v`. An unidentified jar has only a file name. */
function coordinatesOf(name: string) {
  const [groupId, artifactId, version] = name.split(':')
  return groupId && artifactId && version ? { groupId, artifactId, version } : undefined
}

function shortNameOf(name: string): string {
  return name.split(':').slice(1).join(' ') || name
}

type ArtifactProps = { readonly name: string; readonly children: ComponentChildren }

function Artifact({ name, children }: ArtifactProps) {
  const coordinates = coordinatesOf(name)
  return (
    <>
      <div class="row">
        {coordinates ? <Link href={coordinatesHref(name)}>{shortNameOf(name)}</Link> : name}
        <span class="faint small">{coordinates?.groupId}</span>
      </div>
      <div class="faint small">{children}</div>
    </>
  )
}

type UsesProps = { readonly of: CheckedDependent | ThirdPartyCaller; readonly owner: string }

function BrokenUses({ of: { references, totalReferences }, owner }: UsesProps) {
  const render = (reference: BrokenReference) => {
    const { caller, library, className, member } = reference
    const version = coordinatesOf(library ?? owner)
    const name = simpleNameOf(caller)
    return (
      <div>
        <p title={caller}>
          {version ? <Link href={sourceHref(version, '', { class: caller })}>{name}</Link> : name}
          {library && ` in ${shortNameOf(library)}`} → {simpleNameOf(className)}
        </p>
        {member && <code>{member} </code>}
        <span class="faint small">{describeKind(reference)}</span>
      </div>
    )
  }
  return <ShortList items={references} total={totalReferences} render={render} />
}
