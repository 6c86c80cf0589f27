/** The entry point `aether/slice/placement` for service authors. */
import { hash } from 'node:crypto'

/** @import { PlacedProcess, Placement, ServiceView } from './feed.js' */
/** @import { Peer } from './placement-types.js' */

/**
 * Returns the processes that hold a key, owner first: the first `replicas` of its row, or all of
 * them (up to five). During a rebalance, the future holders follow. A numeric key is used as the
 * hash, and must be a non-negative integer.
 *
 * A single node has no placement (`view.isAlone`), and its process holds every key.
 * @param {Pick<Placement, 'members' | 'rows' | 'target'>} placement
 * @param {string | number} key
 * @param {number} [replicas]
 * @returns {PlacedProcess[]}
 */
export function holdersOf({ members, rows, target }, key, replicas) {
  const keyHash = typeof key === 'number' ? key : hash('sha256', key, 'buffer').readUInt32BE()
  /** @param {readonly string[] | undefined} table */
  const rowIn = (table) => table?.[keyHash % rows.length]?.slice(0, replicas) ?? ''
  // Each character of a row is an index into `members`, in base 36.
  const holderDigits = new Set(rowIn(rows) + rowIn(target))
  return [...holderDigits].flatMap((digit) => members[Number.parseInt(digit, 36)] ?? [])
}

/**
 * Returns a holder's address for `connectToPeer`, or undefined if that process is gone.
 * @param {Pick<ServiceView, 'members'>} view
 * @param {PlacedProcess} holder
 * @returns {Peer | undefined}
 */
export function peerOf({ members }, { node, boot }) {
  const status = members.find((member) => member.node === node)?.status
  if (status?.boot !== boot || status.address === undefined) return undefined
  return /** @type {Peer} */ (status)
}
