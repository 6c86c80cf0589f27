import type { NodeId } from '../../../base/ids.ts'
import type { FetchRequest } from '../replica/index.ts'

/**
 * Limits how many fetches of a node ask at a time, since the pages that answer them wait in memory, there for the network and
 * here for the disk. A fetch keeps its turn until it ends, or until it repeats a question for the second time while others wait.
 * Then it goes to the end of the queue, so that a missing node delays nobody. One repetition is allowed, since it may come right
 * after the first question.
 */
export class Pulls<Asker> {
  readonly #askingMax: number
  readonly #send: Send<Asker>
  /** The current question of each fetch with a turn, and how often it was repeated. */
  readonly #asking = new Map<Asker, { readonly turn: number; readonly repetitions: number }>()
  /** The first has waited longest. */
  readonly #waiting = new Map<Asker, Question>()

  constructor(askingMax: number, send: Send<Asker>) {
    this.#askingMax = askingMax
    this.#send = send
  }

  /** Sends the question now or in its turn. It replaces a waiting one of the same asker. */
  ask(asker: Asker, question: Question): void {
    const asked = this.#asking.get(asker)
    const { turn } = question.pull
    const repetitions = asked?.turn === turn ? asked.repetitions + 1 : 0
    if (repetitions > REPETITIONS_MAX && this.#waiting.size > 0) {
      this.#asking.delete(asker)
      this.#admit()
      this.#waiting.set(asker, question)
    } else if (asked !== undefined || this.#asking.size < this.#askingMax) {
      this.#asking.set(asker, { turn, repetitions })
      this.#send(asker, question)
    } else this.#waiting.set(asker, question)
  }

  /** Whether this fetch has asked and not ended. */
  has(asker: Asker): boolean {
    return this.#asking.has(asker) || this.#waiting.has(asker)
  }

  /** The fetch has ended. */
  end(asker: Asker): void {
    this.#waiting.delete(asker)
    if (this.#asking.delete(asker)) this.#admit()
  }

  #admit(): void {
    const waiting = [...this.#waiting]
    const next = waiting.find(([, { isUrgent }]) => isUrgent) ?? waiting[0]
    if (next === undefined) return
    const [asker, question] = next
    this.#waiting.delete(asker)
    this.#asking.set(asker, { turn: question.pull.turn, repetitions: 0 })
    this.#send(asker, question)
  }
}

/** Within a turn, while others wait. */
const REPETITIONS_MAX = 1

/**
 * Fetches of a node that may ask at a time. Most pages have 512 KiB, but the answer to a question for single keys may have 4 MiB,
 * and this many of those just fit the limit for the disk queue.
 */
export const PULLS_MAX = 16

/** A pull, and whether clients wait for a primary until its fetch has ended. */
export type Question = {
  readonly to: NodeId
  readonly pull: FetchRequest
  readonly isUrgent: boolean
}

type Send<Asker> = (asker: Asker, question: Question) => void
