import { crc32 } from 'node:zlib'
import { utf8 } from '../../base/bytes.ts'

/**
 * The only broker that a client sees: the node it connected to, at an address that it can reach.
 */
export type Endpoint = { readonly nodeId: number; readonly host: string; readonly port: number }

/** The addresses of an incoming connection. */
type ConnectionInfo = {
  readonly localAddress: string
  readonly localPort: number
  readonly remoteAddress: string
  /** The host name from the client's TLS handshake (SNI). */
  readonly serverName: string | undefined
}

/** Range of broker ids. Six digits are readable, and make collisions within a cluster unlikely. */
const NODE_ID_COUNT = 1_000_000

/**
 * Returns the endpoint to advertise to a client, which reconnects to it and verifies the
 * certificate against it. `advertise` is the node's setting for clients on other machines, as
 * `host` or `host:port`.
 */
export function endpointOf(connection: ConnectionInfo, advertise: string | undefined): Endpoint {
  const isOnThisMachine = /^(127\.|::1$)/.test(plainAddress(connection.remoteAddress))
  const advertised = advertise && !isOnThisMachine ? parseAddress(advertise.trim()) : undefined
  const host = advertised?.host || connection.serverName || plainAddress(connection.localAddress)
  const port = advertised?.port ?? connection.localPort
  return { nodeId: crc32(utf8(`${host}:${port}`)) % NODE_ID_COUNT, host, port }
}

/** Parses `host` or `host:port`, and strips the brackets around an IPv6 address. */
function parseAddress(address: string): { host: string; port: number | undefined } {
  const [, host = address, port] = /^(\[.*\]|[^:]*):(\d+)$/.exec(address) ?? []
  return { host: host.replace(/^\[|\]$/g, ''), port: port === undefined ? undefined : Number(port) }
}

/** Strips the `::ffff:` prefix that a socket listening on `::` adds to IPv4 addresses. */
export function plainAddress(address: string): string {
  return address.replace(/^::ffff:(?=\d+\.)/, '')
}
