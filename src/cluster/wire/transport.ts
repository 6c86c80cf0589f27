import type { NodeId } from '../../base/ids.ts'
import type { FrameCounts } from './count.ts'

/**
 * Carries payloads between the nodes of a cluster. Best effort: a payload may be lost, never
 * altered, repeated or taken from an unauthenticated peer, and those of one channel arrive in the
 * order in which they were sent.
 *
 * Every node dials each of its peers and sends on that connection; it receives on those it has
 * accepted.
 */
export interface Transport {
  /**
   * Opens the listener and resolves with its address, including the port that was chosen for 0.
   * Rejects when it cannot listen.
   */
  listen(): Promise<Address>
  /** Ends every connection and the listener. No callback comes after it has resolved. */
  close(): Promise<void>
  /**
   * Sets the peers to connect to; this node itself may be among them. Ends all connections with
   * other nodes and with other incarnations at once, then dials new peers.
   */
  setPeers(peers: readonly Peer[]): void
  /**
   * Sends `payload`, which belongs to the transport and must never change again; it may be sent to
   * several peers. False when there is no connection or its queue is full; in the second case
   * `onDrain` signals when to try again.
   */
  send(to: NodeId, channel: Channel, payload: Uint8Array): boolean
  /** Whether the connection that this node sends on to `peer` is up. */
  isConnected(peer: NodeId): boolean
  /** Whether that connection is up and not encrypted. */
  isClear(peer: NodeId): boolean
}

/** Callbacks are called one at a time and must not throw. */
export type TransportOptions = {
  /** Known only to the nodes of the cluster; at least `SECRET_BYTES_MIN`. */
  readonly secret: Uint8Array
  /** While the secret changes: accepted too, and tried with peers that do not take `secret`. */
  readonly previousSecret?: Uint8Array | undefined
  readonly listen: Address
  /** Own certificates. Without them TLS has a pre-shared key, which is derived from the secret. */
  readonly tls?: TransportTls
  /**
   * Whether connections without TLS are refused; asked at each handshake. A transport with neither
   * this nor `tls` knows only those, like a node up to 0.4.0.
   */
  readonly requiresTls?: (() => boolean) | undefined
  readonly invitations?: InvitationListener | undefined
  readonly limits?: Partial<TransportLimits>
  /**
   * Counts dropped frames; `frameCounts()` makes one. Receivers count malformed payloads here too.
   */
  readonly counts: FrameCounts
  /** This node's identity, asked at each handshake. */
  hello(): Hello
  /**
   * Whether to exchange frames with a node that has proved to know the secret and sent `hello`.
   * Called for dialed and accepted connections; no frame is exchanged before the answer. `setPeers`
   * has the last word. A rejection ends the connection. `sought` is the incarnation of this node
   * that a dialing peer knows as a member, if any.
   */
  admit(hello: Hello, sought?: string): Admission | Promise<Admission>
  /** The receiver owns `payload`, a view that keeps the memory around it alive. */
  onMessage(from: NodeId, channel: Channel, payload: Uint8Array): void
  /** `send` reaches `peer` from now on. */
  onConnected(peer: NodeId): void
  /** `send` no longer reaches `peer`; `reason` is for the operator. */
  onDisconnected(peer: NodeId, reason: string): void
  /**
   * An attempt to reach `peer` has failed; it is repeated, at another address if there is one.
   * Called for each attempt.
   */
  onUnreachable?(peer: NodeId, reason: string, attempt: FailedAttempt): void
  /** `peer`, authenticated and at `epoch`, does not admit this node. It is tried again even so. */
  onRefused(peer: NodeId, reason: RefusalReason, epoch: number): void
  /**
   * A client at `host` has connected with a certificate that is not accepted; `reason` is for the
   * operator. Called each time.
   */
  onMistrusted?(host: string, reason: string): void
  /** `peer` knows the secret, and was refused since it has dialed without TLS. Called each time. */
  onClear?(peer: NodeId): void
  /**
   * A second process of `peer`, at `host`, was refused since the first answers. Called each time.
   */
  onDuplicate?(peer: NodeId, host: string): void
  /** A full queue to `peer`, other than that of consensus, has room again. */
  onDrain?(peer: NodeId): void
}

/**
 * - `no-listener`: the machine answers, but nothing listens on the port.
 * - `no-answer`: the node may be off, or cut off.
 * - `answered`: a node runs there, and the handshake with it fails.
 */
