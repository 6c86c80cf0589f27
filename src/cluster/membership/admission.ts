/**
 * Decides which peers a node exchanges frames with. A node id proves nothing. The decision is based
 * on the incarnation, which identifies the disk that holds a member's promises.
 *
 * 1. A bound member is admitted only with the incarnation that the log has bound it to.
 * 2. A founder that is not bound yet must declare the same seed peers, and is pinned to the first
 *    incarnation that it presented.
 * 3. A joining node that was never a member waits to be added. A former member is told that it was
 *    removed.
 * 4. These rules do not apply to the contacts of a node that is still joining: it admits them all.
 */
import type { NodeId } from '../../base/ids.ts'
import type { MembershipSnapshot } from '../control/index.ts'
import type { Admission, Hello, RefusalReason } from '../wire/index.ts'

/** Decides whether to admit a peer that has proved that it knows the cluster secret. */
export function admission(hello: Hello, own: OwnView): Verdict {
  if (hello.cluster !== own.cluster) return refused('foreign-cluster')
  if (hello.node === own.self) return refused('other-incarnation')
  // A node that is not a member yet admits its configured contacts, which serve its requests.
  if (own.contacts.has(hello.node)) return { admit: true }
  if (own.committed.epoch === 0) return refused('not-a-member')
  const areBothFounders = hello.roster !== undefined && own.roster !== undefined
  const member = own.committed.members.find(({ id }) => id === hello.node)
  if (member?.incarnation !== undefined) {
    return member.incarnation === hello.incarnation
      ? { admit: true }
      : refused('other-incarnation', { waits: hello.isJoining })
  }
  if (areBothFounders && hello.roster !== own.roster) return refused('foreign-roster')
  if (member === undefined) {
    if (hello.epoch === 0) return refused('not-a-member', { waits: hello.isJoining })
    return refused(hello.epoch <= own.committed.epoch ? 'removed' : 'not-a-member')
  }
  // The peer started as a joining node, so it is not the founder with this id, and can never be
  // bound.
  if (hello.roster === undefined) return refused('other-incarnation', { waits: hello.isJoining })
  const pinned = own.pins.get(hello.node)
  if (pinned === undefined) return { admit: true, pin: hello.incarnation }
  return pinned === hello.incarnation ? { admit: true } : refused('other-incarnation')
}

/**
 * Reports whether a peer's rejection means that this node can never take part again with this disk.
 * `epoch` is this node's membership epoch. A peer at an earlier epoch may have outdated
 * information. At epoch 0 this node does not know that it is a member, and can safely keep waiting.
 */
export function isPermanentRefusal(
  reason: RefusalReason,
  peerEpoch: number,
  epoch: number,
): reason is 'other-incarnation' | 'removed' {
  if (epoch === 0 || peerEpoch < epoch) return false
  return reason === 'other-incarnation' || reason === 'removed'
}

export type OwnView = {
  readonly self: NodeId
  readonly cluster: string
  /** Hash of the seed peers with which this node formed the cluster; undefined if it joined. */
  readonly roster: string | undefined
  /** The committed membership. At epoch 0 the node is waiting to be added, and knows no members. */
  readonly committed: MembershipSnapshot
  /** The first incarnation seen of each founder that is not bound yet. */
  readonly pins: ReadonlyMap<NodeId, string>
  /** The nodes that a joining node contacts; empty for members. */
  readonly contacts: ReadonlySet<NodeId>
}

/**
 * An admission decision. `pin` must be durable before the peer is admitted. `waits` means that the
 * peer is listed as waiting to be added.
 */
export type Verdict =
  | { readonly admit: true; readonly pin?: string }
  | (Extract<Admission, { readonly admit: false }> & { readonly waits: boolean })

function refused(reason: RefusalReason, { waits = false } = {}): Verdict {
  return { admit: false, reason, waits }
}
