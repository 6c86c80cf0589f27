import type { NodeId } from '../base/ids.ts'
import type { Report } from './membership/index.ts'
import type { PartitionTable } from './partition/index.ts'
import type { ReplicationHealth } from './replication-health.ts'

/**
 * Logs when this node starts to serve the partitions for which it has become the primary. Clients
 * of these partitions wait until then.
 */
export class TakeoverLog {
  readonly #options: TakeoverLogOptions
  /** The epoch of each replicated partition that this node leads, and 0 for all others. */
  #epochs: readonly number[] = []
  #gainedPartitions = 0
  #startMs = 0
  #hasWarned = false
  #timer: NodeJS.Timeout | undefined

  constructor(options: TakeoverLogOptions) {
    this.#options = options
  }

  /**
   * Starts timing a takeover if the table gives this node new epochs to lead. Call it with each new
   * table.
   */
  follow({ rows }: PartitionTable): void {
    const { self } = this.#options
    const leadsReplicated = (partition: number) =>
      rows[partition]?.primary === self && rows[partition].replicas.length > 1
    const epochs = rows.map(({ epoch }, partition) => (leadsReplicated(partition) ? epoch : 0))
    const isNewEpoch = (epoch: number, partition: number) => epoch > (this.#epochs[partition] ?? 0)
    const gainedPartitions = epochs.filter(isNewEpoch).length
    this.#epochs = epochs
    if (gainedPartitions === 0) return
    if (this.#timer === undefined) {
      this.#gainedPartitions = 0
      this.#startMs = performance.now()
      this.#hasWarned = false
      this.#timer = setInterval(() => this.#poll(), POLL_INTERVAL_MS).unref()
    }
    this.#gainedPartitions += gainedPartitions
  }

  close(): void {
    clearInterval(this.#timer)
  }

  #poll(): void {
    const { health, report } = this.#options
    const { led, takingOver } = health()
    const tookMs = Math.round(performance.now() - this.#startMs)
    const leads = this.#epochs.filter((epoch) => epoch > 0).length
    if (takingOver === 0 && led >= leads) {
      clearInterval(this.#timer)
      this.#timer = undefined
      report('info', SERVING_MESSAGE, { takenOver: this.#gainedPartitions, tookMs, leads })
    } else if (!this.#hasWarned && tookMs >= SLOW_MS) {
      this.#hasWarned = true
      report('warn', NOT_SERVING_MESSAGE, { takingOver, tookMs })
    }
  }
}

export type TakeoverLogOptions = {
  readonly self: NodeId
  readonly health: () => Pick<ReplicationHealth['replicas'], 'led' | 'takingOver'>
  readonly report: Report
}

const SERVING_MESSAGE = 'this node has taken over partitions and is now serving them'
export const NOT_SERVING_MESSAGE =
  'this node cannot become the primary of some partitions yet: too few replicas are responding'

const POLL_INTERVAL_MS = 20

/** Time after which a takeover is logged as slow. With a responsive majority it takes far less. */
const SLOW_MS = 5_000
