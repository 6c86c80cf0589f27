/**
 * The network side of a service: its listener, and authenticated connections between its processes.
 * `aether/slice/placement` says which of them holds a key.
 */
import type { Socket } from 'node:net'
import type { BoundListener, ServiceView } from './feed.js'

/**
 * Accepts clients with and without TLS, and the service's own processes, on one port. Clients speak
 * first, within a minute; a handshake may take ten seconds.
 */
export declare class ServiceListener {
  constructor(options: ListenerOptions)
  /** The random name of this process. Report it as `status.boot`, with the listener's address. */
  readonly boot: string
  /**
   * Call it with each view of the feed; it counts for new connections. With `subscribe = ["tls"]`
   * clients get the certificate of the node's HTTP server, or else that of the cluster, and in a
   * cluster with TLS peers need it too.
   */
  use(view: Partial<Pick<ServiceView, 'tls' | 'peerSecret' | 'isAlone'>>): void
  /** Resolves with the last port. Rejects with the system's reason and what to do. */
  listen(bind: BoundListener['bind']): Promise<number | undefined>
  /**
   * Stops listening at once. Cuts the connections that are still open after `graceMs`, or when
   * `finished` settles before that, and resolves when none is left.
   */
  close(graceMs?: number, finished?: Promise<unknown>): Promise<void>
}

export type ListenerOptions = {
  /** The section of `aether.toml` that sets the port, for errors: `services.my-service`. */
  readonly section: string
  /**
   * Gets each client's connection, after its TLS handshake if there is one. All its bytes are
   * unread; `first` shows those that have come, to tell protocols apart. A server of `node:http`
   * takes it by `server.emit('connection', socket)`.
   */
  readonly accept: (socket: Socket, first: Uint8Array) => void
  /** Gets each connection of `connectToPeer` that has proved the secret of the service. */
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

/**
 * Connects to the `ServiceListener` of another process of this service, and proves the secret
 * without sending it. With the cluster's TLS in the view, the connection is encrypted, and both
 * sides prove their certificates and the secret. With `peer.boot`, no other process will do.
 *
 * Rejects after ten seconds at the latest; the `cause` has the system's `code`, if there is one.
 * `signal` gives up the attempt, and has no effect on the connection afterwards.
 */
export declare function connectToPeer(
  view: Pick<ServiceView, 'tls' | 'peerSecret'>,
  peer: { readonly address: string; readonly boot?: string | undefined },
  signal?: AbortSignal,
): Promise<{ readonly socket: Socket; readonly boot: string }>
