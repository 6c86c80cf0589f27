/** Under which address a node is known to the others, and where it listens for them. */
import { lookup } from 'node:dns/promises'
import { isIP } from 'node:net'
import { AetherError } from '../../base/fault.ts'
import { type Address, formatAddress, parseAddress } from '../../cluster/wire/index.ts'
import { isLoopback, isWildcard } from '../access/guard.ts'
import type { Config } from '../config/config.ts'

/** 8090 beside 8080. Nodes on one machine differ in their HTTP ports, and so in these. */
const CLUSTER_PORT_OFFSET = 10

/** Nodes whose HTTP port is free to choose, or is that of HTTPS, get the usual one. */
const CLUSTER_PORT = 8090

export function defaultClusterPort({ port }: Pick<Config, 'port'>): number {
  const above = port + CLUSTER_PORT_OFFSET
  return port >= 1_024 && above <= 65_535 ? above : CLUSTER_PORT
}

/** The flag `--advertise`: a name or an IP address, perhaps with a port. Throws an AetherError. */
export function parseAdvertised(text: string, config: Pick<Config, 'port'>): Address {
  const port = defaultClusterPort(config)
  const withPort = isIP(text) === 0 ? `${text}:${port}` : formatAddress({ host: text, port })
  const address = parseAddress(text) ?? parseAddress(withPort)
  if (address === undefined || address.port === 0 || isWildcard(address.host)) {
    throw new AetherError(
      'settings-refused',
      `the other nodes cannot reach this node at "${text}"`,
      'Set --advertise to a host name or IP address of this machine, such as a.example.com or 10.0.0.1:8090.',
    )
  }
  if (address.port === config.port) {
    throw new AetherError(
      'settings-refused',
      `${address.port} is the HTTP port of this node, ` +
        'but cluster connections use a separate port',
      `Omit the port from --advertise to use ${port}.`,
    )
  }
  return { host: address.host.toLowerCase(), port: address.port }
}

/**
 * All addresses of the machine, unless the node is for this machine alone: the advertised one may
 * be that of a NAT, change, or lead to loopback here. A node that keeps its address keeps `listen`.
 */
export async function listenAddressFor(
  { host, port }: Address,
  { cluster }: Config,
): Promise<Address> {
  const isUnchanged = cluster?.isListenGiven && cluster.address === formatAddress({ host, port })
  const given = isUnchanged ? parseAddress(cluster.listen) : undefined
  if (given !== undefined) return given
  if (isLoopback(host)) return { host, port }
  const found = await addressesOf(host)
  const isOnlyIpv6 = found.length > 0 && found.every((address) => isIP(address) === 6)
  return { host: isOnlyIpv6 ? '::' : '0.0.0.0', port }
}

/**
 * Debian has the machine's own name at 127.0.1.1 in /etc/hosts. A node that would listen there only
 * because it is named so in its peers listens on all addresses, unless its peers are local too.
 */
export async function withReachableListener(config: Config): Promise<Config> {
  const { cluster } = config
  const listen = parseAddress(cluster?.listen ?? '')
  if (!cluster || !listen || cluster.isListenGiven || isLoopback(listen.host)) return config
  if (listen.host.endsWith('.localhost') || !(await leadsToLoopback(listen.host))) return config
  const others = [...cluster.peers].filter(([id]) => id !== cluster.id)
  const areLocal = others.map(([, address]) => leadsToLoopback(parseAddress(address)?.host ?? ''))
  if (others.length > 0 && (await Promise.all(areLocal)).every(Boolean)) return config
  return { ...config, cluster: { ...cluster, listen: `0.0.0.0:${listen.port}` } }
}

async function leadsToLoopback(host: string): Promise<boolean> {
  const [first] = await addressesOf(host)
  return first !== undefined && isLoopback(first)
}

/** In the order in which a server would take them; none for an unknown name. */
export async function addressesOf(host: string): Promise<string[]> {
  const found = await lookup(host, { all: true }).catch(() => [])
  return found.map(({ address }) => address)
}
