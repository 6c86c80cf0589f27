import { boundedMap } from '../../base/bounded-map.ts'
import type { NodeId } from '../../base/ids.ts'

/** A node that asks to become a member. */
export type Applicant = {
  readonly id: NodeId
  readonly incarnation: string
  readonly address: string
}

/**
 * The nodes that ask this one to join. Bounded; a node that stops asking is forgotten. Time is
 * counted in ticks.
 */
export class WaitingList {
  readonly #waiting = boundedMap<NodeId, Applicant & { readonly lastTick: number }>(WAITING_MAX)

  /**
   * Notes that `applicant` has asked. With another incarnation it is another node of that name, and
   * replaces the earlier one.
   */
  note(applicant: Applicant, tick: number): void {
    this.#waiting.set(applicant.id, { ...applicant, lastTick: tick })
  }

  /** This disk was admitted. Left here, it could be added again after it is lost and removed. */
  forget(id: NodeId, incarnation: string): void {
    if (this.#waiting.get(id)?.incarnation === incarnation) this.#waiting.delete(id)
  }

  /** The nodes that have asked recently, ascending. */
  list(tick: number): readonly Applicant[] {
    for (const [id, { lastTick }] of [...this.#waiting]) {
      if (tick - lastTick > FORGET_TICKS) this.#waiting.delete(id)
    }
    return [...this.#waiting.values()]
      .map(({ id, incarnation, address }) => ({ id, incarnation, address }))
      .sort((a, b) => (a.id < b.id ? -1 : 1))
  }
}

/** Only nodes with the secret get here, so this many are a mistake in a script. */
const WAITING_MAX = 64

/**
 * At a tick of 20 ms this is half a minute: several times the longest pause between two attempts to
 * connect.
 */
const FORGET_TICKS = 1_500
