/**
 * Changes the membership, on an administrator's request or by the rules in `change-rules.ts`, and
 * raises the cluster's feature level. The log orders the membership changes, and each of them
 * starts a new epoch.
 */
import type { NodeId } from '../../base/ids.ts'
import type { OutcomeUnknown, Unavailable } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { type Consensus, TICK_MS } from '../control/consensus.driver.ts'
import type {
  Member,
  MembershipChange,
  MembershipRefusal,
  ProposedCommand,
} from '../control/index.ts'
import { FIRST_LEVEL, FLOOR_LEVEL, FRESH_MEMBER_FORMAT, LEVEL } from '../feature.ts'
import { isDraining, type PartitionTable } from '../partition/index.ts'
import type { Report } from '../report.ts'
import type { AddRefusal, ClusterStatus, RemoveRefusal } from './admin.ts'
import {
  absentFounders,
  commonLevel,
  endangeredPartitions,
  missingQuorum,
  ownChange,
  promotion,
  removalRefusal,
} from './change-rules.ts'
import { lastChunkCopies } from './copies.ts'
import type { Gate } from './gate.driver.ts'
import type { MemberHealth } from './member-health.ts'
import type { Observations } from './view.ts'
import type { Applicant } from './waiting-list.ts'

export class MemberChanges {
  readonly #options: MemberChangesOptions
  #isChanging = false
  #strandedTicks = 0
  #tick = 0

  constructor(options: MemberChangesOptions) {
    this.#options = options
  }

  /** Implements `ClusterAdmin.add`. */
  async add(id: NodeId): Promise<Result<ClusterStatus, AddRefusal>> {
    if (this.#members.find(id)) return err({ kind: 'already-member' })
    const applicants = this.#options.gate.applicants(this.#tick)
    const applicant = applicants.find((each) => each.id === id)
    if (applicant === undefined) {
      return err({ kind: 'not-waiting', waiting: applicants.map((each) => each.id) })
    }
    const refusal = await this.#change(this.#addition(applicant))
    if (refusal === undefined) return ok(this.#options.status())
    if (refusal.kind !== 'refused') return err(refusal)
    return err({ kind: refusal.why === 'already-member' ? 'already-member' : 'other-change' })
  }

  /** Implements `ClusterAdmin.remove`. */
  async remove(id: NodeId, isForced: boolean): Promise<Result<ClusterStatus, RemoveRefusal>> {
    const { epoch } = this.#members
    const ruleRefusal = removalRefusal(this.#members, this.#options.observe(), id)
    if (ruleRefusal !== undefined) return err(ruleRefusal)
    const partitions = endangeredPartitions(this.#options.table(), this.#options.health(), id)
    if (partitions > 0 && !isForced) return err({ kind: 'would-lose-data', partitions })
    const chunks = lastChunkCopies(this.#options.health(), id)
    if (chunks > 0 && !isForced) return err({ kind: 'would-lose-chunks', chunks })
    const refusal = await this.#change({ kind: 'remove', epoch, node: id })
    if (refusal === undefined) return ok(this.#options.status())
    return err(refusal.kind === 'refused' ? { kind: 'other-change' } : refusal)
  }

  /** Periodically makes the changes that the rules require. `tick` is an increasing counter. */
  tick(tick: number): void {
    this.#tick = tick
    // Ticks start at 1, so the first run is on the first tick.
    const isDue = tick % MAINTENANCE_TICKS === 1
    if (isDue && !this.#isChanging) this.#maintain()
  }

  get #members() {
    return this.#options.consensus.machine.membership
  }

  #maintain(): void {
    const isWithoutQuorum = missingQuorum(this.#members, this.#options.observe()) !== undefined
    this.#watchStranding(isWithoutQuorum && this.#options.gate.latest !== undefined)
    if (isWithoutQuorum) return
    const change = this.#nextChange()
    if (change === undefined) return
    this.#isChanging = true
    void this.#change(change).then((refusal) => this.#finishChange(change, refusal))
  }

  /** Returns the automatic change that is due first, if any. */
  #nextChange(): ProposedCommand | undefined {
    const { self, address, gate, consensus } = this.#options
    const ownMember = gate.ownEpoch === 0 ? undefined : this.#members.find(self)
    return (
      ownChange(ownMember, { incarnation: consensus.incarnation, address }) ??
      this.#announcement(ownMember) ??
      this.#promotion() ??
      this.#drainedRemoval() ??
      this.#upgrade() ??
      this.#autoJoin(ownMember)
    )
  }

  /** Handles the outcome of an automatic change. */
  #finishChange(change: ProposedCommand, refusal: ChangeOutcome): void {
    this.#isChanging = false
    if (refusal !== undefined) {
      const isOtherDisk = refusal.kind === 'refused' && refusal.why === 'other-incarnation'
      if (change.kind === 'bind' && isOtherDisk) this.#options.excluded('other-incarnation')
      return
    }
    if (change.kind === 'enable') this.#logLevel(change.upTo)
    if (change.kind === 'add') this.#options.report('info', ADDED_MESSAGE, { member: change.node })
    // Continue immediately, because requests to a newly started node may depend on the next change.
    this.#maintain()
  }

  #addition({ id: node, incarnation, address }: Applicant) {
    const { epoch } = this.#members
    const { control } = this.#options.consensus
    const format = control.hasReachedFloor ? FRESH_MEMBER_FORMAT : FIRST_LEVEL
    return { kind: 'add', format, epoch, node, incarnation, address } as const
  }

  /**
   * Returns the command that adds a waiting node under `auto_join`. A node with a member's id is
   * never added, because only an operator can confirm that the member's disk is lost.
   */
  #autoJoin(ownMember: Member | undefined): ProposedCommand | undefined {
    const { isAutoJoin, gate, table } = this.#options
    if (!isAutoJoin || ownMember === undefined || table() === undefined) return undefined
    const applicant = gate.applicants(this.#tick).find(({ id }) => !this.#members.find(id))
    return applicant && this.#addition(applicant)
  }

  /**
   * Warns once that this node is stranded: it has no quorum, and has missed membership changes. The
   * warning is delayed to rule out a normal catch-up.
   */
  #watchStranding(isStranded: boolean): void {
    this.#strandedTicks = isStranded ? this.#strandedTicks + MAINTENANCE_TICKS : 0
    if (this.#strandedTicks !== STRANDED_TICKS) return
    this.#options.report('warn', 'this node has missed membership changes and cannot catch up', {
      reason: this.#options.unavailableReason(),
    })
  }

  /**
   * Returns the command that announces this node's feature level, unless the log already has it.
   */
  #announcement(ownMember: Member | undefined): ProposedCommand | undefined {
    const { machine } = this.#options.consensus
    if (ownMember === undefined || machine.levelOf(ownMember.id) === LEVEL) return undefined
    return { kind: 'announce', node: ownMember.id, knows: LEVEL }
  }

