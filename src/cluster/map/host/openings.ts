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
  hold(partition: PartitionId, held: Held): Promise<Replica> {
    const opening = this.#getOrStart(partition)
    if (opening.held.length < HELD_MAX) opening.held.push(held)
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
    const held: Held[] = []
    const replica = this.#open(partition, held).finally(() => this.#opening.delete(partition))
    const opening = { replica, held }
    this.#opening.set(partition, opening)
    return opening
  }
}

/** Opens a replica, and then delivers the buffered messages in `held`. */
export type Opener = (partition: PartitionId, held: readonly Held[]) => Promise<Replica>

export type Held = { readonly from: NodeId; readonly message: ReplicaMessage }

type Opening = { readonly replica: Promise<Replica>; readonly held: Held[] }

/** Maximum number of buffered messages per partition. Senders resend dropped messages. */
const HELD_MAX = 16
