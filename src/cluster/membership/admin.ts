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

/** The administrator's view of the cluster, served by any node. */
export interface ClusterAdmin {
  /** What this node knows now, without asking others. */
  status(): ClusterStatus
  /** As `Detector.downMs`. */
  downMs(id: NodeId): number | undefined
  /** Between all members that run, as this node knows them. */
  links(): readonly NodeLink[]
  /**
   * Makes a waiting node a member: a learner first, which the cluster promotes to a voter once it
   * has caught up, as long as there are fewer than five voters. Ok when that is committed; the
   * status is the one after it.
   */
  add(id: NodeId): Promise<Result<ClusterStatus, AddRefusal>>
  /**
   * Removes a member for good: its data directory becomes useless, and it can come back only as a
   * new node. Its copies are rebuilt on the others. Refused if data would be lost, unless
   * `isForced`. Ok when that is committed.
   */
  remove(id: NodeId, isForced?: boolean): Promise<Result<ClusterStatus, RemoveRefusal>>
  readonly data: DataAdmin
}

/** Where the data is kept. A change resolves with undefined when it is committed; moves follow. */
export interface DataAdmin {
  /** The cluster moves everything off a draining member, and then removes it. */
  setDraining(id: NodeId, isDraining: boolean): Promise<DrainRefusal | undefined>
  /** A drained member is not removed while `check` names something that is still on it. */
  holdDrain(check: DrainCheck): void
  setReplicas(count: ReplicationFactor): Promise<MoveRefusal | undefined>
  /** Lets lost partitions, if there are any, serve again with what the members have of them. */
  acceptLoss(): Promise<Unavailable | undefined>
}

/** What is still on the node, in words, such as "2 instances of shop"; undefined for nothing. */
export type DrainCheck = (node: NodeId) => string | undefined

/** The cluster as one node sees it; members and waiting nodes ascend by their ids. */
export type ClusterStatus = {
  readonly cluster: string
  readonly self: NodeId
  /** Grows by one with every change of the members. 0 while this node does not know the members. */
  readonly epoch: number
  /** The last slot of the log that this node has applied. */
  readonly slot: number
  /** Whether this node reaches a quorum of voters. */
  readonly hasQuorum: boolean
  readonly members: readonly MemberStatus[]
  /** Nodes that ask to join; `add` takes one of these. */
  readonly waiting: readonly WaitingNode[]
  /** Undefined until the partitions are assigned to members. */
  readonly partitions: PartitionStatus | undefined
  /** The records and chunks that lack copies. */
  readonly copies: CopyStatus
  /** The settings that must agree and differ between running members; undefined for none. */
  readonly settingDifferences: readonly SettingDifference[] | undefined
}

export type NodeLink = {
  readonly from: NodeId
  readonly to: NodeId
  readonly address: string
  /** False only for an open connection to a node that cannot encrypt. */
  readonly isEncrypted: boolean
  /** `unchecked` while this node has no word of it. */
  readonly state: 'up' | 'failing' | 'unchecked'
  /** Why messages do not pass, in words. */
  readonly failure?: string
}

export type MemberStatus = {
  readonly id: NodeId
  /** `host:port` of its cluster listener; empty for the only member of a cluster that has none. */
  readonly address: string
  readonly role: 'voter' | 'learner'
  /** As the node that answers sees it. */
  readonly state: MemberState
  /** Whether messages pass both ways between it and the node that answers; true for that node. */
  readonly isConnected: boolean
  /** Why they do not, in words; present only if the member is known to run. */
  readonly cause?: string
  /** Why the node that answers exchanges no data with it. */
  readonly conflict?: HistoryConflict
  /** How many slots it is behind the latest one that this node knows of; undefined when unknown. */
  readonly behindSlots: number | undefined
  /** Partitions of which it holds a replica; 0 until partitions are assigned. */
  readonly replicas: number
  /**
   * How many of them lack writes that others have, as reported by itself or by their primaries; all
   * of them until it has read the newest table.
   */
  readonly replicasBehind: number
  /** The bytes of the chunks that it holds; absent without a report. */
  readonly heldBytes?: number
  /** Present while it is being drained. */
  readonly isDraining?: true
  /**
   * What the member's drain waits for besides partitions, in words; present while it is being
   * drained.
   */
  readonly remaining?: readonly string[]
  /** Present when it has been down for longer than `replace_after`. */
  readonly isAbsent?: true
  /** Present when its last report says that its disk does not complete syncs in time. */
  readonly isDiskStalled?: true
  /** The host of a second process that claims to be this member, and is refused. */
  readonly duplicateAt?: string
  /** The member's last report, perhaps old if the member is down; undefined without one. */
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
  | 'storage'
> & { readonly storage?: Pick<StorageVitals, 'isCatchingUp' | 'lostChunks'> }

export type PartitionStatus = {
  /** Grows with every change of who holds or leads a partition. */
  readonly tableVersion: number
  readonly total: number
  /** The replicas that each has as soon as there are enough members. */
  readonly replicas: number
  /**
   * Partitions with too few replicas, or with one that lacks writes or is on a member that is down.
   */
  readonly underReplicated: number
  /** Partitions per primary, ascending by node id. */
  readonly led: readonly { readonly node: NodeId; readonly partitions: number }[]
  /** Removed members whose replicas have not been rebuilt elsewhere yet, ascending. */
  readonly removed: readonly NodeId[]
  /** Partitions that respond with 503, including those of the next two fields; absent for none. */
  readonly withoutMajority?: number
  /** Partitions of which no member has a replica; absent for none. */
  readonly lost?: number
  /** Partitions with a replica on a member, whose majority was removed; absent for none. */
  readonly stranded?: number
  /** Absent when nothing moves. */
  readonly moves?: MoveStatus
  /** Present while nothing can move, because a member runs an older release. */
  readonly awaitsUpgrade?: true
}

/** A node that proved to know the secret and is not a member. */
export type WaitingNode = { readonly id: NodeId; readonly address: string }

export type AddRefusal =
  /** No node of that id asks to join; these do. */
  | { readonly kind: 'not-waiting'; readonly waiting: readonly NodeId[] }
  | { readonly kind: 'already-member' }
  | ChangeRefusal

export type RemoveRefusal =
  | { readonly kind: 'not-a-member'; readonly members: readonly NodeId[] }
  | { readonly kind: 'last-voter' }
  /** Without the member the reachable voters, listed here, would be no quorum. */
  | { readonly kind: 'would-lose-quorum'; readonly reachable: readonly NodeId[] }
  /** This many partitions would be left without a majority of good replicas. */
  | { readonly kind: 'would-lose-data'; readonly partitions: number }
  /** No other member that is up has these chunks. */
  | { readonly kind: 'would-lose-chunks'; readonly chunks: number }
  | ChangeRefusal

/** `older-members`: a member runs a release that cannot move partitions. */
export type MoveRefusal = { readonly kind: 'older-members' } | Unavailable

export type DrainRefusal =
  | { readonly kind: 'not-a-member'; readonly members: readonly NodeId[] }
  /** No other member could take its data. */
  | { readonly kind: 'last-member' }
  | MoveRefusal

type ChangeRefusal =
  | Unavailable
  | OutcomeUnknown
  /** Somebody else changed the members at the same time: look at the status and decide again. */
  | { readonly kind: 'other-change' }
