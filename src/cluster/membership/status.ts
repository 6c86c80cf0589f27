import type { NodeId } from '../../base/ids.ts'
import { STALLED_MS } from '../../storage/index.ts'
import type { MembershipSnapshot } from '../control/index.ts'
import {
  behindIn,
  type IsBehind,
  isDraining,
  LOST,
  lacksMajority,
  lostPartitions,
  type MemberCondition,
  type PartitionTable,
  partitionsInMinority,
  partitionsLed,
  underReplicated,
} from '../partition/index.ts'
import type { Moves } from '../rebalance/index.ts'
import type { Vitals } from '../wire/index.ts'
import type { ClusterStatus, MemberStatus, MemberVitals, PartitionStatus } from './admin.ts'
import { missingQuorum } from './change-rules.ts'
import { copyStatus } from './copies.ts'
import type { HistoryConflict } from './disk-clock.ts'
import { duplicateHost } from './duplicates.ts'
import { progressOf } from './member-condition.ts'
import type { MemberHealth } from './member-health.ts'
import { settingDifferences } from './setting-differences.ts'
import type { Observations } from './view.ts'
import type { Applicant } from './waiting-list.ts'

/**
 * The cluster's status as one node knows it. The platform asks for its members many times a second,
 * so what takes passes over all partitions is computed only when it is read.
 */
export function clusterStatus(known: Known): ClusterStatus {
  const { cluster, committed, observed, table } = known
  return {
    cluster,
    self: observed.self,
    epoch: committed.epoch,
    slot: observed.applied.get(observed.self) ?? 0,
    hasQuorum: missingQuorum(committed, observed) === undefined,
    members: memberStatuses(known),
    waiting: known.applicants.map(({ id, address }) => ({ id, address })),
    get partitions() {
      return table && partitionStatus(table, known)
    },
    get settingDifferences() {
      return settingDifferences(known.health)
    },
    get copies() {
      return copyStatus(table, known.health)
    },
  }
}

export type Known = {
  readonly cluster: string
  readonly committed: MembershipSnapshot
  readonly observed: Observations
  readonly applicants: readonly Applicant[]
  readonly health: readonly MemberHealth[]
  readonly table: PartitionTable | undefined
  readonly moves: Pick<Moves, 'isEnabled' | 'status' | 'heldBytes'>
  /** As `PeerLinks.causeOf`. */
  readonly causeOf?: (id: NodeId) => string | undefined
  readonly conflictWith?: (id: NodeId) => HistoryConflict | undefined
  /** What a draining member still has besides partitions. */
  readonly remainsOn: (id: NodeId) => readonly string[]
}

function memberStatuses(known: Known): readonly MemberStatus[] {
  const { committed, observed, health, table, moves, remainsOn } = known
  const { self, connected } = observed
  const applied = appliedSlots(known)
  const latest = Math.max(0, ...applied.values())
  const isBehind = table === undefined ? () => false : reportedBehind(table, health)
  const stalled = health.filter(({ vitals }) => isDiskStalled(vitals)).map(({ id }) => id)
  return committed.members.map(({ id, address, role }) => {
    const slot = applied.get(id)
    const member = health.find((each) => each.id === id)
    const held = partitionsOf(id, table)
    const heldBytes = moves.heldBytes(id)
    const duplicateAt = duplicateHost(id, health)
    // A node whose disk has stalled gives up its contact, which is no fault of the network.
    const isStalled = stalled.includes(id) || stalled.includes(self)
    const conflict = known.conflictWith?.(id)
    const cause = isStalled || conflict ? undefined : known.causeOf?.(id)
    return {
      id,
      address,
      role,
      // A node that is cut off from a majority finds only itself down, but it does answer.
      state: id === self && member?.state === 'down' ? 'up' : (member?.state ?? 'up'),
      isConnected: id === self || connected.has(id),
      ...(cause !== undefined && { cause }),
      ...(conflict !== undefined && { conflict }),
      behindSlots: slot === undefined ? undefined : latest - slot,
      replicas: held.length,
      replicasBehind: Math.max(
        held.filter((partition) => isBehind(partition, id)).length,
        lagging(id, health),
      ),
      ...(heldBytes !== undefined && { heldBytes }),
      ...(isDraining(table, id) && { isDraining: true as const, remaining: remainsOn(id) }),
      ...(table?.excluded?.get(id) === 'absent' && { isAbsent: true as const }),
      ...(stalled.includes(id) && { isDiskStalled: true as const }),
      ...(duplicateAt !== undefined && { duplicateAt }),
      vitals: member?.vitals === undefined ? undefined : shown(member.vitals),
    }
  })
}

