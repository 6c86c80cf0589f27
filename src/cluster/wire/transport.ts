import type { NodeId } from '../../base/ids.ts'
import type { FrameCounts } from './count.ts'

/**
 * Carries payloads between the nodes of a cluster. Delivery is best effort: a payload may be lost,
 * but is never altered, duplicated or accepted from an unauthenticated peer. Payloads on the same
 * channel arrive in the order in which they were sent.
 *
 * Every node dials each of its peers. It sends on the connections that it has dialed, and receives
 * on the connections that it has accepted. If a link is cut, the connection is tunnelled through a
 * third node, which is its *relay*.
 */
export interface Transport {
  /**
   * Opens the listener and resolves with its address, including the assigned port if the configured
   * port is 0. Rejects if it cannot listen.
   */
  listen(): Promise<Address>
  /** Closes every connection and the listener. No callback is called after it has resolved. */
  close(): Promise<void>
  /**
   * Sets the peers to connect to. The list may include this node. Immediately closes connections to
   * unlisted nodes and incarnations, then dials the new peers.
   */
  setPeers(peers: readonly Peer[]): void
  /**
   * Sends `payload`. The caller must not modify it afterwards, but may send it to several peers.
   * Returns false if the payload is too large, there is no connection, or the queue is full. For
   * retries after a full queue, see `onDrain`.
   */
  send(to: NodeId, channel: Channel, payload: Uint8Array): boolean
  /** Reports whether the outgoing connection to `peer` is up. */
  isConnected(peer: NodeId): boolean
  /** Reports whether the outgoing connection to `peer` is up and unencrypted. */
  isUnencrypted(peer: NodeId): boolean
  /** Returns the relay of the outgoing connection to `peer`, if that is up and tunnelled. */
  relayTo(peer: NodeId): NodeId | undefined
}

/** Settings and callbacks of a transport. Callbacks are called one at a time and must not throw. */
export type TransportOptions = {
  /** Shared secret of the cluster's nodes, at least `SECRET_BYTES_MIN` long. */
  readonly secret: Uint8Array
  /**
   * Old secret during a rotation. It is also accepted, and is tried with peers that reject
   * `secret`.
   */
  readonly previousSecret?: Uint8Array | undefined
  readonly listen: Address
  /** Custom certificates. Without them, TLS uses a pre-shared key derived from the secret. */
  readonly tls?: TransportTls
  /**
   * Reports whether unencrypted connections are rejected. Called for each unencrypted handshake. A
   * transport with neither this callback nor `tls` supports only unencrypted connections.
   */
  readonly requiresTls?: (() => boolean) | undefined
  readonly invitations?: InvitationListener | undefined
  readonly limits?: Partial<TransportLimits>
  /**
   * Counters of dropped frames, from `frameCounts()`. Receivers also count malformed payloads here.
   */
  readonly counts: FrameCounts
  /** Returns this node's identity. Called for each handshake. */
  hello(): Hello
  /**
   * Decides whether to exchange payloads with a node that has proved that it knows the secret.
   * Called for dialed and accepted connections, before any payload is exchanged. An admitted node
   * must also be listed in `setPeers`. A rejected promise closes the connection.
   * `expectedIncarnation` is the incarnation that a dialing peer has recorded for this node, if
   * any.
   */
  admit(hello: Hello, expectedIncarnation?: string): Admission | Promise<Admission>
  /**
   * Reports whether this node or `peer` may be starved of CPU. Their connection then gets
   * `SLOW_PEER_FACTOR` times as long to respond, because a reconnect would add to the load.
   */
  isSlow?(peer: NodeId): boolean
  /**
   * Returns the members that may relay a tunnel to `peer`. Returns undefined if there must be no
   * tunnel in either direction, which also closes an open one.
   */
  relaysFor?(peer: NodeId): readonly NodeId[] | undefined
  /** Called before the first payload of each incoming connection, with its relay if it has one. */
  onAccepted?(peer: NodeId, relay: NodeId | undefined): void
  /** Delivers a payload. The receiver owns `payload`, a view that keeps its whole buffer alive. */
  onMessage(from: NodeId, channel: Channel, payload: Uint8Array): void
  /** Called when `send` can reach `peer`, and again when a direct connection replaces a tunnel. */
  onConnected(peer: NodeId): void
  /** Called when `send` stops reaching `peer`. `reason` is text for the operator. */
  onDisconnected(peer: NodeId, reason: string): void
  /**
   * Called for each failed attempt to connect directly to `peer`. The transport retries, through a
   * relay or at another address if there is one.
   */
  onUnreachable?(peer: NodeId, reason: string, attempt: FailedAttempt): void
  /**
   * Called when the authenticated `peer`, which is at `epoch`, does not admit this node. The
   * transport keeps retrying.
   */
  onRefused(peer: NodeId, reason: RefusalReason, epoch: number): void
  /**
   * Called each time a client at `host` connects with an untrusted certificate. `reason` is text
   * for the operator.
   */
  onUntrustedCertificate?(host: string, reason: string): void
  /** Called each time `peer`, which knows the secret, is rejected because it dialed without TLS. */
  onUnencryptedPeer?(peer: NodeId): void
  /**
   * Called each time a second process of `peer`, at `host`, is rejected because the first process
   * still responds.
   */
  onDuplicate?(peer: NodeId, host: string): void
  /** Called when a full queue to `peer` has room again. Not called for the consensus queue. */
  onDrain?(peer: NodeId): void
}

/**
 * A failed attempt to connect to a peer. `kind` is one of:
 * - `no-listener`: the host responds, but nothing listens on the port.
 * - `no-answer`: there is no response. The node may be down or unreachable.
 * - `answered`: a node runs at the address, but the handshake with it fails.
 */
