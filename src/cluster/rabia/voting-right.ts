import type { NodeId } from '../../base/ids.ts'
import type { EffectList } from './effect-list.ts'
import type { Ledger } from './ledger.ts'
import type { Witness } from './message.ts'
import type { RabiaOptions } from './options.ts'
import { type LogPosition, RestoredDiskCheck } from './restored-disk-check.ts'
import type { VoterSet } from './voter-set.ts'

/** Tracks whether this node may vote in the current slot, and which peers it broadcasts to. */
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

  /** Whether this node, with its current disk, is in the voter set. */
  get isVoter(): boolean {
    return this.#isVoter
  }

  /**
   * Whether enough members have reported the last ballot that they received from this node, and
   * none of these ballots is missing from its log.
   */
  get isDiskChecked(): boolean {
    return this.#diskCheck.isDone(this.#ledger.voterSet)
  }

  /** Whether this node may cast ballots. */
  get mayVote(): boolean {
    return this.#isVoter && this.isDiskChecked
  }

  /** Whether this node is a voter that is still waiting for the disk check. */
  get isWaiting(): boolean {
    return this.#isVoter && !this.isDiskChecked
  }

  /** Starts the disk check after log replay has brought the node to `position`. */
  start(position: LogPosition): void {
    this.#hasStarted = true
    if (this.#isVoter) this.#diskCheck.start(position)
  }

  /** Records that the node is casting a new ballot. */
  ballotCast(): void {
    this.#diskCheck.ballotCast()
  }

  /** Updates the voter status and the peers after the ledger has advanced. */
  update(): void {
    const { self, contacts = [], isSelf } = this.#options
    const { voterSet } = this.#ledger
    if (voterSet === this.#voterSet) return
    this.#voterSet = voterSet
    this.#isVoter = voterSet.members.includes(self) && (isSelf?.() ?? true)
    // A joining node replays the log from the start, and the voters of those slots may have left
    // long ago. It therefore also uses its contacts.
    const nodes = this.#isVoter ? voterSet.members : [...voterSet.members, ...contacts]
    this.#out.peers = [...new Set(nodes)].filter((node) => node !== self)
    if (this.#hasStarted) this.sendRecall(this.#out.peers)
  }

  /** Sends `recall` to the `peers` that have not responded to the disk check yet (R15). */
  sendRecall(peers: readonly NodeId[]): void {
    if (!this.#isVoter) return
    const { boot } = this.#options
    this.#out.send(this.#diskCheck.pendingPeers(peers), { kind: 'recall', boot })
  }

  /** Handles a response to `recall`. `position` is the node's current log position. */
  receiveWitness(from: NodeId, witness: Witness, position: LogPosition): void {
    // Skip the check if replay has stopped at an unsupported command, because `position` is then
    // not the end of the log. Also skip it on a non-voter, whose id may have voted with another
    // disk.
    if (this.#ledger.stalled !== undefined || !this.#isVoter) return
    if (this.#diskCheck.receiveWitness(from, witness, position)) return
    this.#out.push({ kind: 'fatal', reason: 'rolled-back' })
  }
}
