/**
 * Decides with whom a node exchanges frames. Names prove nothing; what counts is the incarnation,
 * which names the disk with a member's promises.
 *
 * 1. A bound member is admitted only with the incarnation that the log has bound it to.
 * 2. A founder that is not bound yet must declare the same seed peers, and is held to the first
 *    incarnation it was met with.
 * 3. A joining node that was never a member waits to be added. A former member is told that it was
 *    removed.
 */
import type { NodeId } from '../../base/ids.ts'
import type { MembershipSnapshot } from '../control/index.ts'
import type { Admission, Hello, RefusalReason } from '../wire/index.ts'

/** The verdict on a peer that has proved to know the secret. */
export function admission(hello: Hello, own: OwnView): Verdict {
  if (hello.cluster !== own.cluster) return refused('foreign-cluster')
  if (hello.node === own.self) return refused('other-incarnation')
  // A node that is not a member yet admits its configured contacts, which answer its requests.
  if (own.contacts.has(hello.node)) return { admit: true }
  if (own.committed.epoch === 0) return refused('not-a-member')
  const isForeign = hello.roster !== undefined && own.roster !== undefined
  const member = own.committed.members.find(({ id }) => id === hello.node)
  if (member?.incarnation !== undefined) {
    return member.incarnation === hello.incarnation
      ? { admit: true }
      : refused('other-incarnation', hello.isJoining)
  }
  if (isForeign && hello.roster !== own.roster) return refused('foreign-roster')
  if (member === undefined) {
    if (hello.epoch === 0) return refused('not-a-member', hello.isJoining)
    return refused(hello.epoch <= own.committed.epoch ? 'removed' : 'not-a-member')
  }
  // The peer has begun by joining, so it is not in the genesis and could never be bound.
  if (hello.roster === undefined) return refused('other-incarnation', hello.isJoining)
  const pinned = own.pins.get(hello.node)
  if (pinned === undefined) return { admit: true, pin: hello.incarnation }
  return pinned === hello.incarnation ? { admit: true } : refused('other-incarnation')
}

/**
 * Whether a refusal by a peer at `peerEpoch` means that this node, which is at `epoch`, can never
 * take part again with this disk. A peer that has applied less than this node may be wrong about
 * it. And a node that does not know itself to be a member is at epoch 0 (`ownEpoch`): it loses
 * nothing by waiting.
 */
export function isFinal(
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
  /**
   * The hash of the seed peers with which this node has formed the cluster; undefined when it has
   * joined one.
   */
  readonly roster: string | undefined
  /** At epoch 0 the node waits to be added and knows no member. */
  readonly committed: MembershipSnapshot
  /** Incarnations of founders that are not bound, as they were first met. */
  readonly pins: ReadonlyMap<NodeId, string>
  /** The nodes that a joining node asks; empty for members. */
  readonly contacts: ReadonlySet<NodeId>
}

/** `pin` must be durable before the peer is admitted; `waits` is a node to list for `add`. */
export type Verdict =
  | { readonly admit: true; readonly pin?: string }
  | (Extract<Admission, { readonly admit: false }> & { readonly waits: boolean })

function refused(reason: RefusalReason, waits = false): Verdict {
  return { admit: false, reason, waits }
}
