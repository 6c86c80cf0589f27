/**
 * Finds out whether a cluster exists, for nodes that all have the same settings (`auto_join`).
 *
 * 1. Only the peer with the lowest id may found a cluster, and it founds one of itself alone. All
 *    others join.
 * 2. It founds one only when every other peer has answered that it was never a member. An empty
 *    data directory proves nothing: the disk may have been lost.
 */
import type { NodeId } from '../../base/ids.ts'
import type { Report } from '../report.ts'
import { type Admission, frameCounts, type Hello, type Transport } from '../wire/index.ts'
import type { TransportCallbacks } from './callbacks.ts'
import { Reachability } from './reachability.ts'
import type { SeedPeers } from './seed-peers.ts'

export type DiscoveryOptions = {
  readonly cluster: string
  readonly self: NodeId
  readonly address: string
  /** The other peers. */
  readonly contacts: SeedPeers
  readonly connect: (callbacks: TransportCallbacks) => Transport
  readonly report: Report
}

/**
 * Whether this node, whose data directory is empty, has to found the cluster. Pending while a peer
 * has not answered and no other one knows a cluster.
 */
export async function shouldFound(options: DiscoveryOptions): Promise<boolean> {
  const { self, contacts, report } = options
  const peers = [...contacts.keys()]
  if (peers.some((peer) => peer < self)) return false
  if (peers.length === 0) return true
  report('info', ASKS, { peers })
  const member = await findMember(options)
  if (member === undefined) report('info', FOUNDS, { peers })
  else report('info', JOINS, { peer: member })
  return member === undefined
}

/** A peer that is or was a member; undefined when all have answered that they never were. */
async function findMember(options: DiscoveryOptions): Promise<NodeId | undefined> {
  const { cluster, self, address, contacts, connect, report } = options
  const found = Promise.withResolvers<NodeId | undefined>()
  const awaited = new Set(contacts.keys())
  const reachability = new Reachability(report)
  // Without `isJoining` no member adds this node, which has no incarnation of its own yet.
  const hello: Hello = {
    cluster,
    node: self,
    address,
    incarnation: 'discovery',
    roster: undefined,
    epoch: 0,
    isJoining: false,
  }
  const answered = (peer: Hello): Admission => {
    if (!peer.isJoining) found.resolve(peer.node)
    awaited.delete(peer.node)
    if (awaited.size === 0) found.resolve(undefined)
    return { admit: false, reason: 'not-a-member' }
  }
  const ignore = () => {}
  const transport = connect({
    counts: frameCounts(),
    hello: () => hello,
    admit: answered,
    requiresTls: () => false,
    onRefused: (peer, reason, epoch) => {
      if (epoch > 0 && reason !== 'foreign-cluster') found.resolve(peer)
      else reachability.refused(peer, reason, epoch)
    },
    onUnreachable: (peer, reason) => {
      if (awaited.has(peer)) reachability.failed(peer, reason)
    },
    onMessage: ignore,
    onConnected: ignore,
    onDisconnected: ignore,
    onMistrusted: ignore,
    onClear: ignore,
    onDuplicate: ignore,
    onDrain: ignore,
  })
  transport.setPeers(
    [...contacts].map(([id, address]) => ({ id, address, incarnation: undefined })),
  )
  const member = await found.promise
  awaited.clear()
  await transport.close()
  return member
}

const ASKS =
  'this node has an empty data directory: it will join an existing cluster, or create a new cluster once all peers confirm that none exists'
const FOUNDS = 'no peer belongs to a cluster: creating the cluster and adding the peers'
const JOINS = 'found an existing cluster through a peer: this node is requesting to join'
