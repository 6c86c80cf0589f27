import { request } from 'node:http'
import type { Socket } from 'node:net'
import { Multiplexer } from './multiplexer.tcp.ts'
import { MULTIPLEXER_PROTOCOL } from './protocols.ts'

/**
 * Opens a multiplexer. Resolves with undefined if the server rejects the upgrade or is unreachable.
 * `onLeave` is called when the multiplexer stops accepting new streams.
 */
export function connectMultiplexer(
  address: { readonly host: string; readonly port: number },
  onLeave: () => void,
): Promise<Multiplexer | undefined> {
  return new Promise((resolve) => {
    const outgoing = request({
      ...address,
      method: 'OPTIONS',
      path: '*',
      agent: false,
      timeout: CONNECT_MS,
      headers: { Connection: 'Upgrade', Upgrade: MULTIPLEXER_PROTOCOL },
    })
    outgoing.on('upgrade', (_, socket: Socket, head) =>
      resolve(new Multiplexer(socket, head, { onLeave })),
    )
    outgoing.on('response', (response) => {
      response.destroy()
      resolve(undefined)
    })
    outgoing.on('timeout', () => outgoing.destroy())
    outgoing.on('error', () => resolve(undefined))
    outgoing.end()
  })
}

/** Connect timeout. A local connection normally takes a millisecond. */
const CONNECT_MS = 2_000
