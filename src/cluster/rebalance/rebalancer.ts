/**
 * Decides how the table changes to move data: which members are excluded, which targets the rows
 * get, and their next steps. Sans-IO. Every voter runs one and would write the same table; one that
 * takes over needs nothing but the table and the members' next reports.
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

/** Long enough for a reboot or a short repair, which would otherwise copy a whole node. */
export const REPLACE_AFTER_MS = 30 * 60_000

/** Data grows slowly, and a plan for twelve nodes takes some 20 ms. */
const REPLAN_MS = 10_000

/** Smaller changes of all data, and of a disk's capacity, are not worth a plan. */
const DATA_STEP_BYTES = 32 * 1_024 ** 2
const CAPACITY_STEP_BYTES = 256 * 1_024 ** 2

/** A disk that gave data away needs a while to delete it, and looks as full until then. */
const RELIEF_PAUSE_MS = 5 * 60_000

/**
 * While builds run, moves take so many steps a second for each member. A step costs each replica a
 * sync and about a millisecond of processor time, and holds the requests to its partition up.
 */
export const BUSY_STEPS_PER_MEMBER = 16
const BUSY_PAUSE_MS = 1_000

export class Rebalancer {
  /** As in `MoveFacts`. */
  soleVoter: NodeId | undefined
  readonly #reports: MoveReports
  readonly #replaceAfterMs: number
  readonly #downSinceMs = new Map<NodeId, number>()
  #nowMs = 0
  /** For what the targets were last found good, and when. An idle cluster makes no plans. */
  #checked = { layout: '', usage: '', atMs: 0 }
  #reliefPausedUntilMs = 0
  /** When this node last saw a new table. */
  #changedMs = 0

  constructor(reports: MoveReports, replaceAfterMs = REPLACE_AFTER_MS) {
    this.#reports = reports
    this.#replaceAfterMs = replaceAfterMs
  }

  /** `ROLES_TICK_MS` have passed. Time without a quorum does not count against any member. */
  tick(conditions: MemberConditions, hasQuorum: boolean): void {
    this.#nowMs += ROLES_TICK_MS
    for (const id of this.#downSinceMs.keys()) {
      if (!hasQuorum || conditions.get(id) !== 'down') this.#downSinceMs.delete(id)
    }
    for (const [id, condition] of conditions) {
      if (condition === 'down' && !this.#downSinceMs.has(id)) this.#downSinceMs.set(id, this.#nowMs)
    }
  }

  /** Call it with each new table. */
  tableChanged(): void {
    this.#changedMs = this.#nowMs
  }

  /**
   * The next table; undefined when there is nothing to do. `conditions` has all members, and
   * `candidates` those whose zone is known. `isBusy`: builds use some member now.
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

  /** The new exclusions; undefined when they stay as they are. */
  #exclusions(
    { excluded: before = new Map() }: PartitionTable,
    conditions: MemberConditions,
  ): ReadonlyMap<NodeId, Exclusion> | undefined {
    const excluded = new Map<NodeId, Exclusion>()
    for (const [id, condition] of conditions) {
      const downMs = this.#nowMs - (this.#downSinceMs.get(id) ?? this.#nowMs)
      const isAbsent = before.has(id) ? condition !== 'steady' : downMs > this.#replaceAfterMs
      if (before.get(id) === 'draining') excluded.set(id, 'draining')
      else if (isAbsent) excluded.set(id, 'absent')
    }
    const isSame =
      excluded.size === before.size && [...excluded.keys()].every((id) => before.has(id))
    return isSame ? undefined : excluded
  }

  #retarget(
    table: PartitionTable,
    candidates: readonly Candidate[],
    conditions: MemberConditions,
  ): readonly PartitionRow[] | undefined {
    const isUnreported = ({ id }: Candidate) =>
      conditions.get(id) !== 'down' && this.#reports.usageOf(id) === undefined
    const layout = layoutKey(table, candidates)
    const isSameLayout = layout === this.#checked.layout
    // While every member holds everything, sizes decide nothing.
    const isDue = candidates.length > table.factor && this.#nowMs - this.#checked.atMs >= REPLAN_MS
    if ((isSameLayout && !isDue) || candidates.some(isUnreported)) return undefined
    const mayRelieve = this.#nowMs >= this.#reliefPausedUntilMs
    const members = candidates.map((candidate) => {
      const { capacityBytes, isFilling } = diskCapacity(this.#reports.usageOf(candidate.id))
      return { ...candidate, capacityBytes, isFilling: isFilling && mayRelieve }
    })
    const sizes = this.#reports.sizes()
    const usage = usageKey(members, sizes)
    const isKnown = isSameLayout && usage === this.#checked.usage
    const rows = isKnown ? undefined : retarget({ table, members, sizes })
    if (rows === undefined) this.#checked = { layout, usage, atMs: this.#nowMs }
    return rows
  }

  #advance(
    table: PartitionTable,
    conditions: MemberConditions,
    isBusy: boolean,
  ): readonly PartitionRow[] | undefined {
    const { version, rows, excluded } = table
    const isFilling = (id: NodeId) => diskCapacity(this.#reports.usageOf(id)).isFilling
    const needsRoom = [...conditions.keys()].some(isFilling)
    const yields = isBusy && !needsRoom && !rows.some((row) => lacksCopies(row, conditions))
    if (yields && this.#nowMs - this.#changedMs < BUSY_PAUSE_MS) return undefined
    const facts: MoveFacts = {
      conditionOf: (id) => conditions.get(id) ?? 'down',
      isGone: (id) => !conditions.has(id) || excluded?.get(id) === 'absent',
      isReady: (partition, id) => this.#reports.isReady(version, partition, id),
      isEventualCopied: (partition, id) => this.#reports.isEventualCopied(version, partition, id),
      soleVoter: this.soleVoter,
    }
    const stepsMax = yields ? BUSY_STEPS_PER_MEMBER * conditions.size : undefined
    const next = advanceMoves(rows, facts, stepsMax)
    if (next !== undefined && needsRoom) this.#reliefPausedUntilMs = this.#nowMs + RELIEF_PAUSE_MS
    return next
  }
}

/** Whether the row has fewer live replicas than its target. Its artifacts are at risk until then. */
function lacksCopies(
  { replicas, target = [] }: PartitionRow,
  conditions: MemberConditions,
): boolean {
  const isLive = (id: NodeId) => (conditions.get(id) ?? 'down') !== 'down'
  return target.length > 0 && replicas.filter(isLive).length < target.length
}

/** Changes whenever the members, the settings or an accepted loss call for a new plan. */
function layoutKey(table: PartitionTable, candidates: readonly Candidate[]): string {
  const { factor, excluded = [], rows } = table
  let replicas = 0
  for (const row of rows) if (row.primary !== LOST) replicas += (row.target ?? row.replicas).length
  return JSON.stringify([factor, [...excluded], candidates, replicas])
}

/** Changes when the data or the disks have changed enough for another plan to be possible. */
function usageKey(members: readonly PlanMember[], sizes: readonly number[]): string {
  const totalBytes = sizes.reduce((sum, size) => sum + size, 0)
  const disks = members.map(({ capacityBytes, isFilling }) => [
    Math.floor(capacityBytes / CAPACITY_STEP_BYTES),
    isFilling,
  ])
  return [Math.floor(totalBytes / DATA_STEP_BYTES), ...disks].join()
}
