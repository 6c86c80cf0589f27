import { useState } from 'preact/hooks'
import { Link } from 'wouter-preact'
import type { Infer } from '../../api-types/endpoint.ts'
import type { listTrash, purgeTrash, restoreFromTrash } from '../../api-types/lifecycle.ts'
import { TRASH_DAYS } from '../../api-types/trash-retention.ts'
import { callRepository } from '../api/client.ts'
import { useSession } from '../api/session.ts'
import { useAction } from '../api/use-action.ts'
import { useLoad } from '../api/use-load.ts'
import { Button } from '../components/button.tsx'
import { Badge, Empty, Loaded, Notice, ProblemNotice } from '../components/feedback.tsx'
import { Card, Page } from '../components/page.tsx'
import { type Column, Table } from '../components/table.tsx'
import { Time } from '../components/time.tsx'
import { toast } from '../components/toast.tsx'
import { showBytes, showCount, showNumber } from '../format.ts'
import { href, useQueryParameter } from '../location.ts'
import { compareNames } from './compare-names.ts'
import { FilterBar } from './components/filter-bar.tsx'
import { type LeftModules, OtherModules } from './components/other-modules.tsx'
import { PlanButton } from './components/plan-button.tsx'

type Trash = Infer<typeof listTrash.output>
type Item = Trash['items'][number]
type Filter = Infer<typeof restoreFromTrash.input>

/** Maximum number of items listed, newest first. Older items can be found with the filter. */
const ITEMS_MAX = 1_000

/** Number of items that the confirmation of a purge names, newest first. */
const NAMED_MAX = 10

export function TrashPage() {
  const [target] = useQueryParameter('target')
  const [deletion] = useQueryParameter('deletion')
  const filter = { target: target || undefined, deletion: deletion || undefined }
  const isFiltered = target !== '' || deletion !== ''
  const trash = useLoad((signal) => loadTrash(filter, signal), [filter])
  const [skipped, setSkipped] = useState<Infer<typeof restoreFromTrash.output>['skipped']>([])
  const [left, setLeft] = useState<LeftModules>()
  const restoreItems = async (selection: Filter) => {
    const restored = await callRepository<typeof restoreFromTrash>('restore', selection)
    const { otherModules } = restored
    const include = (target: string) => restoreItems({ ...selection, target, modules: true })
    setLeft({ otherModules, state: 'still in the trash', verb: 'Restore', include })
    setSkipped(restored.skipped)
    const needed = restored.needed ? `, including ${restored.needed.length} as dependencies` : ''
    toast(`Restored ${showCount(restored.items, 'item')}${needed}. ${restored.note ?? ''}`.trim())
    trash.reload()
  }
  const restore = useAction(restoreItems)
  const all = `all of ${target || 'these'}`
  const actions = trash.value?.hasSelection && (
    <>
      {deletion !== '' && (
        <Button isBusy={restore.isBusy} onClick={() => restore.run(filter)}>
          Restore {all}
        </Button>
      )}
      <PurgeButton
        text={isFiltered ? `Purge ${all}` : 'Empty the trash'}
        selection={filter}
        onPurged={trash.reload}
      />
    </>
  )
  return (
    <Page
      title="Trash"
      description={`Items that were deleted or cleaned up can be restored for ${TRASH_DAYS} days.`}
      actions={actions}
    >
      <FilterBar
        filters={[
          { name: 'target', label: 'Name contains', placeholder: 'com.acme:app' },
          { name: 'deletion', label: 'Deletion' },
        ]}
      />
      <ProblemNotice problem={restore.problem} />
      {left && <OtherModules {...left} />}
      {skipped.length > 0 && (
        <Notice tone="warning">
          <strong>These items remain in the trash:</strong>
          {skipped.map(({ name, repository, reason }) => (
            <p key={`${repository} ${name}`}>
              {name}: {reason}
            </p>
          ))}
        </Notice>
      )}
      <Loaded from={trash}>
        {(listing) => (
          <Items
            trash={listing}
            isFiltered={isFiltered}
            onRestore={restore.run}
            onPurged={trash.reload}
          />
        )}
      </Loaded>
    </Page>
  )
}

/** Lists the items with `target` anywhere in their name. Restore and purge take only whole names. */
async function loadTrash({ target, deletion }: Filter, signal: AbortSignal) {
  const list = (input: Filter & { text?: string | undefined }, limit: number) =>
    callRepository<typeof listTrash>('trash', { ...input, deletion, limit }, signal)
  const listing = await list({ text: target }, ITEMS_MAX)
  // A part of a name may not be a valid target.
  const selected = target ? await list({ target }, 1).catch(() => undefined) : listing
  return { ...listing, hasSelection: Boolean(selected?.total.items) }
}

