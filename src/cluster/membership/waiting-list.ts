import { boundedMap } from '../../base/bounded-map.ts'
import type { NodeId } from '../../base/ids.ts'

/** A node that has requested to join the cluster. */
export type Applicant = {
  readonly id: NodeId
  readonly incarnation: string
  readonly address: string
}

/**
 * A bounded list of the nodes that have sent this node a join request. An entry expires when its
 * node stops retrying. Time is counted in ticks.
 */
export class WaitingList {
  readonly #waiting = boundedMap<NodeId, Applicant & { readonly lastTick: number }>(WAITING_MAX)

  /**
   * Records a join request. It replaces an earlier entry with the same id, even if that entry has a
   * different incarnation and so belongs to a different node.
   */
  note(applicant: Applicant, tick: number): void {
    this.#waiting.set(applicant.id, { ...applicant, lastTick: tick })
  }

  /**
   * Removes an applicant that was admitted. Otherwise its incarnation could be added again after
   * its disk is lost and the member is removed.
   */
  forget(id: NodeId, incarnation: string): void {
    if (this.#waiting.get(id)?.incarnation === incarnation) this.#waiting.delete(id)
  }

  /** Returns the recent applicants sorted by id, and drops expired entries. */
  list(tick: number): readonly Applicant[] {
    for (const [id, { lastTick }] of [...this.#waiting]) {
      if (tick - lastTick > EXPIRY_TICKS) this.#waiting.delete(id)
    }
    return [...this.#waiting.values()]
      .map(({ id, incarnation, address }) => ({ id, incarnation, address }))
      .sort((a, b) => (a.id < b.id ? -1 : 1))
  }
}

/**
 * Maximum number of applicants. Only nodes with the cluster secret can apply, so a higher number
 * indicates a faulty script.
 */
const WAITING_MAX = 64

/**
 * Ticks after which an entry expires. At 20 ms per tick this is 30 seconds, several times the
 * longest pause between two connection attempts.
 */
const EXPIRY_TICKS = 1_500
