/**
 * Decides the table changes that move data: member exclusions, row targets and move steps. Sans-IO.
 * Every voter runs a rebalancer, and any of them may write the next table. A voter that takes over
 * needs only the table and the members' next reports.
 */
import type { NodeId } from '../../base/ids.ts'
import {
  type Candidate,
  type Exclusion,
  LOST,
  type MemberConditions,
  type PartitionRow,
  type PartitionTable,
  ROLES_TICK_MS,
} from '../partition/index.ts'
import { diskCapacity } from './disk-capacity.ts'
import type { MoveReports } from './move-reports.ts'
import { advanceMoves, type MoveFacts } from './move-step.ts'
import type { PlanMember } from './planner.ts'
import { retarget } from './targets.ts'

/**
 * Default for `replace_after`. It outlasts a reboot or a short repair, which would otherwise copy a
 * whole node's data.
 */
export const REPLACE_AFTER_MS = 30 * 60_000

/**
 * Minimum interval between plans while the members and settings stay the same. Data grows slowly,
 * and a plan for twelve nodes takes 20 ms.
 */
const REPLAN_MS = 10_000

/** Granularity of the total data size and of disk capacities. Smaller changes cause no new plan. */
const DATA_STEP_BYTES = 32 * 1_024 ** 2
const CAPACITY_STEP_BYTES = 256 * 1_024 ** 2

/**
 * Time after a move step for which no further data is planned off a filling disk. The disk looks
 * full until the moved data is deleted.
 */
const RELIEF_PAUSE_MS = 5 * 60_000

/**
 * Move steps per second and member while builds are running. A step costs each replica a sync and
 * about a millisecond of CPU time, and delays the requests to its partition.
 */
export const BUSY_STEPS_PER_MEMBER = 16

/** Minimum time between two tables with move steps while the steps are throttled. */
const BUSY_PAUSE_MS = 1_000

export class Rebalancer {
  /** The cluster's voter, if there is exactly one. */
  soleVoter: NodeId | undefined
  readonly #reports: MoveReports
  readonly #replaceAfterMs: number
  readonly #downSinceMs = new Map<NodeId, number>()
  #nowMs = 0
  /** Inputs and time of the last plan that changed nothing, so that an idle cluster skips plans. */
  #lastCheck = { layout: '', usage: '', atMs: 0 }
  #reliefPausedUntilMs = 0
  /** Time at which this node last saw a new table. */
  #tableChangedAtMs = 0

  constructor(reports: MoveReports, replaceAfterMs = REPLACE_AFTER_MS) {
    this.#reports = reports
    this.#replaceAfterMs = replaceAfterMs
  }

  /**
   * Tracks how long members have been down. The time restarts from zero while there is no quorum.
   * Call it every `ROLES_TICK_MS`.
   */
  tick(conditions: MemberConditions, hasQuorum: boolean): void {
    this.#nowMs += ROLES_TICK_MS
    for (const id of this.#downSinceMs.keys()) {
      if (!hasQuorum || conditions.get(id) !== 'down') this.#downSinceMs.delete(id)
    }
    for (const [id, condition] of conditions) {
      if (condition === 'down' && !this.#downSinceMs.has(id)) this.#downSinceMs.set(id, this.#nowMs)
    }
  }

  /** Records the time of a table change. Call it with each new table. */
  tableChanged(): void {
    this.#tableChangedAtMs = this.#nowMs
  }

  /**
   * Returns the next table, or undefined if there is nothing to do. `conditions` covers all
   * members, and `candidates` lists the members whose zone is known. `isBusy` is true while builds
   * are using any member.
   */
  next(
    table: PartitionTable,
    candidates: readonly Candidate[],
    conditions: MemberConditions,
    isBusy: boolean,
  ): PartitionTable | undefined {
    const version = table.version + 1
    const excluded = this.#exclusions(table, conditions)
    if (excluded !== undefined) return { ...table, version, excluded }
    const rows =
      this.#retarget(table, candidates, conditions) ?? this.#advance(table, conditions, isBusy)
    return rows && { ...table, version, rows }
  }

  /** Returns the new exclusions, or undefined if they are unchanged. */
  #exclusions(
    { excluded: before = new Map() }: PartitionTable,
    conditions: MemberConditions,
  ): ReadonlyMap<NodeId, Exclusion> | undefined {
    const excluded = new Map<NodeId, Exclusion>()
    for (const [id, condition] of conditions) {
      const downMs = this.#nowMs - (this.#downSinceMs.get(id) ?? this.#nowMs)
      // An absent member stays excluded until it is steady again.
      const isAbsent = before.has(id) ? condition !== 'steady' : downMs > this.#replaceAfterMs
      if (before.get(id) === 'draining') excluded.set(id, 'draining')
      else if (isAbsent) excluded.set(id, 'absent')
    }
    const isSame =
      excluded.size === before.size && [...excluded.keys()].every((id) => before.has(id))
    return isSame ? undefined : excluded
  }