type PurgeProps = {
  readonly text: string
  /** The item's name, if the button is for one item. */
  readonly name?: string
  readonly selection: Filter
  readonly onPurged: () => void
}

function PurgeButton({ text, name, selection, onPurged }: PurgeProps) {
  const all = (selection.target ?? selection.deletion) === undefined || undefined
  const purge = async (plan: string | undefined) => {
    const purging = callRepository<typeof purgeTrash>('purge', { ...selection, all, plan })
    const { items, bytes } = await purging.finally(onPurged)
    toast(`Purged ${showCount(items, 'item')} (${showBytes(bytes)}).`)
  }
  return (
    <PlanButton
      text={text}
      kind={name ? 'quiet' : undefined}
      label={name && `Purge ${name}`}
      title={name ? `Purge ${name}?` : `${text}?`}
      submit="Purge"
      preview={() => callRepository<typeof listTrash>('trash', { ...selection, limit: NAMED_MAX })}
      onConfirm={purge}
    >
      {({ items, total }) => (
        <p class="breakable">
          This permanently deletes {showCount(total.items, 'item')} ({showBytes(total.bytes)}):{' '}
          {items.map((item) => item.name).join(', ')}
          {total.items > items.length && ' and older ones'}. It cannot be undone. Items that you may
          not delete are skipped.
        </p>
      )}
    </PlanButton>
  )
}

type ItemsProps = {
  readonly trash: Trash
  readonly isFiltered: boolean
  readonly onRestore: (selection: Filter) => unknown
  readonly onPurged: () => void
}

function Items({ trash: { items, total }, isFiltered, onRestore, onPurged }: ItemsProps) {
  const { may, maySomewhere } = useSession()
  const actionsOf = ({ name, repository, deletion }: Item) => {
    // A name without a colon is a file path, whose groupId only the node can determine.
    const mayDelete = name.includes(':')
      ? may('delete', { repository, groupId: name.split(':')[0] })
      : maySomewhere('delete', { repository })
    const selection = { target: name, repository, deletion }
    return (
      mayDelete && (
        <>
          <Button kind="quiet" label={`Restore ${name}`} onClick={() => onRestore(selection)}>
            Restore
          </Button>
          <PurgeButton text="Purge" name={name} selection={selection} onPurged={onPurged} />
        </>
      )
    )
  }
  const empty = isFiltered ? (
    <Empty title="Nothing in the trash matches">Change or clear the filter.</Empty>
  ) : (
    <Empty title="The trash is empty">
      Versions appear here when someone deletes them or cleanup removes them.
    </Empty>
  )
  return (
    <Card>
      {items.length > 0 && (
        <p class="faint">
          {showCount(total.items, 'item')}, {showBytes(total.bytes)}.
          {items.length < total.items && ` The latest ${showNumber(items.length)} are listed.`}
        </p>
      )}
      <Table
        label="Trash"
        columns={[...COLUMNS, { title: 'Actions', kind: 'actions', cell: actionsOf }]}
        rows={items.toSorted((a, b) => b.deletedMs - a.deletedMs || compareNames(a.name, b.name))}
        keyOf={({ deletion, repository, name }) => `${deletion} ${repository} ${name}`}
        empty={empty}
      />
    </Card>
  )
}

const COLUMNS: readonly Column<Item>[] = [
  {
    title: 'What',
    sortBy: (item) => item.name,
    cell: ({ name }) => <span class="breakable">{name}</span>,
  },
  { title: 'Repository', isOptional: true, cell: ({ repository }) => repository },
  {
    title: 'Size',
    kind: 'number',
    isOptional: true,
    sortBy: (item) => item.bytes,
    cell: (item) => showBytes(item.bytes),
  },
  {
    title: 'Deleted',
    isOptional: true,
    sortBy: ({ deletedMs }) => deletedMs,
    cell: ({ deletion, deletedMs }) => (
      <Link href={href`/trash?deletion=${deletion}`}>
        <Time ms={deletedMs} />
      </Link>
    ),
  },
  {
    title: 'By',
    isOptional: true,
    cell: ({ by, cause }) => (
      <>
        {by} {cause === 'clean-up' && <Badge>cleanup</Badge>}
      </>
    ),
  },
  { title: 'Expires', isOptional: true, cell: ({ expiresMs }) => <Time ms={expiresMs} /> },
]
