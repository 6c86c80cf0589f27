import type { NodeId } from '../../../base/ids.ts'
import { compareWriteVersions } from '../../../base/write-version.ts'
import type { Quorums } from '../quorum.ts'
import { endOf, type Run } from './log.ts'
import type { Sealed } from './message.ts'

/**
 * Collects the replicas' promises to a new primary, and chooses the history to adopt.
 *
 * A replica that has promised rejects earlier epochs. An acknowledged write is on a `write` quorum,
 * so at least one replica of any `seal` quorum has stored it. The most recent history contains that
 * write too, provided that no replica in the quorum ever acknowledged a write beyond that history.
 *
 * An incomplete replica counts towards the quorum, but its history is never chosen. A replica whose
 * disk may have been replaced counts only if all replicas have responded and none ever acknowledged
 * a write beyond the best history. Otherwise acknowledged writes may be missing, and the partition
 * has no primary until they are found. With a `write` quorum of one, such a replica always counts.
 */
export class Takeover {
  readonly epoch: number
  readonly #replicas: readonly NodeId[]
  readonly #quorums: Quorums
  readonly #responses = new Map<NodeId, Sealed>()
  /** Ticks since the takeover began. */
  age = 0
  /** Retries after which a fetch is abandoned, and the source is chosen again. */
  fetchRetriesMax = FETCH_RETRIES_FIRST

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
    return this.#replicas.filter(
      (replica) => this.#responses.get(replica)?.completeUpTo === undefined,
    )
  }

  /** Discards all responses, so that the choice starts over. The link may just be slow. */
  restart(): void {
    this.fetchRetriesMax = Math.min(2 * this.fetchRetriesMax, FETCH_RETRIES_MAX)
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
    return this.#countCovered(best.history) >= this.#quorums.seal ? best : undefined
  }

  /** Counts the replicas whose acknowledged writes can be assumed to be in `history`. */
  #countCovered(history: readonly Run[]): number {
    const responses = [...this.#responses.values()]
    const end = endOf(history)
    const isAhead = ({ completeUpTo }: Sealed) =>
      completeUpTo !== undefined && compareWriteVersions(completeUpTo, end) > 0
    const haveAllResponded = responses.length === this.#replicas.length
    const isNoneAhead = haveAllResponded && !responses.some(isAhead)
    const countsReplacedDisks = isNoneAhead || this.#quorums.write === 1
    const isCovered = (response: Sealed) => {
      const mayHaveReplacedDisk = response.completeUpTo === undefined
      return mayHaveReplacedDisk ? countsReplacedDisks : !isAhead(response)
    }
    return responses.filter(isCovered).length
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

/** Two seconds at first, and at most 16, in which the largest page crosses a link of 4 Mbit/s. */
const FETCH_RETRIES_FIRST = 4
const FETCH_RETRIES_MAX = 32

/** A history to adopt, and the replica that has it. */
export type Adoption = { readonly from: NodeId; readonly history: readonly Run[] }
