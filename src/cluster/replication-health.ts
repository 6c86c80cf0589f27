import type { NodeId } from '../base/ids.ts'

/**
 * The state of the replicas that this node holds and leads; counts since the start of the process.
 */
export type ReplicationHealth = {
  readonly replicas: {
    /** Partitions that this node serves as primary, and those that it is taking over. */
    readonly led: number
    readonly takingOver: number
    /**
     * By node, the number of partitions led here in which it lacks writes for more than a moment.
     */
    readonly lagging: ReadonlyMap<NodeId, number>
    /** Partitions taken over. */
    readonly takeovers: number
    /** Requests of former primaries that were refused. */
    readonly fenced: number
    /** Requests of clients that found no quorum in time. */
    readonly quorumRefusals: number
  }
  readonly chunks: {
    /** Chunks that this node should have and lacks, as far as it knows. */
    readonly missing: number
    /** Chunks on its disk that it has found damaged, and not repaired. */
    readonly damaged: number
    /** Chunks that were missing or damaged here and were fetched from another node. */
    readonly repaired: number
    /** The missing chunks that no node has. */
    readonly lost: number
    /** The node has not checked all its chunks, or not tried to fetch all that it lacks. */
    readonly isCatchingUp: boolean
    /** All blobs have their chunk references. The rest is known only then. */
    readonly isIndexed: boolean
    /** Clients have uploaded or downloaded a blob in the last seconds. */
    readonly isBusy: boolean
    /** As in `ReplicaCounts`, of the partitions that this node leads. */
    readonly byCopies: readonly number[]
    readonly lastCopies: ReadonlyMap<NodeId, number>
    /** How old these two are; undefined when they are empty. */
    readonly censusAgeMs: number | undefined
    /** The size of the cluster's blobs from before blobs had references. */
    readonly unreferencedBytes: number
  }
  /** Records of this node that are known to be damaged, and that were repaired. */
  readonly records: { readonly damaged: number; readonly repaired: number }
  /** When the weekly scrub last finished a round, in milliseconds since 1970. */
  readonly scrubbedMs: number | undefined
}
