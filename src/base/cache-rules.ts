/** Rules for caches that both blueprints and the caching service apply. */

/** A valid cache name: a word, or a database number for clients that support only numbers. */
export const CACHE_NAME = /^(?:[a-z][a-z0-9_-]{0,62}|\d|1[0-5])$/

/** Default replica count. With two copies, a cache survives the loss of one node. */
export const DEFAULT_REPLICAS = 2

/** Maximum number of replicas in a row of the caching service's partition table. */
export const REPLICAS_MAX = 5

/** Explains why a cluster of `nodeCount` nodes cannot reach a write quorum, if it cannot. */
export function unreachableQuorum(writeQuorum: number, nodeCount: number): string | undefined {
  if (writeQuorum <= nodeCount) return undefined
  const nodes = nodeCount === 1 ? 'one node' : `${nodeCount} nodes`
  return `the write quorum is ${writeQuorum}, but the cluster has only ${nodes}, so every write would fail: lower it to ${nodeCount}, or add nodes`
}
