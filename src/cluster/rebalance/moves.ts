/**
 * This node's part in moving partitions: it reports its own progress, collects that of the others,
 * and as a voter proposes the next table. Sans-IO: time passes by ticks.
 */
import type { NodeId } from '../../base/ids.ts'
import {
  type Candidate,
  type MemberConditions,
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
  /** How long a member may be down before its copies are rebuilt; 30 minutes if undefined. */
  readonly replaceAfterMs: number | undefined
  /** Whether all members know moves. Nothing is sent or moved before. */
  readonly isEnabled: () => boolean
  /** Whether builds use any member now; never if absent. */
  readonly isBusy?: () => boolean
  /** Best effort. */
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
  #ticks = 0

  constructor(options: MovesOptions) {
    this.#options = options
    this.#rebalancer = new Rebalancer(this.#reports, options.replaceAfterMs)
  }

  get isEnabled(): boolean {
    return this.#options.isEnabled()
  }

  /** The node's data is open. It takes part in no move before. */
  start(data: LocalData): void {
    this.#reporter = new MoveReporter(this.#options.self, data)
  }

  /** Call it with each new table. */
  follow(table: PartitionTable): void {
    if (this.#table !== undefined) this.#log(this.#table, table)
    this.#table = table
    this.#rebalancer.tableChanged()
  }

  /** Call it whenever the members change. */
  setMembers(members: readonly NodeId[]): void {
    this.#reports.retain(members)
    this.#reporter?.repeat()
  }

  /** Call it whenever the voters change. */
  setVoters(voters: readonly NodeId[]): void {
    this.#rebalancer.soleVoter = voters.length === 1 ? voters[0] : undefined
  }

  /**
   * Whether the only voter still has partitions to copy to a second node. That node gets its vote
   * afterwards: two voters need each other, so its failure would stop the cluster.
   */
  get awaitsSecondCopy(): boolean {
    const { soleVoter } = this.#rebalancer
    if (soleVoter === undefined || !this.isEnabled || this.#reporter === undefined) return false
    const rows = this.#table?.rows ?? []
    return rows.some(({ replicas }) => replicas.length === 1 && replicas[0] === soleVoter)
  }

  /** A peer is reached anew, and may have missed reports. */
  connected(): void {
    this.#reporter?.repeat()
  }

  /** A frame of `MOVE_CHANNEL`; false when it is no report. */
  receive(from: NodeId, payload: Uint8Array): boolean {
    const report = decodeMoveReport(payload)
    if (report !== undefined) this.#reports.add(from, report)
    return report !== undefined
  }

  /** `ROLES_TICK_MS` have passed. `conditions` has all members. */
  tick(conditions: MemberConditions, hasQuorum: boolean): void {
    const table = this.#table
    if (table === undefined || !this.isEnabled) return
    const { self, send } = this.#options
    this.#rebalancer.tick(conditions, hasQuorum)
    if (++this.#ticks % SAMPLE_TICKS === 0) this.#meter.sample(table, this.#ticks * ROLES_TICK_MS)
    const report = this.#reporter?.tick(table)
    if (report === undefined) return
    this.#reports.add(self, report)
    const peers = [...conditions.keys()].filter((id) => id !== self)
    if (peers.length > 0) send(peers, encodeMoveReport(report))
  }

  /** As `Rebalancer.next`. */
  next(
    table: PartitionTable,
    candidates: readonly Candidate[],
    conditions: MemberConditions,
  ): PartitionTable | undefined {
    if (!this.isEnabled) return undefined
    return this.#rebalancer.next(table, candidates, conditions, this.#options.isBusy?.() === true)
  }

  /** Undefined when nothing moves. */
  status(): MoveStatus | undefined {
    return this.#table && this.#meter.status(this.#table)
  }

  /** The bytes of chunks that the member holds; undefined without a report. */
  heldBytes(member: NodeId): number | undefined {
    return this.#reports.heldBytes(member)
  }

  #log(before: PartitionTable, table: PartitionTable): void {
    const { report } = this.#options
    for (const [member, exclusion] of table.excluded ?? []) {
      if (before.excluded?.get(member) === exclusion) continue
      if (exclusion === 'draining') report('info', 'a member is being drained', { member })
      else report('warn', ABSENT, { member })
    }
    const wasMoving = before.rows.some(({ target }) => target !== undefined)
    const partitions = table.rows.filter(({ target }) => target !== undefined).length
    if (!wasMoving && partitions > 0) report('info', 'started moving partitions', { partitions })
    if (wasMoving && partitions === 0) report('info', 'all partitions have moved', {})
  }
}

const ABSENT =
  'a member has been down for longer than the replace_after setting allows. If enough nodes remain, the cluster rebuilds its replicas on them'
