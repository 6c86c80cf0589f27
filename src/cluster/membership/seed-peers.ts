import { hex, utf8 } from '../../base/bytes.ts'
import { sha256 } from '../../base/hash.ts'
import type { NodeId } from '../../base/ids.ts'

/**
 * The cluster address (`host:port`) of each seed peer. Seed peers are either the founders of a
 * cluster, or the nodes that a joining node contacts.
 */
export type SeedPeers = ReadonlyMap<NodeId, string>

/**
 * Returns a hash of the seed peers' ids and addresses, which are part of the founders' initial
 * state. It prevents founders with different lists from forming one cluster, even if they have the
 * same cluster name and secret.
 */
export function seedPeersHash(peers: SeedPeers): string {
  const entries = [...peers].sort(([a], [b]) => (a < b ? -1 : 1))
  return hex(sha256(utf8(JSON.stringify(entries))))
}
