import type { Exchange } from '../../slice/index.ts'

/**
 * Returns the client's address. Falls back to the socket's peer, because nodes up to 0.4.0 do not
 * set `clientAddress`.
 */
export function clientAddressOf({ clientAddress, request }: Exchange): string {
  return clientAddress ?? request.socket.remoteAddress ?? ''
}
