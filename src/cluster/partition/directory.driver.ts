/**
 * Holds the partition table that this node has applied, and is the only writer of new tables on a
 * running node. It creates a cluster's first table, changes primaries when members fail, stop or
 * return, and writes the steps of moves.
 *
 * Every voter works out the next table. By convention the live voter with the lowest id writes
 * first, and each further voter waits half a second longer. A write fails if the table has changed
 * since the decision. Partitions return to their preferred primary at most once a second.
 */

import { randomUUID } from 'node:crypto'
import type { NodeId, PartitionId, RequestId } from '../../base/ids.ts'
import type { ControlEntry, ControlStore, Revision } from '../../base/port.ts'
import { retryOnConflict } from '../../base/retry-on-conflict.ts'
import type { Report } from '../report.ts'
import {
  type MemberConditions,
  ROLES_TICK_MS,
  type RoleChange,
  type Transition,
  transition,
} from './leadership.ts'
import { type Candidate, plan } from './placement.ts'
import { behindIn, type Progress } from './progress.ts'
import {
  DEFAULT_FACTOR,
  formTable,
  type PartitionRow,
  type PartitionTable,
  partitionsLed,
  rowOf,
  TABLE_KEY,
} from './table.ts'
import { decodeTable, encodeTable, type TableFault } from './table-codec.ts'
import { zoneKey } from './zone.ts'

export class PartitionDirectory {
  readonly #options: DirectoryOptions
  readonly #singleNodeTable: PartitionTable | undefined
  readonly #listeners: ((table: PartitionTable) => void)[] = []
  #table: PartitionTable | undefined
  #fault: TableFault | undefined
  #revision: Revision | undefined
  #led = 0
  #failovers = 0
  #isWriting = false
  /** Fingerprint of the last inputs that required no change. */
  #lastIdleInputs = ''
  /** Ticks for which a role change has been waiting for a voter to write it. */
  #dueTicks = 0
  /** Ticks for which the next move step has been waiting for a voter to write it. */
  #moveDueTicks = 0
  /** Ticks since the table last changed. */
  #tableAgeTicks = 0
  /** Comma-separated ids of the members with full disks. */
  #fullMembers = ''
  /** Ticks since `#fullMembers` last changed. */
  #fullTicks = 0
  /** Ticks until a failed write is retried. */
  #pauseTicks = 0
  #lastFailure: string | undefined
  /** Ticks for which the first table has been waiting for the voters' zones. */
  #formingTicks = 0

  constructor(options: DirectoryOptions) {
    this.#options = options
    if (!options.isAlone) return
    const members = [{ id: options.self, zone: undefined }]
    this.#singleNodeTable = formTable(DEFAULT_FACTOR, plan({ members, factor: 1 }))
    this.#led = this.#singleNodeTable.rows.length
  }

  /**
   * The table that this node has applied, or undefined until the cluster has a table. A single node
   * has a fixed table in which it leads every partition.
   */
  get table(): PartitionTable | undefined {
    return this.#table ?? this.#singleNodeTable
  }

  /**
   * Returns a partition's current row, or undefined while there is no table. The same object is
   * returned until the row changes.
   */
  row(partition: PartitionId): PartitionRow | undefined {
    return this.table === undefined ? undefined : rowOf(this.table, partition)
  }

  /**
   * Calls `listener` with the current table, if there is one, and with each new table before any
   * other code uses it.
   */
  follow(listener: (table: PartitionTable) => void): void {
    this.#listeners.push(listener)
    if (this.table !== undefined) listener(this.table)
  }

  /** Number of partitions that this node leads. */
  get led(): number {
    return this.#led
  }

  /** Number of failovers that this node has performed, one for each member that went down. */
  get failovers(): number {
    return this.#failovers
  }

