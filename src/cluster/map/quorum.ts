/**
 * The consistency of a partition: with `eventual` a write is answered when the primary has it, and
 * may be lost with the primary.
 */
export type Consistency = 'strong' | 'eventual'

/**
 * The sizes of the quorums. Any `read` (or `seal`) replicas include one of any `write`, so no
 * acknowledged write is overlooked. Eventual partitions give that up.
 */
export type Quorums = { readonly write: number; readonly read: number; readonly seal: number }

/**
 * Quorums count all replicas, reachable or not. Each is a majority: half of an even set would meet
 * its own write quorums, but not those of the set with one replica fewer, before or after a move.
 */
export function quorumsOf(count: number, consistency: Consistency): Quorums {
  if (consistency === 'eventual') return { write: 1, read: 1, seal: 1 }
  const majority = Math.floor(count / 2) + 1
  return { write: majority, read: majority, seal: majority }
}
