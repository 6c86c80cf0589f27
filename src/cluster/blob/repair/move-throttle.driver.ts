import type { NodeId, PartitionId } from '../../../base/ids.ts'
import type { ChunkPlacement } from '../chunk-placement.ts'
import { RateLimit } from './rate-limit.driver.ts'

export type MoveThrottleOptions = {
  readonly placement: Pick<ChunkPlacement, 'self' | 'row'>
  /**
   * Returns the members that are up, each mapped to whether its clients are currently using blobs.
   */
  readonly busyMembers: () => ReadonlyMap<NodeId, boolean>
}

/**
 * Move rate while builds run: 90 GB an hour, a small fraction of what one core can hash and a disk
 * can write.
 */
export const BUSY_BYTES_PER_SECOND = 25_000_000

/**
 * Throttles planned moves while builds run. A fetch is not throttled if this node is already a
 * replica, or if a replica is down: it then rebuilds a lost copy, and artifacts are at risk until
 * it finishes.
 */
export class MoveThrottle {
  readonly #options: MoveThrottleOptions
  readonly #rate = new RateLimit(BUSY_BYTES_PER_SECOND)

  constructor(options: MoveThrottleOptions) {
    this.#options = options
  }

  /** Waits until this node may fetch `sizeBytes` of the partition. */
  async wait(partition: PartitionId, sizeBytes: number): Promise<void> {
    const { placement, busyMembers } = this.#options
    const { replicas = [], learners = [] } = placement.row(partition) ?? {}
    if (!learners.includes(placement.self)) return
    const members = busyMembers()
    const areAllReplicasUp = replicas.every((id) => members.has(id))
    const isAnyReplicaBusy = replicas.some((id) => members.get(id) === true)
    if (areAllReplicasUp && isAnyReplicaBusy) await this.#rate.spend(sizeBytes)
  }
}
