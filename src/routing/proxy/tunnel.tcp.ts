import type { ServerResponse } from 'node:http'
import { Socket } from 'node:net'
import type { Duplex } from 'node:stream'

/**
 * TCP keep-alive delay. Either side may stay idle indefinitely, so probes must detect dead peers.
 */
const KEEP_ALIVE_MS = 60_000

/**
 * Connects the client to the program after a protocol upgrade, such as to WebSocket, until either
 * side closes. Returns a function that forwards the program's bytes to the client. That function
 * copies the bytes, so the caller may reuse its buffer.
 */
export function tunnel(
  response: ServerResponse,
  program: Duplex,
  head: string,
): (bytes: Buffer) => void {
  const client = response.socket as Socket
  response.detachSocket(client)
  for (const socket of [client, program]) {
    if (socket instanceof Socket) socket.setTimeout(0).setKeepAlive(true, KEEP_ALIVE_MS)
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
