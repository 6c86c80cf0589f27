/**
 * Decides how the table changes to move data: which members are excluded, which targets the rows
 * get, and their next steps. Sans-IO. Every voter runs one and would write the same table; one that
 * takes over needs nothing but the table and the members' next reports.
 */
import type { NodeId } from '../../base/ids.ts'
import {
  type Candidate,
  type Exclusion,
  type PartitionRow,
  type PartitionTable,
  ROLES_TICK_MS,
  type Standings,
} from '../partition/index.ts'
import { diskCapacity } from './disk-capacity.ts'
import type { MoveReports } from './move-reports.ts'
import { advanceMoves } from './move-step.ts'
import { retarget } from './targets.ts'

/** Long enough for a reboot or a short repair, which would otherwise copy a whole node. */
export const REPLACE_AFTER_MS = 30 * 60_000

/** Data grows slowly, and a plan for twelve nodes takes some 20 ms. */
const REPLAN_MS = 10_000

/** A disk that gave data away needs a while to delete it, and looks as full until then. */
const RELIEF_PAUSE_MS = 5 * 60_000

export class Rebalancer {
  readonly #reports: MoveReports
  readonly #replaceAfterMs: number
  readonly #downSinceMs = new Map<NodeId, number>()
  #nowMs = 0
  /** The members and settings for which the targets were last found good, and when. */
  #checked = { inputs: '', atMs: 0 }
  #reliefPausedUntilMs = 0

  constructor(reports: MoveReports, replaceAfterMs = REPLACE_AFTER_MS) {
    this.#reports = reports
    this.#replaceAfterMs = replaceAfterMs
  }

  /** `ROLES_TICK_MS` have passed. Time without a quorum does not count against any member. */
  tick(standings: Standings, hasQuorum: boolean): void {
    this.#nowMs += ROLES_TICK_MS
    for (const id of this.#downSinceMs.keys()) {
      if (!hasQuorum || standings.get(id) !== 'down') this.#downSinceMs.delete(id)
    }
    for (const [id, standing] of standings) {
      if (standing === 'down' && !this.#downSinceMs.has(id)) this.#downSinceMs.set(id, this.#nowMs)
    }
  }

  /**
   * The next table; undefined when there is nothing to do. `standings` has all members, and
   * `candidates` those whose zone is known.
   */
  next(
    table: PartitionTable,
    candidates: readonly Candidate[],
    standings: Standings,
  ): PartitionTable | undefined {
    const version = table.version + 1
    const excluded = this.#exclusions(table, standings)
    if (excluded !== undefined) return { ...table, version, excluded }
    const rows = this.#retarget(table, candidates, standings) ?? this.#advance(table, standings)
    return rows && { ...table, version, rows }
  }

  /** The new exclusions; undefined when they stay as they are. */
  #exclusions(
    { excluded: before = new Map() }: PartitionTable,
    standings: Standings,
  ): ReadonlyMap<NodeId, Exclusion> | undefined {
    const excluded = new Map<NodeId, Exclusion>()
    for (const [id, standing] of standings) {
      const downMs = this.#nowMs - (this.#downSinceMs.get(id) ?? this.#nowMs)
      const isAbsent = before.has(id) ? standing !== 'steady' : downMs > this.#replaceAfterMs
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
    standings: Standings,
  ): readonly PartitionRow[] | undefined {
    const inputs = JSON.stringify([table.factor, [...(table.excluded ?? [])], candidates])
    const isDue = this.#nowMs - this.#checked.atMs >= REPLAN_MS
    const isUnreported = ({ id }: Candidate) =>
      standings.get(id) !== 'down' && this.#reports.usageOf(id) === undefined
    if ((inputs === this.#checked.inputs && !isDue) || candidates.some(isUnreported)) {
      return undefined
    }
    const mayRelieve = this.#nowMs >= this.#reliefPausedUntilMs
    const members = candidates.map((candidate) => {
      const { capacityBytes, isFilling } = diskCapacity(this.#reports.usageOf(candidate.id))
      return { ...candidate, capacityBytes, isFilling: isFilling && mayRelieve }
    })
    const rows = retarget({ table, members, sizes: this.#reports.sizes() })
    if (rows === undefined) this.#checked = { inputs, atMs: this.#nowMs }
    return rows
  }

  #advance(table: PartitionTable, standings: Standings): readonly PartitionRow[] | undefined {
    const { version, rows, excluded } = table
    const next = advanceMoves(rows, {
      standingOf: (id) => standings.get(id) ?? 'down',
      isGone: (id) => !standings.has(id) || excluded?.get(id) === 'absent',
      isReady: (partition, id) => this.#reports.isReady(version, partition, id),
      isEventualCopied: (partition, id) => this.#reports.isEventualCopied(version, partition, id),
    })
    const isFilling = (id: NodeId) => diskCapacity(this.#reports.usageOf(id)).isFilling
    if (next !== undefined && [...standings.keys()].some(isFilling)) {
      this.#reliefPausedUntilMs = this.#nowMs + RELIEF_PAUSE_MS
    }
    return next
  }
}