  /** Reason why this node cannot read the partition table, if any. */
  get fault(): string | undefined {
    if (this.#fault === undefined) return undefined
    const { kind, reason } = this.#fault
    return kind === 'newer'
      ? `the partition table was written by a newer Aether (${reason}); update this node`
      : `the partition table is damaged: ${reason}`
  }

  /** Reloads the table after a possible control state change. Cheap if the table is unchanged. */
  refresh(): void {
    const entry = this.#options.read(TABLE_KEY)
    if (entry?.revision === this.#revision) return
    this.#revision = entry?.revision
    const decoded = entry === undefined ? undefined : decodeTable(entry.value)
    const before = this.#table
    this.#table = decoded?.ok ? decoded.value : undefined
    this.#fault = decoded?.ok === false ? decoded.error : undefined
    this.#tableAgeTicks = 0
    this.#moveDueTicks = 0
    if (this.fault !== undefined) this.#options.report('warn', this.fault, {})
    if (this.#table !== undefined) for (const listener of this.#listeners) listener(this.#table)
    this.#updateLedCount()
    for (const id of relievedMembers(before, this.#table)) this.#options.relieved(id)
  }

  /**
   * Writes a new table if one is due. Call it every `ROLES_TICK_MS`. `canWrite` reports whether a
   * quorum of voters is reachable.
   */
  tick(situation: MemberSituation, canWrite: () => boolean): void {
    this.#tableAgeTicks++
    if (this.#pauseTicks > 0) this.#pauseTicks--
    const { conditions, voters } = situation
    this.#trackFullMembers(conditions)
    const isSingleNode = this.#singleNodeTable !== undefined
    if (isSingleNode || this.#isWriteBlocked || !canWrite()) return
    const live = voters.filter((id) => conditions.get(id) !== 'down')
    const rank = live.indexOf(this.#options.self)
    if (this.#fault === undefined && rank >= 0) {
      this.#reviewRoles(situation, rank)
      if (!this.#isWriting && this.#dueTicks === 0) this.#reviewMoves(conditions, rank)
    }
    const isZonePublished = this.#zoneOf(this.#options.self) === (this.#options.zone ?? '')
    if (!isZonePublished && !this.#isWriteBlocked) void this.#writeZone()
  }

  /**
   * Applies an administrator's `change` to the current table and writes the result. Writes nothing
   * if `change` returns undefined. Resolves with false if the table could not be changed.
   */
  async change(change: (table: PartitionTable) => PartitionTable | undefined): Promise<boolean> {
    return retryOnConflict(false, async () => {
      const { table } = this
      if (table === undefined) return false
      const revision = this.#revision
      const next = change(table)
      if (next === undefined) return true
      if (table === this.#singleNodeTable) return false
      const text = encodeTable({ ...next, version: table.version + 1 })
      const isWritten = await this.#put(TABLE_KEY, text, revision)
      this.refresh()
      if (isWritten) return true
      return this.#revision === revision ? false : 'conflict'
    })
  }

  /** Whether this node has a table, and is not waiting to write another. */
  get isSettled(): boolean {
    return (
      this.#table !== undefined &&
      this.#dueTicks + this.#moveDueTicks === 0 &&
      !this.#isWriteBlocked
    )
  }

  /** Whether a write is in progress, or a failed write is waiting for its retry. */
  get #isWriteBlocked(): boolean {
    return this.#isWriting || this.#pauseTicks > 0
  }

  #trackFullMembers(conditions: MemberConditions): void {
    const fullMembers = [...conditions.keys()].filter((id) => conditions.get(id) === 'full').join()
    this.#fullTicks = fullMembers === this.#fullMembers ? this.#fullTicks + 1 : 0
    this.#fullMembers = fullMembers
  }

  /** Writes the next role change once it is due. `rank` is this node's index in the live voters. */
  #reviewRoles(situation: MemberSituation, rank: number): void {
    const { conditions, progress, voters } = situation
    const zones = voters.map((id) => [id, this.#zoneOf(id)])
    const inputs = [this.#revision, this.#mayRelieve, [...conditions], [...progress], zones]
    const fingerprint = JSON.stringify(inputs)
    if (fingerprint === this.#lastIdleInputs) return
    const next = this.#nextTransition(situation)
    if (next === undefined) {
      this.#lastIdleInputs = fingerprint
      this.#dueTicks = 0
      return
    }
    if (next === 'later') return
    const waitedTicks = this.#dueTicks++
    if (waitedTicks >= rank * RANK_TICKS) {
      this.#dueTicks = 0
      void this.#write(next())
    }
  }

  /**
   * Returns the next transition, `later` if it has to wait, or undefined if there is none. The
   * transition is wrapped in a function, because planning the first table is slow and another voter
   * may write it first.
   */
  #nextTransition(situation: MemberSituation): (() => Transition) | 'later' | undefined {
    const { conditions, progress, voters } = situation
    const table = this.#table
    const members = voters.map((id) => this.candidate(id))
    if (table === undefined) {
      const areZonesKnown = voters.every((id) => this.#zoneOf(id) !== undefined)
      if (!areZonesKnown) {
        const waitedTicks = this.#formingTicks++
        if (waitedTicks < FORMING_TICKS_MAX) return 'later'
      }
      return () => ({ table: firstTable(members), changes: [] })
    }
    const isBehind = behindIn(table, progress)
    const next = transition(table, conditions, isBehind, this.#mayRelieve)
    if (next === undefined) return undefined
    const isUrgent = next.changes.some(({ kind }) => kind !== 'return')
    if (!isUrgent && this.#tableAgeTicks < TABLE_AGE_TICKS_MIN) return 'later'
    return () => next
  }

  #reviewMoves(conditions: MemberConditions, rank: number): void {
    const table = this.#table
    if (table === undefined || this.#tableAgeTicks % MOVE_TICKS !== 0) return
    const membersWithZone = [...conditions.keys()].filter((id) => this.#zoneOf(id) !== undefined)
    const candidates = membersWithZone.map((id) => this.candidate(id))
    const next = this.#options.nextMove?.(table, candidates, conditions)
    if (next === undefined) this.#moveDueTicks = 0
    else if (this.#moveDueTicks < rank * RANK_TICKS) this.#moveDueTicks += MOVE_TICKS
    else void this.#write({ table: next, changes: [] })
  }

  /** Whether members with full disks may lose their partitions. See `FULL_TICKS`. */
  get #mayRelieve(): boolean {
    return this.#fullTicks >= FULL_TICKS
  }

  /** Returns a member with the zone that it has published. */
  candidate(id: NodeId): Candidate {
    return { id, zone: this.#zoneOf(id) || undefined }
  }

  /**
   * Returns a node's zone. It is empty if the node has none, and undefined until it is published.
   */
  #zoneOf(id: NodeId): string | undefined {
    return this.#options.read(zoneKey(id))?.value
  }

  async #writeZone(): Promise<void> {
    const { self, zone = '' } = this.#options
    await this.#put(zoneKey(self), zone, this.#options.read(zoneKey(self))?.revision)
  }

  async #write({ table, changes }: Transition): Promise<void> {
    const isWritten = await this.#put(TABLE_KEY, encodeTable(table), this.#revision)
    if (isWritten) this.#recordChanges(table, changes)
  }

  /** Writes a control key. Resolves with false if the write failed or its outcome is unknown. */
  async #put(key: string, value: string, revision: Revision | undefined): Promise<boolean> {
    const { control, report } = this.#options
    this.#isWriting = true
    const outcome = await control.write([{ kind: 'put', key, value }], {
      preconditions: [{ key, revision: revision ?? 'absent' }],
      requestId: `partitions ${randomUUID()}` as RequestId,
    })
    this.#isWriting = false
    let failure: string | undefined
    if (!outcome.ok && outcome.error.kind !== 'conflict') failure = outcome.error.reason
    if (failure !== undefined) {
      this.#pauseTicks = RANK_TICKS
      if (failure !== this.#lastFailure) {
        report('warn', 'could not update the partition table; will retry', { reason: failure })
      }
    }
    this.#lastFailure = failure
    return outcome.ok
  }

  #recordChanges(table: PartitionTable, changes: readonly RoleChange[]): void {
    const { report } = this.#options
    const { version: tableVersion } = table
    if (tableVersion === 1) {
      const led = Object.fromEntries(partitionsLed(table))
      report('info', 'the partitions were assigned to the members', { led })
    }
    const bySource = Map.groupBy(changes, ({ kind, from }) => `${kind} ${from}`)
    for (const sourceChanges of bySource.values()) {
      const [first] = sourceChanges
      if (first === undefined) continue
      const to = Object.fromEntries(sourceChanges.map(({ to, partitions }) => [to, partitions]))
      if (first.kind === 'failover') this.#failovers++
      const level = first.kind === 'failover' ? 'warn' : 'info'
      report(level, LOG_MESSAGES[first.kind], { from: first.from, to, tableVersion })
    }
  }

  #updateLedCount(): void {
    const { self, report } = this.#options
    const before = this.#led
    this.#led = this.#table?.rows.filter(({ primary }) => primary === self).length ?? 0
    if (this.#led === before) return
    const tableVersion = this.#table?.version
    const direction = this.#led > before ? 'increased' : 'decreased'
    report('info', `the number of primary replicas on this node has ${direction}`, {
      leads: this.#led,
      before,
      tableVersion,
    })
  }
}

export type MemberSituation = {
  readonly conditions: MemberConditions
  /** Progress that each node has reported. Nodes without a report have no entry. */
  readonly progress: ReadonlyMap<NodeId, Progress>
  /** Voter ids, ascending. Voters write the tables, and receive the partitions of a new cluster. */
  readonly voters: readonly NodeId[]
}

export type DirectoryOptions = {
  readonly self: NodeId
  /** Failure domain of this node. A node without a zone counts as a separate zone. */
  readonly zone?: string | undefined
  /** Whether this is a single node, which leads every partition and writes no table. */
  readonly isAlone: boolean
  /** Reads a control state entry as this node has applied it. */
  readonly read: (key: string) => ControlEntry | undefined
  readonly control: ControlStore
  /**
   * Called when `member` loses partitions for which it is the preferred primary, because it was
   * down, full, slow or about to stop. Also called if this node did not observe that itself.
   */
  readonly relieved: (member: NodeId) => void
  /**
   * Returns the table with the next move step, if any. `conditions` covers all members, and
   * `candidates` lists the members whose zone is known.
   */
  readonly nextMove?: (
    table: PartitionTable,
    candidates: readonly Candidate[],
    conditions: MemberConditions,
  ) => PartitionTable | undefined
  readonly report: Report
}

/** Delay per voter rank. Half a second is enough for the preceding voter to write the table. */
const RANK_TICKS = Math.ceil(500 / ROLES_TICK_MS)

/** Interval between move steps, roughly the time that new epochs need to start and be reported. */
const MOVE_TICKS = Math.ceil(200 / ROLES_TICK_MS)

/**
 * Minimum table age before partitions return to their preferred primary, because each change of
 * primary interrupts a partition.
 */
const TABLE_AGE_TICKS_MIN = Math.ceil(1_000 / ROLES_TICK_MS)

/**
 * Delay before members with full disks lose their partitions. Several disks may fill up at the same
 * time, especially if nodes share a disk. Nodes check every second and may stall for two seconds.
 * After this delay all have reported, so no partition goes to a node that cannot write.
 */
const FULL_TICKS = Math.ceil(5_000 / ROLES_TICK_MS)

/**
 * Time that the first members have to publish their zones. A member that takes longer is placed as
 * if it had no zone.
 */
const FORMING_TICKS_MAX = Math.ceil(3_000 / ROLES_TICK_MS)

const LOG_MESSAGES: Readonly<Record<RoleChange['kind'], string>> = {
  failover: 'failover: a member is down, so other nodes are now primary for its partitions',
  'hand-over': 'a member is about to stop, so other nodes are now primary for its partitions',
  relief: 'the disk of a member is full, so other nodes are now primary for its partitions',
  'slow-disk': 'the disk of a member is slow, so other nodes are now primary for its partitions',
  return: 'a member has recovered and is primary for its partitions again',
}

/**
 * Returns the members that led a partition as its preferred primary in `before`, and are still its
 * preferred primary in `after` but do not lead it.
 */
function relievedMembers(before?: PartitionTable, after?: PartitionTable): ReadonlySet<NodeId> {
  const rows = before?.rows ?? []
  const handedOver = rows.filter(({ replicas, primary }, partition) => {
    const newRow = after?.rows[partition]
    if (newRow === undefined) return false
    const isPreferredInBoth = primary === replicas[0] && primary === newRow.replicas[0]
    return isPreferredInBoth && primary !== newRow.primary
  })
  return new Set(handedOver.map(({ primary }) => primary))
}

function firstTable(members: readonly Candidate[]): PartitionTable {
  return formTable(DEFAULT_FACTOR, plan({ members, factor: DEFAULT_FACTOR }))
}
