import type { NodeId } from '../base/ids.ts'

/** The state of the replicas that this node holds and leads; counts since the start of the process. */
export type ReplicationHealth = {
  readonly replicas: {
    /** Partitions that this node serves as primary, and those that it is taking over. */
    readonly led: number
    readonly takingOver: number
    /** By node, the number of partitions led here in which it lacks writes for more than a moment. */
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
    /** It has checked all chunks that it should have, and lacks none. */
    readonly isSettled: boolean
  }
}