export type FailedAttempt = {
  readonly address: string
  readonly kind: 'no-listener' | 'no-answer' | 'answered'
}

/** Serves those who connect with an invitation instead of the secret. */
export type InvitationListener = {
  /** The invitations that are good now. */
  open(): readonly Uint8Array[]
  /**
   * Takes over an encrypted connection, and ends it before the transport is closed. `socket` is a
   * `Duplex`, which a file without I/O cannot name.
   */
  serve(socket: { destroy(): void }, invitation: Uint8Array): void
}

/** A member as the transport sees it. Without an incarnation, only `admit` decides. */
export type Peer = {
  readonly id: NodeId
  /** `host:port`; an IPv6 host is in brackets. */
  readonly address: string
  /**
   * Tried when the peer is not found at `address`, which may be out of date. So is the address that
   * it names when it dials this node.
   */
  readonly otherAddress?: string | undefined
  readonly incarnation: string | undefined
}

/** A node's identity in a handshake. */
export type Hello = {
  readonly cluster: string
  /** A hash of the declared seed peers; only of a founder whose incarnation is not bound yet. */
  readonly roster: string | undefined
  readonly node: NodeId
  readonly incarnation: string
  /** Where it listens, `host:port`. */
  readonly address: string
  /** The epoch of the members that it knows; 0 when it does not know that it is a member. */
  readonly epoch: number
  /** This node is configured to join and was never a member: it keeps asking until it is added. */
  readonly isJoining: boolean
}

export type Admission =
  | { readonly admit: true }
  | { readonly admit: false; readonly reason: RefusalReason }

export type RefusalReason = (typeof REFUSAL_REASONS)[number]

/** Why a node that knows the secret is not admitted. The index in this list goes over the wire. */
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
 * The parts of TLS, each PEM: nodes present the certificate and accept those that `authority` has
 * signed. They are read for each connection, and may have been renewed since the last one.
 */
export type TransportTls = {
  readonly certificate: Uint8Array
  readonly key: Uint8Array
  readonly authority: Uint8Array
}

/**
 * The subject of a message, 1 to 255. Consensus and heartbeats go first and share a queue; then
 * come replicas and the map with another; all others share a bulk queue.
 */
export type Channel = number

export const CONSENSUS_CHANNEL: Channel = 1
export const HEARTBEAT_CHANNEL: Channel = 2
/** Messages between the replicas of partitions. */
export const REPLICA_CHANNEL: Channel = 3
/** Calls of the map from a node to the primary of a partition. */
export const MAP_CHANNEL: Channel = 4
/** Chunks of blobs. */
export const CHUNK_CHANNEL: Channel = 5
/** Comparison and repair of records between replicas. */
export const REPAIR_CHANNEL: Channel = 14
/** Calls of the map for a node that does not reach the primary itself. */
export const RELAY_CHANNEL: Channel = 6
/** Reports about the instances that nodes run. */
export const INSTANCE_CHANNEL: Channel = 7
/** Calls between instances on different nodes. */
export const CALL_CHANNEL: Channel = 8
/** The progress of partitions that move. */
export const MOVE_CHANNEL: Channel = 9
/** Checks of stored data that an administrator has asked for. */
export const VERIFY_CHANNEL: Channel = 12
/** The founders that an operator has said to form the cluster without. */
export const FORMATION_CHANNEL: Channel = 20
/** The clocks of disks. Its message is the first on each connection, so it has the first queue. */
export const DISK_CLOCK_CHANNEL: Channel = 21

/** Shorter ones could be guessed offline from one recorded handshake. */
export const SECRET_BYTES_MIN = 32

export type TransportLimits = {
  /** Payload bytes that wait for the connection to a peer, by kind of channel; more are dropped. */
  readonly consensusQueueBytes: number
  readonly mapQueueBytes: number
  readonly bulkQueueBytes: number
  /** Connections that have not proved the secret yet; one more replaces the oldest. */
  readonly pendingHandshakes: number
  /** The same for one remote address, so that a flooding host replaces its own connections. */
  readonly pendingHandshakesPerHost: number
  /** From connecting to the first frame. */
  readonly handshakeMs: number
  /**
   * How often a sign of life is sent; a connection ends after three of these without one from the
   * other side.
   */
  readonly pingMs: number
  /** Pause before the second attempt to reach a peer; it doubles with each, up to the longest. */
  readonly backOffMs: number
  readonly backOffMaxMs: number
}
