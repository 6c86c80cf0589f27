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
import { zoneStatuses } from './zone-status.ts'

/**
 * Returns the cluster status as seen by this node. The platform reads `members` many times a
 * second, so the other expensive fields are computed lazily.
 */
export function clusterStatus(sources: StatusSources): ClusterStatus {
  const { cluster, committed, observed, table } = sources
  const members = memberStatuses(sources)
  return {
    cluster,
    self: observed.self,
    epoch: committed.epoch,
    slot: observed.applied.get(observed.self) ?? 0,
    hasQuorum: missingQuorum(committed, observed) === undefined,
    members,
    waiting: sources.applicants.map(({ id, address }) => ({ id, address })),
    get partitions() {
      return table && partitionStatus(table, sources)
    },
    get zones() {
      return table && zoneStatuses(members, table)
    },
    get settingDifferences() {
      return settingDifferences(sources.health)
    },
    get copies() {
      return copyStatus(table, sources.health)
    },
  }
}

export type StatusSources = {
  readonly cluster: string
  readonly committed: MembershipSnapshot
  /** A slot by which `committed` was in effect. */
  readonly epochSlot: number
  readonly observed: Observations
  readonly applicants: readonly Applicant[]
  readonly health: readonly MemberHealth[]
  readonly table: PartitionTable | undefined
  readonly moves: Pick<Moves, 'isEnabled' | 'status' | 'heldBytes'>
  /** Returns why a running peer is unreachable. See `PeerLinks.causeOf`. */
  readonly causeOf?: (id: NodeId) => string | undefined
  readonly conflictWith?: (id: NodeId) => HistoryConflict | undefined
  readonly zoneOf?: (id: NodeId) => string | undefined
  /** Lists what a draining member still holds besides partitions. */
  readonly remainsOn: (id: NodeId) => readonly string[]
}

function memberStatuses(sources: StatusSources): readonly MemberStatus[] {
  const { committed, observed, health, table, moves, remainsOn } = sources
  const { self, connected } = observed
  const applied = appliedSlots(sources)
  const latestSlot = Math.max(0, ...applied.values())
  const isBehind = table === undefined ? () => false : reportedBehind(table, health)
  const withStalledDisk = health.filter(({ vitals }) => isDiskStalled(vitals)).map(({ id }) => id)
  return committed.members.map(({ id, address, role }) => {
    const slot = applied.get(id)
    const member = health.find((each) => each.id === id)
    const state = member?.state ?? 'up'
    const partitions = partitionsOf(id, table)
    const reportedBehindCount = partitions.filter((partition) => isBehind(partition, id)).length
    const heldBytes = moves.heldBytes(id)
    const duplicateAt = duplicateHost(id, health)
    // A node with a stalled disk may drop its links deliberately, so no network cause is reported.
    const isEitherDiskStalled = withStalledDisk.includes(id) || withStalledDisk.includes(self)
    const conflict = sources.conflictWith?.(id)
    const cause = isEitherDiskStalled || conflict ? undefined : sources.causeOf?.(id)
    const zone = sources.zoneOf?.(id)
    return {
      id,
      address,
      ...(zone !== undefined && { zone }),
      role,
      // A node that is cut off from the majority sees itself as down, although it is responding.
      state: id === self && state === 'down' ? 'up' : state,
      isConnected: id === self || connected.has(id),
      ...(cause !== undefined && { cause }),
      ...(conflict !== undefined && { conflict }),
      behindSlots: slot === undefined ? undefined : latestSlot - slot,
      ...(slot !== undefined && slot < sources.epochSlot && { mayLackMembership: true as const }),
      replicas: partitions.length,
      replicasBehind: Math.max(reportedBehindCount, countLaggingReplicas(id, health)),
      ...(heldBytes !== undefined && { heldBytes }),
      ...(isDraining(table, id) && { isDraining: true as const, remaining: remainsOn(id) }),
      ...(table?.excluded?.get(id) === 'absent' && { isAbsent: true as const }),
      ...(withStalledDisk.includes(id) && { isDiskStalled: true as const }),
      ...(duplicateAt !== undefined && { duplicateAt }),
      vitals: member?.vitals === undefined ? undefined : publicVitals(member.vitals),
    }
  })
}

/**
 * Returns the last applied slot of each member. Heartbeats fill the gaps, because consensus
 * messages carry no progress between learners, and little from idle voters.
 */
