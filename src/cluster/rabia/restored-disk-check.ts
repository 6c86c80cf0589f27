import type { NodeId } from '../../base/ids.ts'
import { type Ballot, roundOf, sameBallot } from './ballot.ts'
import type { Witness } from './message.ts'
import type { SlotNumber } from './slot-number.ts'
import { quorum, type VoterSet } from './voter-set.ts'

/**
 * Asks the members what they remember of this node's ballots when it starts (R15). A disk that was
 * restored from a copy looks intact; only others know that it has promised more.
 */
export class RestoredDiskCheck {
  readonly #self: NodeId
  readonly #boot: string
  readonly #answered = new Set<NodeId>()
  /** The end of a voter's log, until it says something new. */
  #start: Position | undefined
  #isRefuted = false

  constructor(self: NodeId, boot: string) {
    this.#self = self
    this.#boot = boot
  }

  /** A voter starts here. */
  start(position: Position): void {
    this.#start = { ...position, own: [...position.own] }
  }

  /**
   * The node says something new: from here on others may have heard more than its log had at the
   * start.
   */
  speak(): void {
    this.#start = undefined
  }

  /**
   * Whether n − f members, this one included, have answered since the start, and none has
   * contradicted the log.
   */
  isDone({ members }: VoterSet): boolean {
    if (this.#isRefuted) return false
    let answers = 0
    for (const node of members) if (node === this.#self || this.#answered.has(node)) answers++
    return answers >= quorum(members.length)
  }

  /** Takes an answer for a node that is at `now`; false when the node must stop. */
  hear(from: NodeId, { boot, slot, ballot }: Witness, now: Position): boolean {
    if (boot !== this.#boot) return true
    if (ballot && !includes(this.#start ?? now, slot, ballot)) this.#isRefuted = true
    this.#answered.add(from)
    return !this.#isRefuted
  }

  /** The `peers` that have not answered yet. */
  unanswered(peers: readonly NodeId[]): readonly NodeId[] {
    return peers.filter((node) => !this.#answered.has(node))
  }
}

/** The slot a node is at, and its ballots there. */
export type Position = { readonly slot: SlotNumber; readonly own: readonly Ballot[] }

/** Whether a node at this position could have said `ballot` in the slot `heard`. */
function includes({ slot, own }: Position, heard: SlotNumber, ballot: Ballot): boolean {
  // The decisions of all earlier slots are durable before the first ballot of a slot.
  if (heard !== slot) return heard < slot
  const said = own[roundOf(ballot)]
  return said !== undefined && sameBallot(said, ballot)
}
