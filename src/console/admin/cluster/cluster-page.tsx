import type { ClusterStatus, getCluster } from '../../../api-types/cluster.ts'
import { describeFailingLink, describeWeakness } from '../../../api-types/cluster-strength.ts'
import {
  describeCauses,
  describeConflicts,
  isPossiblyNotRunning,
} from '../../../api-types/member-causes.ts'
import { describeStalls, STALL_ADVICE } from '../../../api-types/stalls.ts'
import { TWO_NODES } from '../../../safeguards/drain.ts'
import { call } from '../../api/client.ts'
import { useSession } from '../../api/session.ts'
import { useLoad } from '../../api/use-load.ts'
import { Badge, Loaded, Notice } from '../../components/feedback.tsx'
import { Card, Page } from '../../components/page.tsx'
import { showBytes, showCount, showNumber } from '../../format.ts'
import { type Figure, Figures } from '../components/figures.tsx'
import { LIVE } from '../refresh.ts'
import { JobsCard } from './jobs-card.tsx'
import { MovesCard } from './moves-card.tsx'
import { NodesCard, WaitingNodes } from './nodes-card.tsx'
import { RequestPlots } from './request-plots.tsx'

export function ClusterPage() {
  const cluster = useLoad(
    (signal) => call<typeof getCluster>('GET', '/cluster', { signal }),
    [],
    LIVE,
  )
  // A node that does not respond says nothing about the cluster, so its last status is not shown.
  const value = cluster.problem ? undefined : cluster.value
  const mayAdminister = useSession().may('administer')
  return (
    <Page
      title="Cluster"
      status={value && <Health status={value} />}
      description={value && `${value.cluster}, as seen by ${value.self}`}
    >
      <Loaded from={{ ...cluster, value }}>
        {(status) => (
          <>
            <HealthNotice status={status} />
            <WaitingNodes status={status} onChange={cluster.reload} />
            <Card>
              <Figures figures={figuresOf(status)} />
            </Card>
            <RequestPlots />
            <MovesCard status={status} />
            {describeCauses(status).map((cause) => (
              <Notice key={cause} tone="bad">
                {cause}
              </Notice>
            ))}
            {describeDetours(status).map((detour) => (
              <Notice key={detour} tone="warning">
                {detour}.
              </Notice>
            ))}
            {describeStalls(status).map((stalls) => (
              <Notice key={stalls} tone="warning">
                {stalls}; {STALL_ADVICE}.
              </Notice>
            ))}
            <NodesCard status={status} onChange={cluster.reload} />
            {mayAdminister && <JobsCard />}
          </>
        )}
      </Loaded>
    </Page>
  )
}

/** Describes the links that a third node relays, except one that `HealthNotice` already names. */
function describeDetours(status: ClusterStatus): string[] {
  return (status.links ?? [])
    .filter(({ through }) => through !== undefined)
    .map((link) => describeFailingLink(link))
    .filter((detour) => detour !== describeWeakness(status))
}

function Health({ status }: { readonly status: ClusterStatus }) {
  if (!status.hasQuorum) return <Badge tone="bad">no quorum</Badge>
  if (describeWeakness(status) !== undefined) return <Badge tone="warning">degraded</Badge>
  if (status.members.length === 2) return <Badge tone="warning">no failover</Badge>
  return <Badge tone="good">healthy</Badge>
}

function HealthNotice({ status }: { readonly status: ClusterStatus }) {
  const { hasQuorum, members, partitions, copies } = status
  if (!hasQuorum) {
    const missingVoters = members.filter(
      (member) => member.role === 'voter' && isPossiblyNotRunning(member),
    )
    return (
      <Notice tone="bad">
        <strong>No quorum.</strong> This node cannot reach a majority of the voters, so nothing can
        be changed.{' '}
        {missingVoters.length > 0 && `Start ${missingVoters.map(({ id }) => id).join(' or ')}.`}
        {describeConflicts(status).map((conflict) => ` Conflict: ${conflict}.`)}
      </Notice>
    )
  }
  if (partitions?.lost !== undefined) {
    return (
      <Notice tone="bad">
        <strong>{showCount(partitions.lost, 'partition')} lost.</strong> To continue without their
        data: <code>aether cluster accept-loss</code>
      </Notice>
    )
  }
  if (partitions?.stranded !== undefined) {
    return (
      <Notice tone="bad">
        <strong>{showCount(partitions.stranded, 'partition')} without a majority of copies.</strong>{' '}
        To continue with the remaining copies: <code>aether cluster accept-loss</code>
      </Notice>
    )
  }
  const hasLostChunks = copies?.chunks.some((group) => group.copies === 0)
  if (copies?.damagedRecords || hasLostChunks) {
    return (
      <Notice tone="bad">
        <strong>Some files have no intact copy on any running node.</strong>{' '}
        <code>aether verify</code> lists them.
      </Notice>
    )
  }
  const reason = describeWeakness(status)
  if (reason === undefined) {
    return members.length === 2 && <Notice tone="warning">{TWO_NODES}. Add a third node.</Notice>
  }
  return (
    <Notice tone="warning">
      <strong>Not at full strength:</strong> {reason}.
    </Notice>
  )
}

function figuresOf(status: ClusterStatus): Figure[] {
  const { members, partitions, hasQuorum } = status
  const upMembers = members.filter(({ state }) => state === 'up')
  const voters = members.filter(({ role }) => role === 'voter')
  const freeBytesPerDisk = upMembers.flatMap(({ vitals }) =>
    vitals?.diskTotalBytes ? vitals.diskFreeBytes : [],
  )
  const majority = Math.floor(voters.length / 2) + 1
  const spareVoters = voters.filter(({ state }) => state === 'up').length - majority
  const targetCopies = Math.min(partitions?.replicas ?? members.length, members.length)
  return [
    {
      label: 'Nodes up',
      value: `${upMembers.length} of ${members.length}`,
      note:
        spareVoters > 0
          ? `tolerates ${showCount(spareVoters, 'failure')}`
          : 'tolerates no failures',
    },
    {
      label: 'Copies',
      value: showNumber(targetCopies),
      note: hasQuorum ? describeMissingCopies(status) : 'unknown without a quorum',
    },
    {
      label: 'Partitions',
      value: showNumber(partitions?.total ?? 0),
      note: `${showNumber(partitions?.moves?.partitions ?? 0)} moving`,
    },
    {
      label: 'Disk free',
      value: freeBytesPerDisk.length === 0 ? '–' : showBytes(Math.min(...freeBytesPerDisk)),
      note: members.length > 1 ? 'on the fullest node' : 'on this node',
    },
  ]
}

/** Returns the note of the "Copies" figure: `of all data`, or what is under-replicated. */
function describeMissingCopies({ partitions, copies }: ClusterStatus): string {
  const underReplicatedChunks = copies?.chunks.reduce((sum, { count }) => sum + count, 0) ?? 0
  const underReplicated: string[] = []
  if (partitions?.underReplicated) {
    underReplicated.push(showCount(partitions.underReplicated, 'partition'))
  }
  if (underReplicatedChunks > 0) underReplicated.push(showCount(underReplicatedChunks, 'chunk'))
  return underReplicated.length === 0
    ? 'of all data'
    : `some missing for ${underReplicated.join(' and ')}`
}
