import type { NodeId } from '../../base/ids.ts'
import { type Ballot, roundOf } from './ballot.ts'
import type { Ballots, Witness } from './message.ts'
import type { SlotNumber } from './slot-number.ts'
import { quorum, type VoterSet } from './voter-set.ts'

/** Tracks the progress and the last ballot of other nodes, based on their messages. */
export class Peers {
  readonly #applied = new Map<NodeId, SlotNumber>()
  readonly #lastBallots = new Map<NodeId, SlotBallot>()

  /** The last slot that each node is known to have applied. */
  get applied(): ReadonlyMap<NodeId, SlotNumber> {
    return this.#applied
  }

  /** Sets the last slot that `node` has applied. It can decrease if the node has a new disk. */
  setApplied(node: NodeId, slot: SlotNumber): void {
    setBounded(this.#applied, node, slot)
  }

  /** Records that `node` has applied at least `slot`. */
  raiseApplied(node: NodeId, slot: SlotNumber): void {
    if (slot > (this.#applied.get(node) ?? -1)) setBounded(this.#applied, node, slot)
  }

  /** Forgets the progress of `node`, which may have a different disk after a reconnect. */
  forgetApplied(node: NodeId): void {
    this.#applied.delete(node)
  }

  /** Records the last ballot in the message, unless a later ballot from `node` is known. */
  recordBallots(node: NodeId, { slot, ballots }: Ballots): void {
    const ballot = ballots.at(-1)
    const last = this.#lastBallots.get(node)
    if (!ballot) return
    if (last && last.slot > slot) return
    if (last?.slot === slot && roundOf(last.ballot) >= roundOf(ballot)) return
    setBounded(this.#lastBallots, node, { slot, ballot })
  }

  /** Returns the response to a `recall` from `node`: the last ballot received from it. */
  witness(node: NodeId, boot: string): Witness {
    const lastBallot = this.#lastBallots.get(node)
    return { kind: 'witness', boot, slot: lastBallot?.slot ?? 0, ballot: lastBallot?.ballot }
  }

  /**
   * Returns the last slot that n − f members are known to have applied. `own` is this node's last
   * applied slot.
   */
  appliedByQuorum({ members }: VoterSet, self: NodeId, own: SlotNumber): SlotNumber {
    const slots = members.map((node) => (node === self ? own : (this.#applied.get(node) ?? 0)))
    slots.sort((a, b) => b - a)
    return slots[quorum(members.length) - 1] ?? 0
  }
}

type SlotBallot = { readonly slot: SlotNumber; readonly ballot: Ballot }

/** Maximum tracked nodes. It exceeds any cluster size, and stops former nodes from piling up. */
const PEERS_MAX = 1_024

function setBounded<T>(table: Map<NodeId, T>, node: NodeId, value: T): void {
  table.set(node, value)
  if (table.size <= PEERS_MAX) return
  const [oldest] = table.keys()
  if (oldest !== undefined) table.delete(oldest)
}
