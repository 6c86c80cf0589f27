import type { NodeId, PartitionId } from '../../../base/ids.ts'
import type { ChunkPlacement } from '../chunk-placement.ts'
import { RateLimit } from './rate-limit.driver.ts'

export type MoveThrottleOptions = {
  readonly placement: Pick<ChunkPlacement, 'self' | 'row'>
  /** The members that are up, each with whether its clients use blobs now. */
  readonly busyMembers: () => ReadonlyMap<NodeId, boolean>
}

/** 90 GB an hour, and a small part of what a core hashes and a disk writes. */
export const BUSY_BYTES_PER_SECOND = 25_000_000

/**
 * Slows planned moves down while builds run. Rebuilding a lost copy is never slowed: until it
 * ends, artifacts are at risk.
 */
export class MoveThrottle {
  readonly #options: MoveThrottleOptions
  readonly #rate = new RateLimit(BUSY_BYTES_PER_SECOND)

  constructor(options: MoveThrottleOptions) {
    this.#options = options
  }

  /** Resolves when this node may fetch so many bytes of the partition. */
  async wait(partition: PartitionId, sizeBytes: number): Promise<void> {
    const { placement, busyMembers } = this.#options
    const { replicas = [], learners = [] } = placement.row(partition) ?? {}
    if (!learners.includes(placement.self)) return
    const members = busyMembers()
    const hasAllCopies = replicas.every((id) => members.has(id))
    if (hasAllCopies && replicas.some((id) => members.get(id))) await this.#rate.spend(sizeBytes)
  }
}
