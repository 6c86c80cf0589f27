import type { NodeId, PartitionId } from '../../base/ids.ts'
import type { Cursor, Grant, Holder } from './lease-call.ts'

/**
 * Duration of a read lease, from the moment that its holder asked for it. It is the longest that a
 * withdrawal waits for a silent node, and covers three missed renewals.
 */
export const LEASE_MS = 2_000

/** The time for which a grant counts as in use. It allows for clocks that run 10% apart. */
const GRANTED_MS = 1.1 * LEASE_MS

/**
 * A voter's memory of the withdrawals that it has confirmed and the leases that it has granted. It
 * is not stored, so a restarted voter assumes that it has just granted a lease to every member.
 */
export class Grants {
  readonly #boot: string
  readonly #startedMs: number
  /** The sequence number of each partition's latest withdrawal. */
  readonly #withdrawn = new Map<PartitionId, number>()
  readonly #grantedMs = new Map<NodeId, number>()
  #sequence = 0

  constructor(boot: string, nowMs: number) {
    this.#boot = boot
    this.#startedMs = nowMs
  }

  withdraw(partitions: readonly PartitionId[]): void {
    this.#sequence++
    for (const partition of partitions) this.#withdrawn.set(partition, this.#sequence)
  }

  grant(node: NodeId, after: Cursor, nowMs: number): Omit<Grant, 'slot'> {
    this.#grantedMs.set(node, nowMs)
    const hasNews = after.boot === this.#boot && after.sequence < this.#sequence
    const missed = hasNews ? [...this.#withdrawn].filter(([, at]) => at > after.sequence) : []
    const cursor = { boot: this.#boot, sequence: this.#sequence }
    return { cursor, partitions: missed.map(([partition]) => partition) }
  }

  /** Returns the nodes that may still use a grant. A node may have been removed since. */
  holders(members: readonly NodeId[], nowMs: number): Holder[] {
    return [...new Set([...members, ...this.#grantedMs.keys()])].flatMap((node) => {
      const grantedMs = this.#grantedMs.get(node) ?? this.#startedMs
      const remainingMs = Math.ceil(grantedMs + GRANTED_MS - nowMs)
      return remainingMs > 0 ? [{ node, remainingMs }] : []
    })
  }
}
