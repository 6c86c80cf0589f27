import type { NodeId } from '../../base/ids.ts'
import { slowTransferMs } from '../../base/slow-link.ts'
import type { Batch } from './batch.ts'
import { sizeOf } from './history.ts'
import type { Decided } from './message.ts'
import type { SlotNumber } from './slot-number.ts'

/**
 * Decides when a replica repeats its messages, and when it requests missed decisions. Time is
 * counted in ticks.
 */
export class RetransmissionTimer {
  #ticks = 0
  #slotAtLastTick: SlotNumber = 0
  /** Ticks for which the replica has had pending work in the same slot. */
  #stuckTicks = 0
  #hasFetchedInTick = false
  /** The highest slot that any node is known to have reached. */
  #highestSlot: SlotNumber = 0
  /** The last tick in which the batches of the latest repeat may still be on their way. */
  #batchesSentTick = 0
  /** The peer from which more decisions are expected, until that tick. */
  #source: { readonly peer: NodeId; readonly untilTick: number } | undefined

  /**
   * Advances the timer, and returns the action for a replica at `slot`. A replica that has pending
   * work in the same slot for a whole tick repeats its messages. Repeats back off, because they
   * carry whole batches. An idle replica periodically polls a peer for decisions (`ask`).
   */
  tick(slot: SlotNumber, isBusy: boolean): 'repeat' | 'ask' | 'wait' {
    const hasWork = isBusy || this.#highestSlot > slot
    this.#stuckTicks = hasWork && slot === this.#slotAtLastTick ? this.#stuckTicks + 1 : 0
    this.#slotAtLastTick = slot
    this.#hasFetchedInTick = false
    this.#ticks++
    if (hasWork) return isDue(this.#stuckTicks) ? 'repeat' : 'wait'
    return this.#ticks % IDLE_TICKS === 0 ? 'ask' : 'wait'
  }

  /**
   * Returns the peer to poll, as a list that is empty without peers. The choice moves on to the
   * next peer every `IDLE_TICKS`.
   */
  nextPeer(peers: readonly NodeId[]): readonly NodeId[] {
    const index = Math.floor(this.#ticks / IDLE_TICKS) % peers.length
    return peers.slice(index, index + 1)
  }

  /** Reports whether a repeat may include these batches. If so, later repeats go without them. */
  mayRepeat(batches: readonly (Batch | undefined)[]): boolean {
    if (this.#ticks < this.#batchesSentTick) return false
    this.#batchesSentTick = this.#ticks + Math.min(batchTicks(batches), BATCH_PAUSE_TICKS_MAX)
    return true
  }

  /** Records a request to `peer` for the decisions that follow its `answer`. */
  expectMore(peer: NodeId, answer: Decided): void {
    this.#source = { peer, untilTick: this.#ticks + batchTicks(answer.decisions) }
  }

  /** Whether decisions are probably on their way, so that any other peer would only repeat them. */
  get expectsDecisions(): boolean {
    return this.#ticks < (this.#source?.untilTick ?? 0)
  }

  /** Stops expecting decisions from `peer`. */
  expectNoMore(peer: NodeId): void {
    if (this.#source?.peer === peer) this.#source = undefined
  }

  /** Records that some node has reached `slot`. */
  reached(slot: SlotNumber): void {
    this.#highestSlot = Math.max(this.#highestSlot, slot)
  }

  /**
   * Records that a peer has reached `slot`, and reports whether a replica at `ownSlot` should
   * immediately request decisions from it. Returns true at most once per tick. `getsRepeats` is
   * whether the replica's repeats and polls go to that peer.
   */
  notePeerSlot(slot: SlotNumber, ownSlot: SlotNumber, getsRepeats: boolean): boolean {
    this.reached(slot)
    // A peer in the next slot does not indicate a gap, because that slot's first ballots can
    // overtake the current slot's last ballots. Only repeats would close such a gap.
    const toleratedSlot = getsRepeats ? ownSlot + 1 : ownSlot
    if (slot <= toleratedSlot || this.#hasFetchedInTick) return false
    this.#hasFetchedInTick = true
    return true
  }
}

/** Returns the ticks that `sizeBytes` may need on a slow link. It is 0 for the usual messages. */
export function slowTransferTicks(sizeBytes: number): number {
  return Math.floor(slowTransferMs(sizeBytes) / TICK_MS)
}

export function batchTicks(batches: readonly (Batch | null | undefined)[]): number {
  return slowTransferTicks(batches.reduce((sum, batch) => sum + (batch ? sizeOf(batch) : 0), 0))
}

/** The tick interval that the timeouts of this folder assume. */
const TICK_MS = 20

/** Longest pause between two repeats of batches. Clients wait for a batch that was lost. */
const BATCH_PAUSE_TICKS_MAX = 100

/** Idle poll interval. It closes an unnoticed gap within a second, at negligible cost. */
const IDLE_TICKS = 16

/** Longest repeat interval. It keeps recovery from an outage fast, even if no reconnect is seen. */
const REPEAT_TICKS_MAX = 8

/** Reports whether to repeat: in ticks 1, 2 and 4, and then in every eighth tick. */
function isDue(ticks: number): boolean {
  if (ticks >= REPEAT_TICKS_MAX) return ticks % REPEAT_TICKS_MAX === 0
  return ticks === 1 || ticks === 2 || ticks === 4
}