  /** Returns the rows with new targets, or undefined if no plan is due or it changes nothing. */
  #retarget(
    table: PartitionTable,
    candidates: readonly Candidate[],
    conditions: MemberConditions,
  ): readonly PartitionRow[] | undefined {
    const isUnreported = ({ id }: Candidate) =>
      conditions.get(id) !== 'down' && this.#reports.usageOf(id) === undefined
    const layout = layoutKey(table, candidates)
    const isSameLayout = layout === this.#lastCheck.layout
    // Sizes are irrelevant while every member holds every partition.
    const isDue =
      candidates.length > table.factor && this.#nowMs - this.#lastCheck.atMs >= REPLAN_MS
    if (isSameLayout && !isDue) return undefined
    if (candidates.some(isUnreported)) return undefined
    const mayRelieve = this.#nowMs >= this.#reliefPausedUntilMs
    const members = candidates.map((candidate) => {
      const { capacityBytes, isFilling } = diskCapacity(this.#reports.usageOf(candidate.id))
      return { ...candidate, capacityBytes, isFilling: isFilling && mayRelieve }
    })
    const sizes = this.#reports.sizes()
    const usage = usageKey(members, sizes)
    const hasNewInputs = !isSameLayout || usage !== this.#lastCheck.usage
    const rows = hasNewInputs ? retarget({ table, members, sizes }) : undefined
    if (rows === undefined) this.#lastCheck = { layout, usage, atMs: this.#nowMs }
    return rows
  }

  /**
   * Returns the rows after the next move steps. The steps are throttled while builds are running,
   * unless a disk is filling or a row is missing copies.
   */
  #advance(
    table: PartitionTable,
    conditions: MemberConditions,
    isBusy: boolean,
  ): readonly PartitionRow[] | undefined {
    const { version, rows, excluded } = table
    const isFilling = (id: NodeId) => diskCapacity(this.#reports.usageOf(id)).isFilling
    const isAnyDiskFilling = [...conditions.keys()].some(isFilling)
    const isThrottled =
      isBusy && !isAnyDiskFilling && !rows.some((row) => isMissingCopies(row, conditions))
    if (isThrottled && this.#nowMs - this.#tableChangedAtMs < BUSY_PAUSE_MS) return undefined
    const facts: MoveFacts = {
      conditionOf: (id) => conditions.get(id) ?? 'down',
      isGone: (id) => !conditions.has(id) || excluded?.get(id) === 'absent',
      isReady: (partition, id) => this.#reports.isReady(version, partition, id),
      isEventualCopied: (partition, id) => this.#reports.isEventualCopied(version, partition, id),
      soleVoter: this.soleVoter,
    }
    const stepsMax = isThrottled ? BUSY_STEPS_PER_MEMBER * conditions.size : undefined
    const next = advanceMoves(rows, facts, stepsMax)
    if (next !== undefined && isAnyDiskFilling)
      this.#reliefPausedUntilMs = this.#nowMs + RELIEF_PAUSE_MS
    return next
  }
}

/** Reports whether the row has fewer live replicas than its target, which puts its data at risk. */
function isMissingCopies(
  { replicas, target = [] }: PartitionRow,
  conditions: MemberConditions,
): boolean {
  const isLive = (id: NodeId) => (conditions.get(id) ?? 'down') !== 'down'
  return target.length > 0 && replicas.filter(isLive).length < target.length
}

/**
 * Returns a key that changes when a new plan is needed immediately: after a change of the members,
 * their zones, their exclusions or the replication factor, and after a loss was accepted.
 */
function layoutKey(table: PartitionTable, candidates: readonly Candidate[]): string {
  const { factor, excluded = [], rows } = table
  let replicas = 0
  for (const row of rows) {
    if (row.primary !== LOST) replicas += (row.target ?? row.replicas).length
  }
  return JSON.stringify([factor, [...excluded], candidates, replicas])
}

/** Returns a key that changes when the data or the disks have changed enough to affect the plan. */
function usageKey(members: readonly PlanMember[], sizes: readonly number[]): string {
  const totalBytes = sizes.reduce((sum, size) => sum + size, 0)
  const disks = members.map(({ capacityBytes, isFilling }) => [
    Math.floor(capacityBytes / CAPACITY_STEP_BYTES),
    isFilling,
  ])
  return [Math.floor(totalBytes / DATA_STEP_BYTES), ...disks].join()
}
