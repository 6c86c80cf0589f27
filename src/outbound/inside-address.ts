import { lookup } from 'node:dns/promises'
import { BlockList, isIP } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'

/**
 * Internal address ranges: this machine, private networks, cloud metadata services and the NAT64
 * prefix, from the special-purpose address registries (RFC 6890). The IPv4 ranges also match
 * IPv4-mapped IPv6 addresses.
 */
const INTERNAL_RANGES = new BlockList()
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
  INTERNAL_RANGES.addSubnet(network, prefix, 'ipv4')
}
for (const [network, prefix] of [
  ['::', 127],
  ['64:ff9b::', 96],
  ['fc00::', 7],
  ['fe80::', 10],
] as const) {
  INTERNAL_RANGES.addSubnet(network, prefix, 'ipv6')
}

/** Reports whether `host` is an internal IP address. Returns undefined for a host name. */
export function isInternalAddress(host: string): boolean | undefined {
  const address = host.replace(/^\[(.*)\]$/, '$1')
  const family = isIP(address)
  if (family === 0) return undefined
  return INTERNAL_RANGES.check(address, family === 6 ? 'ipv6' : 'ipv4')
}

/** Time that callers wait for a lookup. A name server that works needs much less. */
const LOOKUP_WAIT_MS_MAX = 2_000

/** Pause between lookups of a name that does not resolve, so that few callers wait for one. */
const LOOKUP_PAUSE_MS = 60_000

const resolutions = new Map<string, Promise<boolean | undefined>>()

/**
 * Reports whether all addresses of the host are internal, or undefined if it does not resolve. An
 * answer is kept while the process runs, so that it outlasts an outage of the name server.
 */
export async function resolvesInternally(host: string): Promise<boolean | undefined> {
  const known = isInternalAddress(host) ?? resolutions.get(host)
  if (known !== undefined) return known
  const lookedUp = lookup(host, { all: true }).then(
    (addresses) => {
      resolutions.set(host, lookedUp)
      return addresses.every(({ address }) => isInternalAddress(address))
    },
    () => {
      setTimeout(() => resolutions.delete(host), LOOKUP_PAUSE_MS).unref()
      return undefined
    },
  )
  const answer = Promise.race([lookedUp, sleep(LOOKUP_WAIT_MS_MAX, undefined, { ref: false })])
  resolutions.set(host, answer)
  return answer
}
