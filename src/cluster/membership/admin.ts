import type { NodeId } from '../../base/ids.ts'
import type { OutcomeUnknown, Unavailable } from '../../base/port.ts'
import type { Result } from '../../base/result.ts'
import type { ReplicationFactor } from '../partition/index.ts'
import type { MoveStatus } from '../rebalance/index.ts'
import type { StorageVitals, Vitals } from '../wire/index.ts'
import type { CopyStatus } from './copies.ts'
import type { HistoryConflict } from './disk-clock.ts'
import type { MemberState } from './member-health.ts'
import type { SettingDifference } from './setting-differences.ts'

/** The cluster administration interface, which every node serves. */
export interface ClusterAdmin {
  /** Returns the cluster status as this node sees it, without querying other nodes. */
  status(): ClusterStatus
  /**
   * Returns how long the member has been continuously down: 0 if it is not down, and undefined if
   * the node is not a member.
   */
  downMs(id: NodeId): number | undefined
  /** Returns the links between all running members, as this node sees them. */
  links(): readonly NodeLink[]
  /**
   * Adds a waiting node as a learner. The cluster promotes it to a voter once it has caught up, if
   * there are fewer than five voters. Resolves with the new status when the change is committed.
   */
  add(id: NodeId): Promise<Result<ClusterStatus, AddRefusal>>
  /**
   * Removes a member permanently. Its data directory becomes unusable, and it can rejoin only as a
   * new node. Its replicas are rebuilt on the other members. Fails if data would be lost, unless
   * `isForced` is set. Resolves when the change is committed.
   */
  remove(id: NodeId, isForced?: boolean): Promise<Result<ClusterStatus, RemoveRefusal>>
  readonly data: DataAdmin
}

/**
 * Controls where data is stored. Each change resolves with undefined once it is committed. The data
 * then moves in the background.
 */
export interface DataAdmin {
  /** Starts or cancels a drain, which moves all data off the member and then removes the member. */
  setDraining(id: NodeId, isDraining: boolean): Promise<DrainRefusal | undefined>
  /** Registers a check that delays a drained member's removal while something remains on it. */
  holdDrain(check: DrainCheck): void
  setReplicas(count: ReplicationFactor): Promise<MoveRefusal | undefined>
  /** Lets lost partitions serve again, with the data that the members still have. */
  acceptLoss(): Promise<Unavailable | undefined>
}

/** Describes what remains on the node, such as "2 instances of shop"; undefined if nothing does. */
export type DrainCheck = (node: NodeId) => string | undefined

/** The cluster as one node sees it. Members and waiting nodes are sorted by id. */
export type ClusterStatus = {
  readonly cluster: string
  readonly self: NodeId
  /** Membership epoch, which each membership change increments. 0 until the members are known. */
  readonly epoch: number
  /** The last slot of the log that this node has applied. */
  readonly slot: number
  /** Whether this node reaches a quorum of voters. */
  readonly hasQuorum: boolean
  readonly members: readonly MemberStatus[]
  /** Nodes that have requested to join. `add` accepts their ids. */
  readonly waiting: readonly WaitingNode[]
  /** Undefined until the partitions are assigned to members. */
  readonly partitions: PartitionStatus | undefined
  /** The zones, sorted by name; undefined if no member has a zone. */
  readonly zones: readonly ZoneStatus[] | undefined
  /** The records and chunks that have too few copies. */
  readonly copies: CopyStatus
  /** Settings that must match but differ between running members; undefined if there are none. */
  readonly settingDifferences: readonly SettingDifference[] | undefined
}

/** The effect of losing a zone now, in addition to the members that are down. */
export type ZoneStatus = {
  readonly name: string
  readonly isNeededForQuorum: boolean
  /** Number of partitions that would be left without a majority of their replicas. */
  readonly dependentPartitions: number
}

export type NodeLink = {
  readonly from: NodeId
  readonly to: NodeId
  readonly address: string
  /** False only for an open connection to a node that cannot encrypt. */
  readonly isEncrypted: boolean
  /** The link's state; `unchecked` while this node has no information about it. */
  readonly state: 'up' | 'failing' | 'unchecked'
  /** Human-readable reason why messages are not delivered. */
  readonly failure?: string
  /** The member that relays the traffic of a failing link. */
  readonly through?: NodeId
}

