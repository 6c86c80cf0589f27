import type {
  addMember,
  ClusterStatus,
  cancelDrain,
  drainMember,
  getCluster,
  removeMember,
} from '../../../api-types/cluster.ts'
import { roughDuration } from '../../../base/duration.ts'
import { drainWarning } from '../../../safeguards/drain.ts'
import { call } from '../../api/client.ts'
import { useSession } from '../../api/session.ts'
import { DialogButton } from '../../components/dialog.tsx'
import { Badge, Notice } from '../../components/feedback.tsx'
import { Card } from '../../components/page.tsx'
import { type Column, Table } from '../../components/table.tsx'
import { showNumber } from '../../format.ts'
import { ConfirmButton } from '../components/confirm-button.tsx'
import { StateBadge } from '../components/state-badge.tsx'
import { UsageBar } from '../components/usage-bar.tsx'

type Member = ClusterStatus['members'][number]

type NodesProps = { readonly status: ClusterStatus; readonly onChange: () => void }

export function NodesCard({ status, onChange }: NodesProps) {
  const { self, members, partitions, hasQuorum } = status
  const mayChange = useSession().may('administer') && hasQuorum && members.length > 1
  const primaryCountOf = (id: string) =>
    partitions?.led.find(({ node }) => node === id)?.partitions ?? 0
  const columns: Column<Member>[] = [
    {
      title: 'Node',
      cell: ({ id, address }) => (
        <>
          <div class="row">
            <strong>{id}</strong>
            {id === self && members.length > 1 && <Badge>this node</Badge>}
          </div>
          <div class="faint small">{address}</div>
        </>
      ),
    },
    { title: 'State', cell: (member) => <StateBadge state={stateOf(member)} /> },
    { title: 'Role', isOptional: true, cell: ({ role }) => role },
    { title: 'Uptime', isOptional: true, cell: showUptime },
    {
      title: 'Partitions',
      kind: 'number',
      isOptional: true,
      cell: (member) => showNumber(member.replicas),
    },
    {
      title: 'Primary of',
      kind: 'number',
      isOptional: true,
      cell: (member) => showNumber(primaryCountOf(member.id)),
    },
    {
      title: 'Behind in',
      kind: 'number',
      isOptional: true,
      cell: (member) => showNumber(member.replicasBehind),
    },
    { title: 'Disk used', cell: renderDiskUsage },
  ]
  const actions: Column<Member> = {
    title: 'Actions',
    kind: 'actions',
    cell: (member) => <NodeAction member={member} onChange={onChange} />,
  }
  return (
    <Card title="Nodes">
      <Table
        label="Nodes"
        columns={mayChange ? [...columns, actions] : columns}
        rows={members}
        keyOf={({ id }) => id}
      />
    </Card>
  )
}

/** Lists the nodes that are waiting to join the cluster. */
export function WaitingNodes({ status: { waiting }, onChange }: NodesProps) {
  const mayAdd = useSession().may('administer')
  const add = (id: string) =>
    call<typeof addMember>('POST', '/cluster/members', { body: { id } }).then(onChange)
  return (
    <>
      {waiting.map(({ id, address }) => (
        <Notice key={id}>
          <div class="card-head">
            <span>
              <strong>{id}</strong> at {address} is waiting to be added.
            </span>
            {mayAdd && (
              <DialogButton
                text={`Add ${id}`}
                title={`Add ${id}?`}
                submit="Add"
                onSubmit={() => add(id)}
              >
                <p>The node becomes a member, and its share of the data is copied to it.</p>
              </DialogButton>
            )}
          </div>
        </Notice>
      ))}
    </>
  )
}

function NodeAction({
  member,
  onChange,
}: {
  readonly member: Member
  readonly onChange: () => void
}) {
  const { id, state, isDraining } = member
  const options = { params: { id } }
  const remove = () =>
    call<typeof removeMember>('DELETE', '/cluster/members/{id}', options).then(onChange)
  const drain = () =>
    call<typeof drainMember>('PUT', '/cluster/members/{id}/drain', options).then(onChange)
  const reviewDrain = async () => [
    drainWarning(await call<typeof getCluster>('GET', '/cluster'), id),
  ]
  const keep = () =>
    call<typeof cancelDrain>('DELETE', '/cluster/members/{id}/drain', options).then(onChange)
  if (state === 'down') {
    return (
      <ConfirmButton key="remove" verb="Remove" subject={`node ${id}`} onConfirm={remove}>
        The node can never rejoin with its existing data. Its copies are rebuilt on the other nodes.
      </ConfirmButton>
    )
  }
  if (isDraining) {
    return (
      <DialogButton
        text="Keep"
        kind="quiet"
        label={`Keep node ${id}`}
        title={`Keep node ${id}?`}
        submit="Keep"
        onSubmit={keep}
      >
        <p>The drain is cancelled, and the node gets its share of the data back.</p>
      </DialogButton>
    )
  }
  return (
    <ConfirmButton
      key="drain"
      verb="Drain"
      subject={`node ${id}`}
      review={reviewDrain}
      onConfirm={drain}
    >
      Its data and instances move to the other nodes. Then it leaves the cluster permanently.
    </ConfirmButton>
  )
}

function stateOf({ state, vitals, isDraining, isDiskStalled }: Member): string {
  if (isDiskStalled) return 'disk stalled'
  if (state !== 'up') return state
  if (isDraining) return 'draining'
  if (vitals?.isFull) return 'disk full'
  return vitals?.isReady === false ? 'not ready' : state
}

function showUptime({ isConnected, vitals }: Member): string {
  return vitals === undefined || !isConnected ? '–' : roughDuration(Date.now() - vitals.startedMs)
}

function renderDiskUsage({ vitals }: Member) {
  if (!vitals?.diskTotalBytes) return '–'
  const { diskTotalBytes, diskFreeBytes } = vitals
  return <UsageBar usedBytes={diskTotalBytes - diskFreeBytes} bytesMax={diskTotalBytes} />
}
