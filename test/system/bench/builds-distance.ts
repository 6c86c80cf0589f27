import { once } from 'node:events'
import { connect, createServer, type Socket } from 'node:net'
import type { Running } from './bench.ts'

/**
 * Starts a relay that adds a round-trip time to a server on loopback, and returns its origin.
 * It neither limits bandwidth nor delays TCP's handshake.
 */
export async function atDistance(
  origin: string,
  roundTripMs: number,
  running: Running,
): Promise<string> {
  const port = Number(new URL(origin).port)
  const sockets = new Set<Socket>()
  const forward = (source: Socket, sink: Socket) => {
    sockets.add(source)
    source.on('data', (bytes) => setTimeout(() => sink.write(bytes), roundTripMs / 2))
    source.on('end', () => setTimeout(() => sink.end(), roundTripMs / 2))
    source.on('error', () => sink.destroy())
    source.on('close', () => sockets.delete(source))
  }
  const relay = createServer({ noDelay: true }, (client) => {
    const server = connect({ host: '127.0.0.1', port, noDelay: true })
    forward(client, server)
    forward(server, client)
  })
  await once(relay.listen(0, '127.0.0.1'), 'listening')
  running.push({
    async close() {
      relay.close()
      for (const socket of sockets) socket.destroy()
    },
  })
  return `http://127.0.0.1:${relay.address().port}`
}