export type MemberStatus = {
  readonly id: NodeId
  /** `host:port` of the cluster listener; empty for a single node without a listener. */
  readonly address: string
  readonly zone?: string
  readonly role: 'voter' | 'learner'
  /** The member's state as the responding node sees it. */
  readonly state: MemberState
  /** Whether messages pass both ways with the responding node. Always true for that node itself. */
  readonly isConnected: boolean
  /** Human-readable reason for a missing connection. Present only if the member is known to run. */
  readonly cause?: string
  /** The history conflict that stops the responding node from exchanging data with the member. */
  readonly conflict?: HistoryConflict
  /** Number of slots that the member is behind the latest known slot; undefined if unknown. */
  readonly behindSlots: number | undefined
  /** Present until the member is known to have applied the latest membership change. */
  readonly mayLackMembership?: true
  /** Number of replicas on the member; 0 until partitions are assigned. */
  readonly replicas: number
  /**
   * Number of the member's replicas that are missing writes, as reported by the member or by their
   * primaries. All its replicas count until it has read the newest table.
   */
  readonly replicasBehind: number
  /** Total size of the member's chunks; absent if it has not reported yet. */
  readonly heldBytes?: number
  /** Present while the member is being drained. */
  readonly isDraining?: true
  /**
   * Human-readable list of what the drain is waiting for, besides partitions. Present while the
   * member is being drained.
   */
  readonly remaining?: readonly string[]
  /** Present if the member has been down for longer than `replace_after`. */
  readonly isAbsent?: true
  /** Present if the member last reported that its disk does not complete syncs in time. */
  readonly isDiskStalled?: true
  /** The host of a rejected second process that claims to be this member. */
  readonly duplicateAt?: string
  /** The member's last report, which may be old if it is down; undefined if there is none. */
  readonly vitals: MemberVitals | undefined
}

/** A member's report about itself. */
export type MemberVitals = Omit<
  Vitals,
  | 'isWithdrawn'
  | 'duplicates'
  | 'keys'
  | 'slot'
  | 'settings'
  | 'lagging'
  | 'uploadsBegun'
  | 'oldestUpload'
  | 'removedBlobs'
  | 'level'
  | 'clockMs'
  | 'censusAgeMs'
  | 'hasClients'
  | 'storage'
> & { readonly storage?: Pick<StorageVitals, 'isCatchingUp' | 'lostChunks'> }

export type PartitionStatus = {
  /** Version of the partition table. Increases whenever a replica or primary changes. */
  readonly tableVersion: number
  readonly total: number
  /** Target number of replicas per partition, reached once there are enough members. */
  readonly replicas: number
  /**
   * Number of partitions that have too few replicas, or a replica that is missing writes or is on a
   * member that is down.
   */
  readonly underReplicated: number
  /** Number of partitions that each node leads, sorted by node id. */
  readonly led: readonly { readonly node: NodeId; readonly partitions: number }[]
  /** Removed members whose replicas have not been rebuilt elsewhere yet, sorted by id. */
  readonly removed: readonly NodeId[]
  /** Number of partitions that respond with 503, including `lost` and `stranded`; absent if 0. */
  readonly withoutMajority?: number
  /** Number of partitions without a replica on any member; absent if 0. */
  readonly lost?: number
  /**
   * Number of partitions that still have a replica, but whose majority was removed; absent if 0.
   */
  readonly stranded?: number
  /** Progress of the partition moves; absent if no partition is moving. */
  readonly moves?: MoveStatus
  /** Present while partitions cannot move because the cluster is below `FLOOR_LEVEL`. */
  readonly awaitsUpgrade?: true
}

/** A node that has proved that it knows the cluster secret, but is not a member. */
export type WaitingNode = { readonly id: NodeId; readonly address: string }

export type AddRefusal =
  /** No node with this id has requested to join. `waiting` lists the nodes that have. */
  | { readonly kind: 'not-waiting'; readonly waiting: readonly NodeId[] }
  | { readonly kind: 'already-member' }
  | ChangeRefusal

export type RemoveRefusal =
  | { readonly kind: 'not-a-member'; readonly members: readonly NodeId[] }
  | { readonly kind: 'last-voter' }
  /** Without the member, the `reachable` voters would not form a quorum. */
  | { readonly kind: 'would-lose-quorum'; readonly reachable: readonly NodeId[] }
  /** This many partitions would be left without a majority of healthy replicas. */
  | { readonly kind: 'would-lose-data'; readonly partitions: number }
  /** This many chunks have no copy on any other member that is up. */
  | { readonly kind: 'would-lose-chunks'; readonly chunks: number }
  | ChangeRefusal

export type MoveRefusal =
  /** A member runs a release that cannot move partitions. */
  | { readonly kind: 'older-members' }
  /** The node has no cluster settings, so its partition table is fixed. */
  | { readonly kind: 'single-node' }
  | Unavailable

export type DrainRefusal =
  | { readonly kind: 'not-a-member'; readonly members: readonly NodeId[] }
  /** No other member could take its data. */
  | { readonly kind: 'last-member' }
  | MoveRefusal

type ChangeRefusal =
  | Unavailable
  | OutcomeUnknown
  /** The membership was changed concurrently. Check the status before retrying. */
  | { readonly kind: 'other-change' }
