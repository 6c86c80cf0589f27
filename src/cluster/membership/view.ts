import type { NodeId } from '../../base/ids.ts'
import type { MembershipSnapshot } from '../control/index.ts'
import type { SlotNumber } from '../rabia/index.ts'
import type { Peer } from '../wire/index.ts'
import type { SeedPeers } from './seed-peers.ts'

/**
 * This node's observations of its peers. They only decide when a membership change is safe to
 * propose, never who is a member.
 */
export type Observations = {
  readonly self: NodeId
  /** Peers with which messages pass in both directions. */
  readonly connected: ReadonlySet<NodeId>
  /** Reports whether a connected peer is reached only through a third node. */
  readonly isTunnelled?: (peer: NodeId) => boolean
  /** Last slot that each node is known to have applied, including this node. */
  readonly applied: ReadonlyMap<NodeId, SlotNumber>
}

/** The data by which a node finds its own entry in the member list. */
export type OwnIdentity = {
  readonly self: NodeId
  readonly incarnation: string
  /**
   * Whether this node is a founder. If so, a member with its id and no incarnation is this node.
   */
  readonly isFounder: boolean
}

/** A peer, and the membership epoch that it has reported. */
export type PeerEpoch = { readonly node: NodeId; readonly epoch: number }

/**
 * Returns the membership epoch that this node reports to its peers. It is 0 unless `committed`
 * lists this node with this disk, which is not the case before the node was added or after its
 * removal.
 */
export function ownEpoch(committed: MembershipSnapshot, own: OwnIdentity): number {
  const member = committed.members.find(({ id }) => id === own.self)
  if (member === undefined) return 0
  const { incarnation } = member
  const isOwn = incarnation === undefined ? own.isFounder : incarnation === own.incarnation
  return isOwn ? committed.epoch : 0
}

/** Returns the voter ids in ascending order. */
export function votersOf({ members }: MembershipSnapshot): readonly NodeId[] {
  return members.filter(({ role }) => role === 'voter').map(({ id }) => id)
}

/** Filters `nodes` down to this node and its connected peers. */
export function reachable(
  nodes: readonly NodeId[],
  { self, connected }: Pick<Observations, 'self' | 'connected'>,
): readonly NodeId[] {
  return nodes.filter((id) => id === self || connected.has(id))
}

/**
 * Returns the peers that a node connects to. The `configured` addresses are the fallback for
 * members whose address changed while they were stopped. `contacts` is empty for a member. A
 * joining node may have applied only the start of the log, so the addresses in `contacts` override
 * the committed addresses.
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
  const contactPeers = [...contacts].map(([id, address]) => ({
    id,
    address,
    incarnation: undefined,
  }))
  return [...contactPeers, ...committed]
}
