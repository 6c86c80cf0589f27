import { hex, utf8 } from '../../base/bytes.ts'
import { sha256 } from '../../base/hash.ts'
import type { NodeId } from '../../base/ids.ts'

/**
 * Nodes with the `host:port` of their cluster listeners: the founders of a cluster, or the nodes to
 * ask for one.
 */
export type Roster = ReadonlyMap<NodeId, string>

/**
 * Names a roster by its ids and addresses, which are part of the founders' initial state. Different
 * rosters never mix, even with the same name and secret.
 */
export function rosterHash(roster: Roster): string {
  const entries = [...roster].sort(([a], [b]) => (a < b ? -1 : 1))
  return hex(sha256(utf8(JSON.stringify(entries))))
}
