import type { NodeId } from '../../base/ids.ts'
import type { Membership } from '../control/index.ts'
import { votersUnawareOfRemoval } from './departure.ts'

/**
 * Keeps a removed node running while other nodes may still need its messages to decide the slot of
 * its removal, and then lets it stop.
 */
export class Departure {
  readonly #options: DepartureOptions
  /** The epoch at which each peer last rejected this node. */
  readonly #peerEpochs = new Map<NodeId, number>()
  #unawareVoters: readonly NodeId[] | undefined
  #timer: NodeJS.Timeout | undefined

  constructor(options: DepartureOptions) {
    this.#options = options
  }

  /**
   * The voters that this node is waiting for, because they may not know about its removal.
   * Undefined if this node is not departing.
   */
  get unaware(): readonly NodeId[] | undefined {
    return this.#unawareVoters
  }

  /** Starts the departure after this node was removed. Repeated calls have no effect. */
  begin(): void {
    this.#unawareVoters ??= []
    this.#check()
  }

  /** Stops waiting for peers. Call it when a member has confirmed the removal. */
  confirm(): void {
    this.#unawareVoters = []
    this.#timer ??= setTimeout(this.#options.leave, LINGER_MS)
  }

  /**
   * Cancels the departure, because this node is still a member or is stopping for another reason.
   */
  cancel(): void {
    clearTimeout(this.#timer)
    this.#timer = undefined
    this.#unawareVoters = undefined
  }

  /** Records that `peer`, which is at `epoch`, has rejected this node. */
  refused(peer: NodeId, epoch: number): void {
    this.#peerEpochs.set(peer, epoch)
    this.#check()
  }

  #check(): void {
    if (this.#unawareVoters === undefined || this.#timer !== undefined) return
    const { members, onWaiting, leave } = this.#options
    const remaining = votersUnawareOfRemoval(members, this.#peerEpochs)
    if (remaining.length === 0) this.#timer = setTimeout(leave, LINGER_MS)
    else if (remaining.join() !== this.#unawareVoters.join()) onWaiting(remaining)
    this.#unawareVoters = remaining
  }
}

export type DepartureOptions = {
  /** A live view of the membership that this node has applied. */
  readonly members: Membership
  /** Called when the voters that this node is waiting for change, unless none remain. */
  onWaiting(unaware: readonly NodeId[]): void
  /** Called once, when this node may stop. */
  leave(): void
}

/**
 * Delay before the node stops. It lets killed members that have forgotten the removal learn it
 * again, and lets a command that is waiting for a drain see the drain finish.
 */
const LINGER_MS = 3_000
