/** Lists the changed declarations, with one row for each class. */
import type { ComponentChildren } from 'preact'
import { Link } from 'wouter-preact'
import type { ApiChanges, BreakingChange, Declaration } from '../../../api-types/compare.ts'
import { describeDetail, describeKind } from '../../../api-types/compare-text.ts'
import { simpleNameOf } from '../../../base/text.ts'
import { Badge } from '../../components/feedback.tsx'
import type { Column } from '../../components/table.tsx'
import { showCount } from '../../format.ts'
import { type SourceVersion, sourceHref } from '../links.ts'
import { ListCard, ShortList, showListed } from './list-card.tsx'

/** Classes link to their sources in `version`, which is undefined if there are none. */
type Props = { readonly api: ApiChanges; readonly version: SourceVersion | undefined }

export function BreakingCards({ api, version }: Props) {
  return (
    <>
      <ClassesCard
        title="Breaking changes"
        changes={api.breaking}
        total={api.totalBreaking}
        version={version}
        render={renderChange}
      />
      <ClassesCard
        title="Possible changes"
        changes={api.uncertain}
        total={api.totalUncertain}
        version={version}
        render={renderChange}
      />
      {api.moved?.map(({ library, classes }) => (
        <p key={library} class="anywhere">
          {showCount(classes, 'class', 'classes')} moved to the dependency {library}.
        </p>
      ))}
    </>
  )
}

export function AddedCard({ api, version }: Props) {
  return (
    <ClassesCard
      title="Added"
      changes={api.added}
      total={api.totalAdded}
      version={version}
      render={renderMember}
    />
  )
}

function renderChange(change: BreakingChange) {
  return (
    <div class="labelled">
      <Badge tone={change.unlessInheritedFrom ? 'warning' : 'bad'}>{describeKind(change)}</Badge>
      <div>
        {renderMember(change)}
        <div class="faint mono">{describeDetail(change)}</div>
      </div>
    </div>
  )
}

function renderMember({ member }: Declaration) {
  return member ? <code>{member}</code> : <span class="faint">the whole class</span>
}

type ClassesProps<Change> = Pick<Props, 'version'> & {
  readonly title: string
  readonly changes: readonly Change[]
  readonly total: number
  readonly render: (change: Change) => ComponentChildren
}

function ClassesCard<Change extends Declaration>(props: ClassesProps<Change>) {
  const { title, changes, total, version, render } = props
  const classes = [...Map.groupBy(changes, ({ className }) => className)]
  const columns: Column<[string, Change[]]>[] = [
    {
      title: 'Class',
      sortBy: ([className]) => simpleNameOf(className),
      cell: ([className]) => <ClassName className={className} version={version} />,
    },
    { title: 'Changes', cell: ([, members]) => <ShortList items={members} render={render} /> },
  ]
  const listed = showListed(changes.length, total, 'change')
  const count = `${listed} in ${showCount(classes.length, 'class', 'classes')}`
  return <ListCard title={title} columns={columns} rows={classes} count={count} layout="details" />
}

function ClassName({ className, version }: Pick<Props, 'version'> & Declaration) {
  const name = simpleNameOf(className)
  return (
    <>
      {version ? <Link href={sourceHref(version, '', { class: className })}>{name}</Link> : name}
      <div class="faint small">{className.slice(0, -name.length - 1)}</div>
    </>
  )
}
