/** Determines the cluster address that a node advertises and the address that it listens on. */
import { lookup } from 'node:dns/promises'
import { isIP } from 'node:net'
import { CLUSTER_PORT_OFFSET } from '../../base/cluster-limits.ts'
import { AetherError } from '../../base/fault.ts'
import { isLoopback } from '../../base/loopback.ts'
import { PORT_MAX } from '../../base/sockets.ts'
import { type Address, formatAddress, parseAddress } from '../../cluster/wire/index.ts'
import { isWildcard } from '../access/guard.ts'
import type { Config } from '../config/config.ts'

/**
 * Fallback cluster port, used if the HTTP port is 0, privileged (such as 443) or too high for the
 * offset.
 */
const FALLBACK_CLUSTER_PORT = 8090

const UNPRIVILEGED_PORT_MIN = 1_024

export function defaultClusterPort({ port }: Pick<Config, 'port'>): number {
  const offsetPort = port + CLUSTER_PORT_OFFSET
  return port >= UNPRIVILEGED_PORT_MIN && offsetPort <= PORT_MAX
    ? offsetPort
    : FALLBACK_CLUSTER_PORT
}

/** Parses `--advertise`: a host name or IP address with an optional port. Throws an AetherError. */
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
 * Returns the address to listen on. This is the wildcard address unless the advertised host is
 * loopback, because the advertised address may belong to a NAT, change, or resolve to loopback on
 * this machine. An explicit `listen` setting is kept if the advertised address is unchanged.
 */
export async function chooseListenAddress(
  { host, port }: Address,
  { cluster }: Config,
): Promise<Address> {
  const isUnchanged = cluster?.isListenGiven && cluster.address === formatAddress({ host, port })
  const configured = isUnchanged ? parseAddress(cluster.listen) : undefined
  if (configured !== undefined) return configured
  if (isLoopback(host)) return { host, port }
  const addresses = await resolveHost(host)
  const isOnlyIpv6 = addresses.length > 0 && addresses.every((address) => isIP(address) === 6)
  return { host: isOnlyIpv6 ? '::' : '0.0.0.0', port }
}

/**
 * Switches to the wildcard address if the node's own peer name resolves to loopback, unless all
 * other peers are local too. Debian maps the machine's name to 127.0.1.1 in /etc/hosts, where other
 * machines could not reach the node.
 */
export async function withReachableListener(config: Config): Promise<Config> {
  const { cluster } = config
  const listen = parseAddress(cluster?.listen ?? '')
  if (!cluster || !listen || cluster.isListenGiven) return config
  const isExplicitlyLocal = isLoopback(listen.host) || listen.host.endsWith('.localhost')
  if (isExplicitlyLocal || !(await resolvesToLoopback(listen.host))) return config
  const others = [...cluster.peers].filter(([id]) => id !== cluster.id)
  const loopbackChecks = others.map(([, address]) =>
    resolvesToLoopback(parseAddress(address)?.host ?? ''),
  )
  if (others.length > 0 && (await Promise.all(loopbackChecks)).every(Boolean)) return config
  return { ...config, cluster: { ...cluster, listen: `0.0.0.0:${listen.port}` } }
}

async function resolvesToLoopback(host: string): Promise<boolean> {
  const [first] = await resolveHost(host)
  return first !== undefined && isLoopback(first)
}

/**
 * Resolves `host` to its addresses, in the order that a server would use. Returns none if the
 * lookup fails.
 */
export async function resolveHost(host: string): Promise<string[]> {
  const found = await lookup(host, { all: true }).catch(() => [])
  return found.map(({ address }) => address)
}
