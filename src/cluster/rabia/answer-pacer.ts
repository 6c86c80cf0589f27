import type { NodeId } from '../../base/ids.ts'
import type { Decided } from './message.ts'
import { batchTicks } from './retransmission-timer.ts'
import type { SlotNumber } from './slot-number.ts'

/**
 * Keeps a replica from resending decisions that are probably still on their way. A lagging member
 * repeats its request in every tick. If each repeat were answered, duplicates would fill a slow
 * link or occupy a busy processor, and the member would never catch up.
 */
export class AnswerPacer {
  readonly #inFlight = new Map<NodeId, { readonly end: SlotNumber; ticks: number }>()

  /** Reports whether a request from `peer` for `slot` has just been answered. */
  isAnswered(peer: NodeId, slot: SlotNumber): boolean {
    return slot < (this.#inFlight.get(peer)?.end ?? 0)
  }

  recordAnswer(peer: NodeId, { first, decisions }: Decided): void {
    const ticks = batchTicks(decisions)
    if (ticks > 0) this.#inFlight.set(peer, { end: first + decisions.length, ticks })
  }

  /** Forgets the last answer to `peer`, which may have been lost with its connection. */
  forget(peer: NodeId): void {
    this.#inFlight.delete(peer)
  }

  tick(): void {
    for (const [peer, answer] of this.#inFlight) {
      answer.ticks--
      if (answer.ticks === 0) this.forget(peer)
    }
  }
}
