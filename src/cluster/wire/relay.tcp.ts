import { connect, type Socket } from 'node:net'
import type { NodeId } from '../../base/ids.ts'
import { SILENT_TICKS_MAX } from './connection.tcp.ts'
import { type Address, type Hello, SLOW_PEER_FACTOR } from './transport.ts'

/**
 * Carries the tunnels of members that cannot reach each other. It copies bytes that it cannot read,
 * since the two ends run their ordinary TLS and handshake inside the tunnel.
 *
 * A member has at most one tunnel to each other member, and a new tunnel replaces the old one. Each
 * tunnel buffers no more than its two sockets do.
 */
export class Relay {
  readonly #tunnels = new Set<Tunnel>()

  /** Connects `near`, on which the member `from` has authenticated, to the member `to`. */
  open(near: Socket, from: Hello, to: NodeId, address: Address): void {
    this.#closeIf((tunnel) => tunnel.from.node === from.node && tunnel.to === to)
    const far = connect(address)
    far.setNoDelay(true)
    const tunnel = { from, to, near, far, silentTicks: 0 }
    this.#tunnels.add(tunnel)
    const close = () => this.#close(tunnel)
    // Discard what the dialer has left behind, because its next connection waits for this one.
    near.on('end', close).on('error', close).on('close', close)
    // Flush what the far end has sent, which may be its reason for a rejection.
    far.on('end', () => near.end()).on('error', close)
    copy(near, far)
    copy(far, near)
    near.on('data', () => {
      tunnel.silentTicks = 0
    })
  }

  /** Closes the tunnels whose dialers have vanished without closing them. */
  tick(): void {
    for (const tunnel of this.#tunnels) tunnel.silentTicks++
    this.#closeIf(({ silentTicks }) => silentTicks > TUNNEL_SILENT_TICKS_MAX)
  }

  /** Closes the tunnels of the members that `isAllowed` rejects. */
  recheck(isAllowed: (hello: Hello) => boolean): void {
    this.#closeIf(({ from }) => !isAllowed(from))
  }

  #closeIf(shouldClose: (tunnel: Tunnel) => boolean): void {
    for (const tunnel of this.#tunnels) if (shouldClose(tunnel)) this.#close(tunnel)
  }

  #close(tunnel: Tunnel): void {
    this.#tunnels.delete(tunnel)
    tunnel.near.destroy()
    tunnel.far.destroy()
  }
}

type Tunnel = {
  readonly from: Hello
  readonly to: NodeId
  readonly near: Socket
  readonly far: Socket
  silentTicks: number
}

function copy(source: Socket, target: Socket): void {
  source.on('data', (chunk: Buffer) => {
    if (!target.write(chunk)) source.pause()
  })
  target.on('drain', () => source.resume())
  source.resume()
}

/** Twice the longest silence that the two ends tolerate, so that they normally close first. */
const TUNNEL_SILENT_TICKS_MAX = 2 * SLOW_PEER_FACTOR * SILENT_TICKS_MAX
