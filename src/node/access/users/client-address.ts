import type { IncomingMessage } from 'node:http'
import { isIP } from 'node:net'
import type { Networks } from '../../../base/networks.tcp.ts'

export type ClientAddress = {
  /** Remote address of the connection. */
  readonly peer: string
  /** Client address from the forwarding headers, or `peer` if there is none. It can be spoofed. */
  readonly client: string
}

/**
 * Returns the peer and client addresses of a request. Uses the last forwarded address, which the
 * nearest proxy appended, because the client controls the earlier entries.
 */
export function clientAddressOf({ headers, socket }: IncomingMessage): ClientAddress {
  const peer = socket.remoteAddress ?? ''
  const list = headers['x-forwarded-for'] ?? headers['x-real-ip'] ?? headers.forwarded ?? ''
  const last = String(list).split(',').at(-1)?.trim() ?? ''
  // An entry of `Forwarded` has the address in its `for` parameter (RFC 7239 §5.2).
  const forParameter = /\bfor="?([^";]*)/i.exec(last)?.[1]
  const client = withoutPort(forParameter ?? last)
  return { peer, client: isIP(client) === 0 ? peer : client }
}

/**
 * Returns the nearest address in the forwarding chain that is not one of the trusted `proxies`.
 * Uses only `X-Forwarded-For`, since proxies pass the other headers through from the client.
 */
export function trustedAddressOf({ headers, socket }: IncomingMessage, proxies?: Networks): string {
  // Despite its types, Node detaches the socket from a request whose body was not fully read.
  let address = socket?.remoteAddress ?? ''
  if (proxies === undefined) return address
  const list = headers['x-forwarded-for']
  if (list === undefined) return address
  for (const entry of String(list).split(',').reverse()) {
    const previousHop = withoutPort(entry.trim())
    if (!proxies.has(address) || isIP(previousHop) === 0) break
    address = previousHop
  }
  return address
}

/** Strips the port, which some proxies include and which differs for each connection. */
function withoutPort(address: string): string {
  return address.replace(/^\[(.*)\](?::\d+)?$|^([\d.]+):\d+$/, '$1$2')
}
