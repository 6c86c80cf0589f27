import { useState } from 'preact/hooks'
import type { AuditEntry, listAudit } from '../../../api-types/audit.ts'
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

const FILTERS: readonly Filter[] = [
  { name: 'subject', label: 'What', placeholder: 'Contains text' },
  { name: 'by', label: 'Who' },
  { name: 'action', label: 'Action', placeholder: 'deploy' },
  { name: 'since', label: 'From', type: 'date' },
  { name: 'until', label: 'To', type: 'date' },
]

const PAGE_SIZE = 50

export function AuditLog() {
  const query = {
    subject: useQueryParameter('subject')[0] || undefined,
    by: useQueryParameter('by')[0] || undefined,
    action: useQueryParameter('action')[0] || undefined,
    // Without a zone, these times are parsed in the browser's time zone.
    sinceMs: parseTimestamp(`${useQueryParameter('since')[0]}T00:00:00`) || undefined,
    untilMs: parseTimestamp(`${useQueryParameter('until')[0]}T23:59:59.999`) || undefined,
  }
  const first = useLoad((signal) => loadPage(query, signal), [query])
  return (
    <>
      <FilterBar filters={FILTERS} />
      <Loaded from={first}>{(page) => <Entries first={page} query={query} />}</Loaded>
    </>
  )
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
          columns={COLUMNS}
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

const COLUMNS: readonly Column<AuditEntry>[] = [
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
