import type { Route } from '../../slice/route-table/index.ts'

/** Mapping between a program's public URLs and the URLs that the program itself sees. */
export type Mount = {
  readonly client: {
    readonly scheme: string
    readonly host: string
    readonly publicHost: string
    readonly publicPort: string
    /** Path prefix that a front proxy has stripped. */
    readonly prefix: string
  }
  readonly route: Route
  /** Path prefix that the router has stripped. */
  readonly prefix: string
  /** Request path, including `prefix`. */
  readonly path: string
  /** The port of the instance. */
  readonly port: number
  /** Returns the route that a GET for `path` on the same host would match. */
  readonly routeOf: (path: string) => Route | undefined
}

/**
 * Rewrites the URLs and cookie paths in response headers in place, so that they work for a program
 * that is unaware of proxies. `headers` has alternating names and values.
 */
export function rewriteHeaders(headers: string[], mount: Mount): void {
  for (let at = 0; at < headers.length; at += 2) {
    const name = headers[at] as string
    if (!NAME_LENGTHS.has(name.length)) continue
    const rewrite = REWRITERS.get(name.toLowerCase())
    if (rewrite !== undefined) headers[at + 1] = rewrite(headers[at + 1] as string, mount)
  }
}

const REWRITERS = new Map([
  ['location', publicUrl],
  ['content-location', publicUrl],
  ['refresh', publicRefresh],
  ['link', publicLinks],
  ['set-cookie', publicCookie],
])

/** Lengths of the rewritten header names, used to skip most other headers cheaply. */
const NAME_LENGTHS = new Set([...REWRITERS.keys()].map(({ length }) => length))

/** Pattern for a URI reference, from RFC 3986, appendix B. */
const URI_REFERENCE = /^(?:([a-z][a-z\d+.-]*):)?(?:\/\/([^/?#]*))?([^?#]*)(.*)$/is

function publicUrl(url: string, mount: Mount): string {
  const [, scheme, authority, path = '', rest = ''] = URI_REFERENCE.exec(url) ?? []
  if (authority !== undefined) {
    const origin = publicOrigin(scheme?.toLowerCase(), authority, mount)
    return origin === undefined ? url : origin + publicPath(path || '/', mount) + rest
  }
  if (scheme !== undefined || path === '') return url
  if (path.startsWith('/')) return publicPath(path, mount) + rest
  // A client at `/shop` would resolve a relative URL against `/`, outside the program's prefix.
  const isAtPrefix = mount.path === mount.prefix
  if (!isAtPrefix) return url
  const relativeUrl = url.replace(/^\.\//, '')
  return `${mount.client.prefix}${mount.prefix}/${relativeUrl}`
}

/**
 * Returns the public form of one of the program's own origins, or undefined for any other origin.
 */
function publicOrigin(
  scheme: string | undefined,
  authority: string,
  { client, port }: Mount,
): string | undefined {
  if (scheme !== undefined && scheme !== 'http' && scheme !== 'https') return undefined
  const publicAuthority = publicAuthorityOf(client)
  const ownAuthorities = [publicAuthority, client.publicHost, client.host]
  for (const name of LOOPBACK_HOSTS) ownAuthorities.push(`${name}:${port}`)
  const isOwn = ownAuthorities.map(normalizeAuthority).includes(normalizeAuthority(authority))
  if (!isOwn) return undefined
  // The program redirects a plain HTTP client to HTTPS, so keep that scheme.
  if (scheme === 'https' && client.scheme === 'http') return `https://${authority}`
  return `${client.scheme}://${publicAuthority}`
}

const LOOPBACK_HOSTS = ['127.0.0.1', 'localhost', '0.0.0.0', '[::1]']

/**
 * Normalizes an authority. Drops ports 80 and 443, since programs add the default port of whichever
 * scheme they assume.
 */
function normalizeAuthority(authority: string): string {
  return authority.toLowerCase().replace(/:(?:80|443)$/, '')
}

/** Returns the host and port as they appear in the client's URL. */
export function publicAuthorityOf({
  scheme,
  publicHost,
  publicPort,
}: Pick<Mount['client'], 'scheme' | 'publicHost' | 'publicPort'>): string {
  const name = publicHost.replace(/:\d*$/, '')
  const defaultPort = scheme === 'https' ? '443' : '80'
  return publicPort === defaultPort ? name : `${name}:${publicPort}`
}

/**
 * Adds the stripped prefixes to `path`, unless it already has them. A program that reads
 * `X-Forwarded-Prefix` adds them itself.
 */
function publicPath(path: string, mount: Mount): string {
  const { client, prefix } = mount
  if (client.prefix !== '' && isWithin(path, client.prefix)) return path
  if (isWithin(path, prefix) || matchesRoute(path, mount)) return client.prefix + path
  return client.prefix + prefix + path
}

/**
 * Reports whether `path` already matches a route without the prefix. Another blueprint's `/*` route
 * does not count, because it matches every path.
 */
function matchesRoute(path: string, { route, routeOf }: Mount): boolean {
  const other = routeOf(path)
  if (other === undefined) return false
  return other.path !== '/*' || other.blueprint === route.blueprint
}

function isWithin(path: string, prefix: string): boolean {
  if (!path.startsWith(prefix)) return false
  const nextCharacter = path[prefix.length]
  // Servlet containers append `;jsessionid=…`.
  return nextCharacter === undefined || nextCharacter === '/' || nextCharacter === ';'
}

/** Rewrites the URL in a `Refresh` value, such as `5; url=/login`. */
function publicRefresh(value: string, mount: Mount): string {
  const [, before, url = '', after = ''] = REFRESH.exec(value) ?? []
  return before === undefined ? value : before + publicUrl(url, mount) + after
}

const REFRESH = /^([\d.]+\s*[;,]\s*(?:url\s*=\s*)?['"]?)(.*?)(['"]?)$/is

/**
 * Rewrites the URLs in a `Link` value, such as `</orders?page=2>; rel="next"`. Skips quoted text,
 * which may also contain angle brackets.
 */
function publicLinks(value: string, mount: Mount): string {
  return value.replace(/"(?:[^"\\]|\\.)*"|<([^<>]*)>/g, (whole, url?: string) =>
    url === undefined ? whole : `<${publicUrl(url, mount)}>`,
  )
}

function publicCookie(cookie: string, mount: Mount): string {
  const root = mount.client.prefix + mount.prefix
  // Browsers reject a `__Host-` cookie whose path is not `/`.
  if (root === '' || /^__Host-/i.test(cookie)) return cookie
  if (cookie.search(COOKIE_PATH) < 0) {
    // A cookie set at `/shop` would get the default path `/` (RFC 6265 §5.1.4).
    return mount.path === mount.prefix ? `${cookie}; Path=${root}` : cookie
  }
  return cookie.replace(COOKIE_PATH, (_, attribute: string, cookiePath: string) => {
    const path = publicPath(cookiePath, mount)
    // Drop the trailing slash: the cookie path `/shop/` would not match `/shop` itself.
    const isPrefixedRoot = cookiePath === '/' && path !== '/'
    return attribute + (isPrefixedRoot ? path.slice(0, -1) : path)
  })
}

const COOKIE_PATH = /(;\s*path\s*=\s*)(\/[^;\s]*)/gi