/** Consensus messages tell a learner nothing of other learners, and little of idle voters. */
function appliedSlots({ observed, health }: Known): ReadonlyMap<NodeId, number> {
  const applied = new Map(observed.applied)
  for (const { id, state, vitals } of health) {
    if (state === 'down' || vitals?.slot === undefined) continue
    applied.set(id, Math.max(applied.get(id) ?? 0, vitals.slot))
  }
  return applied
}

function isDiskStalled(vitals: Vitals | undefined): boolean {
  return vitals?.isWithdrawn === true || (vitals?.diskWaitMs ?? 0) >= STALLED_MS
}

/** During moves tables follow each other about as fast as heartbeats. */
const MOVE_VERSIONS_LAG = 3

/** A move gives a node no replica that it lacks, so then a report for a recent table will do. */
function reportedBehind(table: PartitionTable, health: readonly MemberHealth[]): IsBehind {
  const isMoving = table.rows.some(({ target }) => target !== undefined)
  const version = Math.max(1, table.version - (isMoving ? MOVE_VERSIONS_LAG : 0))
  return behindIn({ version }, progressOf(health))
}

/** The partitions of which the node should hold a replica. */
function partitionsOf(id: NodeId, table: PartitionTable | undefined): readonly number[] {
  if (table === undefined) return []
  const byNode = HELD.get(table) ?? new Map<NodeId, readonly number[]>()
  const held =
    byNode.get(id) ??
    table.rows.flatMap(({ replicas }, partition) => (replicas.includes(id) ? [partition] : []))
  HELD.set(table, byNode.set(id, held))
  return held
}

/** A table never changes, and is replaced rarely. */
const HELD = new WeakMap<PartitionTable, Map<NodeId, readonly number[]>>()

/**
 * How many replicas of the node are behind, as reported by their primaries. The node's own report
 * can differ, since it does not know of writes that never reached it.
 */
function lagging(id: NodeId, health: readonly MemberHealth[]): number {
  return health
    .filter(({ state }) => state !== 'down')
    .flatMap(({ vitals }) => vitals?.lagging ?? [])
    .filter(({ node }) => node === id)
    .reduce((sum, { partitions }) => sum + partitions, 0)
}

/** Leaves out what only other nodes need. */
function shown({
  isWithdrawn: _withdrawn,
  duplicates: _duplicates,
  keys: _keys,
  slot: _slot,
  settings: _settings,
  ...vitals
}: Vitals): MemberVitals {
  const { lagging: _lagging, uploadsBegun: _begun, oldestUpload: _oldest, ...others } = vitals
  const {
    removedBlobs: _removed,
    level: _level,
    clockMs: _clock,
    censusAgeMs: _age,
    storage,
    ...rest
  } = others
  if (storage === undefined) return rest
  return {
    ...rest,
    storage: { isCatchingUp: storage.isCatchingUp, lostChunks: storage.lostChunks },
  }
}

function partitionStatus(table: PartitionTable, known: Known): PartitionStatus {
  const { committed, health } = known
  const conditions = new Map(
    health.map(({ id, state }): [NodeId, MemberCondition] => [
      id,
      state === 'down' ? 'down' : 'present',
    ]),
  )
  const isBehind = reportedBehind(table, health)
  const members = committed.members.map(({ id }) => id)
  const holders = new Set(table.rows.flatMap(({ replicas }) => replicas))
  const staying = members.filter((id) => !isDraining(table, id)).length
  const lost = lostPartitions(table, members)
  const stranded = partitionsInMinority(table, members)
  const up = members.filter((id) => conditions.get(id) !== 'down')
  const withoutMajority = table.rows.filter((row) => lacksMajority(row, up)).length
  const moves = known.moves.status()
  const led = [...partitionsLed(table)]
    .filter(([node]) => node !== LOST)
    .map(([node, partitions]) => ({ node, partitions }))
  return {
    tableVersion: table.version,
    total: table.rows.length,
    replicas: table.factor,
    underReplicated: underReplicated(table, Math.min(table.factor, staying), conditions, isBehind),
    led,
    removed: [...holders].filter((id) => !members.includes(id) && id !== LOST).sort(),
    ...(lost > 0 && { lost }),
    ...(stranded > 0 && { stranded }),
    ...(withoutMajority > 0 && { withoutMajority }),
    ...(moves !== undefined && { moves }),
    ...(!known.moves.isEnabled && members.length > 1 && { awaitsUpgrade: true }),
  }
}
