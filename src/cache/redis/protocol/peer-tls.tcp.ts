/** TLS between the cache processes of a cluster, with the certificates of its nodes. */
import type { Socket } from 'node:net'
import { connect, createSecureContext, type SecureContext, TLSSocket } from 'node:tls'
import type { NodeTls } from 'aether/slice'

export type ClusterTls = NonNullable<NodeTls['cluster']>

/** Distinguishes a peer from a client, which may get another certificate. No host has this name. */
export const PEER_SERVER_NAME = 'peer.aether.invalid'

/** RFC 9266, section 2. */
const EXPORTER_LABEL = 'EXPORTER-Channel-Binding'

/** Parsing the certificates takes a millisecond, and each forwarded client makes a connection. */
const contexts = new WeakMap<ClusterTls, SecureContext>()

export function clusterTlsOptions({ certificate, key, authority }: ClusterTls) {
  return { cert: certificate, key, ca: authority, minVersion: 'TLSv1.3' } as const
}

/** The name in the other's certificate is ignored: `authenticatePeer` proves who it is. */
export function connectToPeer(host: string, port: number, tls: ClusterTls): Socket {
  const secureContext = contexts.get(tls) ?? createSecureContext(clusterTlsOptions(tls))
  contexts.set(tls, secureContext)
  const checkServerIdentity = () => undefined
  const options = { host, port, secureContext, servername: PEER_SERVER_NAME, checkServerIdentity }
  return connect(options).setNoDelay(true)
}

/**
 * A text that only the two ends of this TLS session know; undefined unless the other end has shown
 * a certificate of the cluster's authority.
 */
export function channelBindingOf(socket: Socket): string | undefined {
  if (!(socket instanceof TLSSocket) || !socket.authorized || socket.destroyed) return undefined
  return socket.exportKeyingMaterial(32, EXPORTER_LABEL, Buffer.alloc(0)).toString('hex')
}
