import { request } from 'node:http'
import type { Socket } from 'node:net'
import { MULTIPLEXER_PROTOCOL, Multiplexer } from './multiplexer.tcp.ts'

/** Resolves with undefined when the server has changed its mind, or is gone. */
export function connectMultiplexer(
  address: { readonly host: string; readonly port: number },
  left: () => void,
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
    outgoing.on('upgrade', (_, socket: Socket, first) =>
      resolve(new Multiplexer(socket, first, { left })),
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

/** On one machine it takes a millisecond. */
const CONNECT_MS = 2_000
