/**
 * The peer protocol of 0.3.0, needed during an upgrade. It has no handshake or client certificate;
 * instead, each request carries an HMAC of the receiver's boot id.
 */
import { createHmac, timingSafeEqual } from 'node:crypto'
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'
import { connect as connectTls } from 'node:tls'
import type { ServiceStatus, ServiceView } from 'aether/slice'
import type { Peer } from 'aether/slice/placement'

/** Feature flag of processes that have the cluster's certificate. */
export const TLS_FEATURE = 'tls'

/** Feature flag of processes that accept `connectToPeer`. */
export const HANDSHAKE_FEATURE = 'peer-handshake'

/** Reports whether a process needs the peer protocol of 0.3.0. True if its status is unknown. */
export function isOlder(status: ServiceStatus | undefined): boolean {
  return !status?.features?.includes(HANDSHAKE_FEATURE)
}

export async function connectToOlderPeer(view: ServiceView, peer: Peer, signal: AbortSignal) {
  const { hostname, port } = new URL(`tcp://${peer.address}`)
  const target = { host: hostname.replace(/^\[|\]$/g, ''), port: Number(port) }
  const ca = peer.features?.includes(TLS_FEATURE) ? view.tls?.cluster?.authority : undefined
  const trust = { ca, servername: 'peer.aether.invalid', checkServerIdentity: () => undefined }
  const socket: Socket = ca ? connectTls({ ...target, ...trust }) : connect(target)
  await once(socket, ca ? 'secureConnect' : 'connect', { signal }).catch((cause) => {
    socket.destroy()
    throw cause
  })
  return { socket: socket.setNoDelay(true) }
}

export function olderAuthorization(view: ServiceView, boot: string, blueprint: string): string {
  const proof = createHmac('sha256', view.peerSecret).update(`${boot} ${blueprint}`).digest('hex')
  return `Peer ${blueprint} ${proof}`
}

/**
 * Verifies an older peer's authorization header, and returns its blueprint. Such headers are
 * rejected once every node has a link key, or every member supports the handshake.
 */
export function authenticateOlderPeer(view: ServiceView, boot: string, authorization = '') {
  const blueprint = /^Peer (\S+) [0-9a-f]{64}$/.exec(authorization)?.[1]
  if (blueprint === undefined || !hasOlderMember(view)) return undefined
  const expected = Buffer.from(olderAuthorization(view, boot, blueprint))
  return timingSafeEqual(Buffer.from(authorization), expected) ? blueprint : undefined
}

function hasOlderMember({ links, members }: ServiceView): boolean {
  const allNodesHaveLinkKeys = links?.olderNodes.length === 0
  if (allNodesHaveLinkKeys) return false
  return members.some(({ status }) => isOlder(status))
}
