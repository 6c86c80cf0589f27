/** Shares the one transport of a node among its users, by channel. */
import { assert } from '../../base/assert.ts'
import type { NodeId } from '../../base/ids.ts'
import {
  type Channel,
  DISK_CLOCK_CHANNEL,
  FORMATION_CHANNEL,
  HEARTBEAT_CHANNEL,
  type Transport,
} from './transport.ts'

/** The other nodes as a part of this one uses them, by channels. */
export interface PeerNetwork {
  /** As `Transport.send`; false too on a node that is alone. */
  send(to: NodeId, channel: Channel, payload: Uint8Array): boolean
  isConnected(peer: NodeId): boolean
  /** Makes `listener` the one listener of the channel; called before the node starts. */
  listen(channel: Channel, listener: ChannelListener): void
}

/**
 * Called one at a time; none may throw. Payloads are the listener's, and keep alive the memory
 * around them.
 */
export type ChannelListener = {
  /** False when the payload is no message of this channel. */
  receive(from: NodeId, payload: Uint8Array): boolean
  /** `send` reaches the peer from now on; what was sent before may be lost. */
  connected?(peer: NodeId): void
  disconnected?(peer: NodeId): void
  /** A `send` that was refused because of a full queue may be tried again. */
  drained?(peer: NodeId): void
}

const NEVER_PAUSED = [HEARTBEAT_CHANNEL, FORMATION_CHANNEL, DISK_CLOCK_CHANNEL]

export class Channels implements PeerNetwork {
  readonly #transport: () => Pick<Transport, 'send' | 'isConnected'> | undefined
  readonly #listeners = new Map<Channel, ChannelListener>()
  #paused: ReadonlySet<NodeId> = new Set()

  /** `transport` returns undefined on a single node. */
  constructor(transport: () => Pick<Transport, 'send' | 'isConnected'> | undefined) {
    this.#transport = transport
  }

  send(to: NodeId, channel: Channel, payload: Uint8Array): boolean {
    if (!this.#carries(to, channel)) return false
    return this.#transport()?.send(to, channel, payload) ?? false
  }

  isConnected(peer: NodeId): boolean {
    return !this.#paused.has(peer) && (this.#transport()?.isConnected(peer) ?? false)
  }

  /**
   * From now on the links to these peers, and to no others, carry only what decides whether they
   * are paused. For all other channels such a peer is disconnected.
   */
  pause(peers: ReadonlySet<NodeId>): void {
    const before = this.#paused
    this.#paused = peers
    for (const peer of [...before, ...peers]) {
      if (before.has(peer) === peers.has(peer) || !this.#transport()?.isConnected(peer)) continue
      if (peers.has(peer)) this.disconnected(peer)
      else this.connected(peer)
    }
  }

  listen(channel: Channel, listener: ChannelListener): void {
    assert(!this.#listeners.has(channel), 'the channel already has a listener')
    this.#listeners.set(channel, listener)
  }

  /** False when no listener accepts the payload. */
  receive(from: NodeId, channel: Channel, payload: Uint8Array): boolean {
    if (!this.#carries(from, channel)) return true
    return this.#listeners.get(channel)?.receive(from, payload) ?? false
  }

  connected(peer: NodeId): void {
    if (this.#paused.has(peer)) return
    for (const listener of this.#listeners.values()) listener.connected?.(peer)
  }

  disconnected(peer: NodeId): void {
    for (const listener of this.#listeners.values()) listener.disconnected?.(peer)
  }

  drained(peer: NodeId): void {
    for (const listener of this.#listeners.values()) listener.drained?.(peer)
  }

  #carries(peer: NodeId, channel: Channel): boolean {
    return !this.#paused.has(peer) || NEVER_PAUSED.includes(channel)
  }
}
