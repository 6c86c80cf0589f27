/** Measures the progress of partition moves from the table and the members' reports. */
import type { NodeId } from '../../base/ids.ts'
import type { PartitionTable } from '../partition/index.ts'
import type { MoveReports } from './move-reports.ts'

export type MoveStatus = {
  /** Number of partitions whose move is planned or in progress. */
  readonly partitions: number
  /** Number of moving partitions that are currently being copied. */
  readonly copying: number
  /** Chunk bytes that remain to be copied. */
  readonly bytesLeft: number
  /** Average copy rate over the last 20 seconds or less. */
  readonly bytesPerSecond: number
  /** Estimated time to completion at the current rate. Undefined while there is no progress. */
  readonly secondsLeft: number | undefined
  /** Number of replicas that each node has yet to receive and to give up, sorted by node id. */
  readonly nodes: readonly {
    readonly node: NodeId
    readonly incoming: number
    readonly outgoing: number
  }[]
}

/** Number of one-second samples over which rates are averaged, because moves advance in bursts. */
const SAMPLES_MAX = 20

type Sample = { readonly atMs: number; readonly bytes: number; readonly steps: number }

export class MoveMeter {
  readonly #reports: MoveReports
  #samples: Sample[] = []

  constructor(reports: MoveReports) {
    this.#reports = reports
  }

  /** Takes a progress sample. Call it once a second. */
  sample(table: PartitionTable, atMs: number): void {
    const steps = stepsLeft(table)
    // An increase in remaining steps means a new plan, to which the old samples do not apply.
    const previousSteps = this.#samples.at(-1)?.steps ?? 0
    if (steps === 0 || steps > previousSteps) this.#samples = []
    if (steps > 0) this.#samples.push({ atMs, bytes: this.#bytesLeft(table), steps })
    if (this.#samples.length > SAMPLES_MAX) this.#samples.shift()
  }

  /** Returns the progress of the moves, or undefined if no partition is moving. */
  status(table: PartitionTable): MoveStatus | undefined {
    const moving = table.rows.filter(({ target }) => target !== undefined)
    if (moving.length === 0) return undefined
    const bytesLeft = this.#bytesLeft(table)
    const bytesPerSecond = this.#rate('bytes')
    // A rate of 0 gives no finite estimate.
    const secondsBySteps = stepsLeft(table) / this.#rate('steps')
    const secondsByBytes = bytesLeft / bytesPerSecond
    const estimates = [secondsBySteps, secondsByBytes].filter((seconds) => Number.isFinite(seconds))
    return {
      partitions: moving.length,
      copying: moving.filter(({ learners }) => learners !== undefined).length,
      bytesLeft,
      bytesPerSecond: Math.round(bytesPerSecond),
      secondsLeft: estimates.length > 0 ? Math.ceil(Math.max(...estimates)) : undefined,
      nodes: replicaChanges(table),
    }
  }

  /** Returns the average decrease of `metric` per second. */
  #rate(metric: 'bytes' | 'steps'): number {
    const [first] = this.#samples
    const last = this.#samples.at(-1)
    if (first === undefined || last === undefined || first === last) return 0
    const decrease = Math.max(0, first[metric] - last[metric])
    const elapsedMs = last.atMs - first.atMs
    return (1_000 * decrease) / elapsedMs
  }

  #bytesLeft({ rows }: PartitionTable): number {
    const sizes = this.#reports.sizes()
    let bytes = 0
    for (const [partition, { replicas, target = [] }] of rows.entries()) {
      const newCopies = target.filter((id) => !replicas.includes(id)).length
      bytes += newCopies * (sizes[partition] ?? 0)
    }
    return Math.max(0, bytes - this.#reports.learnedBytes())
  }
}

/** Counts the remaining steps: replica additions, removals, and one completion per row. */
function stepsLeft({ rows }: PartitionTable): number {
  let steps = 0
  for (const { replicas, target } of rows) {
    if (target === undefined) continue
    const common = target.filter((id) => replicas.includes(id)).length
    const additions = target.length - common
    const removals = replicas.length - common
    steps += additions + removals + 1
  }
  return steps
}

function replicaChanges({ rows }: PartitionTable): MoveStatus['nodes'] {
  const changes = new Map<NodeId, { node: NodeId; incoming: number; outgoing: number }>()
  const count = (node: NodeId, direction: 'incoming' | 'outgoing') => {
    const change = changes.get(node) ?? { node, incoming: 0, outgoing: 0 }
    change[direction]++
    changes.set(node, change)
  }
  for (const { replicas, target = replicas } of rows) {
    for (const id of target) if (!replicas.includes(id)) count(id, 'incoming')
    for (const id of replicas) if (!target.includes(id)) count(id, 'outgoing')
  }
  return [...changes.values()].sort((a, b) => (a.node < b.node ? -1 : 1))
}
