import type { NodeId } from '../../base/ids.ts'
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

/** Idle poll interval. It closes an unnoticed gap within a second, at negligible cost. */
const IDLE_TICKS = 16

/** Longest repeat interval. It keeps recovery from an outage fast, even if no reconnect is seen. */
const REPEAT_TICKS_MAX = 8

/** Reports whether to repeat: in ticks 1, 2 and 4, and then in every eighth tick. */
function isDue(ticks: number): boolean {
  if (ticks >= REPEAT_TICKS_MAX) return ticks % REPEAT_TICKS_MAX === 0
  return ticks === 1 || ticks === 2 || ticks === 4
}
