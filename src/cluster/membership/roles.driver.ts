/** The failure detector of this node, and the partition tables that follow from its findings. */
import type { NodeId, PartitionId } from '../../base/ids.ts'
import type { ControlEntry, ControlStore } from '../../base/port.ts'
import { PartitionDirectory, type Situation } from '../partition/directory.driver.ts'
import { partitionSet } from '../partition/index.ts'
import { Moves } from '../rebalance/index.ts'
import type { Report } from '../report.ts'
import type { Vitals } from '../wire/index.ts'
import { Liveness } from './liveness.driver.ts'

export class Roles {
  readonly liveness: Liveness
  readonly partitions: PartitionDirectory
  readonly moves: Moves
  /** Called when all replicas of this node have caught up. */
  onCaughtUp: () => void = () => {}
  /** Called every `ROLES_TICK_MS` on a member of a cluster. */
  onTick: (hasQuorum: boolean) => void = () => {}
  readonly #options: RolesOptions
  readonly #behind = new Set<PartitionId>()
  #lapses = 0
  /** The state of the own replicas has changed since the last report. */
  #hasNews = false
  #wasComplete = false
  #hasTicked = false
  #handedOver: (() => void) | undefined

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
      ...options,
      relieved,
      nextMove: (table, candidates, conditions) => moves.next(table, candidates, conditions),
    })
    this.partitions.follow((table) => {
      this.#hasNews = true
      moves.follow(table)
    })
  }

  /**
   * The replica of `partition` on this node is behind, or has caught up. A node that gets a replica
   * by a new table reports it before `partitions.follow` returns, since the others wait only for
   * replicas that are reported as behind.
   */
  setBehind(partition: PartitionId, isBehind: boolean): void {
    this.#hasNews ||= this.#behind.has(partition) !== isBehind
    if (isBehind && !this.#behind.has(partition)) this.#lapses++
    if (isBehind) this.#behind.add(partition)
    else if (this.#behind.delete(partition) && this.#behind.size === 0) this.onCaughtUp()
  }

  /** Whether all replicas of this node are complete, as far as it knows. */
  get isComplete(): boolean {
    return this.partitions.table !== undefined && this.#behind.size === 0
  }

  /** How often a replica of this node has fallen behind. */
  get lapses(): number {
    return this.#lapses
  }

  /** Call it whenever the members change. */
  setMembers(members: readonly NodeId[], voters: readonly NodeId[]): void {
    this.liveness.take({ kind: 'members', members, voters })
    this.moves.setMembers(members)
    this.moves.setVoters(voters)
  }

  get hasQuorum(): boolean {
    return this.#options.hasQuorum()
  }

  isFitToVote(learner: NodeId): boolean {
    return this.liveness.isFitToVote(learner) && !this.moves.awaitsSecondCopy
  }

  /** Publishes this node's vitals to the other nodes. */
  setVitals(vitals: Vitals): void {
    this.liveness.setVitals(vitals)
  }

  /**
   * Why the partitions on this node are not ready since its start, in words; undefined once they
   * are.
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
   * `ROLES_TICK_MS` have passed; `voters` are of the cluster that this node's disk belongs to,
   * ascending.
   */
  tick(voters: readonly NodeId[]): void {
    const { hasQuorum, isAlone } = this.#options
    this.#publishProgress()
    if (isAlone) return
    this.#hasTicked = true
    this.liveness.tick()
    const situation = this.liveness.situation(voters)
    const isQuorate = hasQuorum()
    this.onTick(isQuorate)
    this.moves.tick(situation.conditions, isQuorate)
    this.partitions.tick(situation, hasQuorum)
    if (this.partitions.led === 0 || !this.#canBeRelieved(situation)) this.#handedOver?.()
  }

  /**
   * Call it before this node stops: hands its partitions over to complete replicas, and takes no
   * new ones. Resolves with the number of partitions it still leads because nobody could take them
   * over in time.
   */
  async handOver(withinMs = HAND_OVER_MS): Promise<number> {
    if (this.#options.isAlone || !this.#hasTicked) return this.partitions.led
    this.liveness.take({ kind: 'leave' })
    const { promise, resolve } = Promise.withResolvers<void>()
    const deadline = setTimeout(resolve, withinMs)
    this.#handedOver = resolve
    await promise
    this.#handedOver = undefined
    clearTimeout(deadline)
    return this.partitions.led
  }

  #canBeRelieved({ conditions }: Situation): boolean {
    const others = [...conditions].filter(([id]) => id !== this.#options.self)
    const canLead = others.some(([_, condition]) => condition !== 'leaving' && condition !== 'down')
    return canLead && this.#options.hasQuorum()
  }

  #publishProgress(): void {
    if (!this.#hasNews) return
    this.#hasNews = false
    const tableVersion = this.partitions.table?.version ?? 0
    const behind = partitionSet(this.#behind)
    this.liveness.take({ kind: 'progress', progress: { tableVersion, behind } })
  }
}

export type RolesOptions = {
  readonly self: NodeId
  /** The zone of this node, as it is configured. */
  readonly zone: string | undefined
  /** This node is configured as a single one: it watches nobody and writes no table. */
  readonly isAlone: boolean
  /** An entry of the control state, as this node has applied it. */
  readonly read: (key: string) => ControlEntry | undefined
  readonly control: ControlStore
  /** Whether this node reaches enough voters to have a write ordered. */
  readonly hasQuorum: () => boolean
  /** How long a member may be down before its copies are rebuilt; 30 minutes if undefined. */
  readonly replaceAfterMs: number | undefined
  /** Whether all members know moves. */
  readonly canMove: () => boolean
  /** Best effort. */
  readonly sendMoveReport: (to: readonly NodeId[], report: Uint8Array) => void
  /** Best effort. */
  readonly send: (to: readonly NodeId[], heartbeat: Uint8Array) => void
  readonly report: Report
}

/** A write to the control state takes milliseconds; an operator waits for a node to stop. */
const HAND_OVER_MS = 3_000
