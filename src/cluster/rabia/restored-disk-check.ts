import type { NodeId } from '../../base/ids.ts'
import { type Ballot, roundOf, sameBallot } from './ballot.ts'
import type { Witness } from './message.ts'
import type { SlotNumber } from './slot-number.ts'
import { quorum, type VoterSet } from './voter-set.ts'

/**
 * Detects at startup that this node's disk was restored from a copy (R15). Such a disk looks
 * intact, so the check compares the log with the last ballots that other members received from this
 * node.
 */
export class RestoredDiskCheck {
  readonly #self: NodeId
  readonly #boot: string
  readonly #responded = new Set<NodeId>()
  /** A voter's log position at startup. It is cleared when the node casts a new ballot. */
  #startupPosition: LogPosition | undefined
  #isRolledBack = false

  constructor(self: NodeId, boot: string) {
    this.#self = self
    this.#boot = boot
  }

  /** Records a voter's log position at startup. */
  start(position: LogPosition): void {
    this.#startupPosition = { ...position, own: [...position.own] }
  }

  /**
   * Records that the node is casting a new ballot. From here on, peers may legitimately report
   * ballots that the log did not contain at startup.
   */
  ballotCast(): void {
    this.#startupPosition = undefined
  }

  /**
   * Reports whether n − f members, including this node, have responded since startup, and no
   * response has contradicted the log.
   */
  isDone({ members }: VoterSet): boolean {
    if (this.#isRolledBack) return false
    let responses = 0
    for (const node of members) {
      if (node === this.#self || this.#responded.has(node)) responses++
    }
    return responses >= quorum(members.length)
  }

  /**
   * Checks a peer's response against the log, whose position is `current`. Returns false if the
   * disk was rolled back, in which case the node must stop.
   */
  receiveWitness(from: NodeId, { boot, slot, ballot }: Witness, current: LogPosition): boolean {
    if (boot !== this.#boot) return true
    const position = this.#startupPosition ?? current
    if (ballot && !couldHaveCast(position, slot, ballot)) this.#isRolledBack = true
    this.#responded.add(from)
    return !this.#isRolledBack
  }

  /** Returns the `peers` that have not responded yet. */
  pendingPeers(peers: readonly NodeId[]): readonly NodeId[] {
    return peers.filter((node) => !this.#responded.has(node))
  }
}

/** A node's current slot, and its own ballots in that slot. */
export type LogPosition = { readonly slot: SlotNumber; readonly own: readonly Ballot[] }

/** Reports whether a node at this position could have cast `ballot` in `ballotSlot`. */
function couldHaveCast(
  { slot, own }: LogPosition,
  ballotSlot: SlotNumber,
  ballot: Ballot,
): boolean {
  // The decisions of all earlier slots are durable before the first ballot of a slot.
  if (ballotSlot !== slot) return ballotSlot < slot
  const recorded = own[roundOf(ballot)]
  return recorded !== undefined && sameBallot(recorded, ballot)
}
