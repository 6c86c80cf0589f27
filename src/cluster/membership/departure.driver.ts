import type { NodeId } from '../../base/ids.ts'
import type { Membership } from '../control/index.ts'
import { unaware } from './departure.ts'

/**
 * Keeps a removed node running while others may need its answers about the slot of its removal, and
 * then lets it stop.
 */
export class Departure {
  readonly #options: DepartureOptions
  /** The epoch at which each node has last refused this one. */
  readonly #epochs = new Map<NodeId, number>()
  #unaware: readonly NodeId[] | undefined
  #timer: NodeJS.Timeout | undefined

  constructor(options: DepartureOptions) {
    this.#options = options
  }

  /** The nodes that do not know of the removal yet; undefined when there was none. */
  get unaware(): readonly NodeId[] | undefined {
    return this.#unaware
  }

  /** This node was removed. Repeated calls have no effect. */
  begin(): void {
    this.#unaware ??= []
    this.#check()
  }

  /** A member has said that this node was removed, so nobody needs its answers. */
  confirm(): void {
    this.#unaware = []
    this.#timer ??= setTimeout(this.#options.leave, LINGER_MS)
  }

  /** This node is a member after all, or stops for another reason. */
  cancel(): void {
    clearTimeout(this.#timer)
    this.#timer = undefined
    this.#unaware = undefined
  }

  /** `peer`, which is at `epoch`, does not admit this node. */
  refused(peer: NodeId, epoch: number): void {
    this.#epochs.set(peer, epoch)
    this.#check()
  }

  #check(): void {
    if (this.#unaware === undefined || this.#timer !== undefined) return
    const { members, stays, leave } = this.#options
    const rest = unaware(members, this.#epochs)
    if (rest.length === 0) this.#timer = setTimeout(leave, LINGER_MS)
    else if (rest.join() !== this.#unaware.join()) stays(rest)
    this.#unaware = rest
  }
}

export type DepartureOptions = {
  /** As this node has applied them: it changes. */
  readonly members: Membership
  /** The nodes that this one waits for have changed. */
  stays(unaware: readonly NodeId[]): void
  /** This node may stop. Called once. */
  leave(): void
}

/**
 * Members that were killed may have forgotten the removal; within this time they learn it again.
 * And a command that waits for the end of a drain sees it.
 */
const LINGER_MS = 3_000
