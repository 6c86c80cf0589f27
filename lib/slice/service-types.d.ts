/**
 * Types for a service's networking: its listener, and authenticated connections between its
 * processes. `aether/slice/placement` finds the process that holds a key.
 */
import type { Socket } from 'node:net'
import type { Feed, ServiceView } from './feed.js'
import type { Log } from './index-types.js'

export type ListenerView = Partial<
  Pick<ServiceView, 'self' | 'members' | 'tls' | 'peerSecret' | 'links' | 'isAlone'>
>

export type ListenerOptions = {
  /**
   * The `aether.toml` section that sets the port, such as `services.my-service`. Used in errors.
   */
  readonly section: string
  /**
   * Receives each client connection, after its TLS handshake if any. No bytes are consumed. `first`
   * previews the bytes received so far, for protocol detection. To pass the socket to a `node:http`
   * server, call `server.emit('connection', socket)`.
   */
  readonly accept: (socket: Socket, first: Uint8Array) => void
  /**
   * If set, and the node has `tls_certificate`, a client that uses neither TLS nor loopback gets the
   * reply that this function returns, and is disconnected. Needs `subscribe = ["tls"]`, and a call
   * of `use` before `listen`.
   */
  readonly plainRefusal?: ((socket: Socket, first: Uint8Array) => string) | undefined
  /** Receives each connection from a peer that has authenticated with the service's secret. */
  readonly acceptPeer?: ((socket: Socket) => void) | undefined
  /** The connection limit per address, 10,000 by default. Further connections are closed. */
  readonly connectionsMax?: number | undefined
  /**
   * Lets clients stay silent indefinitely after connecting, as Redis clients do. `first` may then
   * be empty.
   */
  readonly allowsSilence?: boolean | undefined
  /** Reports whether a running version of the service does not use the cluster's TLS. */
  readonly allowsPeersWithoutTls?: (() => boolean) | undefined
}

export type LinksView = Partial<
  Pick<ServiceView, 'self' | 'members' | 'tls' | 'peerSecret' | 'links'>
>

export type LinksOptions = {
  /** Receives the link states for the cluster status. */
  readonly feed?: Pick<Feed, 'report'> | undefined
  readonly log?: Pick<Log, 'info' | 'warn'> | undefined
  /** Connects to a process of an older version that cannot encrypt and has no `ServiceListener`. */
  readonly connectToOlder?: (peer: PeerAddress, options: ConnectOptions) => Promise<PeerConnection>
}

export type ConnectOptions = {
  /** Aborts the attempt. It has no effect once the connection is established. */
  readonly signal?: AbortSignal | undefined
  /** The TCP connect timeout. The whole handshake is limited to ten seconds in any case. */
  readonly connectTimeoutMs?: number | undefined
  /** The peer sends data every few seconds, so close this connection after 15 s of silence. */
  readonly answersRegularly?: boolean | undefined
  /** The peer runs a version that does not use the cluster's certificates. */
  readonly withoutTls?: boolean | undefined
}

/** A peer's address. If `boot` is given, connecting to any other process fails. */
export type PeerAddress = { readonly address: string; readonly boot?: string | undefined }

export type PeerConnection = { readonly socket: Socket; readonly boot: string }
