import type { NodeId } from '../../../base/ids.ts'
import type { Unavailable, Version } from '../../../base/port.ts'
import { err } from '../../../base/result.ts'
import type { ClientReply, NotServing } from './effect.ts'

/**
 * Delays the reply to a read until two things are certain: every write that the read may have seen
 * is committed, and this node was still the primary after the read began.
 *
 * Before a later primary replies to anything, `writeQuorum` replicas have promised its epoch. Any
 * `readQuorum` replicas include at least one of them, which would not confirm. One round of
 * confirmations serves all reads that arrived before it began. Later reads share the next round.
 * A read needs no round if its `Witness` and the primary are a quorum.
 */
export class Reads {
  readonly #options: ReadsOptions
  /** Waiting reads, in arrival order. */
  #waiting: WaitingRead[] = []
  #round: Round | undefined

  constructor(options: ReadsOptions) {
    this.#options = options
  }

  /** Queues a read's reply. `basis` is the last write that the read may have seen. */
  add(response: ClientReply, basis: Version, hasWitness = false): void {
    if (this.#waiting.length >= WAITING_MAX) {
      const reason = 'too many reads are waiting for other replicas'
      this.#options.reply({ client: response.client, result: err({ kind: 'unavailable', reason }) })
      return
    }
    const isConfirmed = hasWitness && this.#options.readQuorum <= 2
    this.#waiting.push({ response, basis, ageTicks: 0, round: undefined, isConfirmed })
    this.#startRound()
    this.release()
  }

  confirmed(from: NodeId, turn: number): void {
    if (this.#round?.turn !== turn) return
    this.#round.confirmedBy.add(from)
    this.#completeIfQuorum(this.#round)
    this.#startRound()
    this.release()
  }

  /** Whether reads are pending, so that ticks are needed. */
  get isBusy(): boolean {
    return this.#waiting.length > 0 || this.#round !== undefined
  }

  /** Sends the replies of all reads that are confirmed and whose basis is committed. */
  release(): void {
    if (this.#waiting.length === 0) return
    const { committed, reply } = this.#options
    const seq = committed()
    const isDue = (read: WaitingRead) => read.isConfirmed && read.basis.seq <= seq
    const due = this.#waiting.filter(isDue)
    if (due.length === 0) return
    this.#waiting = this.#waiting.filter((read) => !isDue(read))
    for (const { response } of due) reply(response)
  }

  /**
   * Handles the cancellation of the writes after `last`. They never reached the engine, so no read
   * has seen them. However, a conflict with a cancelled write must not be reported.
   */
  cancelAfter(last: Version): void {
    for (const read of this.#waiting.filter(({ basis }) => basis.seq > last.seq)) {
      read.basis = last
      if (!read.response.result.ok) {
        read.response = { client: read.response.client, result: err({ kind: 'no-space' }) }
      }
    }
    this.release()
  }

  /** Resends the confirmation request, and fails reads that have waited for `timeoutTicks`. */
  tick(timeoutTicks: number): void {
    if (this.#round !== undefined) this.#options.requestConfirmation(this.#round.turn)
    for (const read of this.#waiting) read.ageTicks++
    const reason = 'a quorum of replicas is not responding'
    this.#reject((read) => read.ageTicks >= timeoutTicks, { kind: 'unavailable', reason })
  }

  /** Fails all waiting reads. Call it when this node has lost the primary role. */
  close(): void {
    this.#reject(() => true, { kind: 'not-primary' })
  }

  #reject(shouldReject: (read: WaitingRead) => boolean, refusal: Unavailable | NotServing): void {
    const rejected = this.#waiting.filter(shouldReject)
    this.#waiting = this.#waiting.filter((read) => !shouldReject(read))
    for (const { response } of rejected) {
      this.#options.reply({ client: response.client, result: err(refusal) })
    }
  }

  /** Starts a confirmation round if reads need one and none is in progress. */
  #startRound(): void {
    while (this.#round === undefined) {
      const unassigned = this.#waiting.filter(({ round, isConfirmed }) => !round && !isConfirmed)
      if (unassigned.length === 0) return
      const round = { turn: this.#options.nextRequestNumber(), confirmedBy: new Set<NodeId>() }
      for (const read of unassigned) read.round = round
      this.#round = round
      this.#options.requestConfirmation(round.turn)
      this.#completeIfQuorum(round)
    }
  }

  /** Completes the round if a quorum has confirmed it. The primary counts towards the quorum. */
  #completeIfQuorum(round: Round): void {
    if (round.confirmedBy.size + 1 < this.#options.readQuorum) return
    for (const read of this.#waiting) {
      if (read.round === round) read.isConfirmed = true
    }
    this.#round = undefined
  }
}

/**
 * Maximum number of waiting reads, far more than arrive during a round. Without a quorum, reads
 * would otherwise pile up for seconds.
 */
const WAITING_MAX = 1_024

export type ReadsOptions = {
  readonly readQuorum: number
  /** Sends a confirmation request to all other replicas. */
  readonly requestConfirmation: (turn: number) => void
  readonly nextRequestNumber: () => number
  /** Returns the seq of the last committed write. */
  readonly committed: () => number
  readonly reply: (response: ClientReply) => void
}

type Round = { readonly turn: number; readonly confirmedBy: Set<NodeId> }

type WaitingRead = {
  response: ClientReply
  basis: Version
  ageTicks: number
  round: Round | undefined
  isConfirmed: boolean
}