function appliedSlots({ observed, health }: StatusSources): ReadonlyMap<NodeId, number> {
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

/**
 * Number of table versions by which a report may lag during moves, when the table changes about as
 * often as heartbeats are sent.
 */
const MOVE_VERSIONS_LAG = 3

/**
 * Returns a predicate for replicas that are reported as behind. During moves a report for a recent
 * table is accepted, because a node only becomes a replica once it has the data.
 */
function reportedBehind(table: PartitionTable, health: readonly MemberHealth[]): IsBehind {
  const isMoving = table.rows.some(({ target }) => target !== undefined)
  const version = Math.max(1, table.version - (isMoving ? MOVE_VERSIONS_LAG : 0))
  return behindIn({ version }, progressOf(health))
}

/** Returns the partitions for which the table lists the node as a replica. */
function partitionsOf(id: NodeId, table: PartitionTable | undefined): readonly number[] {
  if (table === undefined) return []
  const byNode = PARTITIONS_BY_TABLE.get(table) ?? new Map<NodeId, readonly number[]>()
  const cached = byNode.get(id)
  if (cached !== undefined) return cached
  const partitions = table.rows.flatMap(({ replicas }, partition) =>
    replicas.includes(id) ? [partition] : [],
  )
  byNode.set(id, partitions)
  PARTITIONS_BY_TABLE.set(table, byNode)
  return partitions
}

/** Cache for `partitionsOf`. Tables are immutable, so an entry never becomes outdated. */
const PARTITIONS_BY_TABLE = new WeakMap<PartitionTable, Map<NodeId, readonly number[]>>()

/**
 * Counts the node's replicas that their primaries report as behind. The node's own report can
 * differ, because it cannot include writes that never reached the node.
 */
function countLaggingReplicas(id: NodeId, health: readonly MemberHealth[]): number {
  return health
    .filter(({ state }) => state !== 'down')
    .flatMap(({ vitals }) => vitals?.lagging ?? [])
    .filter(({ node }) => node === id)
    .reduce((sum, { partitions }) => sum + partitions, 0)
}

/** Removes the vitals that are only used between nodes. */
function publicVitals(vitals: Vitals): MemberVitals {
  const {
    isWithdrawn: _withdrawn,
    duplicates: _duplicates,
    keys: _keys,
    slot: _slot,
    settings: _settings,
    lagging: _lagging,
    uploadsBegun: _begun,
    oldestUpload: _oldest,
    removedBlobs: _removed,
    level: _level,
    clockMs: _clock,
    censusAgeMs: _age,
    hasClients: _clients,
    tunnels: _tunnels,
    storage,
    ...rest
  } = vitals
  if (storage === undefined) return rest
  return {
    ...rest,
    storage: { isCatchingUp: storage.isCatchingUp, lostChunks: storage.lostChunks },
  }
}

function partitionStatus(table: PartitionTable, sources: StatusSources): PartitionStatus {
  const { committed, health } = sources
  const conditions = new Map(
    health.map(({ id, state }): [NodeId, MemberCondition] => [
      id,
      state === 'down' ? 'down' : 'present',
    ]),
  )
  const isBehind = reportedBehind(table, health)
  const members = committed.members.map(({ id }) => id)
  const holders = new Set(table.rows.flatMap(({ replicas }) => replicas))
  const stayingCount = members.filter((id) => !isDraining(table, id)).length
  const lost = lostPartitions(table, members)
  const stranded = partitionsInMinority(table, members)
  const running = members.filter((id) => conditions.get(id) !== 'down')
  const withoutMajority = table.rows.filter((row) => lacksMajority(row, running)).length
  const moves = sources.moves.status()
  const led = [...partitionsLed(table)]
    .filter(([node]) => node !== LOST)
    .map(([node, partitions]) => ({ node, partitions }))
  return {
    tableVersion: table.version,
    total: table.rows.length,
    replicas: table.factor,
    underReplicated: underReplicated(
      table,
      Math.min(table.factor, stayingCount),
      conditions,
      isBehind,
    ),
    led,
    removed: [...holders].filter((id) => !members.includes(id) && id !== LOST).sort(),
    ...(lost > 0 && { lost }),
    ...(stranded > 0 && { stranded }),
    ...(withoutMajority > 0 && { withoutMajority }),
    ...(moves !== undefined && { moves }),
    ...(!sources.moves.isEnabled && members.length > 1 && { awaitsUpgrade: true }),
  }
}
