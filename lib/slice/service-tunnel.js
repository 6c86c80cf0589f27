/**
 * A connection to a peer through the same service's process on a third node, the relay:
 *
 *     caller  the handshake of `service-peers.js` with the relay, with `TUNNEL_HELLO`
 *     caller  the peer's node id
 *     relay   connects to that member's address, replies, and from then on copies bytes
 *     caller  the whole handshake again, with the peer
 *
 * The encryption is therefore end to end, and the peer need not know about tunnels. A relay always
 * connects directly.
 */
import { once } from 'node:events'
import {
  bulk,
  connectOnce,
  dial,
  HANDSHAKE_TIMEOUT_MS,
  parseReply,
  refuse,
  replyLength,
  TUNNEL_HELLO,
} from './service-peers.js'
import { readStart, withSocketTimeout } from './service-socket.js'

/** @import { Socket } from 'node:net' */
/** @import { PeerView, Tunnel } from './internal.js' */
/** @import { ConnectOptions, ListenerView, PeerAddress } from './service-types.js' */

/**
 * Limit of a relay's tunnels to one member. Each takes two file descriptors and their buffers,
 * which the relay's own clients need too.
 */
const TUNNELS_MAX = 1_024

/** A relay's connect timeout. It is short, so that the caller soon tries another relay. */
const CONNECT_TIMEOUT_MS = 2_000

/**
 * Connects to `peer` through a relay, within the time of one handshake.
 * @param {PeerView} view
 * @param {Tunnel} tunnel
 * @param {PeerAddress} peer
 * @param {ConnectOptions & { hello?: Buffer }} options
 */
export async function connectThrough(view, { relay, node }, peer, options) {
  const timeout = AbortSignal.timeout(HANDSHAKE_TIMEOUT_MS)
  const signal = options.signal ? AbortSignal.any([options.signal, timeout]) : timeout
  const toRelay = { ...options, signal, hello: TUNNEL_HELLO }
  const { socket } = await connectOnce(view, { address: relay.address }, toRelay).catch(() => {
    // The cause is dropped, since a refusal by the relay must not pass for the peer's exit.
    throw new Error(`the peer at ${peer.address} cannot be reached: ${relay.node} does not relay`)
  })
  try {
    return await connectOnce(view, peer, { ...options, signal, through: { socket, node } })
  } catch (thrown) {
    socket.destroy()
    throw thrown
  }
}

/** The relaying side. It connects only to the other members, at the addresses in their statuses. */
export class Relay {
  /**
   * For each other member, its address and the sockets to it.
   * @type {Map<string, { address: string, sockets: Set<Socket> }>}
   */
  #targets = new Map()

  get hasTargets() {
    return this.#targets.size > 0
  }

  /**
   * Updates the members. A restarting node briefly has no status, and keeps its address.
   * @param {ListenerView} view
   */
  use({ self, members = [] }) {
    const previous = this.#targets
    this.#targets = new Map()
    for (const { node, status } of members) {
      const known = previous.get(node)
      const address = status?.address ?? known?.address
      if (self === undefined || node === self || address === undefined) continue
      this.#targets.set(node, known?.address === address ? known : { address, sockets: new Set() })
    }
    for (const [node, target] of previous) {
      if (this.#targets.get(node) === target) continue
      for (const socket of target.sockets) socket.destroy()
    }
  }

  /**
   * Serves an authenticated caller, and reports whether its tunnel is open. Rejects if the member's
   * address is invalid.
   * @param {Socket} caller
   */
  async accept(caller) {
    const reading = readStart(caller, replyLength)
    const request = await withSocketTimeout(HANDSHAKE_TIMEOUT_MS, caller, reading)
    if (request === undefined || caller.destroyed) return false
    const target = this.#targets.get(parseReply(request)?.[1] ?? '')
    if (target === undefined) return refuse(caller, 'ERR the relay knows no such other member')
    const { address, sockets } = target
    if (sockets.size >= TUNNELS_MAX) return refuse(caller, 'ERR the relay has too many tunnels')
    const peer = dial(address)
    sockets.add(peer)
    peer.on('close', () => sockets.delete(peer))
    caller.on('close', () => closeAfterWrites(peer))
    const connected = Promise.race([once(peer, 'connect'), once(peer, 'close')]).catch(() => {})
    await withSocketTimeout(CONNECT_TIMEOUT_MS, peer, connected)
    if (peer.destroyed) return refuse(caller, 'ERR the relay cannot reach it either')
    peer.on('close', () => closeAfterWrites(caller))
    caller.write(bulk('connected'))
    caller.pipe(peer).pipe(caller)
    return true
  }
}

/**
 * Closes one side of a tunnel whose other side has closed, even if it never takes the last bytes.
 * @param {Socket} socket
 */
function closeAfterWrites(socket) {
  if (socket.destroyed) return
  socket.setTimeout(HANDSHAKE_TIMEOUT_MS, () => socket.destroy())
  socket.destroySoon()
}
