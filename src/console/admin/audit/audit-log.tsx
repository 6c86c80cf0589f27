import { useState } from 'preact/hooks'
import type { AuditEntry, listAudit, listAuditActions } from '../../../api-types/audit.ts'
import type { Sent } from '../../../api-types/endpoint.ts'
import { parseTimestamp } from '../../../base/timestamp.ts'
import { type ApiResponse, call } from '../../api/client.ts'
import { useAction } from '../../api/use-action.ts'
import { useLoad } from '../../api/use-load.ts'
import { Button } from '../../components/button.tsx'
import { Badge, Empty, Loaded, ProblemNotice } from '../../components/feedback.tsx'
import { Card } from '../../components/page.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { showDateTime } from '../../format.ts'
import { useQueryParameter } from '../../location.ts'
import { type Filter, FilterBar } from '../components/filter-bar.tsx'

type Query = Sent<typeof listAudit, 'query'>

const filtersOf = (actions: readonly string[]): readonly Filter[] => [
  { name: 'subject', label: 'What', placeholder: 'Contains text' },
  { name: 'by', label: 'Who', placeholder: 'User or token' },
  {
    name: 'action',
    label: 'Action',
    options: [...new Set(['', ...actions])].map((value) => ({ value, label: value || 'Any' })),
  },
  { name: 'since', label: 'From', type: 'date' },
  { name: 'until', label: 'To', type: 'date' },
]

const PAGE_SIZE = 50

export function AuditLog() {
  const [subject] = useQueryParameter('subject')
  const [by] = useQueryParameter('by')
  const [action] = useQueryParameter('action')
  const [sinceDate] = useQueryParameter('since')
  const [untilDate] = useQueryParameter('until')
  const query = {
    subject: subject || undefined,
    byText: by || undefined,
    action: action || undefined,
    sinceMs: parseLocalTime(sinceDate, '00:00:00'),
    untilMs: parseLocalTime(untilDate, '23:59:59.999'),
  }
  const first = useLoad((signal) => loadPage(query, signal), [query])
  const known = useLoad(() => call<typeof listAuditActions>('GET', '/audit/actions'), [])
  return (
    <>
      <FilterBar filters={filtersOf([...(known.value?.actions ?? []), action])} />
      <Loaded from={first}>{(page) => <Entries first={page} query={query} />}</Loaded>
    </>
  )
}

/** Parses a time in the browser's time zone. Returns undefined if the date is empty or invalid. */
function parseLocalTime(date: string, timeOfDay: string): number | undefined {
  return parseTimestamp(`${date}T${timeOfDay}`) || undefined
}

function loadPage(query: Query, signal?: AbortSignal) {
  return call<typeof listAudit>('GET', '/audit', {
    query: { ...query, count: `${PAGE_SIZE}` },
    signal,
  })
}

function Entries({
  first,
  query,
}: {
  readonly first: ApiResponse<typeof listAudit>
  readonly query: Query
}) {
  const [{ entries, next }, setLoaded] = useState(first)
  const loadOlder = useAction(async () => {
    const page = await loadPage({ ...query, after: next })
    setLoaded({ entries: [...entries, ...page.entries], next: page.next })
  })
  const isFiltered = Object.values(query).some((value) => value !== undefined)
  const empty = isFiltered ? (
    <Empty title="No matching entries">
      {next === undefined
        ? 'Change or clear the filter.'
        : 'Older entries have not been searched yet.'}
    </Empty>
  ) : (
    <Empty title="No changes yet">
      Deploys, deletes and all changes by administrators will be listed here.
    </Empty>
  )
  return (
    <>
      <Card>
        <Table
          label="Audit log"
          columns={AUDIT_COLUMNS}
          rows={entries.map((entry, index) => ({ ...entry, index }))}
          keyOf={({ index }) => `${index}`}
          rowsMax={Number.POSITIVE_INFINITY}
          empty={empty}
        />
      </Card>
      <ProblemNotice problem={loadOlder.problem} />
      {next !== undefined && (
        <div>
          <Button isBusy={loadOlder.isBusy} onClick={loadOlder.run}>
            Show older entries
          </Button>
        </div>
      )}
    </>
  )
}

export const AUDIT_COLUMNS: readonly Column<AuditEntry>[] = [
  { title: 'Time', cell: ({ timeMs }) => <span class="timestamp">{showDateTime(timeMs)}</span> },
  { title: 'Who', isOptional: true, cell: ({ by }) => by },
  {
    title: 'What',
    cell: ({ by, action, subject, detail }) => (
      <div class="breakable">
        <strong class="on-phone">{by} </strong>
        <Badge>{action}</Badge> {subject} {detail && <span class="faint small">{detail}</span>}
      </div>
    ),
  },
  { title: 'Address', isOptional: true, cell: ({ from }) => <span class="faint">{from}</span> },
]
