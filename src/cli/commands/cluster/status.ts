import type { ClusterStatus } from '../../../api-types/cluster.ts'
import { describeWeakness } from '../../../api-types/cluster-strength.ts'
import {
  describeCauses,
  describeConflicts,
  describeSettingDifferences,
  isPossiblyNotRunning,
} from '../../../api-types/member-causes.ts'
import { describeStalls, STALL_ADVICE } from '../../../api-types/stalls.ts'
import { roughDuration } from '../../../base/duration.ts'
import { showBytes } from '../../../base/quantity.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { SLOW_SYNC_MS } from '../../../base/slow-sync.ts'
import { describeClocks } from '../../../safeguards/doctor/clocks.ts'
import { describeKeys } from '../../../safeguards/doctor/keys.ts'
import { describeLinks } from '../../../safeguards/doctor/links.ts'
import { describeZones } from '../../../safeguards/doctor/zones.ts'
import { table } from '../../output/table.ts'
import { describeCopies } from './copies.ts'
import { describeMoves } from './moves.ts'
import { describeServices } from './services.ts'

/** Formats the cluster status for a terminal: a summary, a member table, and suggested commands. */
export function formatStatus(status: ClusterStatus): string {
  const { cluster, self, epoch, slot, members, waiting } = status
  const lines = [
    `cluster ${cluster} as seen by ${self}: membership version ${epoch}, control log position ${slot}`,
  ]
  lines.push(describeQuorum(status), describePartitions(status))
  if (members.length > 0) lines.push(describeStrength(status), ...describeCopies(status))
  lines.push(...describeZones(status))
  lines.push(...describeCauses(status), ...members.flatMap(describeSlowDisk))
  lines.push(...describeStalls(status).map((stalls) => `cpu: ${stalls}; ${STALL_ADVICE}`))
  lines.push(...describeConflicts(status).map((conflict) => `history: CONFLICT, ${conflict}`))
  lines.push(...describeSettingDifferences(status).map((difference) => `settings: ${difference}`))
  lines.push(...describeKeys(status), ...describeLinks(status))
  lines.push(...describeServices(status), ...describeClocks(status), ...describeMoves(status), '')
  const rows = members.map((member) => memberRow(member, status))
  if (rows.length > 0) lines.push(...table([HEADINGS, ...rows]))
  lines.push(...adviseOnConflicts(status))
  lines.push(...adviseOnAbsent(status), ...waiting.flatMap((node) => adviseOnWaiting(node, status)))
  // Strip control characters, so that a server cannot inject terminal escape sequences.
  return lines.map((line) => line.replace(/\p{Cc}/gu, ' ').trimEnd()).join('\n')
}

const HEADINGS = [
  'node',
  'role',
  'state',
  'address',
  'connected',
  'slots behind',
  'leads',
  'holds',
  'lacks',
  'disk free',
  'up for',
  'version',
]

type Member = ClusterStatus['members'][number]
type WaitingNode = ClusterStatus['waiting'][number]

function memberRow(member: Member, { partitions }: ClusterStatus): string[] {
  const led = partitions?.led.find(({ node }) => node === member.id)
  return [
    member.id,
    member.role,
    stateOf(member),
    member.address || '-',
    member.isConnected ? 'yes' : 'no',
    `${member.behindSlots ?? '?'}`,
    `${led?.partitions ?? 0}`,
    `${member.replicas}`,
    `${member.replicasBehind}`,
    formatDiskSpace(member),
    formatUptime(member),
    member.vitals?.version ?? '?',
  ]
}

/**
 * Returns advice about members that appear to be stopped. Without a quorum, no member has the state
 * `down`, because only a majority can declare that.
 */
