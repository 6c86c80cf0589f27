/** Where the listeners of a service are bound on this node. */
import { hostname } from 'node:os'
import { formatAddress, parseAddress } from '../../cluster/wire/index.ts'
import type { ServiceSetup } from '../../platform/index.ts'
import {
  type BoundListener,
  isGiven,
  type Listener,
  PORT_MAX,
  type ServiceDescriptor,
  type SettingValues,
} from '../../slice/service/index.ts'
import { isWildcard } from '../access/guard.ts'

/** The addresses of the node itself. */
export type NodeAddresses = {
  readonly host: string
  readonly httpPort: number
  /** Undefined for a single node. */
  readonly cluster: { readonly listen: string; readonly address: string } | undefined
}

const LOOPBACK = '127.0.0.1'

/** The runner passes its sockets as the files after standard error. */
const FIRST_FD = 3

/** One for each of as many nodes as people start on one machine. */
const PORTS_TRIED = 10

/** The listeners as the process finds them, and the sockets that the runner opens for it. */
export function bindListeners(
  descriptor: ServiceDescriptor,
  settings: SettingValues,
  node: NodeAddresses,
): { readonly listeners: Record<string, BoundListener> } & Pick<ServiceSetup, 'listen'> {
  const listeners: Record<string, BoundListener> = {}
  const sockets: (readonly number[])[] = []
  for (const [name, listener] of Object.entries(descriptor.listeners)) {
    const { firstPort, onlyWith } = listener
    if (onlyWith !== undefined && !isGiven(settings[onlyWith])) continue
    const given = givenPortOf(listener, settings)
    if (firstPort === undefined) {
      listeners[name] = bindFixed(fixedPortOf(listener, settings, node.httpPort), given, node)
    } else {
      listeners[name] = { bind: [{ fd: FIRST_FD + sockets.length }] }
      sockets.push(given ? [given] : Array.from({ length: PORTS_TRIED }, (_, at) => firstPort + at))
    }
  }
  const [ports, tlsPorts] = sockets
  return { listeners, listen: ports && { host: node.host, ports, tlsPorts } }
}

/**
 * Applications get this port when they start and keep it, so it has to be the same after every
 * restart. Without a setting it follows from the node's own.
 */
export function fixedPortOf(listener: Listener, settings: SettingValues, httpPort: number): number {
  const { portOffset = 0 } = listener
  const above = httpPort + portOffset
  return givenPortOf(listener, settings) ?? (above <= PORT_MAX ? above : httpPort - portOffset)
}

/** The name or address under which other machines reach the node's `host`. */
export function reachableHost({ host, cluster }: NodeAddresses): string {
  return isWildcard(host) ? (parseAddress(cluster?.address ?? '')?.host ?? hostname()) : host
}

function givenPortOf({ portSetting }: Listener, settings: SettingValues): number | undefined {
  return portSetting === undefined ? undefined : (settings[portSetting] as number | undefined)
}

/** For this machine and the other nodes; with a port of its own also for other machines. */
function bindFixed(port: number, given: number | undefined, node: NodeAddresses): BoundListener {
  const { host, cluster } = node
  const inner = parseAddress(cluster?.listen ?? '')?.host ?? LOOPBACK
  const others = [inner, ...(given === undefined ? [] : [host])].filter((it) => it !== 'localhost')
  const wildcard = others.find(isWildcard)
  const hosts = wildcard === undefined ? [...new Set([LOOPBACK, ...others])] : [wildcard]
  const forPeers = cluster && { host: parseAddress(cluster.address)?.host ?? LOOPBACK, port }
  return {
    bind: hosts.map((it) => ({ host: it, port })),
    port,
    address: forPeers && formatAddress(forPeers),
  }
}
