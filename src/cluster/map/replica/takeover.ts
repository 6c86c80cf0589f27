import type { NodeId } from '../../../base/ids.ts'
import { compareWriteVersions } from '../../../base/write-version.ts'
import type { Quorums } from '../quorum.ts'
import { endOf, type Run } from './log.ts'
import type { Sealed } from './message.ts'

/**
 * Collects the replicas' promises to a new primary, and chooses the history to adopt.
 *
 * A replica that has promised rejects earlier epochs. An acknowledged write is on a `write` quorum,
 * so at least one replica of any `seal` quorum had it. The most recent history has it too, provided
 * that none of these replicas ever had more than that history.
 *
 * An incomplete replica counts towards the quorum, but its history is never chosen. A replica whose
 * disk may have been replaced counts only if all replicas have responded and none ever had more
 * than the best history. Otherwise acknowledged writes may be missing, and the partition has no
 * primary until they are found.
 */
export class Takeover {
  readonly epoch: number
  readonly #replicas: readonly NodeId[]
  readonly #quorums: Quorums
  readonly #responses = new Map<NodeId, Sealed>()
  /** Ticks since the takeover began. */
  age = 0

  constructor(epoch: number, replicas: readonly NodeId[], quorums: Quorums) {
    this.epoch = epoch
    this.#replicas = replicas
    this.#quorums = quorums
  }

  sealed(from: NodeId, response: Sealed): void {
    if (response.epoch === this.epoch && this.#replicas.includes(from))
      this.#responses.set(from, response)
  }

  /** Returns the replicas that have not responded, or may know more when queried again. */
  missing(): readonly NodeId[] {
    return this.#replicas.filter((replica) => this.#responses.get(replica)?.had === undefined)
  }

  /** Discards all responses, so that the choice starts over. */
  restart(): void {
    this.#responses.clear()
    this.age = 0
  }

  /**
   * Returns the history to adopt, or undefined while too few replicas have responded. Among equal
   * histories it prefers `self`. If one response is a quorum, it still waits up to `patienceTicks`
   * for the other replicas.
   */
  choose(self: NodeId, patienceTicks: number): Adoption | undefined {
    if (!this.#responses.has(self)) return undefined
    const mayMissNewer = this.#quorums.write === 1 && this.#responses.size < this.#replicas.length
    if (mayMissNewer && this.age < patienceTicks) return undefined
    const best = this.#best(self)
    if (best === undefined) return undefined
    const responses = [...this.#responses.values()]
    const end = endOf(best.history)
    const hadMore = ({ had }: Sealed) => had !== undefined && compareWriteVersions(had, end) > 0
    const areAllCovered = responses.length === this.#replicas.length && !responses.some(hadMore)
    const countsUnknown = areAllCovered || this.#quorums.write === 1
    const isCovered = (response: Sealed) =>
      response.had === undefined ? countsUnknown : !hadMore(response)
    return responses.filter(isCovered).length < this.#quorums.seal ? undefined : best
  }

  #best(self: NodeId): Adoption | undefined {
    let best: Adoption | undefined
    for (const [from, { history }] of this.#responses) {
      if (history === undefined) continue
      const order =
        best === undefined ? 1 : compareWriteVersions(endOf(history), endOf(best.history))
      const isBetter = order > 0 || (order === 0 && from === self)
      if (isBetter) best = { from, history }
    }
    return best
  }
}

/** A history to adopt, and the replica that has it. */
export type Adoption = { readonly from: NodeId; readonly history: readonly Run[] }
