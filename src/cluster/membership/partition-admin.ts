/** Applies an administrator's changes to the partition table, and detects completed drains. */
import type { NodeId } from '../../base/ids.ts'
import type { Unavailable } from '../../base/port.ts'
import {
  isDraining,
  keepsPartition,
  type PartitionTable,
  type ReplicationFactor,
  withLossAccepted,
} from '../partition/index.ts'
import type { Report } from '../report.ts'
import type { DataAdmin, DrainCheck, DrainRefusal, MoveRefusal } from './admin.ts'
import type { MemberHealth } from './member-health.ts'

export type PartitionAdminOptions = {
  readonly self: NodeId
  /** Whether this node runs without cluster settings. */
  readonly isAlone: boolean
  readonly directory: {
    readonly table: PartitionTable | undefined
    /** Updates the table, and returns false if that failed. See `PartitionDirectory.change`. */
    change(change: (table: PartitionTable) => PartitionTable | undefined): Promise<boolean>
  }
  readonly members: () => readonly NodeId[]
  readonly health: () => readonly MemberHealth[]
  /** Reports whether all members support partition moves. */
  readonly canMove: () => boolean
  /** Returns the reason why the control state cannot be written, if any. */
  readonly unavailableReason: () => string | undefined
  readonly report: Report
}

export class PartitionAdmin implements DataAdmin {
  readonly #options: PartitionAdminOptions
  readonly #drainChecks: DrainCheck[] = []

  constructor(options: PartitionAdminOptions) {
    this.#options = options
  }

  async setDraining(id: NodeId, shouldDrain: boolean): Promise<DrainRefusal | undefined> {
    const members = this.#options.members()
    if (!members.includes(id)) return { kind: 'not-a-member', members }
    let isLastMember = false
    const change = (table: PartitionTable) => {
      const areOthersExcluded = members.every((other) => other === id || table.excluded?.has(other))
      isLastMember = shouldDrain && areOthersExcluded
      if (isLastMember || isDraining(table, id) === shouldDrain) return undefined
      const excluded = new Map(table.excluded)
      if (shouldDrain) excluded.set(id, 'draining')
      else excluded.delete(id)
      return { ...table, excluded }
    }
    const isSingleNode = members.length === 1
    const refusal = isSingleNode ? await this.#change(change) : await this.#changeWithMoves(change)
    return isLastMember ? { kind: 'last-member' } : refusal
  }

  async setReplicas(factor: ReplicationFactor): Promise<MoveRefusal | undefined> {
    if (this.#options.isAlone) return { kind: 'single-node' }
    return this.#changeWithMoves((table) =>
      table.factor === factor ? undefined : { ...table, factor },
    )
  }

  async acceptLoss(): Promise<Unavailable | undefined> {
    const { self, members, report } = this.#options
    let partitions = 0
    const refusal = await this.#change((table) => {
      const next = withLossAccepted(table, members(), self)
      partitions = next.rows.filter((row, partition) => row !== table.rows[partition]).length
      return partitions > 0 ? next : undefined
    })
    if (refusal === undefined && partitions > 0) {
      report('warn', 'an operator accepted the loss of partitions', { partitions })
    }
    return refusal
  }

  holdDrain(check: DrainCheck): void {
    this.#drainChecks.push(check)
  }

  /**
   * Returns human-readable descriptions of what remains on a draining member, besides partitions.
   */
  remainsOn(id: NodeId): readonly string[] {
    const remaining = this.#drainChecks.flatMap((check) => check(id) ?? [])
    if (remaining.length > 0) return remaining
    const member = this.#options.health().find((each) => each.id === id)
    return member?.state !== 'down' && member?.vitals?.hasClients ? ['requests of clients'] : []
  }

  /** Returns a member whose drain is complete and that can be removed, if any. */
  drained(): NodeId | undefined {
    const { table } = this.#options.directory
    if (table?.excluded === undefined) return undefined
    const isEmpty = (id: NodeId) =>
      !table.rows.some((row) => keepsPartition(row, id)) && this.remainsOn(id).length === 0
    return this.#options.members().find((id) => isDraining(table, id) && isEmpty(id))
  }

  async #changeWithMoves(change: Change): Promise<MoveRefusal | undefined> {
    const { canMove, unavailableReason } = this.#options
    const hasOlderMembers = unavailableReason() === undefined && !canMove()
    return hasOlderMembers ? { kind: 'older-members' } : this.#change(change)
  }

  async #change(change: Change): Promise<Unavailable | undefined> {
    const { directory, unavailableReason } = this.#options
    if (unavailableReason() === undefined) {
      const hasSucceeded = await directory.change(change)
      if (hasSucceeded) return undefined
    }
    const reason = unavailableReason() ?? 'the partition table is being changed'
    return { kind: 'unavailable', reason }
  }
}

type Change = (table: PartitionTable) => PartitionTable | undefined
