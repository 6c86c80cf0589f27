import type { Route } from '../../slice/route-table/index.ts'

/** Where a program is, as its client sees it and as it sees itself. */
export type Mount = {
  readonly client: {
    readonly scheme: string
    readonly host: string
    readonly publicHost: string
    readonly publicPort: string
    /** What a proxy in front has removed from the path. */
    readonly prefix: string
  }
  readonly route: Route
  /** What the router has removed from the path. */
  readonly prefix: string
  /** The path of the request, with `prefix`. */
  readonly path: string
  /** The port of the instance. */
  readonly port: number
  /** The route that a GET of this path on the same host would take. */
  readonly routeOf: (path: string) => Route | undefined
}

/**
 * Rewrites the URLs and cookie paths in a response's headers (names and values in turn), in place,
 * so that they lead back to a program that knows nothing of proxies.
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

/** Most headers are ruled out by the length of their name. */
const NAME_LENGTHS = new Set([...REWRITERS.keys()].map(({ length }) => length))

/** RFC 3986, appendix B. */
const REFERENCE = /^(?:([a-z][a-z\d+.-]*):)?(?:\/\/([^/?#]*))?([^?#]*)(.*)$/is

function publicUrl(url: string, mount: Mount): string {
  const [, scheme, authority, path = '', rest = ''] = REFERENCE.exec(url) ?? []
  if (authority !== undefined) {
    const origin = publicOrigin(scheme?.toLowerCase(), authority, mount)
    return origin === undefined ? url : origin + publicPath(path || '/', mount) + rest
  }
  if (scheme !== undefined || path === '') return url
  if (path.startsWith('/')) return publicPath(path, mount) + rest
  // The client would resolve it against `/shop`, which the program has seen as `/`.
  const isAtPrefix = mount.path === mount.prefix
  return isAtPrefix ? `${mount.client.prefix}${mount.prefix}/${url.replace(/^\.\//, '')}` : url
}

/** Undefined for the origin of another server. */
function publicOrigin(
  scheme: string | undefined,
  authority: string,
  { client, port }: Mount,
): string | undefined {
  if (scheme !== undefined && scheme !== 'http' && scheme !== 'https') return undefined
  const publicAuthority = publicAuthorityOf(client)
  const own = [publicAuthority, client.publicHost, client.host]
  for (const name of LOOPBACK) own.push(`${name}:${port}`)
  if (!own.map(normalAuthority).includes(normalAuthority(authority))) return undefined
  // The program insists on TLS, which the client's own origin lacks.
  if (scheme === 'https' && client.scheme === 'http') return `https://${authority}`
  return `${client.scheme}://${publicAuthority}`
}

const LOOPBACK = ['127.0.0.1', 'localhost', '0.0.0.0', '[::1]']

/** Programs add the default port of the scheme that they assume. */
function normalAuthority(authority: string): string {
  return authority.toLowerCase().replace(/:(?:80|443)$/, '')
}

/** Host and port as in the client's URL. */
export function publicAuthorityOf({
  scheme,
  publicHost,
  publicPort,
}: Pick<Mount['client'], 'scheme' | 'publicHost' | 'publicPort'>): string {
  const name = publicHost.replace(/:\d*$/, '')
  return publicPort === (scheme === 'https' ? '443' : '80') ? name : `${name}:${publicPort}`
}

/** A program that reads `X-Forwarded-Prefix` has added the prefix itself. */
function publicPath(path: string, mount: Mount): string {
  const { client, prefix } = mount
  if (client.prefix !== '' && isWithin(path, client.prefix)) return path
  if (isWithin(path, prefix) || isOfOtherRoute(path, mount)) return client.prefix + path
  return client.prefix + prefix + path
}

/** The `/*` of another blueprint takes every path, so it does not show that this one was meant. */
function isOfOtherRoute(path: string, { route, routeOf }: Mount): boolean {
  const other = routeOf(path)
  return other !== undefined && (other.path !== '/*' || other.blueprint === route.blueprint)
}

function isWithin(path: string, prefix: string): boolean {
  // Servlet containers append `;jsessionid=…`.
  return path.startsWith(prefix) && '/;'.includes(path[prefix.length] ?? '/')
}

/** `5; url=/login` */
function publicRefresh(value: string, mount: Mount): string {
  const [, before, url = '', after = ''] = REFRESH.exec(value) ?? []
  return before === undefined ? value : before + publicUrl(url, mount) + after
}

const REFRESH = /^([\d.]+\s*[;,]\s*(?:url\s*=\s*)?['"]?)(.*?)(['"]?)$/is

/** `</orders?page=2>; rel="next", …`, where quoted text may have angle brackets too. */
function publicLinks(value: string, mount: Mount): string {
  return value.replace(/"(?:[^"\\]|\\.)*"|<([^<>]*)>/g, (whole, url?: string) =>
    url === undefined ? whole : `<${publicUrl(url, mount)}>`,
  )
}

function publicCookie(cookie: string, mount: Mount): string {
  const root = mount.client.prefix + mount.prefix
  // Browsers refuse a `__Host-` cookie whose path is not `/`.
  if (root === '' || /^__Host-/i.test(cookie)) return cookie
  if (cookie.search(COOKIE_PATH) < 0) {
    // The default path of a cookie from `/shop` is `/` (RFC 6265 §5.1.4).
    return mount.path === mount.prefix ? `${cookie}; Path=${root}` : cookie
  }
  return cookie.replace(COOKIE_PATH, (_, attribute: string, given: string) => {
    const path = publicPath(given, mount)
    // `/shop` covers `/shop` itself, which `/shop/` does not.
    return attribute + (given === '/' && path !== '/' ? path.slice(0, -1) : path)
  })
}

const COOKIE_PATH = /(;\s*path\s*=\s*)(\/[^;\s]*)/gi
