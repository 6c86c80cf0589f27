/**
 * The network side of a service: its listener, and authenticated connections between its processes.
 * `aether/slice/placement` says which of them holds a key.
 */
import type { Socket } from 'node:net'
import type { Feed, ServiceView } from './feed.js'
import type { Log } from './index-types.js'

export type ListenerView = Partial<Pick<ServiceView, 'tls' | 'peerSecret' | 'links' | 'isAlone'>>

export type ListenerOptions = {
  /** The section of `aether.toml` that sets the port, for errors: `services.my-service`. */
  readonly section: string
  /**
   * Gets each client's connection, after its TLS handshake if there is one. All its bytes are
   * unread; `first` shows those that have come, to tell protocols apart. A server of `node:http`
   * takes it by `server.emit('connection', socket)`.
   */
  readonly accept: (socket: Socket, first: Uint8Array) => void
  /** Gets each connection of a peer that has proved the secret of the service. */
  readonly acceptPeer?: ((socket: Socket) => void) | undefined
  /** For each address; by default 10,000. Further connections are closed. */
  readonly connectionsMax?: number | undefined
  /**
   * Clients may wait for any time before they speak, as those of Redis do. `first` may be empty.
   */
  readonly allowsSilence?: boolean | undefined
  /** True while a version of the service takes part that does not use the cluster's TLS. */
  readonly allowsPeersWithoutTls?: (() => boolean) | undefined
}

export type LinksView = Partial<
  Pick<ServiceView, 'self' | 'members' | 'tls' | 'peerSecret' | 'links'>
>

export type LinksOptions = {
  /** Gets the state of the links, for the cluster's status. */
  readonly feed?: Pick<Feed, 'report'> | undefined
  readonly log?: Pick<Log, 'info' | 'warn'> | undefined
  /** Reaches a process that cannot encrypt, if its version had no `ServiceListener`. */
  readonly connectToOlder?: (peer: PeerAddress, options: ConnectOptions) => Promise<PeerConnection>
}

export type ConnectOptions = {
  /** Gives up the attempt, and has no effect on the connection afterwards. */
  readonly signal?: AbortSignal | undefined
  /** For the peer's machine to accept the connection. Its process has ten seconds in any case. */
  readonly connectTimeoutMs?: number | undefined
  /** The peer sends something every few seconds, so 15 silent ones close this connection alone. */
  readonly answersRegularly?: boolean | undefined
  /** The peer is of a version that does not use the cluster's certificates. */
  readonly withoutTls?: boolean | undefined
}

/** With `boot`, no other process will do. */
export type PeerAddress = { readonly address: string; readonly boot?: string | undefined }

export type PeerConnection = { readonly socket: Socket; readonly boot: string }
