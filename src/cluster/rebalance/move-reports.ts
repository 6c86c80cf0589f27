import type { NodeId } from '../../base/ids.ts'
import { contains, PARTITION_COUNT } from '../partition/index.ts'
import type { DiskUsage, MoveReport } from './move-report.ts'

/** The latest move report of each member, including this node. */
export class MoveReports {
  readonly #reports = new Map<NodeId, MoveReport>()

  add(from: NodeId, report: MoveReport): void {
    const usage = report.usage ?? this.#reports.get(from)?.usage
    this.#reports.set(from, { ...report, usage })
  }

  /**
   * Drops the reports of non-members. A node that rejoins with the same id has a different disk.
   */
  retain(members: readonly NodeId[]): void {
    for (const id of this.#reports.keys()) if (!members.includes(id)) this.#reports.delete(id)
  }

  /**
   * Reports whether `node` is ready in the partition. A report for another table version does not
   * count, because the row may have had a different epoch in that table.
   */
  isReady(tableVersion: number, partition: number, node: NodeId): boolean {
    const report = this.#reports.get(node)
    return report?.tableVersion === tableVersion && contains(report.ready, partition)
  }

  isEventualCopied(tableVersion: number, partition: number, primary: NodeId): boolean {
    const report = this.#reports.get(primary)
    return report?.tableVersion === tableVersion && !contains(report.eventualPending, partition)
  }

  usageOf(node: NodeId): DiskUsage | undefined {
    return this.#reports.get(node)?.usage
  }

  /** Returns the total size of the node's partitions, or undefined if it has not reported it. */
  heldBytes(node: NodeId): number | undefined {
    return this.usageOf(node)?.sizes.reduce((sum, size) => sum + size, 0)
  }

  /** Returns the size of each partition in bytes, taken from its most complete copy. */
  sizes(): readonly number[] {
    const usages = [...this.#reports.values()].flatMap(({ usage }) => usage ?? [])
    return Array.from({ length: PARTITION_COUNT }, (_, partition) =>
      usages.reduce((largest, { sizes }) => Math.max(largest, sizes[partition] ?? 0), 0),
    )
  }

  /** Returns the total bytes that all learners have fetched so far. */
  learnedBytes(): number {
    return [...this.#reports.values()].reduce((sum, { learnedBytes }) => sum + learnedBytes, 0)
  }
}
