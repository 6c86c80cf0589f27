/**
 * Stops this node when it cannot remain a member, because it was removed, replaced or rolled back.
 */
import type { NodeId } from '../../base/ids.ts'
import { drained, excluded, removed, rolledBack } from '../control/index.ts'
import { TABLE_KEY } from '../partition/index.ts'
import type { Report } from '../report.ts'
import type { Admission, Hello, RefusalReason } from '../wire/index.ts'
import { isPermanentRefusal } from './admission.ts'
import type { ConsensusDirectory } from './consensus-directory.driver.ts'
import { Departure } from './departure.driver.ts'
import type { Gate } from './gate.driver.ts'

export type EvictionOptions = {
  readonly cluster: string
  readonly self: NodeId
  readonly directory: ConsensusDirectory
  readonly gate: Gate
  /** Reports whether the current table marks this node as draining. */
  readonly isDraining: () => boolean
  readonly stop: (reason: unknown) => void
  readonly report: Report
}

/**
 * Delay before a rolled-back node stops. It lets the peers connect and detect the rollback from
 * this node's disk clock.
 */
const ROLLBACK_NOTICE_MS = 1_000

const DEPARTURE_MESSAGE =
  'this node was removed from the cluster; waiting for peers to learn of the removal before stopping'

export class Eviction {
  readonly #options: EvictionOptions
  readonly #departure: Departure
  #wasDraining = false
  #isCheckingEpoch = false

  constructor(options: EvictionOptions) {
    const { directory, report } = options
    this.#options = options
    this.#departure = new Departure({
      members: directory.consensus.machine.membership,
      onWaiting: (peers) => report('warn', DEPARTURE_MESSAGE, { peers }),
      leave: () => this.#leave(),
    })
  }

  /**
   * The voters that may not know about this node's removal yet; undefined unless it was removed.
   */
  get unaware(): readonly NodeId[] | undefined {
    return this.#departure.unaware
  }

  /**
   * Records that this node has joined if the applied membership includes it. Starts the departure
   * if the node had joined and the membership does not include it.
   */
  membersChanged(): void {
    const { gate, directory, isDraining, stop } = this.#options
    const isMember = gate.ownEpoch > 0
    const isMembershipKnown = directory.consensus.machine.membership.epoch > 0
    const wasRemoved = !isMember && isMembershipKnown && directory.identity.hasJoined
    if (isMember) {
      // A killed node may lose the end of its log, including the slot that added it, while its
      // identity file still says that it joined. That looks like a removal, and starts a departure,
      // until the node learns the slot again.
      this.#departure.cancel()
      directory.identity.join().catch(stop)
    } else if (wasRemoved) {
      this.#wasDraining ||= isDraining()
      this.#departure.begin()
    }
  }

  /** Handles a connection from a peer that expects this node to have `expectedIncarnation`. */
  dialedBy(hello: Hello, expectedIncarnation: string, admission: Admission): void {
    const { cluster, self, gate, directory, stop } = this.#options
    if (hello.cluster !== cluster) return
    const reason = 'other-incarnation'
    if (expectedIncarnation === directory.consensus.incarnation) {
      if (!admission.admit) void this.#checkEpoch(hello.epoch)
    } else if (isPermanentRefusal(reason, hello.epoch, gate.ownEpoch)) {
      stop(excluded(self, reason, hello.node))
    }
  }

  /** Handles a rejection by a peer that is at `epoch`. */
  refusedBy(peer: NodeId, reason: RefusalReason, epoch: number): void {
    const { self, gate, isDraining, stop } = this.#options
    if (isPermanentRefusal(reason, epoch, gate.ownEpoch)) {
      this.#wasDraining = reason === 'removed' && isDraining()
      if (this.#wasDraining) this.#departure.confirm()
      else stop(excluded(self, reason, peer))
    }
    this.#departure.refused(peer, epoch)
  }

  /**
   * Stops the node after a rollback. The rollback is recorded first, because the peer that detected
   * it may be absent at the next start.
   */
  stopRolledBack(delayMs = ROLLBACK_NOTICE_MS): void {
    const { self, directory, stop } = this.#options
    const stopSoon = () => setTimeout(() => stop(rolledBack(self)), delayMs)
    directory.identity.markRolledBack().then(stopSoon, stopSoon)
  }

  close(): void {
    this.#departure.cancel()
  }

  /**
   * Checks the epoch of a rejected peer that knows this disk's incarnation, and so comes from the
   * same cluster. If this node is merely behind, it reaches that epoch after a linearizable read.
   * Otherwise its quorum has lost a membership change, which means a rollback.
   */
  async #checkEpoch(epoch: number): Promise<void> {
    const { gate, directory } = this.#options
    const isBehind = () => gate.ownEpoch > 0 && gate.ownEpoch < epoch
    if (this.#isCheckingEpoch || !isBehind()) return
    this.#isCheckingEpoch = true
    const read = await directory.consensus.control.get(TABLE_KEY)
    if (read.ok && isBehind()) this.stopRolledBack(0)
    else this.#isCheckingEpoch = false
  }

  #leave(): void {
    const { cluster, self, directory, stop } = this.#options
    const incarnation = directory.consensus.machine.membership.find(self)?.incarnation
    const isReplaced = incarnation !== undefined && incarnation !== directory.consensus.incarnation
    if (isReplaced) stop(excluded(self, 'other-incarnation'))
    else stop(this.#wasDraining ? drained(self, cluster) : removed(self, cluster))
  }
}
