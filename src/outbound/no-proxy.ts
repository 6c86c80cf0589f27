import { BlockList, isIP } from 'node:net'

/**
 * Whether `NO_PROXY` exempts a URL from the HTTP proxy. It is read as curl does: entries are
 * separated by commas or spaces, a name covers its subdomains, an address may have a prefix length,
 * and no name is resolved. Node's forms count too: `*.corp`, `host:port`, `10.0.0.1-10.0.0.9`.
 */
export function isExemptFromProxy(noProxy: string, { protocol, hostname, port }: URL): boolean {
  const host = withoutBrackets(hostname).replace(/\.$/, '')
  const ownPort = port || (protocol === 'https:' ? '443' : '80')
  const entries = noProxy.toLowerCase().split(/[\s,]+/)
  return entries.some((entry) => {
    const [, pattern = entry, wantedPort = ownPort] = WITH_PORT.exec(entry) ?? []
    if (wantedPort !== ownPort) return false
    if (pattern === '*') return true
    return isIP(host) === 0 ? coversName(pattern, host) : coversAddress(pattern, host)
  })
}

/** An IPv6 address has a port only after brackets. */
const WITH_PORT = /^(\[.*\]|[^:]*):(\d+)$/

function coversName(pattern: string, host: string): boolean {
  const domain = pattern.replace(/^\*?\.|\.$/g, '')
  return domain !== '' && (host === domain || host.endsWith(`.${domain}`))
}

function coversAddress(pattern: string, address: string): boolean {
  const version = isIP(address)
  const family = version === 6 ? 'ipv6' : 'ipv4'
  const [, first = '', prefix, last = first] =
    /^([^/-]+)(?:\/(\d+)|-(.+))?$/.exec(withoutBrackets(pattern)) ?? []
  if (isIP(first) !== version || isIP(last) !== version) return false
  const covered = new BlockList()
  try {
    if (prefix === undefined) covered.addRange(first, last, family)
    else covered.addSubnet(first, Number(prefix), family)
  } catch {
    // A prefix that is too long, or a range that runs backwards, covers nothing.
    return false
  }
  return covered.check(address, family)
}

function withoutBrackets(text: string): string {
  return text.replace(/[[\]]/g, '')
}
