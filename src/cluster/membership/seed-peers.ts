import { hex, utf8 } from '../../base/bytes.ts'
import { sha256 } from '../../base/hash.ts'
import type { NodeId } from '../../base/ids.ts'

/**
 * Seed peers, each with the `host:port` of its cluster listener: the founders of a cluster, or the
 * nodes to ask for one.
 */
export type SeedPeers = ReadonlyMap<NodeId, string>

/**
 * Names seed peers by their ids and addresses, which are part of the founders' initial state.
 * Different lists never mix, even with the same name and secret.
 */
export function seedPeersHash(peers: SeedPeers): string {
  const entries = [...peers].sort(([a], [b]) => (a < b ? -1 : 1))
  return hex(sha256(utf8(JSON.stringify(entries))))
}
