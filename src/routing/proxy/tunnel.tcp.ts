import type { ServerResponse } from 'node:http'
import { Socket } from 'node:net'
import type { Duplex } from 'node:stream'

/** Finds out that the other side is gone, since either may be silent for as long as it likes. */
const PROBE_MS = 60_000

/**
 * The program has agreed to speak another protocol, such as WebSocket: from here on both sides send
 * what they like, until one closes. Returns what passes the program's bytes on; they are the
 * caller's again when it returns.
 */
export function tunnel(
  response: ServerResponse,
  program: Duplex,
  head: string,
): (bytes: Buffer) => void {
  const client = response.socket as Socket
  response.detachSocket(client)
  for (const socket of [client, program]) {
    if (socket instanceof Socket) socket.setTimeout(0).setKeepAlive(true, PROBE_MS)
  }
  client.write(head, 'latin1')
  client.on('data', (bytes: Buffer) => {
    if (!program.write(bytes)) client.pause()
  })
  client.on('drain', () => program.resume())
  program.on('drain', () => client.resume())
  client.on('end', () => program.end())
  client.on('close', () => program.destroy())
  program.on('close', () => client.destroySoon())
  return (bytes) => {
    if (!client.write(Buffer.from(bytes))) program.pause()
  }
}
