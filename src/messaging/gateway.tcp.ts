/** What the listener and the Kafka protocol give each other. */
import type { Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import type { Broker, Login, Outcome } from './broker.ts'

/** How a connection is authenticated, and reaches the process that owns its blueprint's topics. */
export type Gateway = {
  /**
   * The blueprint that a token opens. An administrator names it as `user`. Refuses with
   * `forbidden`, or `unavailable` when the token cannot be checked.
   */
  login(user: string, token: string): Promise<Outcome<Login>>
  /**
   * Waits a few seconds for an owner. If that is another process, `socket` leads to its
   * `KafkaProtocol.acceptForwarded`, which gets `note`: pipe the client's bytes both ways.
   */
  route(blueprint: string, note: string): Promise<Outcome<Route>>
}

export type Route =
  | { readonly kind: 'local'; readonly broker: Broker }
  | { readonly kind: 'remote'; readonly socket: Duplex }

/** Both get paused sockets with all their bytes unread, after the TLS handshake if there is one. */
export type KafkaProtocol = {
  accept(socket: Socket): void
  /** A connection that another process has authenticated. */
  acceptForwarded(socket: Duplex, broker: Broker, note: string): void
}
