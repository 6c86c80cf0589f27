import { once } from 'node:events'
import { createServer, type Server } from 'node:http'
import type { Socket } from 'node:net'
import { LINK_PROTOCOL } from 'aether/slice/service'

/**
 * Listens on the node's private address, for a router that serves its clients on another address.
 * It accepts only the encrypted links of other routers.
 */
export async function listenForPeers(
  fd: number,
  accept: (socket: Socket) => void,
): Promise<Server> {
  const server = createServer(
    { noDelay: true, shouldUpgradeCallback: ({ headers }) => headers.upgrade === LINK_PROTOCOL },
    (_request, response) => {
      response.writeHead(421, { 'Content-Type': 'text/plain', Connection: 'close' })
      response.end('Applications are served at the address in the setting host of [routing].\n')
    },
  )
  server.on('upgrade', (_request, socket: Socket, bytesAfterHead) => {
    socket.on('error', () => {})
    socket.unshift(bytesAfterHead)
    accept(socket)
  })
  await once(server.listen({ fd }), 'listening')
  return server
}
