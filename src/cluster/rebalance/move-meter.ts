/** The progress of the moves, as any node derives it from the table and the members' reports. */
import type { NodeId } from '../../base/ids.ts'
import type { PartitionTable } from '../partition/index.ts'
import type { MoveReports } from './move-reports.ts'

export type MoveStatus = {
  /** Partitions whose move is planned or under way. */
  readonly partitions: number
  /** The moving partitions that are being copied now. */
  readonly copying: number
  /** The bytes of chunks that are still to be copied. */
  readonly bytesLeft: number
  /** Over the last seconds. */
  readonly bytesPerSecond: number
  /** At that pace; undefined while nothing advances. */
  readonly secondsLeft: number | undefined
  /** The replicas that each node is still to get and to give away, ascending by id. */
  readonly nodes: readonly {
    readonly node: NodeId
    readonly incoming: number
    readonly outgoing: number
  }[]
}

/** The pace is that of this many samples, one a second: moves advance in bursts. */
const SAMPLES_MAX = 20

type Sample = { readonly atMs: number; readonly bytes: number; readonly steps: number }

export class MoveMeter {
  readonly #reports: MoveReports
  #samples: Sample[] = []

  constructor(reports: MoveReports) {
    this.#reports = reports
  }

  /** Call it once a second. */
  sample(table: PartitionTable, atMs: number): void {
    const steps = stepsLeft(table)
    // More steps than before are a new plan, with another pace.
    if (steps === 0 || steps > (this.#samples.at(-1)?.steps ?? 0)) this.#samples = []
    if (steps > 0) this.#samples.push({ atMs, bytes: this.#bytesLeft(table), steps })
    if (this.#samples.length > SAMPLES_MAX) this.#samples.shift()
  }

  /** Undefined when nothing moves. */
  status(table: PartitionTable): MoveStatus | undefined {
    const moving = table.rows.filter(({ target }) => target !== undefined)
    if (moving.length === 0) return undefined
    const bytesLeft = this.#bytesLeft(table)
    const bytesPerSecond = this.#rate('bytes')
    const bySteps = stepsLeft(table) / this.#rate('steps')
    const byBytes = bytesLeft / bytesPerSecond
    const estimates = [bySteps, byBytes].filter((seconds) => Number.isFinite(seconds))
    return {
      partitions: moving.length,
      copying: moving.filter(({ learners }) => learners !== undefined).length,
      bytesLeft,
      bytesPerSecond: Math.round(bytesPerSecond),
      secondsLeft: estimates.length > 0 ? Math.ceil(Math.max(...estimates)) : undefined,
      nodes: replicaChanges(table),
    }
  }

  /** How much the figure has fallen per second. */
  #rate(figure: 'bytes' | 'steps'): number {
    const [first] = this.#samples
    const last = this.#samples.at(-1)
    if (first === undefined || last === undefined || first === last) return 0
    return (1_000 * Math.max(0, first[figure] - last[figure])) / (last.atMs - first.atMs)
  }

  #bytesLeft({ rows }: PartitionTable): number {
    const sizes = this.#reports.sizes()
    let bytes = 0
    for (const [partition, { replicas, target = [] }] of rows.entries()) {
      bytes += (sizes[partition] ?? 0) * target.filter((id) => !replicas.includes(id)).length
    }
    return Math.max(0, bytes - this.#reports.learnedBytes())
  }
}

/** The additions, removals and completions to come. */
function stepsLeft({ rows }: PartitionTable): number {
  let steps = 0
  for (const { replicas, target } of rows) {
    if (target === undefined) continue
    const common = target.filter((id) => replicas.includes(id)).length
    steps += target.length + replicas.length - 2 * common + 1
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
