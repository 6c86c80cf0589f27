import type { NodeId } from '../../../base/ids.ts'
import type { Unavailable, Version } from '../../../base/port.ts'
import { err } from '../../../base/result.ts'
import type { ClientReply, NotServing } from './effect.ts'

/**
 * Holds back the answers of reads until two things are certain: everything that they may have seen
 * is committed, and this node was still the primary after the read came.
 *
 * Before a later primary answers anything, `writeQuorum` replicas have promised its epoch. Of any
 * `readQuorum` = N − W + 1 at least one is among them and would refuse to confirm. One round of
 * requests serves all reads that came before it began; later ones share the next round.
 */
export class Reads {
  readonly #options: ReadsOptions
  /** In the order in which they came. */
  #waiting: Waiting[] = []
  #round: Round | undefined

  constructor(options: ReadsOptions) {
    this.#options = options
  }

  /** `basis` is the last write whose effect the answer may have seen. */
  add(answer: ClientReply, basis: Version): void {
    if (this.#waiting.length >= WAITING_MAX) {
      const reason = 'too many reads are waiting for other replicas'
      this.#options.reply({ client: answer.client, result: err({ kind: 'unavailable', reason }) })
      return
    }
    this.#waiting.push({ answer, basis, age: 0, round: undefined, isConfirmed: false })
    this.#ask()
    this.release()
  }

  confirmed(from: NodeId, turn: number): void {
    if (this.#round?.turn !== turn) return
    this.#round.voters.add(from)
    this.#count(this.#round)
    this.#ask()
    this.release()
  }

  /** Whether ticks have something to do. */
  get isBusy(): boolean {
    return this.#waiting.length > 0 || this.#round !== undefined
  }

  /** Sends the answers that are due. */
  release(): void {
    if (this.#waiting.length === 0) return
    const { committed, reply } = this.#options
    const seq = committed()
    const isDue = (read: Waiting) => read.isConfirmed && read.basis.seq <= seq
    const due = this.#waiting.filter(isDue)
    if (due.length === 0) return
    this.#waiting = this.#waiting.filter((read) => !isDue(read))
    for (const { answer } of due) reply(answer)
  }

  /**
   * The writes after `last` never happen. They were never in the engine, so no read has seen them;
   * but a condition that failed because of one must not be reported.
   */
  cancelAfter(last: Version): void {
    for (const read of this.#waiting.filter(({ basis }) => basis.seq > last.seq)) {
      read.basis = last
      if (!read.answer.result.ok) {
        read.answer = { client: read.answer.client, result: err({ kind: 'no-space' }) }
      }
    }
    this.release()
  }

  /** Repeats the request, and gives up reads that have waited for `ageMax` ticks. */
  tick(ageMax: number): void {
    if (this.#round !== undefined) this.#options.ask(this.#round.turn)
    for (const read of this.#waiting) read.age++
    const reason = 'a quorum of replicas is not responding'
    this.#refuse((read) => read.age >= ageMax, { kind: 'unavailable', reason })
  }

  /** This node has lost the role: refuses all waiting reads. */
  close(): void {
    this.#refuse(() => true, { kind: 'not-primary' })
  }

  #refuse(isOver: (read: Waiting) => boolean, refusal: Unavailable | NotServing): void {
    const over = this.#waiting.filter(isOver)
    this.#waiting = this.#waiting.filter((read) => !isOver(read))
    for (const { answer } of over) {
      this.#options.reply({ client: answer.client, result: err(refusal) })
    }
  }

  /** Begins a round if one is needed and none is under way. */
  #ask(): void {
    while (this.#round === undefined) {
      const asking = this.#waiting.filter(({ round }) => round === undefined)
      if (asking.length === 0) return
      const round = { turn: this.#options.nextTurn(), voters: new Set<NodeId>() }
      for (const read of asking) read.round = round
      this.#round = round
      this.#options.ask(round.turn)
      this.#count(round)
    }
  }

  /** The primary itself is one of the quorum. */
  #count(round: Round): void {
    if (round.voters.size + 1 < this.#options.readQuorum) return
    for (const read of this.#waiting) if (read.round === round) read.isConfirmed = true
    this.#round = undefined
  }
}

/** Far more than come within a round; without a quorum they would pile up for seconds. */
const WAITING_MAX = 1_024

export type ReadsOptions = {
  readonly readQuorum: number
  /** Sends the request to all other replicas. */
  readonly ask: (turn: number) => void
  readonly nextTurn: () => number
  /** The seq up to which all is committed. */
  readonly committed: () => number
  readonly reply: (answer: ClientReply) => void
}

type Round = { readonly turn: number; readonly voters: Set<NodeId> }

type Waiting = {
  answer: ClientReply
  basis: Version
  age: number
  round: Round | undefined
  isConfirmed: boolean
}