function adviseOnAbsent({ members, waiting, hasQuorum }: ClusterStatus): string[] {
  // Give no advice if there is no quorum after a disk rollback. A node that stopped because of the
  // conflict would stop again if started, and cannot be drained.
  if (!hasQuorum && members.some(({ conflict }) => conflict !== undefined)) return []
  const candidates = hasQuorum ? members.filter(({ state }) => state === 'down') : members
  const waitingIds = new Set(waiting.map(({ id }) => id))
  const absent = candidates
    .filter(
      (member) =>
        isPossiblyNotRunning(member) && !member.isDiskStalled && !waitingIds.has(member.id),
    )
    .map(({ id }) => id)
  const last = absent.at(-1)
  if (last === undefined) return []
  return [
    '',
    `Start ${absent.join(' and ')} again. In Kubernetes, scale the StatefulSet back up.`,
    `A node must be running to hand over its data. To shrink the cluster, start ${last} first, then drain it: aether cluster drain ${shellWord(last)}`,
    ...(hasQuorum
      ? [`Remove the node only if its disk is lost: aether cluster remove ${shellWord(last)}`]
      : []),
  ]
}

const SNAPSHOT_ADVICE =
  'After restoring all machines from snapshots, keep the node that did not stop. See "Restore all machines from snapshots" in the manual.'

function adviseOnConflicts({ members, hasQuorum }: ClusterStatus): string[] {
  const member = members.find(({ conflict }) => conflict !== undefined)
  if (member === undefined) return []
  const salvageAdvice =
    "Conflicting data is not merged: each node keeps its own copy. To extract a node's data, stop the node, and run this on its machine: aether salvage <new directory> --config <file>"
  if (hasQuorum) {
    const removeAdvice = `Then remove ${member.id}, and move its data directory aside so that it can rejoin: aether cluster remove ${shellWord(member.id)}`
    return ['', salvageAdvice, removeAdvice]
  }
  const recoverAdvice =
    'If none of the nodes reports a quorum, stop all nodes, and run this on the node that you want to keep: aether cluster recover --config <file>'
  return ['', salvageAdvice, recoverAdvice, SNAPSHOT_ADVICE]
}

function adviseOnWaiting(
  { id, address }: WaitingNode,
  { members, hasQuorum }: ClusterStatus,
): string[] {
  if (!hasQuorum) return ['', `${id} at ${address} is waiting to join, which needs a quorum.`]
  if (members.every((member) => member.id !== id)) {
    return ['', `${id} at ${address} is waiting to be added: aether cluster add ${shellWord(id)}`]
  }
  return [
    '',
    `${id} at ${address} is trying to join, but the cluster already has a member ${id} with a different data directory.`,
    `Run this only if the disk of the existing member is lost: aether cluster remove ${shellWord(id)}`,
  ]
}

function stateOf({ state, vitals, isDraining, isDiskStalled }: Member): string {
  if (isDiskStalled) return 'disk stalled'
  if (state !== 'up') return state
  if (isDraining) return 'draining'
  return vitals?.isReady === false ? 'not ready' : state
}

function describeSlowDisk({ id, state, isDiskStalled, vitals }: Member): string[] {
  const waitMs = vitals?.diskWaitMs ?? 0
  if (state !== 'up' || isDiskStalled || waitMs < SLOW_SYNC_MS) return []
  return [`disk: SLOW on ${id}, an fsync has taken ${(waitMs / 1_000).toFixed(1)} s`]
}

function formatDiskSpace({ vitals }: Member): string {
  if (vitals === undefined || vitals.diskTotalBytes === 0) return '?'
  const { diskFreeBytes, diskTotalBytes } = vitals
  return `${showBytes(diskFreeBytes)} of ${showBytes(diskTotalBytes)}`
}

/**
 * Formats a member's uptime. It compares the node's clock with the local clock, so skew affects it.
 */
function formatUptime({ state, isConnected, vitals }: Member): string {
  if (state === 'down') return '-'
  if (vitals === undefined || !isConnected) return '?'
  return roughDuration(Date.now() - vitals.startedMs)
}

