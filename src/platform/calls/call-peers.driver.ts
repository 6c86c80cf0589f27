import type { NodeId } from '../../base/ids.ts'
import { CALL_CHANNEL, type PeerNetwork } from '../../cluster/wire/index.ts'
import {
  CallLink,
  type OutcomeCallback,
  type Serve,
  unsent,
} from '../../slice/calls/link.driver.ts'

/**
 * Forwards slice calls between nodes. Uses the frame protocol of local connections over a peer
 * channel.
 */
export class CallPeers {
  readonly #network: PeerNetwork
  readonly #serve: Serve
  readonly #peers = new Map<NodeId, Peer>()

  /**
   * Listens for calls from other nodes. `serve` handles them; their names are
   * `<instance>/<method>`.
   */
  constructor(network: PeerNetwork, serve: Serve) {
    this.#network = network
    this.#serve = serve
    network.listen(CALL_CHANNEL, {
      receive: (from, payload) => this.#getOrCreatePeer(from).receive(payload),
      connected: (id) => this.#peers.get(id)?.flush(),
      disconnected: (id) => this.#peers.get(id)?.reset(),
      drained: (id) => this.#peers.get(id)?.flush(),
    })
  }

  call(
    to: NodeId,
    name: string,
    body: string | Uint8Array,
    waitMs: number,
    respond: OutcomeCallback,
  ): void {
    if (!this.#network.isConnected(to)) {
      respond(unsent('no-instance', `${to} cannot be reached`))
    } else if (!this.#getOrCreatePeer(to).link.isOpen) {
      respond(unsent('no-instance', `${to} is stopping`))
    } else {
      this.#getOrCreatePeer(to).link.call(name, body, waitMs, respond)
    }
  }

  /** Number of calls from other nodes that are in flight. */
  get serving(): number {
    return [...this.#peers.values()].reduce((sum, { link }) => sum + link.serving, 0)
  }

  /** Tells the nodes that have exchanged calls with this node to stop sending calls to it. */
  leave(): void {
    for (const { link } of this.#peers.values()) link.leave()
  }

  #getOrCreatePeer(id: NodeId): Peer {
    const existing = this.#peers.get(id)
    if (existing !== undefined) return existing
    const peer = new Peer((payload) => this.#network.send(id, CALL_CHANNEL, payload), this.#serve)
    this.#peers.set(id, peer)
    return peer
  }
}

/** The call link to another node. Queues the frames that the network cannot accept immediately. */
class Peer {
  readonly #send: (payload: Uint8Array) => boolean
  readonly #serve: Serve
  #queue: Uint8Array[] = []
  #waitingBytes = 0
  link: CallLink

  constructor(send: (payload: Uint8Array) => boolean, serve: Serve) {
    this.#send = send
    this.#serve = serve
    this.link = this.#newLink()
  }

  /** Handles data from the peer. Returns false if it violates the protocol. */
  receive({ buffer, byteOffset, length }: Uint8Array): boolean {
    return this.link.receive(Buffer.from(buffer, byteOffset, length))
  }

  flush(): void {
    for (let head = this.#queue[0]; head !== undefined; head = this.#queue[0]) {
      if (!this.#send(head)) return
      this.#queue.shift()
      this.#waitingBytes -= head.length
    }
  }

  /**
   * Resets the link after a disconnect. Responses to calls in flight may be lost, and the next
   * connection may come from a different process.
   */
  reset(): void {
    this.#queue = []
    this.#waitingBytes = 0
    this.link.close()
    this.link = this.#newLink()
  }

  #newLink(): CallLink {
    return new CallLink({
      serve: this.#serve,
      waitingBytes: () => this.#waitingBytes,
      send: (pieces) => {
        for (const piece of pieces) {
          this.#queue.push(piece)
          this.#waitingBytes += piece.length
        }
        this.flush()
      },
    })
  }
}
