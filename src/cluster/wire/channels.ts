/** Multiplexes a node's single transport among its components, by channel. */
import { assert } from '../../base/assert.ts'
import type { NodeId } from '../../base/ids.ts'
import {
  type Channel,
  DISK_CLOCK_CHANNEL,
  FORMATION_CHANNEL,
  HEARTBEAT_CHANNEL,
  type Transport,
} from './transport.ts'

/** The interface through which a component exchanges messages with other nodes. */
export interface PeerNetwork {
  /** Sends a payload like `Transport.send`. Always returns false on a single node. */
  send(to: NodeId, channel: Channel, payload: Uint8Array): boolean
  isConnected(peer: NodeId): boolean
  /** Registers the only listener of the channel. Must be called before the node starts. */
  listen(channel: Channel, listener: ChannelListener): void
}

/**
 * Callbacks for one channel. They are called one at a time, and must not throw. The listener owns
 * each payload, which is a view that keeps its whole underlying buffer alive.
 */
export type ChannelListener = {
  /** Handles a payload. Returns false if it is not a valid message for this channel. */
  receive(from: NodeId, payload: Uint8Array): boolean
  /** Called when `send` can reach the peer. Earlier messages may have been lost. */
  connected?(peer: NodeId): void
  disconnected?(peer: NodeId): void
  /** Called when a `send` that failed because of a full queue can be retried. */
  drained?(peer: NodeId): void
}

/** The channels that a paused link still carries, because they decide when it resumes. */
const NEVER_PAUSED = [HEARTBEAT_CHANNEL, FORMATION_CHANNEL, DISK_CLOCK_CHANNEL]

export class Channels implements PeerNetwork {
  readonly #transport: () => Pick<Transport, 'send' | 'isConnected'> | undefined
  readonly #listeners = new Map<Channel, ChannelListener>()
  #pausedPeers: ReadonlySet<NodeId> = new Set()

  /** `transport` returns undefined on a single node. */
  constructor(transport: () => Pick<Transport, 'send' | 'isConnected'> | undefined) {
    this.#transport = transport
  }

  send(to: NodeId, channel: Channel, payload: Uint8Array): boolean {
    if (!this.#carries(to, channel)) return false
    return this.#transport()?.send(to, channel, payload) ?? false
  }

  isConnected(peer: NodeId): boolean {
    return !this.#pausedPeers.has(peer) && (this.#transport()?.isConnected(peer) ?? false)
  }

  /**
   * Pauses the links to exactly these peers, and resumes all other links. A paused link carries
   * only the channels that decide whether it is paused. On all other channels the peer appears
   * disconnected.
   */
  pause(peers: ReadonlySet<NodeId>): void {
    const before = this.#pausedPeers
    this.#pausedPeers = peers
    for (const peer of [...before, ...peers]) {
      const isUnchanged = before.has(peer) === peers.has(peer)
      if (isUnchanged || !this.#transport()?.isConnected(peer)) continue
      if (peers.has(peer)) this.disconnected(peer)
      else this.connected(peer)
    }
  }

  listen(channel: Channel, listener: ChannelListener): void {
    assert(!this.#listeners.has(channel), 'the channel already has a listener')
    this.#listeners.set(channel, listener)
  }

  /**
   * Passes a payload to its channel's listener, or drops it if the link is paused. Returns false if
   * the channel is unknown or the payload is invalid.
   */
  receive(from: NodeId, channel: Channel, payload: Uint8Array): boolean {
    if (!this.#carries(from, channel)) return true
    return this.#listeners.get(channel)?.receive(from, payload) ?? false
  }

  connected(peer: NodeId): void {
    if (this.#pausedPeers.has(peer)) return
    for (const listener of this.#listeners.values()) listener.connected?.(peer)
  }

  disconnected(peer: NodeId): void {
    for (const listener of this.#listeners.values()) listener.disconnected?.(peer)
  }

  drained(peer: NodeId): void {
    for (const listener of this.#listeners.values()) listener.drained?.(peer)
  }

  #carries(peer: NodeId, channel: Channel): boolean {
    return !this.#pausedPeers.has(peer) || NEVER_PAUSED.includes(channel)
  }
}