  /**
   * Returns the command that raises the cluster's feature level, if the heartbeats of all members
   * report a higher level. The announcements in the log are not enough, because a node may have
   * been downgraded since its announcement.
   */
  #upgrade(): ProposedCommand | undefined {
    const { machine } = this.#options.consensus
    const health = this.#options.health()
    const founders = absentFounders(this.#members, health)
    const upTo = commonLevel(health, founders)
    if (upTo <= machine.level) return undefined
    // The log enables only what every voter has announced.
    const node = founders.find((id) => machine.levelOf(id) < upTo)
    return node ? { kind: 'announce', node, knows: FLOOR_LEVEL } : { kind: 'enable', upTo }
  }

  /**
   * Logs the new feature level. A single node logs nothing, because it had no members to wait for.
   */
  #logLevel(level: number): void {
    if (this.#members.members.length > 1)
      this.#options.report('info', ALL_UPGRADED_MESSAGE, { format: level })
  }

  #promotion(): MembershipChange | undefined {
    const table = this.#options.table()
    // No learner is promoted before the first table exists, because that table assigns the
    // partitions to the voters, and a learner has no data yet.
    if (table === undefined) return undefined
    const observed = this.#options.observe()
    const { machine } = this.#options.consensus
    const isFit = (id: NodeId) =>
      machine.levelOf(id) >= machine.level &&
      !isDraining(table, id) &&
      this.#options.isFitToVote(id)
    const connected = new Set([...observed.connected].filter(isFit))
    const node = promotion(this.#members, { ...observed, connected })
    return node === undefined ? undefined : { kind: 'promote', epoch: this.#members.epoch, node }
  }

  /**
   * Returns the change that removes a drained member. If it stayed a voter, it would count against
   * the quorum once it is switched off.
   */
  #drainedRemoval(): MembershipChange | undefined {
    const { self, drained, observe } = this.#options
    const node = drained()
    if (node === undefined || node === self) return undefined
    const isRefused = removalRefusal(this.#members, observe(), node) !== undefined
    return isRefused ? undefined : { kind: 'remove', epoch: this.#members.epoch, node }
  }

  /** Proposes the change if there is a quorum. Returns undefined if the change took effect. */
  async #change(change: ProposedCommand): Promise<ChangeOutcome> {
    const missing = missingQuorum(this.#members, this.#options.observe())
    if (missing !== undefined) {
      const { reached, voters, needed } = missing
      const reason = `${reached} of ${voters} voters can be reached, and ${needed} are needed`
      return { kind: 'unavailable', reason }
    }
    const outcome = await this.#options.consensus.control.execute(change)
    if (!outcome.ok) return outcome.error
    if (outcome.value.kind !== 'refused') return undefined
    return { kind: 'refused', why: outcome.value.why as MembershipRefusal }
  }
}

export type MemberChangesOptions = {
  readonly self: NodeId
  /** The address at which other members reach this node. */
  readonly address: string
  readonly report: Report
  /** Whether nodes that request to join are added without an administrator. */
  readonly isAutoJoin: boolean
  readonly gate: Gate
  readonly consensus: Consensus
  /** See `Roles.isFitToVote`. */
  readonly isFitToVote: (learner: NodeId) => boolean
  readonly table: () => PartitionTable | undefined
  /** Returns a member whose drain is complete, if any. */
  readonly drained: () => NodeId | undefined
  readonly observe: () => Observations
  readonly health: () => readonly MemberHealth[]
  readonly status: () => ClusterStatus
  /** Returns a human-readable reason why this node is not serving, if any. */
  readonly unavailableReason: () => string | undefined
  /** Called when the cluster has bound this node's id to a different disk. */
  readonly excluded: (reason: 'other-incarnation') => void
}

type ChangeOutcome =
  | Unavailable
  | OutcomeUnknown
  | { readonly kind: 'refused'; readonly why: MembershipRefusal }
  | undefined

const ADDED_MESSAGE = 'added a node that requested to join, because auto_join is set'

export const ALL_UPGRADED_MESSAGE =
  'all members are upgraded: new cluster features are now enabled, and nodes can no longer be downgraded'

/** Interval of the automatic changes: half a second, which is soon enough for promotions. */
const MAINTENANCE_TICKS = 500 / TICK_MS

/**
 * Delay of the warning about a stranded node: several times as long as it takes to reach a peer.
 */
const STRANDED_TICKS = 5_000 / TICK_MS
