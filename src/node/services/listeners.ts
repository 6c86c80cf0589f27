/** Determines the addresses to which a service's listeners bind on this node. */
import { hostname } from 'node:os'
import { FIRST_SOCKET_FD, PORT_MAX } from '../../base/sockets.ts'
import { formatAddress, parseAddress } from '../../cluster/wire/index.ts'
import type { ServiceSetup } from '../../platform/index.ts'
import {
  type BoundListener,
  INTERNAL_LISTENER,
  isGiven,
  type Listener,
  type ServiceDescriptor,
  type SettingValues,
  servesInternalRoutes,
} from '../../slice/service/index.ts'
import { isWildcard } from '../access/guard.ts'

/** The node's own addresses. */
export type NodeAddresses = {
  readonly host: string
  readonly httpPort: number
  /** Cluster addresses. Undefined for a single node. */
  readonly cluster: { readonly listen: string; readonly address: string } | undefined
}

export const LOOPBACK = '127.0.0.1'

/**
 * Number of consecutive ports to try: one for each node that users might start on a single machine.
 */
const PORTS_TRIED = 10

/**
 * Returns the listener configuration for the service's process, and the sockets that the runner
 * must open for it.
 */
export function bindListeners(
  descriptor: ServiceDescriptor,
  settings: SettingValues,
  node: NodeAddresses,
): { readonly listeners: Record<string, BoundListener> } & Pick<ServiceSetup, 'listen'> {
  const listeners: Record<string, BoundListener> = {}
  // The candidate ports of each socket that the runner opens, in file descriptor order.
  const sockets: (readonly number[])[] = []
  for (const [name, listener] of Object.entries(descriptor.listeners)) {
    const { firstPort, onlyWith } = listener
    if (onlyWith !== undefined && !isGiven(settings[onlyWith])) continue
    const configuredPort = configuredPortOf(listener, settings)
    if (firstPort === undefined) {
      const port = fixedPortOf(listener, settings, node.httpPort)
      listeners[name] = bindFixed(port, configuredPort, node)
    } else {
      listeners[name] = { bind: [{ fd: FIRST_SOCKET_FD + sockets.length }] }
      const candidates = Array.from({ length: PORTS_TRIED }, (_, index) => firstPort + index)
      sockets.push(configuredPort ? [configuredPort] : candidates)
    }
  }
  const [ports, tlsPorts] = sockets
  if (ports === undefined) return { listeners, listen: undefined }
  const listen = { host: node.host, ports, tlsPorts }
  if (!servesInternalRoutes(descriptor)) return { listeners, listen }
  const loopbackPort = fixedPortOf(INTERNAL_LISTENER, settings, node.httpPort)
  listeners['internal'] = { bind: [{ fd: FIRST_SOCKET_FD + sockets.length }], port: loopbackPort }
  return { listeners, listen: { ...listen, loopbackPort } }
}

/**
 * Returns a listener's fixed port: the configured port, or else an offset from the node's HTTP
 * port. Applications receive the port at startup and keep it, so it must be stable across restarts.
 */
export function fixedPortOf(listener: Listener, settings: SettingValues, httpPort: number): number {
  const { portOffset = 0 } = listener
  const offsetPort = httpPort + portOffset
  const defaultPort = offsetPort <= PORT_MAX ? offsetPort : httpPort - portOffset
  return configuredPortOf(listener, settings) ?? defaultPort
}

/** Returns the name or address at which other machines reach the node's `host`. */
export function reachableHost({ host, cluster }: NodeAddresses): string {
  if (!isWildcard(host)) return host
  return parseAddress(cluster?.address ?? '')?.host ?? hostname()
}

function configuredPortOf({ portSetting }: Listener, settings: SettingValues): number | undefined {
  return portSetting === undefined ? undefined : (settings[portSetting] as number | undefined)
}

/**
 * Binds a fixed port on loopback and on the cluster address. An explicitly configured port is also
 * bound on the node's `host`.
 */
function bindFixed(
  port: number,
  configuredPort: number | undefined,
  node: NodeAddresses,
): BoundListener {
  const { host, cluster } = node
  const clusterHost = parseAddress(cluster?.listen ?? '')?.host ?? LOOPBACK
  const candidates = configuredPort === undefined ? [clusterHost] : [clusterHost, host]
  const extraHosts = candidates.filter((candidate) => candidate !== 'localhost')
  // A wildcard address covers all other addresses, including loopback.
  const wildcard = extraHosts.find(isWildcard)
  const hosts = wildcard === undefined ? [...new Set([LOOPBACK, ...extraHosts])] : [wildcard]
  const peerAddress = cluster && { host: parseAddress(cluster.address)?.host ?? LOOPBACK, port }
  return {
    bind: hosts.map((it) => ({ host: it, port })),
    port,
    address: peerAddress && formatAddress(peerAddress),
  }
}
