import type { Infer } from '../../../api-types/endpoint.ts'
import type { getJobs } from '../../../api-types/jobs.ts'
import { call } from '../../api/client.ts'
import { useLoad } from '../../api/use-load.ts'
import { Badge, Loaded, Notice } from '../../components/feedback.tsx'
import { Card } from '../../components/page.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { Time } from '../../components/time.tsx'
import { showCount } from '../../format.ts'
import { REGULARLY } from '../refresh.ts'

type Job = Infer<typeof getJobs.response>['jobs'][number]

/** A job's name, and its status on each node that runs it. */
type Row = readonly [name: string, onNodes: readonly Job[]]

export function JobsCard() {
  const load = (signal: AbortSignal) => call<typeof getJobs>('GET', '/cluster/jobs', { signal })
  return (
    <Card title="Background jobs">
      <Loaded from={useLoad(load, [], REGULARLY)}>
        {({ jobs, silent }) => (
          <>
            {silent.length > 0 && (
              <Notice tone="warning">No response from {silent.join(', ')}.</Notice>
            )}
            <JobTables rows={groupByName(jobs)} />
          </>
        )}
      </Loaded>
    </Card>
  )
}

/** Shows the failing jobs, and collapses the others. */
function JobTables({ rows }: { readonly rows: readonly Row[] }) {
  const isFailing = ([, onNodes]: Row) => onNodes.some((job) => job.consecutiveFailures > 0)
  const others = rows.filter((row) => !isFailing(row))
  return (
    <>
      <Table
        label="Failing jobs"
        columns={COLUMNS}
        rows={rows.filter(isFailing)}
        keyOf={([name]) => name}
      />
      <details>
        <summary>{showCount(others.length, 'job')} with no current failure</summary>
        <Table label="Background jobs" columns={COLUMNS} rows={others} keyOf={([name]) => name} />
      </details>
    </>
  )
}

/** Groups the jobs by name, with failing jobs first. */
function groupByName(jobs: readonly Job[]): Row[] {
  const sorted = jobs.toSorted(
    (a, b) => b.consecutiveFailures - a.consecutiveFailures || a.name.localeCompare(b.name),
  )
  return [...Map.groupBy(sorted, ({ name }) => name)]
}

const COLUMNS: readonly Column<Row>[] = [
  { title: 'Job', cell: ([name]) => <code class="breakable">{name}</code> },
  {
    title: 'Last run',
    cell: ([, onNodes]) => {
      const failingNodes = onNodes
        .filter((job) => job.consecutiveFailures > 0)
        .map((job) => job.node)
      const lastMs = Math.max(...onNodes.map(({ lastRunMs = 0 }) => lastRunMs))
      return (
        <div class="row">
          {lastMs === 0 ? 'none yet' : <Time ms={lastMs} />}
          {failingNodes.length > 0 && (
            <Badge tone="bad">failing on {failingNodes.join(', ')}</Badge>
          )}
        </div>
      )
    },
  },
  {
    title: 'Last error',
    cell: ([, onNodes]) =>
      onNodes
        .filter(({ lastError }) => lastError !== undefined)
        .map(({ node, lastError }) => (
          <div key={node} class="breakable">
            {node}: {lastError}
          </div>
        )),
  },
]