const RECOVER_ADVICE =
  'As a last resort, if too many nodes are permanently lost, stop all nodes, and run this on the node that ran last: aether cluster recover --config <file>'

function describeQuorum({ self, members, hasQuorum }: ClusterStatus): string {
  if (members.length === 0) return `${self} does not have the member list yet`
  const voters = members.filter(({ role }) => role === 'voter')
  const connected = voters.filter(({ isConnected }) => isConnected)
  const voterCount = `${connected.length} of ${voters.length} voters`
  if (hasQuorum) return `quorum: ${voterCount}`
  if (members.some(({ id, isDiskStalled }) => id === self && isDiskStalled)) {
    return `NO QUORUM on ${self}: its disk has stalled. Try another node.`
  }
  const missing = voters.filter(isPossiblyNotRunning).map(({ id }) => id)
  const next = missing.length === 0 ? '' : ` Start ${missing.join(' or ')}. ${RECOVER_ADVICE}`
  return `NO QUORUM: ${voterCount} reachable, so the cluster cannot agree on changes.${next}`
}

function describePartitions({ partitions, members, hasQuorum }: ClusterStatus): string {
  if (partitions === undefined) return 'partitions: not assigned to members yet'
  const { tableVersion, total, underReplicated, removed = [] } = partitions
  const version = `table version ${tableVersion}`
  if (!hasQuorum) return `partitions: ${total}, replica status currently unknown, ${version}`
  const unavailable = describeUnavailable(partitions)
  if (unavailable) return `partitions: ${unavailable.count}, ${version}; ${unavailable.next}`
  if (underReplicated === 0) return `partitions: ${total}, none under-replicated, ${version}`
  const prefix = `partitions: ${underReplicated} of ${total} UNDER-REPLICATED`
  if (removed.length > 0) {
    const canMove = partitions.replicas !== undefined && !partitions.awaitsUpgrade
    const addAdvice = canMove ? 'add a node' : `add a node with the id ${removed[0]}`
    const next = partitions.moves === undefined ? addAdvice : 'they are being rebuilt'
    return `${prefix} since ${removed.join(' and ')} was removed: ${next}, ${version}`
  }
  const down = members.filter(({ state }) => state === 'down').map(({ id }) => id)
  if (down.length > 0) return `${prefix} while ${down.join(' and ')} is down, ${version}`
  const behind = members.filter(({ replicasBehind }) => replicasBehind > 0).map(({ id }) => id)
  if (behind.length === 0) return `${prefix}, ${version}`
  return `${prefix} until ${behind.join(' and ')} has caught up, ${version}`
}

function describeUnavailable(partitions: NonNullable<ClusterStatus['partitions']>) {
  const { total, lost, stranded, withoutMajority } = partitions
  const acceptCommand = 'aether cluster accept-loss'
  const strandedText =
    'WITHOUT A MAJORITY (too few replicas remain after a node was removed; the data still exists on a member)'
  if (lost !== undefined) {
    const others = stranded === undefined ? '' : `, and ${stranded} ${strandedText}`
    return {
      count: `${lost} of ${total} LOST${others}`,
      next: `to continue without the data of the lost partitions: ${acceptCommand}`,
    }
  }
  if (stranded !== undefined) {
    const next = `to continue with that copy, which may be missing the latest writes: ${acceptCommand}`
    return { count: `${stranded} of ${total} ${strandedText}`, next }
  }
  if (withoutMajority === undefined) return undefined
  const next = 'requests for these partitions get 503 until the nodes that store them are back'
  return { count: `${withoutMajority} of ${total} WITHOUT A MAJORITY`, next }
}

/**
 * Returns the status line that says whether all members are healthy and all data is fully
 * replicated.
 */
function describeStrength(status: ClusterStatus): string {
  const reason = describeWeakness(status)
  return reason === undefined
    ? 'strength: full, every member is healthy and has all its data'
    : `strength: NOT FULL, ${reason}`
}
