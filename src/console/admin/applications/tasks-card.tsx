import { Link } from 'wouter-preact'
import type { BlueprintStatus } from '../../../api-types/blueprints.ts'
import type { Task } from '../../../api-types/tasks.ts'
import { Badge, Notice } from '../../components/feedback.tsx'
import { Card } from '../../components/page.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { Time } from '../../components/time.tsx'
import { href } from '../../location.ts'
import { StateBadge } from '../components/state-badge.tsx'

type Props = { readonly status: BlueprintStatus }

/** Shows which task the rollout is waiting for, if any. */
export function AwaitedTask({ status: { awaitedTask: task, canary, revision } }: Props) {
  if (task === undefined) return null
  return (
    <Notice>
      Revision {canary?.revision ?? revision} is waiting for its task <TaskLink task={task} />,
      which {task.reason}.
    </Notice>
  )
}

export function TasksCard({ status: { tasks = [] } }: Props) {
  if (tasks.length === 0) return null
  return (
    <Card title="Tasks">
      <Table
        label="Tasks"
        columns={COLUMNS}
        rows={tasks.toReversed()}
        keyOf={({ id }) => id}
        rowsMax={5}
      />
    </Card>
  )
}

function TaskLink({ task: { id, blueprint } }: { readonly task: Task }) {
  return (
    <Link href={href`/applications/${blueprint}/logs?instance=${id}`} title="Show its log">
      {id}
    </Link>
  )
}

const COLUMNS: readonly Column<Task>[] = [
  {
    title: 'Task',
    cell: (task) => (
      <div class="row">
        <TaskLink task={task} />
        {task.isBeforeRollout && <Badge tone="info">before rollout</Badge>}
      </div>
    ),
  },
  {
    title: 'State',
    cell: ({ state, reason }) => (
      <>
        <StateBadge state={state} />
        <div class="faint small">{reason}</div>
      </>
    ),
  },
  {
    title: 'Arguments',
    isOptional: true,
    cell: ({ args }) => args.length > 0 && <code class="breakable">{args.join(' ')}</code>,
  },
  { title: 'Created', isOptional: true, cell: ({ createdMs }) => <Time ms={createdMs} /> },
  { title: 'By', isOptional: true, cell: ({ by }) => by },
]
