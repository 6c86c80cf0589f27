/** What a service imports as `aether/slice/placement`. */
import { hash } from 'node:crypto'

/** @import { PlacedProcess, Placement, ServiceView } from './feed.js' */
/** @import { Peer } from './placement-types.js' */

/**
 * The processes that hold a key, its owner first: `replicas` of them, or all of its row, which are
 * up to five. During a rebalance those that are to hold it next follow. A number is taken for the
 * key's hash, and is whole and not negative.
 *
 * A single node has no placement (`view.isAlone`): its process holds every key.
 * @param {Pick<Placement, 'members' | 'rows' | 'target'>} placement
 * @param {string | number} key
 * @param {number} [replicas]
 * @returns {PlacedProcess[]}
 */
export function holdersOf({ members, rows, target }, key, replicas) {
  const keyHash = typeof key === 'number' ? key : hash('sha256', key, 'buffer').readUInt32BE()
  /** @param {readonly string[] | undefined} table */
  const lettersIn = (table) => table?.[keyHash % rows.length]?.slice(0, replicas) ?? ''
  const letters = new Set(lettersIn(rows) + lettersIn(target))
  return [...letters].flatMap((letter) => members[Number.parseInt(letter, 36)] ?? [])
}

/**
 * How to reach a holder with `connectToPeer`; undefined when that process is gone.
 * @param {Pick<ServiceView, 'members'>} view
 * @param {PlacedProcess} holder
 * @returns {Peer | undefined}
 */
export function peerOf({ members }, { node, boot }) {
  const status = members.find((member) => member.node === node)?.status
  return status?.boot === boot && status.address !== undefined
    ? /** @type {Peer} */ (status)
    : undefined
}
