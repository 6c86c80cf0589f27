import type { Socket } from 'node:net'
import { type LinksOptions, PeerLinks, ServiceListener } from 'aether/slice/service'
import { CONNECT_MS } from './connection.tcp.ts'

/**
 * The connections between this router and the routers of other nodes, made on the plain HTTP port.
 * Their encryption uses pre-shared keys and never certificates, so that an internet-facing process
 * does not hold a private key of the cluster.
 */
export class RouterLinks {
  readonly #links: PeerLinks
  readonly #listener: ServiceListener

  /** Creates the links. `accept` receives each decrypted connection from another router. */
  constructor(accept: (socket: Socket) => void, options: LinksOptions) {
    this.#links = new PeerLinks(options)
    this.#listener = new ServiceListener({ section: 'routing', accept, acceptPeer: accept })
  }

  use(view: Parameters<PeerLinks['use']>[0]): void {
    this.#links.use(view)
    this.#listener.use(view)
  }

  /** Connects to the router at `url`. Resolves with undefined if it is unreachable. */
  async connect(url: string): Promise<Socket | undefined> {
    const peer = { address: routerAddressOf(url) }
    const attempt = () =>
      this.#links.connect(peer, { connectTimeoutMs: CONNECT_MS }).then(
        ({ socket }) => socket,
        () => undefined,
      )
    const startMs = performance.now()
    const socket = await attempt()
    if (socket !== undefined) return socket
    // Retry a quick failure once: a router that is being replaced aborts its handshakes, and its
    // successor listens on the same port.
    const hasFailedQuickly = performance.now() - startMs < CONNECT_MS / 2
    return hasFailedQuickly ? attempt() : undefined
  }

  /** Reports whether the socket goes through a third router, and should not be used again. */
  isDraining(socket: Socket): boolean {
    return this.#links.isDraining(socket)
  }

  acceptUpgrade(socket: Socket): void {
    this.#listener.acceptUpgrade(socket)
  }

  /** Stops reporting the link status, which the replacement router takes over. */
  stopReports(): void {
    this.#links.close()
  }

  close(): Promise<void> {
    return this.#listener.close()
  }
}

/** Returns the `host:port` of the router at `url`. */
export function routerAddressOf(url: string): string {
  const { hostname, port } = new URL(url)
  return `${hostname}:${port || 80}`
}
