import type { IncomingMessage } from 'node:http'
import { isIP } from 'node:net'

export type ClientAddress = {
  /** The other end of the connection. */
  readonly peer: string
  /** Whom the peer names as its client, as a proxy does; otherwise the peer. It may be a lie. */
  readonly client: string
}

/** A proxy appends the address that it sees, so only the last one is not the client's own word. */
export function clientAddressOf({ headers, socket }: IncomingMessage): ClientAddress {
  const peer = socket.remoteAddress ?? ''
  const list = headers['x-forwarded-for'] ?? headers['x-real-ip'] ?? headers.forwarded ?? ''
  const last = String(list).split(',').at(-1)?.trim() ?? ''
  const node = /\bfor="?([^";]*)/i.exec(last)?.[1] ?? last
  // Some proxies add the port, which differs for each connection.
  const client = node.replace(/^\[(.*)\](?::\d+)?$|^([\d.]+):\d+$/, '$1$2')
  return { peer, client: isIP(client) === 0 ? peer : client }
}
