import { Agent, type AgentOptions, type RequestOptions } from 'node:https'
import type { Duplex } from 'node:stream'

/**
 * Reaches HTTPS servers through an HTTP proxy, with one deadline for the proxy's name, the
 * connection, CONNECT and the handshake. A request's own time limits begin only when the tunnel
 * stands, and the `timeout` of Node's agent ends before the handshake.
 */
export class TunnelAgent extends Agent {
  readonly #timeoutMs: number

  /** `options.proxyEnv` must name a proxy for all hosts: Node calls back only for a tunnel. */
  constructor(options: AgentOptions, timeoutMs: number) {
    super(options)
    this.#timeoutMs = timeoutMs
  }

  override createConnection(
    options: RequestOptions,
    callback?: (error: Error | null, tunnel: Duplex) => void,
  ): Duplex {
    const finish = (error: Error | null, tunnel: Duplex) => {
      clearTimeout(deadline)
      callback?.(error, tunnel)
      // Node leaves the connection open after a proxy has refused the tunnel.
      if (error) socket.destroy()
    }
    const socket = super.createConnection(options, finish) as Duplex
    const deadline = setTimeout(() => {
      const message = `the HTTP proxy opened no tunnel within the timeout of ${this.#timeoutMs / 1_000} s`
      finish(new Error(message), socket)
    }, this.#timeoutMs).unref()
    return socket
  }
}
