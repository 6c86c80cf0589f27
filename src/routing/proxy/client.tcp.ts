import { randomUUID } from 'node:crypto'
import type { IncomingMessage } from 'node:http'
import { isIP } from 'node:net'
import { Networks } from '../../base/networks.tcp.ts'
import { addressOf, readProxyHeaders } from './proxy-headers.ts'

/** Information about the client that sent a request. */
export type Client = {
  /** Whether the peer is another router in the cluster, which forwards its own client's request. */
  readonly isRouter: boolean
  /** Whether the peer is a trusted proxy or a router. */
  readonly isProxied: boolean
  /** Client address: the last address in the forwarding chain that is not a trusted proxy. */
  readonly address: string
  /** Client address, followed by the trusted proxies that the request has passed through. */
  readonly forwardedFor: string
  readonly scheme: 'http' | 'https'
  /** Value of the `Host` header that is sent to the program. */
  readonly host: string
  /** Host that the client requested. It can differ from `host` behind a front proxy. */
  readonly publicHost: string
  readonly publicPort: string
  /** Path prefix that a front proxy has stripped. */
  readonly prefix: string
  /** Request id sent by the client, if it is safe to log, and otherwise a generated id. */
  readonly requestId: string
}

/**
 * Front proxies whose forwarding headers are trusted: loopback addresses and the configured
 * networks.
 */
export class TrustedProxies {
  readonly #networks: Networks

  constructor(networks: readonly string[] = []) {
    this.#networks = new Networks(networks)
  }

  has(address: string): boolean {
    if (address === '::1' || address.startsWith('127.')) return true
    return this.#networks.has(address)
  }
}

/**
 * Identifies the client of a request. `hopSecret` is the shared secret by which the cluster's
 * routers recognise each other.
 */
export function clientOf(
  { headers, socket }: IncomingMessage,
  hopSecret: string,
  proxies: TrustedProxies,
): Client {
  const peer = addressOf(socket.remoteAddress ?? '')
  const isRouter = hopSecret !== '' && headers['aether-hop'] === hopSecret
  const ownScheme = 'encrypted' in socket ? 'https' : 'http'
  // HTTP/1.0 does not require a `Host` header.
  const host = headers.host ?? 'localhost'
  const sentId = headers['x-request-id']
  const requestId =
    typeof sentId === 'string' && SAFE_REQUEST_ID.test(sentId) ? sentId : randomUUID()
  const isProxied = isRouter || proxies.has(peer)
  const forwarded = isProxied ? readProxyHeaders(headers) : undefined
  const chain = forwarded?.addresses ?? []
  // If the request comes from another router, that router has already validated the list.
  const addresses = isRouter && chain.length > 0 ? chain : trustedChain(chain, peer, proxies)
  const scheme = forwarded?.scheme ?? ownScheme
  const publicHost = forwarded?.host ?? host
  const realIp = isRouter ? firstValue(headers['x-real-ip']) : undefined
  return {
    isRouter,
    isProxied,
    address: realIp ?? addresses[0] ?? peer,
    forwardedFor: addresses.join(', '),
    scheme,
    host,
    publicHost,
    publicPort: forwarded?.port ?? portOf(publicHost, scheme),
    prefix: forwarded?.prefix ?? '',
    requestId,
  }
}

/** Pattern for request ids that are safe to log. It accepts the ids of most cloud providers. */
const SAFE_REQUEST_ID = /^[\w.:;=+/-]{1,128}$/

/**
 * Returns the addresses from the client to `peer`. Drops everything before the last untrusted
 * address, because the client could have forged it, and frameworks treat the first address as the
 * client's.
 */
function trustedChain(
  chain: readonly string[],
  peer: string,
  proxies: TrustedProxies,
): readonly string[] {
  const addresses = [peer]
  for (const address of chain.toReversed()) {
    if (isIP(address) === 0) break
    addresses.unshift(address)
    if (!proxies.has(address)) break
  }
  return addresses
}

function portOf(host: string, scheme: Client['scheme']): string {
  return /:(\d+)$/.exec(host)?.[1] ?? (scheme === 'https' ? '443' : '80')
}

function firstValue(value: string | string[] | undefined): string | undefined {
  return typeof value === 'object' ? value[0] : value
}
