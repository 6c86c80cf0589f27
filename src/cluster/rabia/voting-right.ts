import type { NodeId } from '../../base/ids.ts'
import type { EffectList } from './effect-list.ts'
import type { Ledger } from './ledger.ts'
import type { Witness } from './message.ts'
import type { RabiaOptions } from './options.ts'
import { type Position, RestoredDiskCheck } from './restored-disk-check.ts'
import type { VoterSet } from './voter-set.ts'

/** Whether this node votes in the current slot, and who else does. */
export class VotingRight {
  readonly #options: RabiaOptions
  readonly #ledger: Ledger
  readonly #out: EffectList
  readonly #diskCheck: RestoredDiskCheck
  #voterSet: VoterSet | undefined
  #isVoter = false
  #hasStarted = false

  constructor(options: RabiaOptions, ledger: Ledger, out: EffectList) {
    this.#options = options
    this.#ledger = ledger
    this.#out = out
    this.#diskCheck = new RestoredDiskCheck(options.self, options.boot)
    this.update()
  }

  /** Whether this node is in the voter set. */
  get isVoter(): boolean {
    return this.#isVoter
  }

  /**
   * Whether enough members have reported what they heard from this node, and none of it is missing
   * in its log.
   */
  get isDiskChecked(): boolean {
    return this.#diskCheck.isDone(this.#ledger.voterSet)
  }

  /** Whether it may say anything. */
  get mayVote(): boolean {
    return this.#isVoter && this.isDiskChecked
  }

  /** Whether it has a vote that it may not use yet. */
  get isWaiting(): boolean {
    return this.#isVoter && !this.isDiskChecked
  }

  /** The log has been read, and leaves the node at `position`. */
  start(position: Position): void {
    this.#hasStarted = true
    if (this.#isVoter) this.#diskCheck.start(position)
  }

  /** The node says something new. */
  speak(): void {
    this.#diskCheck.speak()
  }

  /** The ledger has moved, so the voter set and the peers may have changed. */
  update(): void {
    const { self, contacts = [], isSelf } = this.#options
    const { voterSet } = this.#ledger
    if (voterSet === this.#voterSet) return
    this.#voterSet = voterSet
    this.#isVoter = voterSet.members.includes(self) && (isSelf?.() ?? true)
    // The voters of the first slots, where a joining node begins, may be long gone.
    const known = this.#isVoter ? voterSet.members : [...voterSet.members, ...contacts]
    this.#out.peers = [...new Set(known)].filter((node) => node !== self)
    if (this.#hasStarted) this.ask(this.#out.peers)
  }

  /** Asks `peers` that have not answered yet what they have heard from this node (R15). */
  ask(peers: readonly NodeId[]): void {
    if (!this.#isVoter) return
    const { boot } = this.#options
    this.#out.send(this.#diskCheck.unanswered(peers), { kind: 'recall', boot })
  }

  /** Takes an answer for a node that is at `position`. */
  hear(from: NodeId, witness: Witness, position: Position): void {
    // A stalled node has not read its log to the end, and another incarnation has another log.
    if (this.#ledger.stalled !== undefined || !this.#isVoter) return
    if (this.#diskCheck.hear(from, witness, position)) return
    this.#out.push({ kind: 'fatal', reason: 'rolled-back' })
  }
}
