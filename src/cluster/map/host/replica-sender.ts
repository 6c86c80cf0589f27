import type { NodeId, PartitionId } from '../../../base/ids.ts'
import { type PeerNetwork, REPLICA_CHANNEL } from '../../wire/index.ts'
import type { ReplicaMessage } from '../replica/index.ts'
import { encodeParcel } from './replica-codec.ts'

/** Sends messages from this node's replicas to the replicas on other nodes. */
export class ReplicaSender {
  /** Undefined on a single node. */
  readonly #network: PeerNetwork | undefined
  #last: { readonly message: ReplicaMessage; readonly payload: Uint8Array } | undefined

  constructor(network: PeerNetwork | undefined) {
    this.#network = network
  }

  /**
   * Sends a message on a best-effort basis, and returns the number of bytes sent. The replica
   * resends messages that get lost.
   */
  send(to: NodeId, partition: PartitionId, message: ReplicaMessage): number {
    if (!this.#network?.isConnected(to)) return 0
    // Encode a message only once when it is sent to several replicas.
    if (this.#last?.message !== message) {
      this.#last = { message, payload: encodeParcel({ partition, message }) }
    }
    const { payload } = this.#last
    return this.#network.send(to, REPLICA_CHANNEL, payload) ? payload.length : 0
  }
}
