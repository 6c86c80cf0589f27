/**
 * This node's role in partition moves. It reports its own progress, collects the other members'
 * reports, and proposes the next table if it is a voter. Sans-IO: time advances by ticks.
 */
import type { NodeId } from '../../base/ids.ts'
import {
  type Candidate,
  type MemberConditions,
  markMinorityZones,
  type PartitionTable,
  ROLES_TICK_MS,
} from '../partition/index.ts'
import type { Report } from '../report.ts'
import { MoveMeter, type MoveStatus } from './move-meter.ts'
import { decodeMoveReport, encodeMoveReport } from './move-report.ts'
import { type LocalData, MoveReporter } from './move-reporter.ts'
import { MoveReports } from './move-reports.ts'
import { Rebalancer } from './rebalancer.ts'

export type MovesOptions = {
  readonly self: NodeId
  /** Time a member may be down before its replicas are rebuilt. Defaults to 30 minutes. */
  readonly replaceAfterMs: number | undefined
  /** Reports whether the cluster has reached `FLOOR_LEVEL`. Until then nothing is sent or moved. */
  readonly isEnabled: () => boolean
  /** Reports whether builds are currently using any member. Defaults to false. */
  readonly isBusy?: () => boolean
  /** Sends a report, best effort. */
  readonly send: (to: readonly NodeId[], report: Uint8Array) => void
  readonly report: Report
}

const SAMPLE_TICKS = 1_000 / ROLES_TICK_MS

export class Moves {
  readonly #options: MovesOptions
  readonly #reports = new MoveReports()
  readonly #meter = new MoveMeter(this.#reports)
  readonly #rebalancer: Rebalancer
  #reporter: MoveReporter | undefined
  #table: PartitionTable | undefined
  #voters: readonly NodeId[] = []
  #ticks = 0

  constructor(options: MovesOptions) {
    this.#options = options
    this.#rebalancer = new Rebalancer(this.#reports, options.replaceAfterMs)
  }

  get isEnabled(): boolean {
    return this.#options.isEnabled()
  }

  /** Starts reporting once the node's data is open. Until then the node takes part in no move. */
  start(data: LocalData): void {
    this.#reporter = new MoveReporter(this.#options.self, data)
  }

  /** Logs and records a table change. Call it with each new table. */
  follow(table: PartitionTable): void {
    if (this.#table !== undefined) this.#log(this.#table, table)
    this.#table = table
    this.#rebalancer.tableChanged()
  }

  /** Drops the reports of former members and schedules a full report. Call it on member changes. */
  setMembers(members: readonly NodeId[]): void {
    this.#reports.retain(members)
    this.#reporter?.repeat()
  }

  /** Updates the voters. Call it whenever they change. */
  setVoters(voters: readonly NodeId[]): void {
    this.#voters = voters
    this.#rebalancer.soleVoter = voters.length === 1 ? voters[0] : undefined
  }

  /**
   * Whether the only voter still has partitions to copy to a second node. The second node becomes a
   * voter only afterwards, because with two voters its failure would stop the cluster.
   */
  get awaitsSecondCopy(): boolean {
    const { soleVoter } = this.#rebalancer
    if (soleVoter === undefined || !this.isEnabled || this.#reporter === undefined) return false
    const rows = this.#table?.rows ?? []
    return rows.some(({ replicas }) => replicas.length === 1 && replicas[0] === soleVoter)
  }

  /** Schedules a full report, because a newly connected peer may have missed earlier reports. */
  connected(): void {
    this.#reporter?.repeat()
  }

  /** Handles a message on `MOVE_CHANNEL`. Returns false if it is not a valid report. */
  receive(from: NodeId, payload: Uint8Array): boolean {
    const report = decodeMoveReport(payload)
    if (report !== undefined) this.#reports.add(from, report)
    return report !== undefined
  }

  /** Sends a report if one is due. Call it every `ROLES_TICK_MS` with all members' conditions. */
  tick(conditions: MemberConditions, hasQuorum: boolean): void {
    const table = this.#table
    if (table === undefined || !this.isEnabled) return
    const { self, send } = this.#options
    this.#rebalancer.tick(conditions, hasQuorum)
    this.#ticks++
    if (this.#ticks % SAMPLE_TICKS === 0) this.#meter.sample(table, this.#ticks * ROLES_TICK_MS)
    const report = this.#reporter?.tick(table)
    if (report === undefined) return
    this.#reports.add(self, report)
    const peers = [...conditions.keys()].filter((id) => id !== self)
    if (peers.length > 0) send(peers, encodeMoveReport(report))
  }

  /** Returns the next table, if moves are enabled. See `Rebalancer.next`. */
  next(
    table: PartitionTable,
    candidates: readonly Candidate[],
    conditions: MemberConditions,
  ): PartitionTable | undefined {
    if (!this.isEnabled) return undefined
    const members = markMinorityZones(candidates, this.#voters)
    return this.#rebalancer.next(table, members, conditions, this.#options.isBusy?.() === true)
  }

  /** Returns the progress of the moves, or undefined if no partition is moving. */
  status(): MoveStatus | undefined {
    return this.#table && this.#meter.status(this.#table)
  }

  /** Returns the chunk bytes that the member holds, or undefined if it has not reported them. */
  heldBytes(member: NodeId): number | undefined {
    return this.#reports.heldBytes(member)
  }

  #log(before: PartitionTable, table: PartitionTable): void {
    const { report } = this.#options
    for (const [member, exclusion] of table.excluded ?? []) {
      if (before.excluded?.get(member) === exclusion) continue
      if (exclusion === 'draining') report('info', 'a member is being drained', { member })
      else report('warn', ABSENT_MEMBER_WARNING, { member })
    }
    const wasMoving = before.rows.some(({ target }) => target !== undefined)
    const partitions = table.rows.filter(({ target }) => target !== undefined).length
    if (!wasMoving && partitions > 0) report('info', 'started moving partitions', { partitions })
    if (wasMoving && partitions === 0) report('info', 'all partitions have moved', {})
  }
}

const ABSENT_MEMBER_WARNING =
  'a member has been down for longer than the replace_after setting allows. If enough nodes remain, the cluster rebuilds its replicas on them'
