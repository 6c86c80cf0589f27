import { PORT_MAX } from '../../base/sockets.ts'
import type { Address } from './transport.ts'

/** Parses `host:port`, or returns undefined if `text` is invalid. Port 0 means any free port. */
export function parseAddress(text: string): Address | undefined {
  const match = /^(?:\[([0-9A-Fa-f:.%]+)\]|([0-9A-Za-z._-]+)):(\d{1,5})$/.exec(text)
  const [, ipv6Address, nameOrIpv4Address, digits] = match ?? []
  const host = ipv6Address ?? nameOrIpv4Address
  const port = Number(digits)
  if (host === undefined || port > PORT_MAX || text.length > ADDRESS_UNITS_MAX) return undefined
  return { host, port }
}

/** Formats an address as `host:port`, with an IPv6 host in brackets. */
export function formatAddress({ host, port }: Address): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`
}

/** Maximum address length. A host name has at most 253 characters (RFC 1035). */
const ADDRESS_UNITS_MAX = 264
