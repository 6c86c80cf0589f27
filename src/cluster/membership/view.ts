import type { NodeId } from '../../base/ids.ts'
import type { MembershipSnapshot } from '../control/index.ts'
import type { SlotNumber } from '../rabia/index.ts'
import type { Peer } from '../wire/index.ts'
import type { SeedPeers } from './seed-peers.ts'

/**
 * What a node observes of others. Decides only when a change is sensible, never who is a member.
 */
export type Observations = {
  readonly self: NodeId
  /** Peers that this node reaches. */
  readonly connected: ReadonlySet<NodeId>
  /** The last slot that a peer is known to have applied; this node's own too. */
  readonly applied: ReadonlyMap<NodeId, SlotNumber>
}

/** How a node recognises itself among the members. */
export type Self = {
  readonly self: NodeId
  readonly incarnation: string
  /** This node is a founder, so an unbound member with its name is itself. */
  readonly isFounder: boolean
}

/** A node that is at this epoch of the members. */
export type Latest = { readonly node: NodeId; readonly epoch: number }

/**
 * The epoch that a node reports: 0 when it does not know that it is a member, because it has not
 * joined or has not applied it yet.
 */
export function ownEpoch(committed: MembershipSnapshot, own: Self): number {
  const member = committed.members.find(({ id }) => id === own.self)
  if (member === undefined) return 0
  const { incarnation } = member
  const isOwn = incarnation === undefined ? own.isFounder : incarnation === own.incarnation
  return isOwn ? committed.epoch : 0
}

/** The voters, ascending. */
export function votersOf({ members }: MembershipSnapshot): readonly NodeId[] {
  return members.filter(({ role }) => role === 'voter').map(({ id }) => id)
}

/** The `nodes` that this node reaches, itself included. */
export function reachable(
  nodes: readonly NodeId[],
  { self, connected }: Pick<Observations, 'self' | 'connected'>,
): readonly NodeId[] {
  return nodes.filter((id) => id === self || connected.has(id))
}

/**
 * The peers that a node connects to. Members that moved while they were stopped are found at their
 * `configured` addresses. A joining node may have applied only the beginning of the log, so its
 * `contacts` (empty for a member) are reached at the configured addresses.
 */
export function peersOf(
  { members }: MembershipSnapshot,
  configured: SeedPeers,
  contacts: SeedPeers,
): readonly Peer[] {
  const committed = members
    .filter(({ id, address }) => address !== '' && !contacts.has(id))
    .map(({ id, address, incarnation }) => {
      return { id, address, otherAddress: configured.get(id), incarnation }
    })
  const asked = [...contacts].map(([id, address]) => ({ id, address, incarnation: undefined }))
  return [...asked, ...committed]
}
