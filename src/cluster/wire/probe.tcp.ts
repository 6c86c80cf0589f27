import type { NodeId } from '../../base/ids.ts'
import { Outgoing } from './outgoing.tcp.ts'
import type { BoundSocket } from './socket.tcp.ts'
import { HEARTBEAT_CHANNEL, type Peer, type TransportOptions } from './transport.ts'

/**
 * Tests the direct link to a peer, without disturbing the tunnel to it. The probe succeeds if the
 * peer admits this node and confirms a large message. Returns a function that cancels the probe.
 */
export function probe(socket: BoundSocket, options: ProbeOptions): () => void {
  const { transport, secret, peer, relay, timeoutMs, onDone } = options
  let hasSucceeded = false
  let isCanceled = false
  const end = () => outgoing.connection.end('the probe is over')
  const timer = setTimeout(end, timeoutMs)
  const outgoing: Outgoing = new Outgoing(socket, {
    transport,
    secret,
    to: peer.id,
    sought: () => peer.incarnation,
    purpose: { kind: 'probe', node: relay },
    onResponse: (connection, _hello, { admit }) => {
      if (!admit) return end()
      connection.sendFrame([{ channel: HEARTBEAT_CHANNEL, payload: new Uint8Array(PROBE_BYTES) }])
    },
    onMessage: () => {
      hasSucceeded = true
      end()
    },
    onEnd: () => {
      clearTimeout(timer)
      if (!isCanceled) onDone(hasSucceeded)
    },
  })
  return () => {
    isCanceled = true
    end()
  }
}

export type ProbeOptions = {
  readonly transport: TransportOptions
  readonly secret: Uint8Array
  readonly peer: Peer
  /** The relay of the tunnel to the peer. */
  readonly relay: NodeId
  readonly timeoutMs: number
  readonly onDone: (hasSucceeded: boolean) => void
}

/** More than a jumbo frame, so that a link that drops only large packets fails the probe. */
const PROBE_BYTES = 16 * 1_024
