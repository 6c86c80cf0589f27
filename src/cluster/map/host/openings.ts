import type { NodeId, PartitionId } from '../../../base/ids.ts'
import type { Replica, ReplicaMessage } from '../replica/index.ts'

/** Tracks the replicas that are being opened, and buffers their messages in the meantime. */
export class Openings {
  readonly #open: Opener
  readonly #opening = new Map<PartitionId, Opening>()

  constructor(open: Opener) {
    this.#open = open
  }

  /** Opens the replica, or joins an opening that is already in progress. */
  open(partition: PartitionId): Promise<Replica> {
    return this.#getOrStart(partition).replica
  }

  /** Opens the replica, and buffers the message until it is open. */
  bufferMessage(partition: PartitionId, message: BufferedMessage): Promise<Replica> {
    const opening = this.#getOrStart(partition)
    if (opening.messages.length < BUFFERED_MAX) opening.messages.push(message)
    return opening.replica
  }

  has(partition: PartitionId): boolean {
    return this.#opening.has(partition)
  }

  /** Resolves when all openings have succeeded or failed. */
  async settled(): Promise<void> {
    await Promise.allSettled([...this.#opening.values()].map(({ replica }) => replica))
  }

  #getOrStart(partition: PartitionId): Opening {
    const existing = this.#opening.get(partition)
    if (existing !== undefined) return existing
    const messages: BufferedMessage[] = []
    const replica = this.#open(partition, messages).finally(() => this.#opening.delete(partition))
    const opening = { replica, messages }
    this.#opening.set(partition, opening)
    return opening
  }
}

/** Opens a replica, and then delivers the buffered `messages`. */
export type Opener = (
  partition: PartitionId,
  messages: readonly BufferedMessage[],
) => Promise<Replica>

export type BufferedMessage = { readonly from: NodeId; readonly message: ReplicaMessage }

type Opening = { readonly replica: Promise<Replica>; readonly messages: BufferedMessage[] }

/** Maximum number of buffered messages per partition. Senders resend dropped messages. */
const BUFFERED_MAX = 16
