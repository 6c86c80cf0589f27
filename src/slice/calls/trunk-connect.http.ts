import { request } from 'node:http'
import type { Socket } from 'node:net'
import { TRUNK_PROTOCOL, Trunk } from './trunk.tcp.ts'

/** Resolves with undefined when the server has changed its mind, or is gone. */
export function connectTrunk(
  address: { readonly host: string; readonly port: number },
  left: () => void,
): Promise<Trunk | undefined> {
  return new Promise((resolve) => {
    const outgoing = request({
      ...address,
      method: 'OPTIONS',
      path: '*',
      agent: false,
      timeout: CONNECT_MS,
      headers: { Connection: 'Upgrade', Upgrade: TRUNK_PROTOCOL },
    })
    outgoing.on('upgrade', (_, socket: Socket, first) =>
      resolve(new Trunk(socket, first, { left })),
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
