import type { NodeId } from '../../base/ids.ts'
import { contains, PARTITION_COUNT } from '../partition/index.ts'
import type { DiskUsage, MoveReport } from './move-report.ts'

/** The latest report of each member, this node included. */
export class MoveReports {
  readonly #reports = new Map<NodeId, MoveReport>()

  add(from: NodeId, report: MoveReport): void {
    const usage = report.usage ?? this.#reports.get(from)?.usage
    this.#reports.set(from, { ...report, usage })
  }

  /** Forgets the other nodes: one that joins under the same name has another disk. */
  retain(members: readonly NodeId[]): void {
    for (const id of this.#reports.keys()) if (!members.includes(id)) this.#reports.delete(id)
  }

  /** A report for another table says nothing: the row may have had another epoch there. */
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

  /** The bytes of the partitions on the node; undefined without a report. */
  heldBytes(node: NodeId): number | undefined {
    return this.usageOf(node)?.sizes.reduce((sum, size) => sum + size, 0)
  }

  /** The bytes of each partition, by its most complete copy. */
  sizes(): readonly number[] {
    const usages = [...this.#reports.values()].flatMap(({ usage }) => usage ?? [])
    return Array.from({ length: PARTITION_COUNT }, (_, partition) =>
      usages.reduce((most, { sizes }) => Math.max(most, sizes[partition] ?? 0), 0),
    )
  }

  /** What the learners of all rows have fetched so far. */
  learnedBytes(): number {
    return [...this.#reports.values()].reduce((sum, { learnedBytes }) => sum + learnedBytes, 0)
  }
}
