/** Runs this node's failure detector, and updates the partition table from its findings. */
import { BEAT_MS } from '../../base/beat.driver.ts'
import type { NodeId, PartitionId } from '../../base/ids.ts'
import type { ControlEntry, ControlStore } from '../../base/port.ts'
import { type MemberSituation, PartitionDirectory } from '../partition/directory.driver.ts'
import { partitionSet, ROLES_TICK_MS } from '../partition/index.ts'
import { Moves } from '../rebalance/index.ts'
import type { Report } from '../report.ts'
import type { Vitals } from '../wire/index.ts'
import { Liveness } from './liveness.driver.ts'
import { conditionOf } from './member-condition.ts'

export class Roles {
  readonly liveness: Liveness
  readonly partitions: PartitionDirectory
  readonly moves: Moves
  /** Called when all replicas of this node have caught up. */
  onCaughtUp: () => void = () => {}
  /** Is ticked with the roles on a member of a cluster, and prevents a rest while it has work. */
  follower: { tick(hasQuorum: boolean): void; readonly hasWork: boolean } | undefined
  readonly #options: RolesOptions
  readonly #behind = new Set<PartitionId>()
  #lapses = 0
  /**
   * Whether the table or the state of a local replica has changed since the last progress report.
   */
  #hasUnreportedProgress = false
  #wasComplete = false
  #hasTicked = false
  #isMoving = false
  #finishHandOver: (() => void) | undefined

  constructor(options: RolesOptions) {
    this.#options = options
    this.liveness = new Liveness(options)
    const relieved = (member: NodeId) => this.liveness.take({ kind: 'relieved', member })
    const { self, replaceAfterMs, canMove, sendMoveReport, report } = options
    const moves = new Moves({
      self,
      replaceAfterMs,
      isEnabled: canMove,
      isBusy: () =>
        this.liveness
          .health()
          .some(({ state, vitals }) => state !== 'down' && vitals?.storage?.isBusy),
      send: sendMoveReport,
      report,
    })
    this.moves = moves
    this.partitions = new PartitionDirectory({
      self,
      zone: options.zone,
      isAlone: options.isAlone,
      read: options.read,
      control: options.control,
      report,
      relieved,
      nextMove: (table, candidates, conditions) => moves.next(table, candidates, conditions),
    })
    this.partitions.follow((table) => {
      this.#hasUnreportedProgress = true
      this.#isMoving = table.rows.some(({ target }) => target !== undefined)
      moves.follow(table)
    })
  }

