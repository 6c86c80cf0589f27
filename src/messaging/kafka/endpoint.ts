import { crc32 } from 'node:zlib'
import { utf8 } from '../../base/bytes.ts'

/** The one broker that a client sees: the node that it has reached, as it can reach it again. */
export type Endpoint = { readonly nodeId: number; readonly host: string; readonly port: number }

/** What a node knows of a connection. */
type Arrival = {
  readonly localAddress: string
  readonly localPort: number
  readonly remoteAddress: string
  /** The host name that the client has asked for in its TLS handshake. */
  readonly serverName: string | undefined
}

/** Ids of six digits can be read, and differ for the nodes of one cluster. */
const NODE_IDS = 1_000_000

/**
 * Clients connect again to the address that they are told, and check the certificate against it.
 * `advertise` is the node's setting, `host` or `host:port`, for clients on other machines.
 */
export function endpointOf(arrival: Arrival, advertise: string | undefined): Endpoint {
  const isOnThisMachine = /^(127\.|::1$)/.test(plainAddress(arrival.remoteAddress))
  const given = isOnThisMachine ? undefined : advertise?.trim()
  const [, givenHost = given, givenPort] = /^(\[.*\]|[^:]*):(\d+)$/.exec(given ?? '') ?? []
  const host =
    givenHost?.replace(/^\[|\]$/g, '') || arrival.serverName || plainAddress(arrival.localAddress)
  const port = givenPort === undefined ? arrival.localPort : Number(givenPort)
  return { nodeId: crc32(utf8(`${host}:${port}`)) % NODE_IDS, host, port }
}

/** A socket that listens on `::` shows IPv4 addresses with a prefix. */
export function plainAddress(address: string): string {
  return address.replace(/^::ffff:(?=\d+\.)/, '')
}
