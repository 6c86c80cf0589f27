import type { NodeId, PartitionId } from '../../../base/ids.ts'
import { type PeerNetwork, REPLICA_CHANNEL } from '../../wire/index.ts'
import type { ReplicaMessage } from '../replica/index.ts'
import { encodeParcel } from './replica-codec.ts'

/** Sends the messages of this node's replicas to those of other nodes. */
export class ReplicaSender {
  /** Absent on a node that is alone. */
  readonly #network: PeerNetwork | undefined
  #last: { readonly message: ReplicaMessage; readonly payload: Uint8Array } | undefined

  constructor(network: PeerNetwork | undefined) {
    this.#network = network
  }

  /** A message that the network refuses is lost; its sender repeats it. */
  send(to: NodeId, partition: PartitionId, message: ReplicaMessage): void {
    if (!this.#network?.isConnected(to)) return
    // A message to several replicas is encoded once.
    if (this.#last?.message !== message) {
      this.#last = { message, payload: encodeParcel({ partition, message }) }
    }
    this.#network.send(to, REPLICA_CHANNEL, this.#last.payload)
  }
}
