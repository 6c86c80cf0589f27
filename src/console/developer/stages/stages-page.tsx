import { Link } from 'wouter-preact'
import type { listStages, Stage } from '../../../api-types/stages.ts'
import { REGULARLY, SPARINGLY } from '../../admin/refresh.ts'
import { callRepository } from '../../api/client.ts'
import { useLoad } from '../../api/use-load.ts'
import { Badge, Empty, Loaded } from '../../components/feedback.tsx'
import { Card, Page } from '../../components/page.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { Time } from '../../components/time.tsx'
import { showCount } from '../../format.ts'
import { href } from '../../location.ts'
import { StageState, useStage } from './shown-stage.tsx'

/** Number of rows shown initially. Each open stage shown is checked, which reads all its POMs. */
const ROWS_MAX = 20

export function StagesPage() {
  const stageList = useLoad(
    (signal) => callRepository<typeof listStages>('stages', { all: true }, signal),
    [],
    REGULARLY,
  )
  return (
    <Page
      title="Stages"
      description="A stage holds a release until all its files are published together. Closed stages stay listed for a day."
    >
      <Loaded from={stageList}>
        {({ stages }) => (
          <Card>
            <Table
              label="Stages"
              columns={COLUMNS}
              rows={stages.toSorted((a, b) => Number(isClosed(a)) - Number(isClosed(b)))}
              keyOf={({ id }) => id}
              rowsMax={ROWS_MAX}
              empty={NO_STAGE}
            />
          </Card>
        )}
      </Loaded>
    </Page>
  )
}

function isClosed({ state }: Stage): boolean {
  return state === 'published' || state === 'dropped'
}

const NO_STAGE = (
  <Empty title="You have no stages">
    To keep a release here for testing, run <code>aether stage run --hold -- mvn deploy</code>.
  </Empty>
)

const COLUMNS: readonly Column<Stage>[] = [
  { title: 'Stage', cell: ({ id }) => <Link href={href`/stages/${id}`}>{id}</Link> },
  {
    title: 'Contents',
    isOptional: true,
    cell: ({ artifact }) => <span class="breakable">{artifact}</span>,
  },
  { title: 'Repository', isOptional: true, cell: ({ repository }) => repository },
  { title: 'State', cell: (stage) => <StageState stage={stage} /> },
  { title: 'Checks', cell: (stage) => stage.state === 'open' && <Verdict stage={stage} /> },
  { title: 'Opened by', isOptional: true, cell: ({ openedBy }) => openedBy },
  { title: 'Opened', isOptional: true, cell: ({ openedMs }) => <Time ms={openedMs} /> },
]

function Verdict({ stage }: { readonly stage: Stage }) {
  const { value, problem } = useStage(stage.id, {}, SPARINGLY)
  if (value === undefined || problem) return <Badge>{problem ? 'not checked' : 'checking'}</Badge>
  const { files, faults, warnings } = value
  if (files === 0) return <Badge>empty</Badge>
  if (faults.length > 0) return <Badge tone="bad">{showCount(faults.length, 'error')}</Badge>
  if (warnings.length === 0) return <Badge tone="good">no errors</Badge>
  return <Badge tone="warning">{showCount(warnings.length, 'warning')}</Badge>
}
