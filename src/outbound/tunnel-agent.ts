import type { ClientRequest } from 'node:http'
import { Agent, type AgentOptions, type RequestOptions } from 'node:https'
import type { Duplex } from 'node:stream'

/** Declares the methods between a request and its agent, which Node's type declarations omit. */
declare module 'node:http' {
  interface Agent {
    addRequest(request: ClientRequest, options: RequestOptions): void
  }
  interface ClientRequest {
    onSocket(socket: undefined): void
  }
}

/**
 * Creates an agent that reaches HTTPS servers through an HTTP proxy. It adds two limits that Node's
 * agent is missing: tunnels that are still opening count towards `maxSockets`, and the handshake
 * has a timeout. `options.proxyEnv` must set a proxy for all hosts, because Node invokes the
 * `createConnection` callback only for a tunnel.
 */
export function createTunnelAgent(
  { maxSockets = Infinity, ...options }: AgentOptions,
  timeoutMs: number,
): Agent {
  // The class is local, so that a command without TLS does not load its base class.
  class TunnelAgent extends Agent {
    readonly #queue: [ClientRequest, RequestOptions][] = []
    #freeSlots = maxSockets

    override addRequest(request: ClientRequest, options: RequestOptions): void {
      this.#queue.push([request, options])
      this.#startQueued()
    }

    #startQueued(): void {
      for (const [request, options] of this.#queue.splice(0, this.#freeSlots)) {
        this.#freeSlots -= 1
        // Node returns the socket to the pool immediately after this event.
        request.once('close', () => process.nextTick(() => this.#releaseSlot()))
        // A request that was destroyed in the queue emits `close` only after `onSocket` is called.
        if (request.destroyed) request.onSocket(undefined)
        else super.addRequest(request, options)
      }
    }

    #releaseSlot(): void {
      this.#freeSlots += 1
      this.#startQueued()
    }

    override createConnection(
      options: RequestOptions,
      callback?: (error: Error | null, tunnel: Duplex) => void,
    ): Duplex {
      const finish = (error: Error | null, tunnel: Duplex) => {
        clearTimeout(deadline)
        callback?.(error && toTunnelError(error), tunnel)
        // Node leaves the connection open after a proxy has rejected the tunnel.
        if (error) socket.destroy()
      }
      const socket = super.createConnection(options, finish) as Duplex
      const deadline = setTimeout(() => {
        const message = `the HTTP proxy did not open a tunnel within the timeout of ${timeoutMs / 1_000} s`
        finish(Object.assign(new Error(message), { code: TUNNEL_TIMEOUT }), socket)
      }, timeoutMs).unref()
      return socket
    }
  }
  return new TunnelAgent(options)
}

/** Error code for a tunnel that the proxy denied with a status below 500. */
export const TUNNEL_DENIED = 'ERR_TUNNEL_DENIED'

/** Error code for a 502, 503 or 504, which mean that the proxy could not reach the server. */
export const TUNNEL_UNREACHABLE = 'ERR_TUNNEL_UNREACHABLE'

export const TUNNEL_TIMEOUT = 'ERR_TUNNEL_TIMEOUT'

function toTunnelError(error: Error & { readonly statusCode?: number }): Error {
  const { statusCode } = error
  if (statusCode === undefined) return error
  const rejection = new Error(
    statusCode === 407
      ? 'the HTTP proxy requires a valid user name and password (407)'
      : `the HTTP proxy rejected the tunnel with status ${statusCode}`,
  )
  if (statusCode < 500) return Object.assign(rejection, { code: TUNNEL_DENIED })
  const isUnreachable = [502, 503, 504].includes(statusCode)
  return isUnreachable ? Object.assign(rejection, { code: TUNNEL_UNREACHABLE }) : rejection
}
