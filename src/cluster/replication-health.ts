import type { NodeId } from '../base/ids.ts'

/** The health of the replicas that this node holds and leads. Counters start at process start. */
export type ReplicationHealth = {
  readonly replicas: {
    /** Number of partitions that this node serves as primary. */
    readonly led: number
    /** Number of partitions that this node is currently taking over. */
    readonly takingOver: number
    /**
     * For each node, the number of partitions led by this node in which it is persistently behind.
     */
    readonly lagging: ReadonlyMap<NodeId, number>
    /** Number of partitions that this node has taken over. */
    readonly takeovers: number
    /** Number of reads that this node was asked to confirm with a quorum. */
    readonly reads: number
    /** Number of requests from former primaries that were rejected. */
    readonly fenced: number
    /**
     * Number of requests that a local replica has failed as unavailable or with an unknown outcome,
     * usually because too few replicas responded.
     */
    readonly quorumRefusals: number
  }
  readonly chunks: {
    /** Number of chunks that are known to be missing from this node. */
    readonly missing: number
    /** Number of chunks on this node that were found damaged and are not repaired yet. */
    readonly damaged: number
    /** Number of missing or damaged chunks that were fetched from another node. */
    readonly repaired: number
    /** Number of missing chunks that no node has. */
    readonly lost: number
    /** Whether the node has yet to check some chunks, or to try fetching some missing chunks. */
    readonly isCatchingUp: boolean
    /**
     * Whether all blobs have their chunk references. Until then, the counts of missing and
     * under-replicated chunks are incomplete.
     */
    readonly isIndexed: boolean
    /** Whether reads from the object store fail. Undefined without a store. */
    readonly isStoreUnreadable: boolean | undefined
    /** Whether clients have uploaded or downloaded a blob in the last few seconds. */
    readonly isBusy: boolean
    /**
     * Number of under-replicated chunks in the partitions that this node leads, indexed by how many
     * copies exist on members that are up.
     */
    readonly byCopies: readonly number[]
    /** For each node, the number of these chunks of which it has, or may have, the only copy. */
    readonly lastCopies: ReadonlyMap<NodeId, number>
    /** Age of `byCopies` and `lastCopies`, or undefined if they are empty. */
    readonly censusAgeMs: number | undefined
    /**
     * Total size of the cluster's blobs that are kept permanently because no user of them is
     * recorded, such as the blobs of earlier releases.
     */
    readonly unreferencedBytes: number
  }
  /** Number of this node's records that are known to be damaged, and number that were repaired. */
  readonly records: { readonly damaged: number; readonly repaired: number }
  /** Time at which the weekly scrub last finished a round, in Unix milliseconds. */
  readonly scrubbedMs: number | undefined
}
