/** Shows who would break. Third-party libraries are listed apart, since their paths are optional. */
import type { ComponentChildren } from 'preact'
import { Link } from 'wouter-preact'
import { abbreviateList } from '../../../api-types/advisories-text.ts'
import type {
  Answer,
  BrokenReference,
  CheckedDependent,
  CheckedDependents,
  ThirdPartyCaller,
  UncheckedLibrary,
} from '../../../api-types/compare.ts'
import {
  adviceIn,
  describeChange,
  describeDetail,
  describeKind,
  describeOutcome,
} from '../../../api-types/compare-text.ts'
import { ANSWERS } from '../../../api-types/upgrade-answers.ts'
import { simpleNameOf } from '../../../base/text.ts'
import { DottedName } from '../../components/dotted-name.tsx'
import { Badge } from '../../components/feedback.tsx'
import type { Column } from '../../components/table.tsx'
import { coordinatesHref } from '../../developer/links.ts'
import { showCount } from '../../format.ts'
import { sourceHref } from '../links.ts'
import { ListCard, ShortList } from './list-card.tsx'

const TONES = {
  'would-break': 'bad',
  'may-break': 'warning',
  'already-broken': 'warning',
  'not-checked': 'warning',
  links: 'good',
} as const

/** A dependent, with the libraries in which it may break, is broken, or was not checked. */
type Row = CheckedDependent & { readonly answer: Answer; readonly notes: readonly string[] }

function rankOf({ answer }: Row): number {
  return ANSWERS.indexOf(answer)
}

export function DependentsCards({ dependents }: { readonly dependents: CheckedDependents }) {
  const { thirdParty = [], uncheckedLibraries = [], alreadyBroken = [], notes = [] } = dependents
  const rows = rowsOf(dependents)
  const advice = adviceIn(dependents)
  return (
    <>
      <ListCard
        title="Dependents"
        columns={DEPENDENT_COLUMNS}
        rows={rows}
        count={showCount(rows.length, 'dependent')}
        layout="details"
      />
      <CallersCard
        title="Libraries that may break"
        description="These references do not link after the upgrade. An application fails only if it runs that code. The likeliest crashes come first."
        callers={thirdParty}
      />
      <ListCard
        title="What else to change"
        description="Each set was checked together with the upgrade."
        columns={ADVICE_COLUMNS}
        rows={advice}
        count={showCount(advice.length, 'set')}
        layout="details"
      />
      <CallersCard
        title="Already broken"
        description="These references into the library fail before and after the upgrade."
        callers={alreadyBroken}
      />
      <ListCard
        title="Third-party jars that were not checked"
        columns={UNCHECKED_COLUMNS}
        rows={uncheckedLibraries}
        count={showCount(uncheckedLibraries.length, 'jar')}
        layout="details"
      />
      <CallersCard
        title="Notes on optional integrations"
        description="These classes refer to libraries that the application has neither before nor after the upgrade, and that their jars seem to do without. They fail no gate."
        callers={notes}
      />
    </>
  )
}

/** Sorts by answer, and then as the server has sorted the libraries that may break. */
function rowsOf(dependents: CheckedDependents): Row[] {
  const { releases, thirdParty = [], uncheckedLibraries = [], alreadyBroken = [] } = dependents
  const lists = Object.entries({
    'May break in': thirdParty,
    'Already broken in': alreadyBroken,
    'Not checked:': uncheckedLibraries,
    'Notes on': dependents.notes ?? [],
  })
  const rows = releases.map((release): Row => {
    const notes = lists.flatMap(([label, libraries]) => {
      const own = libraries.filter((it) => it.dependents.includes(release.dependent))
      const names = own.map(({ library }) => shortNameOf(library))
      return names.length > 0 ? `${label} ${abbreviateList(names)}` : []
    })
    return { ...release, notes }
  })
  const placeOf = ({ answer, dependent }: Row) =>
    answer === 'may-break' ? thirdParty.findIndex((it) => it.dependents.includes(dependent)) : 0
  return rows.sort((a, b) => rankOf(a) - rankOf(b) || placeOf(a) - placeOf(b))
}

type CallersProps = {
  readonly title: string
  readonly description: string
  readonly callers: readonly ThirdPartyCaller[]
}

function CallersCard({ callers, ...texts }: CallersProps) {
  const count = showCount(callers.length, 'library', 'libraries')
  return (
    <ListCard {...texts} columns={CALLER_COLUMNS} rows={callers} count={count} layout="details" />
  )
}

const ADVICE_COLUMNS: readonly Column<ReturnType<typeof adviceIn>[number]>[] = [
  {
    title: 'Changes',
    cell: ({ changes }) =>
      changes.map((change) => (
        <div key={change.library} title={change.library}>
          {describeChange({ ...change, library: shortNameOf(change.library) })}
        </div>
      )),
  },
  {
    title: 'Result',
    cell: (advice) => (
      <ShortList
        items={advice.dependents}
        render={(name) => (
          <div class="anywhere">
            {shortNameOf(name)} {describeOutcome(advice)}
          </div>
        )}
      />
    ),
  },
]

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
    sortBy: rankOf,
    cell: (row) => (
      <div class="labelled">
        <Badge tone={TONES[row.answer]}>{row.answer.replace('-', ' ')}</Badge>
        <div class="short-list">
          {row.totalReferences > 0 && <BrokenUses of={row} owner={row.dependent} />}
          {row.problem && <div class="faint">{row.problem}</div>}
          {row.notes.map((note) => (
            <div key={note} class="faint">
              {note}
            </div>
          ))}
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
  { title: 'References', cell: (caller) => <BrokenUses of={caller} owner={caller.library} /> },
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
    const { caller, library, className, member, isCalled } = reference
    const version = coordinatesOf(library ?? owner)
    const name = simpleNameOf(caller)
    return (
      <div>
        <p title={caller}>
          {version ? (
            <Link href={sourceHref(version, '', { class: caller })}>
              <DottedName name={name} />
            </Link>
          ) : (
            name
          )}
          {library && ` in ${shortNameOf(library)}`} → <DottedName name={className} />
        </p>
        {member && <code>{member} </code>}
        <span class="faint small">
          {[describeKind(reference), describeDetail(reference)].filter(Boolean).join(', ')}
        </span>{' '}
        {isCalled && <Badge tone="bad">your code uses {name}</Badge>}
      </div>
    )
  }
  return <ShortList items={references} total={totalReferences} render={render} />
}
