import type { NodeId } from '../../../base/ids.ts'
import { compareWriteVersions } from '../../../base/write-version.ts'
import type { Quorums } from '../quorum.ts'
import { endOf, type Run } from './log.ts'
import type { Sealed } from './message.ts'

/**
 * The answers of replicas that a new primary has asked to promise its epoch. They accept nothing
 * more of earlier epochs. An acknowledged write is on `write` replicas, so at least one of any
 * `seal` replicas had it. The most recent history has it too, if none of these ever had more. An
 * incomplete replica counts, but its history is never chosen. A replica whose disk may have been
 * replaced counts only when all replicas have answered and none ever had more than the best
 * history. Otherwise acknowledged writes may be missing, and nobody leads until they are found.
 */
export class Takeover {
  readonly epoch: number
  readonly #replicas: readonly NodeId[]
  readonly #quorums: Quorums
  readonly #answers = new Map<NodeId, Sealed>()
  /** Ticks since it began. */
  age = 0

  constructor(epoch: number, replicas: readonly NodeId[], quorums: Quorums) {
    this.epoch = epoch
    this.#replicas = replicas
    this.#quorums = quorums
  }

  sealed(from: NodeId, answer: Sealed): void {
    if (answer.epoch === this.epoch && this.#replicas.includes(from))
      this.#answers.set(from, answer)
  }

  /** The replicas that have not answered, or may know more when asked again. */
  missing(): readonly NodeId[] {
    return this.#replicas.filter((replica) => this.#answers.get(replica)?.had === undefined)
  }

  /** Forgets all answers, so that the choice starts over. */
  restart(): void {
    this.#answers.clear()
    this.age = 0
  }

  /**
   * The history to adopt, preferably that of `self` among equal ones; undefined while too few have
   * answered. Where one answer is enough, all have `patienceTicks` to answer.
   */
  choose(self: NodeId, patienceTicks: number): Adoption | undefined {
    if (!this.#answers.has(self)) return undefined
    const isHasty = this.#quorums.write === 1 && this.#answers.size < this.#replicas.length
    if (isHasty && this.age < patienceTicks) return undefined
    const best = this.#best(self)
    if (best === undefined) return undefined
    const answers = [...this.#answers.values()]
    const end = endOf(best.history)
    const isBeyond = ({ had }: Sealed) => had !== undefined && compareWriteVersions(had, end) > 0
    const isAll = answers.length === this.#replicas.length && !answers.some(isBeyond)
    const isTrusted = isAll || this.#quorums.write === 1
    const isCovered = (answer: Sealed) => (answer.had === undefined ? isTrusted : !isBeyond(answer))
    return answers.filter(isCovered).length < this.#quorums.seal ? undefined : best
  }

  #best(self: NodeId): Adoption | undefined {
    let best: Adoption | undefined
    for (const [from, { history }] of this.#answers) {
      if (history === undefined) continue
      const later =
        best === undefined ? 1 : compareWriteVersions(endOf(history), endOf(best.history))
      if (later > 0 || (later === 0 && from === self)) best = { from, history }
    }
    return best
  }
}

/** A history and its owner. */
export type Adoption = { readonly from: NodeId; readonly history: readonly Run[] }
