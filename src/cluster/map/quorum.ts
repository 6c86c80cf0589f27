/**
 * A partition's consistency level. With `eventual`, a write is acknowledged as soon as the primary
 * has it, and may be lost with the primary.
 */
export type Consistency = 'strong' | 'eventual'

/**
 * Quorum sizes. Every `read` or `seal` quorum intersects every `write` quorum, so no acknowledged
 * write is missed. Eventual partitions give up this guarantee.
 */
export type Quorums = { readonly write: number; readonly read: number; readonly seal: number }

/**
 * Returns the quorum sizes for `count` replicas, reachable or not. In a strong partition, each
 * quorum is a majority. Half of an even set would be too few: it intersects that set's write
 * quorums, but not those of the set with one replica fewer, before or after a move.
 */
export function quorumsOf(count: number, consistency: Consistency): Quorums {
  if (consistency === 'eventual') return { write: 1, read: 1, seal: 1 }
  const majority = Math.floor(count / 2) + 1
  return { write: majority, read: majority, seal: majority }
}
