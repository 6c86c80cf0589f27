import { BlockList, isIP } from 'node:net'

/**
 * Reports whether `NO_PROXY` exempts a URL from the HTTP proxy. The rules are curl's: entries are
 * separated by commas or spaces, a name covers its subdomains, an address may have a prefix length,
 * and names are not resolved. Node's forms are supported too: `*.corp`, `host:port` and
 * `10.0.0.1-10.0.0.9`.
 */
export function isExemptFromProxy(noProxy: string, { protocol, hostname, port }: URL): boolean {
  const host = withoutBrackets(hostname).replace(/\.$/, '')
  const urlPort = port || (protocol === 'https:' ? '443' : '80')
  const entries = noProxy.toLowerCase().split(/[\s,]+/)
  return entries.some((entry) => {
    const [, pattern = entry, entryPort = urlPort] = WITH_PORT.exec(entry) ?? []
    if (entryPort !== urlPort) return false
    if (pattern === '*') return true
    return isIP(host) === 0 ? coversName(pattern, host) : coversAddress(pattern, host)
  })
}

/** Matches `host:port`. An IPv6 address must be in brackets to have a port. */
const WITH_PORT = /^(\[.*\]|[^:]*):(\d+)$/

/** Matches `address`, `address/prefix` and `first-last`. */
const ADDRESS_PATTERN = /^([^/-]+)(?:\/(\d+)|-(.+))?$/

function coversName(pattern: string, host: string): boolean {
  const domain = pattern.replace(/^\*?\.|\.$/g, '')
  return domain !== '' && (host === domain || host.endsWith(`.${domain}`))
}

function coversAddress(pattern: string, address: string): boolean {
  const version = isIP(address)
  const family = version === 6 ? 'ipv6' : 'ipv4'
  const [, first = '', prefix, last = first] = ADDRESS_PATTERN.exec(withoutBrackets(pattern)) ?? []
  if (isIP(first) !== version || isIP(last) !== version) return false
  const covered = new BlockList()
  try {
    if (prefix === undefined) covered.addRange(first, last, family)
    else covered.addSubnet(first, Number(prefix), family)
  } catch {
    // An oversized prefix or a reversed range matches nothing.
    return false
  }
  return covered.check(address, family)
}

function withoutBrackets(text: string): string {
  return text.replace(/[[\]]/g, '')
}
