/** The addresses of a router, which may differ from the node's `host`. */
import { lookup } from 'node:dns/promises'
import { isIPv6 } from 'node:net'
import { isLoopback } from '../../base/loopback.ts'
import { parseAddress } from '../../cluster/wire/index.ts'
import { isGiven } from '../../slice/service/index.ts'
import { isWildcard } from '../access/guard.ts'
import { HTTP_PORT, HTTPS_PORT, httpsAddressOf } from '../config/automatic-https.ts'
import type { Config } from '../config/config.ts'
import { publicHostOf } from '../config/public-url.ts'
import { routerSettingOf } from '../config/router-setting.ts'
import { LOOPBACK, type NodeAddresses, reachableHost } from './listeners.ts'

/** Reports whether `host` in `[routing]` lets other machines reach the applications. */
export function hasPublicRouter(config: Pick<Config, 'given' | 'services'>): boolean {
  const host = routerSettingOf(config, 'host')
  return host !== undefined && !isLoopback(`${host}`)
}

/**
 * Reports whether the router stays on loopback although the node's `host` is public. A node with TLS
 * publishes no application without TLS, unless `[routing]` asks for other machines.
 */
export function isRouterHeldBack(config: Config): boolean {
  const hasTls = config.tlsCertificate !== undefined || config.autoHttps
  if (!hasTls || isLoopback(config.host)) return false
  const setting = (name: string) => routerSettingOf(config, name)
  const servesHttps =
    isGiven(setting('certificates')) || `${setting('acme')}`.toLowerCase() === 'true'
  // On any port but 443, the authority validates the repository through the router.
  const httpsPort = httpsAddressOf(config)?.port ?? HTTPS_PORT
  const validatesRepository = httpsPort !== HTTPS_PORT && Number(setting('port')) === HTTP_PORT
  return setting('host') === undefined && !servesHttps && !validatesRepository
}

/** Returns the address on which the router serves clients. */
export function routerHostOf(config: Config): string {
  return isRouterHeldBack(config) ? LOOPBACK : `${routerSettingOf(config, 'host') ?? config.host}`
}

/** Returns the host of `public_url`, if that name leads to the router too. */
export function routerPublicHostOf(config: Config): string | undefined {
  // A router with a public address of its own is not behind the repository's load balancer.
  if (hasPublicRouter(config) || isRouterHeldBack(config)) return undefined
  return config.autoHttps && isLoopback(config.host) ? undefined : publicHostOf(config)
}

type RouterAddresses = {
  /** The address at which clients reach the router. */
  readonly host: string
  /** The private address for other routers, if it needs a socket of its own. */
  readonly peerHost?: string
}

/** Returns the addresses of a router that listens on `routerHost`. */
export async function findRouterAddresses(
  routerHost: string,
  node: NodeAddresses,
): Promise<RouterAddresses> {
  const host = reachableHost({ ...node, host: routerHost })
  if (node.cluster === undefined) return { host }
  const peerHost = privateHostOf(node.host, node.cluster)
  if (isWildcard(routerHost)) {
    const isCovered = routerHost === '::' || !isIPv6(peerHost)
    return isCovered ? { host: peerHost } : { host, peerHost }
  }
  const [own, peer] = await Promise.all([host, peerHost].map(resolveHost))
  return own === peer ? { host } : { host, peerHost }
}

/**
 * Returns one address at which other nodes reach this node. A wildcard would conflict with the
 * router's own address, which has the same port.
 */
function privateHostOf(host: string, cluster: NonNullable<NodeAddresses['cluster']>): string {
  if (!isWildcard(host) && !isLoopback(host)) return host
  const listenHost = parseAddress(cluster.listen)?.host
  if (listenHost !== undefined && !isWildcard(listenHost)) return listenHost
  return parseAddress(cluster.address)?.host ?? host
}

/** Returns the address of a name, or the name if it has none, which the runner then reports. */
function resolveHost(host: string): Promise<string> {
  return lookup(host).then(
    ({ address }) => address,
    () => host,
  )
}