export type FailedAttempt = {
  readonly address: string
  readonly kind: 'no-listener' | 'no-answer' | 'answered'
}

/** Serves clients that authenticate with an invitation instead of the secret. */
export type InvitationListener = {
  /** Returns the invitations that are currently valid. */
  open(): readonly Uint8Array[]
  /**
   * Takes over an encrypted connection, and must close it before the transport is closed. `socket`
   * is a `Duplex`, a type that only I/O files may import.
   */
  serve(socket: { destroy(): void }, invitation: Uint8Array): void
}

/**
 * A member as the transport sees it. If it has no incarnation, only `admit` checks its identity.
 */
export type Peer = {
  readonly id: NodeId
  /** `host:port`; an IPv6 host is in brackets. */
  readonly address: string
  /**
   * Fallback for when the peer is not found at `address`, which may be out of date. The address
   * that the peer announces when it dials this node is also tried.
   */
  readonly otherAddress?: string | undefined
  readonly incarnation: string | undefined
}

/** A node's identity in a handshake. */
export type Hello = {
  readonly cluster: string
  /**
   * Hash of the seed peers with which the node started forming the cluster. Undefined if it joins
   * or has joined an existing cluster.
   */
  readonly roster: string | undefined
  readonly node: NodeId
  readonly incarnation: string
  /** The address at which peers can reach the node, `host:port`. */
  readonly address: string
  /** Membership epoch known to the node, or 0 if it has not learned that it is a member. */
  readonly epoch: number
  /**
   * Whether the node is configured to join and was never a member. It retries until it is added.
   */
  readonly isJoining: boolean
}

export type Admission =
  { readonly admit: true } | { readonly admit: false; readonly reason: RefusalReason }

export type RefusalReason = (typeof REFUSAL_REASONS)[number]

/** Reasons to reject a node that knows the secret. The index in this list is sent over the wire. */
export const REFUSAL_REASONS = [
  'not-a-member',
  'other-incarnation',
  'removed',
  'foreign-cluster',
  'foreign-roster',
  'duplicate',
] as const

export type Address = { readonly host: string; readonly port: number }

/**
 * TLS material in PEM format. Nodes present `certificate`, and accept certificates signed by
 * `authority`. The fields are read for each connection, so they can be renewed at run time.
 */
export type TransportTls = {
  readonly certificate: Uint8Array
  readonly key: Uint8Array
  readonly authority: Uint8Array
}

/**
 * Message category, 1 to 255. It selects the message's listener, and its priority in `SendQueue`.
 */
export type Channel = number

export const CONSENSUS_CHANNEL: Channel = 1
export const HEARTBEAT_CHANNEL: Channel = 2
/** Messages between the replicas of partitions. */
export const REPLICA_CHANNEL: Channel = 3
/** Map calls from a node to a partition's primary. */
export const MAP_CHANNEL: Channel = 4
/** Blob chunks. */
export const CHUNK_CHANNEL: Channel = 5
/** Comparison and repair of records between replicas. */
export const REPAIR_CHANNEL: Channel = 14
/** Map calls relayed for a node that cannot reach the primary directly. */
export const RELAY_CHANNEL: Channel = 6
/** Reports about the instances that nodes run. */
export const INSTANCE_CHANNEL: Channel = 7
/** Calls between instances on different nodes. */
export const CALL_CHANNEL: Channel = 8
/** Progress reports of partition moves. */
export const MOVE_CHANNEL: Channel = 9
/** Checks of stored data that an administrator has requested. */
export const VERIFY_CHANNEL: Channel = 12
/** Announcements of the founders that an operator has chosen to skip when the cluster forms. */
export const FORMATION_CHANNEL: Channel = 20
/**
 * Disk clocks, which detect rollbacks. Their message must be the first on each connection, so this
 * channel uses the queue with the highest priority.
 */
export const DISK_CLOCK_CHANNEL: Channel = 21
/** Renewals of read leases, and withdrawals. */
export const READ_LEASE_CHANNEL: Channel = 22
/** The last message in a tunnel whose link has healed. The receiver closes the connection. */
export const CLOSE_CHANNEL: Channel = 23

/** Minimum secret length. A shorter secret could be guessed offline from one recorded handshake. */
export const SECRET_BYTES_MIN = 32

/** Factor on a connection's timeouts if either node is starved of CPU and may stall for seconds. */
export const SLOW_PEER_FACTOR = 5

export type TransportLimits = {
  /**
   * Queue sizes per peer, by kind of channel. Each payload counts with a small overhead. A full
   * queue rejects further payloads.
   */
  readonly consensusQueueBytes: number
  readonly mapQueueBytes: number
  readonly bulkQueueBytes: number
  /** Maximum number of unauthenticated connections. A further connection replaces the oldest. */
  readonly pendingHandshakes: number
  /**
   * Maximum number of unauthenticated connections per remote address, so that a flooding host only
   * displaces its own connections.
   */
  readonly pendingHandshakesPerHost: number
  /**
   * Timeout from dialing to the end of the handshake. An acceptor does not know yet who is dialing,
   * so it always waits as long as for a slow peer.
   */
  readonly handshakeMs: number
  /**
   * Ping interval. A connection is closed after three intervals without a sign of life from the
   * peer.
   */
  readonly pingMs: number
  /**
   * Delay before the first retry to reach a peer. It doubles with each retry, up to `backOffMaxMs`.
   */
  readonly backOffMs: number
  readonly backOffMaxMs: number
}
