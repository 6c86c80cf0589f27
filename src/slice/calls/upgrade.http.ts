import { type IncomingHttpHeaders, type OutgoingHttpHeaders, request } from 'node:http'
import { request as secureRequest } from 'node:https'
import type { Socket } from 'node:net'
import { ON_THIS_MACHINE } from '../ask-node.http.ts'

/** The HTTP request that asks a server on this machine for another protocol. */
export type UpgradeTarget = {
  readonly url: string
  readonly method: string
  readonly path: string
  readonly headers?: OutgoingHttpHeaders
}

export type Upgraded = {
  readonly socket: Socket
  /** The bytes of the new protocol that came with the response. */
  readonly first: Buffer
  readonly headers: IncomingHttpHeaders
}

/** Resolves with the status when the server refuses, and with the error when it does not answer. */
export function requestUpgrade(
  { url, method, path, headers }: UpgradeTarget,
  protocol: string,
): Promise<Upgraded | { readonly status: number } | Error> {
  const send = url.startsWith('https:') ? secureRequest : request
  return new Promise((resolve) => {
    const outgoing = send(url, {
      ...ON_THIS_MACHINE,
      method,
      path,
      timeout: CONNECT_MS,
      agent: false,
      headers: { Connection: 'Upgrade', Upgrade: protocol, ...headers },
    })
    outgoing.on('upgrade', ({ headers }, socket: Socket, first) =>
      resolve({ socket, first, headers }),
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

/** On one machine it takes a millisecond. */
const CONNECT_MS = 2_000