  /**
   * Records that the local replica of `partition` is behind or has caught up. For a replica that a
   * new table assigns, call it synchronously from a `partitions.follow` listener, because the other
   * nodes wait only for replicas that are reported as behind.
   */
  setBehind(partition: PartitionId, isBehind: boolean): void {
    if (this.#behind.has(partition) === isBehind) return
    this.#hasUnreportedProgress = true
    if (isBehind) {
      this.#lapses++
      this.#behind.add(partition)
    } else {
      this.#behind.delete(partition)
      if (this.#behind.size === 0) this.onCaughtUp()
    }
  }

  /** Whether all local replicas are complete, as far as this node knows. */
  get isComplete(): boolean {
    return this.partitions.table !== undefined && this.#behind.size === 0
  }

  /** Number of times that a local replica has fallen behind. */
  get lapses(): number {
    return this.#lapses
  }

  /** Updates the members and voters. Call it whenever they change. */
  setMembers(members: readonly NodeId[], voters: readonly NodeId[]): void {
    this.liveness.take({ kind: 'members', members, voters })
    this.moves.setMembers(members)
    this.moves.setVoters(voters)
  }

  get hasQuorum(): boolean {
    return this.#options.hasQuorum()
  }

  /** Whether this node has a quorum, or may have lost it only through a CPU stall. */
  get expectsQuorum(): boolean {
    return this.hasQuorum || this.liveness.isAnyStarved
  }

  /**
   * Reports whether the learner may become a voter. It must be steady and in contact with a quorum,
   * and a sole voter must first have copied its partitions to a second node.
   */
  isFitToVote(learner: NodeId): boolean {
    return this.liveness.isFitToVote(learner) && !this.moves.awaitsSecondCopy
  }

  /** Publishes this node's vitals to the other nodes. */
  setVitals(vitals: Vitals): void {
    this.liveness.setVitals(vitals)
  }

  /**
   * Returns a human-readable reason why the local partitions are not ready yet. Returns undefined
   * once they have caught up after the start.
   */
  catchUpReason(): string | undefined {
    const { fault, table } = this.partitions
    if (fault !== undefined) return fault
    if (table === undefined) return 'the partitions are not assigned to members yet'
    this.#wasComplete ||= this.#behind.size === 0
    if (this.#wasComplete) return undefined
    return `${this.#behind.size} partitions on this node are still catching up`
  }

  /**
   * Runs the periodic checks. Call it every `ROLES_TICK_MS`, or after a rest of `restMs`. `voters`
   * are the sorted voters of the cluster that this node's disk belongs to.
   */
  tick(voters: readonly NodeId[], restMs = 0): void {
    const { hasQuorum, isAlone } = this.#options
    this.#publishProgress()
    if (isAlone) return
    this.#hasTicked = true
    this.liveness.tick(restMs)
    const situation = this.liveness.situation(voters)
    const isQuorate = hasQuorum()
    this.follower?.tick(isQuorate)
    const ticks = Math.max(1, restMs / ROLES_TICK_MS)
    for (let tick = 0; tick < ticks; tick++) this.moves.tick(situation.conditions, isQuorate)
    this.partitions.tick(situation, hasQuorum)
    if (this.partitions.led === 0 || !this.#canHandOver(situation)) this.#finishHandOver?.()
  }

  /**
   * Whether the next tick may wait for a whole beat: all members are steady and have caught up, none
   * has missed a heartbeat, and no partition is moving. The first sign of a failure ends this long
   * before any timeout, so a failover takes no longer.
   */
  get isCalm(): boolean {
    const hasWork = this.#isMoving || this.#hasUnreportedProgress || this.follower?.hasWork
    if (!this.#hasTicked || hasWork || !this.partitions.isSettled) return false
    return this.liveness
      .health()
      .every(
        (member) =>
          conditionOf(member) === 'steady' &&
          member.silentMs < CALM_SILENCE_MS &&
          !member.progress?.behind,
      )
  }

  /**
   * Hands this node's partitions over to complete replicas, and stops accepting new partitions.
   * Call it before the node stops. Resolves with the number of partitions that no other node could
   * take over in time.
   */
  async handOver(withinMs = HAND_OVER_MS): Promise<number> {
    if (this.#options.isAlone || !this.#hasTicked) return this.partitions.led
    this.liveness.take({ kind: 'leave' })
    const { promise, resolve } = Promise.withResolvers<void>()
    const deadline = setTimeout(resolve, withinMs)
    this.#finishHandOver = resolve
    await promise
    this.#finishHandOver = undefined
    clearTimeout(deadline)
    return this.partitions.led
  }

  #canHandOver({ conditions }: MemberSituation): boolean {
    const others = [...conditions].filter(([id]) => id !== this.#options.self)
    const hasSuccessor = others.some(
      ([, condition]) => condition !== 'leaving' && condition !== 'down',
    )
    return hasSuccessor && this.#options.hasQuorum()
  }

  #publishProgress(): void {
    if (!this.#hasUnreportedProgress) return
    this.#hasUnreportedProgress = false
    const tableVersion = this.partitions.table?.version ?? 0
    const behind = partitionSet(this.#behind)
    this.liveness.take({ kind: 'progress', progress: { tableVersion, behind } })
  }
}

export type RolesOptions = {
  readonly self: NodeId
  /** This node's configured zone. */
  readonly zone: string | undefined
  /** Whether this is a single node, which monitors no peers and writes no partition table. */
  readonly isAlone: boolean
  /** Reads an entry from the control state that this node has applied. */
  readonly read: (key: string) => ControlEntry | undefined
  readonly control: ControlStore
  /** Reports whether this node reaches enough voters to commit a write. */
  readonly hasQuorum: () => boolean
  /** Time that a member may be down before its copies are rebuilt. Defaults to 30 minutes. */
  readonly replaceAfterMs: number | undefined
  /** Reports whether the cluster has reached `FLOOR_LEVEL`, below which no data may move. */
  readonly canMove: () => boolean
  /** Sends a move report on a best-effort basis. */
  readonly sendMoveReport: (to: readonly NodeId[], report: Uint8Array) => void
  /** Sends a heartbeat on a best-effort basis. */
  readonly send: (to: readonly NodeId[], heartbeat: Uint8Array) => void
  readonly report: Report
}

/** Silence after which a heartbeat counts as missed. */
const CALM_SILENCE_MS = 2 * BEAT_MS

/** Hand-over timeout. A control state write takes milliseconds, and an operator is waiting. */
const HAND_OVER_MS = 3_000
