import type { NodeId, PartitionId } from '../../../base/ids.ts'
import type { Replica, ReplicaMessage } from '../replica/index.ts'

/** The partitions that are being opened, with the messages that arrive for them meanwhile. */
export class Openings {
  readonly #open: Opener
  readonly #opening = new Map<PartitionId, Opening>()

  constructor(open: Opener) {
    this.#open = open
  }

  /** Opens the replica, or joins an opening under way. */
  open(partition: PartitionId): Promise<Replica> {
    return this.#of(partition).replica
  }

  /** Opens the replica, and keeps the message until it is open. */
  hold(partition: PartitionId, held: Held): Promise<Replica> {
    const opening = this.#of(partition)
    if (opening.held.length < HELD_MAX) opening.held.push(held)
    return opening.replica
  }

  has(partition: PartitionId): boolean {
    return this.#opening.has(partition)
  }

  /** Resolves when all openings have ended. */
  async settled(): Promise<void> {
    await Promise.allSettled([...this.#opening.values()].map(({ replica }) => replica))
  }

  #of(partition: PartitionId): Opening {
    const known = this.#opening.get(partition)
    if (known !== undefined) return known
    const held: Held[] = []
    const replica = this.#open(partition, held).finally(() => this.#opening.delete(partition))
    const opening = { replica, held }
    this.#opening.set(partition, opening)
    return opening
  }
}

/** Opens a replica; `held` are the messages to deliver at the end. */
export type Opener = (partition: PartitionId, held: readonly Held[]) => Promise<Replica>

export type Held = { readonly from: NodeId; readonly message: ReplicaMessage }

type Opening = { readonly replica: Promise<Replica>; readonly held: Held[] }

/** Messages that are kept for one partition while it is opened; lost ones are repeated. */
const HELD_MAX = 16
