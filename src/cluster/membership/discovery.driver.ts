/**
 * Discovers whether a cluster exists, for nodes that all have the same settings (`auto_join`).
 *
 * 1. Only the peer with the lowest id may found a cluster, with itself as the only member. All
 *    other peers join.
 * 2. It does so only when every other peer has confirmed that it was never a member. An empty data
 *    directory proves nothing, because the disk may have been lost.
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
 * Reports whether this node, whose data directory is empty, must found the cluster. On the node
 * with the lowest id, it stays pending until all peers have responded or some peer reports a
 * cluster.
 */
export async function shouldFound(options: DiscoveryOptions): Promise<boolean> {
  const { self, contacts, report } = options
  const peers = [...contacts.keys()]
  if (peers.some((peer) => peer < self)) return false
  if (peers.length === 0) return true
  report('info', DISCOVERY_MESSAGE, { peers })
  const member = await findMember(options)
  if (member === undefined) report('info', FOUNDING_MESSAGE, { peers })
  else report('info', JOINING_MESSAGE, { peer: member })
  return member === undefined
}

/** Returns a peer that is or was a member, or undefined once all peers confirm they never were. */
async function findMember(options: DiscoveryOptions): Promise<NodeId | undefined> {
  const { cluster, self, address, contacts, connect, report } = options
  const found = Promise.withResolvers<NodeId | undefined>()
  const awaitedPeers = new Set(contacts.keys())
  const reachability = new Reachability(report)
  // `isJoining` is false so that no member adds this node before it has a real incarnation.
  const hello: Hello = {
    cluster,
    node: self,
    address,
    incarnation: 'discovery',
    roster: undefined,
    epoch: 0,
    isJoining: false,
  }
  const onPeerHello = (peer: Hello): Admission => {
    if (!peer.isJoining) found.resolve(peer.node)
    awaitedPeers.delete(peer.node)
    if (awaitedPeers.size === 0) found.resolve(undefined)
    return { admit: false, reason: 'not-a-member' }
  }
  const ignore = () => {}
  const transport = connect({
    counts: frameCounts(),
    hello: () => hello,
    admit: onPeerHello,
    requiresTls: () => false,
    onRefused: (peer, reason, epoch) => {
      if (epoch > 0 && reason !== 'foreign-cluster') found.resolve(peer)
      else reachability.refused(peer, reason, epoch, { isNew: true })
    },
    onUnreachable: (peer, reason) => {
      if (awaitedPeers.has(peer)) reachability.failed(peer, reason)
    },
    onMessage: ignore,
    onConnected: ignore,
    onDisconnected: ignore,
    onUntrustedCertificate: ignore,
    onUnencryptedPeer: ignore,
    onDuplicate: ignore,
    onDrain: ignore,
  })
  transport.setPeers(
    [...contacts].map(([id, address]) => ({ id, address, incarnation: undefined })),
  )
  const member = await found.promise
  awaitedPeers.clear()
  await transport.close()
  return member
}

const DISCOVERY_MESSAGE =
  'this node has an empty data directory: it will join an existing cluster, or create a new cluster once all peers confirm that none exists'
const FOUNDING_MESSAGE = 'no peer belongs to a cluster: creating the cluster and adding the peers'
const JOINING_MESSAGE = 'found an existing cluster through a peer: this node is requesting to join'
