import { type IncomingHttpHeaders, type OutgoingHttpHeaders, request } from 'node:http'
import { request as secureRequest } from 'node:https'
import type { Socket } from 'node:net'
import { LOOPBACK_TLS_OPTIONS } from '../ask-node.http.ts'

/** An HTTP upgrade request to a server on this machine. */
export type UpgradeTarget = {
  readonly url: string
  readonly method: string
  readonly path: string
  readonly headers?: OutgoingHttpHeaders
}

export type Upgraded = {
  readonly socket: Socket
  /** The first bytes of the new protocol, which arrived with the response. */
  readonly head: Buffer
  readonly headers: IncomingHttpHeaders
}

/**
 * Requests a protocol upgrade. Resolves with the HTTP status if the server rejects it, and with the
 * error if the server does not respond.
 */
export function requestUpgrade(
  { url, method, path, headers }: UpgradeTarget,
  protocol: string,
): Promise<Upgraded | { readonly status: number } | Error> {
  const send = url.startsWith('https:') ? secureRequest : request
  return new Promise((resolve) => {
    const outgoing = send(url, {
      ...LOOPBACK_TLS_OPTIONS,
      method,
      path,
      timeout: CONNECT_MS,
      agent: false,
      headers: { Connection: 'Upgrade', Upgrade: protocol, ...headers },
    })
    outgoing.on('upgrade', ({ headers }, socket: Socket, head) =>
      resolve({ socket, head, headers }),
    )
    outgoing.on('response', (response) => {
      response.destroy()
      resolve({ status: response.statusCode ?? 0 })
    })
    outgoing.on('timeout', () => outgoing.destroy(new Error('it is not responding')))
    outgoing.on('error', resolve)
    outgoing.end()
  })
}

/** Connect timeout. A local connection normally takes a millisecond. */
const CONNECT_MS = 2_000
