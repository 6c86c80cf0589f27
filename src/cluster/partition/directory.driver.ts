/**
 * The partition table, as this node has applied it, and the only writer of new ones. Forms the
 * first table of a cluster, changes primaries when members go down, stop and return, and writes the
 * steps of moves.
 *
 * Every voter would write the same table. By convention the lowest one that is not down does, and
 * each further one after waiting half a second longer. A write fails if the table has changed since
 * it was decided. Primaries return once a second at most.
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
  readonly #alone: PartitionTable | undefined
  readonly #listeners: ((table: PartitionTable) => void)[] = []
  #table: PartitionTable | undefined
  #fault: TableFault | undefined
  #revision: Revision | undefined
  #led = 0
  #failovers = 0
  #isWriting = false
  /** The last situation in which there was nothing to do. */
  #settled = ''
  #dueTicks = 0
  /** For how long the next step of a move has been waiting for a voter to write it. */
  #moveDueTicks = 0
  /** Since the table was last seen to change. */
  #calmTicks = 0
  /** Members with full disks, and since when the set is the same. */
  #full = ''
  #fullTicks = 0
  /** Until a write that failed is tried again. */
  #pauseTicks = 0
  #lastFailure: string | undefined
  /** Since a first table could have been written. */
  #formingTicks = 0

  constructor(options: DirectoryOptions) {
    this.#options = options
    if (!options.isAlone) return
    const members = [{ id: options.self, zone: undefined }]
    this.#alone = formTable(DEFAULT_FACTOR, plan({ members, factor: 1 }))
    this.#led = this.#alone.rows.length
  }

  /**
   * The table that this node has applied; undefined until the cluster has one. A single node leads
   * everything.
   */
  get table(): PartitionTable | undefined {
    return this.#table ?? this.#alone
  }

  /**
   * The row of a partition now: the same object until it changes. Undefined while there is no
   * table.
   */
  row(partition: PartitionId): PartitionRow | undefined {
    return this.table === undefined ? undefined : rowOf(this.table, partition)
  }

  /**
   * Calls `listener` with the current table, if there is one, and with each new one before anything
   * else uses it.
   */
  follow(listener: (table: PartitionTable) => void): void {
    this.#listeners.push(listener)
    if (this.table !== undefined) listener(this.table)
  }

  /** How many partitions this node leads. */
  get led(): number {
    return this.#led
  }

  /** Failovers that this node has carried out, one for each member that was down. */
  get failovers(): number {
    return this.#failovers
  }

  /** Why this node cannot know where the partitions are, if so. */
  get fault(): string | undefined {
    const { kind, reason } = this.#fault ?? {}
    if (kind === undefined) return undefined
    return kind === 'newer'
      ? `the partition table was written by a newer Aether (${reason}); update this node`
      : `the partition table is damaged: ${reason}`
  }

  /** Call it when the control state may have changed. Cheap when the table has not. */
  refresh(): void {
    const entry = this.#options.read(TABLE_KEY)
    if (entry?.revision === this.#revision) return
    this.#revision = entry?.revision
    const decoded = entry === undefined ? undefined : decodeTable(entry.value)
    const before = this.#table
    this.#table = decoded?.ok ? decoded.value : undefined
    this.#fault = decoded?.ok === false ? decoded.error : undefined
    this.#calmTicks = 0
    this.#moveDueTicks = 0
    if (this.fault !== undefined) this.#options.report('warn', this.fault, {})
    if (this.#table !== undefined) for (const listener of this.#listeners) listener(this.#table)
    this.#logLed()
    for (const id of relieved(before, this.#table)) this.#options.relieved(id)
  }

  /** `ROLES_TICK_MS` have passed. `canWrite`: whether enough voters are reached. */
  tick(situation: Situation, canWrite: () => boolean): void {
    this.#calmTicks++
    if (this.#pauseTicks > 0) this.#pauseTicks--
    const { conditions, voters } = situation
    const full = [...conditions.keys()].filter((id) => conditions.get(id) === 'full').join()
    this.#fullTicks = full === this.#full ? this.#fullTicks + 1 : 0
    this.#full = full
    const isIdle = this.#alone !== undefined || this.#isWriting || this.#pauseTicks > 0
    if (isIdle || !canWrite()) return
    const live = voters.filter((id) => conditions.get(id) !== 'down')
    const rank = live.indexOf(this.#options.self)
    if (this.#fault === undefined && rank >= 0) {
      this.#review(situation, rank)
      if (!this.#isWriting && this.#dueTicks === 0) this.#reviewMoves(conditions, rank)
    }
    const isZonePublished = this.#zoneOf(this.#options.self) === (this.#options.zone ?? '')
    if (!isZonePublished && !this.#isWriting && this.#pauseTicks === 0) void this.#writeZone()
  }

  /**
   * Writes the table as `change` makes it from the current one, for an administrator; nothing if it
   * returns undefined. False when that could not be done.
   */
  async change(change: (table: PartitionTable) => PartitionTable | undefined): Promise<boolean> {
    return retryOnConflict(false, async () => {
      const table = this.#table
      if (table === undefined) return false
      const revision = this.#revision
      const next = change(table)
      if (next === undefined) return true
      const text = encodeTable({ ...next, version: table.version + 1 })
      const isDone = await this.#put(TABLE_KEY, text, revision)
      this.refresh()
      return isDone || this.#revision === revision ? isDone : 'conflict'
    })
  }

  #review(situation: Situation, rank: number): void {
    const { conditions, progress, voters } = situation
    const zones = voters.map((id) => [id, this.#zoneOf(id)])
    const facts = [this.#revision, this.#mayRelieve, [...conditions], [...progress], zones]
    const request = JSON.stringify(facts)
    if (request === this.#settled) return
    const next = this.#next(situation)
    if (next === undefined) {
      this.#settled = request
      this.#dueTicks = 0
    } else if (next !== 'later' && this.#dueTicks++ >= rank * RANK_TICKS) {
      this.#dueTicks = 0
      void this.#write(next())
    }
  }

  /**
   * The next change as a function, since planning takes a while and may be another voter's turn.
   */
  #next({ conditions, progress, voters }: Situation): (() => Transition) | 'later' | undefined {
    const table = this.#table
    const members = voters.map((id) => this.#candidate(id))
    if (table === undefined) {
      const isKnown = voters.every((id) => this.#zoneOf(id) !== undefined)
      if (!isKnown && this.#formingTicks++ < FORMING_TICKS_MAX) return 'later'
      return () => ({ table: formation(members), changes: [] })
    }
    const isBehind = behindIn(table, progress)
    const next = transition(table, conditions, isBehind, this.#mayRelieve)
    if (next === undefined) return undefined
    const isUrgent = next.changes.some(({ kind }) => kind !== 'return')
    return isUrgent || this.#calmTicks >= CALM_TICKS ? () => next : 'later'
  }

  #reviewMoves(conditions: MemberConditions, rank: number): void {
    const table = this.#table
    if (table === undefined || this.#calmTicks % MOVE_TICKS !== 0) return
    const known = [...conditions.keys()].filter((id) => this.#zoneOf(id) !== undefined)
    const candidates = known.map((id) => this.#candidate(id))
    const next = this.#options.nextMove?.(table, candidates, conditions)
    if (next === undefined) this.#moveDueTicks = 0
    else if (this.#moveDueTicks < rank * RANK_TICKS) this.#moveDueTicks += MOVE_TICKS
    else void this.#write({ table: next, changes: [] })
  }

  get #mayRelieve(): boolean {
    return this.#fullTicks >= FULL_TICKS
  }

  #candidate(id: NodeId): Candidate {
    return { id, zone: this.#zoneOf(id) || undefined }
  }

  /** Undefined when the node has not reported it yet. */
  #zoneOf(id: NodeId): string | undefined {
    return this.#options.read(zoneKey(id))?.value
  }

  async #writeZone(): Promise<void> {
    const { self, zone = '' } = this.#options
    await this.#put(zoneKey(self), zone, this.#options.read(zoneKey(self))?.revision)
  }

  async #write({ table, changes }: Transition): Promise<void> {
    const isDone = await this.#put(TABLE_KEY, encodeTable(table), this.#revision)
    if (isDone) this.#log(table, changes)
  }

  /** False when the write failed or its outcome is unknown. */
  async #put(key: string, value: string, revision: Revision | undefined): Promise<boolean> {
    const { control, report } = this.#options
    this.#isWriting = true
    const outcome = await control.write([{ kind: 'put', key, value }], {
      preconditions: [{ key, revision: revision ?? 'absent' }],
      requestId: `partitions ${randomUUID()}` as RequestId,
    })
    this.#isWriting = false
    const failure =
      outcome.ok || outcome.error.kind === 'conflict' ? undefined : outcome.error.reason
    if (failure !== undefined) {
      this.#pauseTicks = RANK_TICKS
      if (failure !== this.#lastFailure) {
        report('warn', 'could not update the partition table; will retry', { reason: failure })
      }
    }
    this.#lastFailure = failure
    return outcome.ok
  }

  #log(table: PartitionTable, changes: readonly RoleChange[]): void {
    const { report } = this.#options
    const { version: tableVersion } = table
    if (tableVersion === 1) {
      const led = Object.fromEntries(partitionsLed(table))
      report('info', 'the partitions were assigned to the members', { led })
    }
    const sources = new Set(changes.map(({ kind, from }) => `${kind} ${from}`))
    for (const source of sources) {
      const parts = changes.filter(({ kind, from }) => `${kind} ${from}` === source)
      const [first] = parts
      if (first === undefined) continue
      const to = Object.fromEntries(parts.map(({ to, partitions }) => [to, partitions]))
      if (first.kind === 'failover') this.#failovers++
      const level = first.kind === 'failover' ? 'warn' : 'info'
      report(level, SENTENCES[first.kind], { from: first.from, to, tableVersion })
    }
  }

  #logLed(): void {
    const { self, report } = this.#options
    const before = this.#led
    this.#led = this.#table?.rows.filter(({ primary }) => primary === self).length ?? 0
    if (this.#led === before) return
    const tableVersion = this.#table?.version
    const many = this.#led > before ? 'increased' : 'decreased'
    report('info', `the number of primary replicas on this node has ${many}`, {
      leads: this.#led,
      before,
      tableVersion,
    })
  }
}

export type Situation = {
  readonly conditions: MemberConditions
  /** The progress that each node has reported; absent without a report. */
  readonly progress: ReadonlyMap<NodeId, Progress>
  /** Ascending. They write the tables, and get the partitions of a new cluster. */
  readonly voters: readonly NodeId[]
}

export type DirectoryOptions = {
  readonly self: NodeId
  /** Nodes of one zone are likely to fail together; a node without one is a zone of its own. */
  readonly zone?: string | undefined
  /** Writes no table: this node leads everything. */
  readonly isAlone: boolean
  /** An entry of the control state, as this node has applied it. */
  readonly read: (key: string) => ControlEntry | undefined
  readonly control: ControlStore
  /**
   * `member` has lost partitions that it prefers to lead, because it was down, full, slow or about
   * to stop, even if this node has not noticed.
   */
  readonly relieved: (member: NodeId) => void
  /**
   * The next table by which data moves, if any. `conditions` has all members, and `candidates`
   * those whose zone is known.
   */
  readonly nextMove?: (
    table: PartitionTable,
    candidates: readonly Candidate[],
    conditions: MemberConditions,
  ) => PartitionTable | undefined
  readonly report: Report
}

/** Half a second: enough for the voter before to write. */
const RANK_TICKS = Math.ceil(500 / ROLES_TICK_MS)

/** Between the steps of moves: about the time that new epochs need to begin and be reported. */
const MOVE_TICKS = Math.ceil(200 / ROLES_TICK_MS)

/** For changes that can wait, since each new table interrupts partitions. */
const CALM_TICKS = Math.ceil(1_000 / ROLES_TICK_MS)

/**
 * Several disks may become full at the same time, above all if they are one. Nodes check every
 * second and may stall for two; after this time all have reported, and no partition goes to a node
 * that could not write.
 */
const FULL_TICKS = Math.ceil(5_000 / ROLES_TICK_MS)

/** The time for the first members to report their zones. Later ones count as having none. */
const FORMING_TICKS_MAX = Math.ceil(3_000 / ROLES_TICK_MS)

const SENTENCES: Readonly<Record<RoleChange['kind'], string>> = {
  failover: 'failover: a member is down, so other nodes are now primary for its partitions',
  'hand-over': 'a member is about to stop, so other nodes are now primary for its partitions',
  relief: 'the disk of a member is full, so other nodes are now primary for its partitions',
  'slow-disk': 'the disk of a member is slow, so other nodes are now primary for its partitions',
  return: 'a member has recovered and is primary for its partitions again',
}

/** Members that led partitions as their preferred primaries, still are that, and no longer lead. */
function relieved(before?: PartitionTable, after?: PartitionTable): ReadonlySet<NodeId> {
  const rows = before?.rows ?? []
  const lost = rows.filter(({ replicas, primary }, partition) => {
    const now = after?.rows[partition]
    return primary === replicas[0] && primary === now?.replicas[0] && primary !== now.primary
  })
  return new Set(lost.map(({ primary }) => primary))
}

function formation(members: readonly Candidate[]): PartitionTable {
  return formTable(DEFAULT_FACTOR, plan({ members, factor: DEFAULT_FACTOR }))
}
