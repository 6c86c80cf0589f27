import { BlockList, isIP } from 'node:net'

/**
 * Addresses that lead to this machine, its network or the services of a cloud's host, by the
 * registries of special-purpose addresses (RFC 6890). IPv4 addresses in the notation of IPv6 are
 * among them.
 */
const INSIDE = new BlockList()
for (const [network, prefix] of [
  ['0.0.0.0', 8],
  ['10.0.0.0', 8],
  ['100.64.0.0', 10],
  ['127.0.0.0', 8],
  ['169.254.0.0', 16],
  ['172.16.0.0', 12],
  ['192.168.0.0', 16],
  ['198.18.0.0', 15],
] as const) {
  INSIDE.addSubnet(network, prefix, 'ipv4')
}
for (const [network, prefix] of [
  ['::', 127],
  ['64:ff9b::', 96],
  ['fc00::', 7],
  ['fe80::', 10],
] as const) {
  INSIDE.addSubnet(network, prefix, 'ipv6')
}

/** Whether an IP address can be reached only from within; undefined when the text is a name. */
export function isInsideAddress(host: string): boolean | undefined {
  const address = host.replace(/^\[(.*)\]$/, '$1')
  const family = isIP(address)
  return family === 0 ? undefined : INSIDE.check(address, family === 6 ? 'ipv6' : 'ipv4')
}
