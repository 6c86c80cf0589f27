/** The interfaces between the service's listener and its Kafka protocol implementation. */
import type { Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import type { Broker, BrokerResult, Login } from './broker.ts'

/** Authenticates connections, and routes them to the process that owns the blueprint's topics. */
export type Gateway = {
  /**
   * Checks a token and returns its blueprint. Administrators select the blueprint with `user`.
   * Fails with `forbidden`, or with `unavailable` if the token cannot be checked.
   */
  login(user: string, token: string): Promise<BrokerResult<Login>>
  /**
   * Finds the blueprint's owner, waiting a few seconds if necessary. For a remote owner, the caller
   * pipes the client's bytes through `socket` to the owner's `KafkaProtocol.acceptForwarded`, which
   * also receives `note`.
   */
  route(blueprint: string, note: string): Promise<BrokerResult<Route>>
}

export type Route =
  | { readonly kind: 'local'; readonly broker: Broker }
  | { readonly kind: 'remote'; readonly socket: Duplex }

/**
 * Entry points for Kafka connections. Sockets arrive paused and unread, after any TLS handshake.
 */
export type KafkaProtocol = {
  accept(socket: Socket): void
  /** Serves a connection that another process has authenticated. */
  acceptForwarded(socket: Duplex, broker: Broker, note: string): void
}
