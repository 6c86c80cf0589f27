import type { IncomingHttpHeaders, IncomingMessage } from 'node:http'
import { isLoopback } from '../../base/loopback.ts'

export type ReceivedRequest = {
  /**
   * Request URL as the node received it. Behind proxies, its scheme and host are the ones that the
   * last proxy used.
   */
  readonly url: string
  readonly headers: IncomingHttpHeaders
}

export type PublicAddress = {
  /** Reports whether `host`, which may include a port, is a name of this node. */
  readonly isKnownHost: (host: string) => boolean
  /** Default path prefix behind a proxy. Empty, or with a leading and no trailing slash. */
  readonly pathPrefix: string
  /** The setting `public_url`. */
  readonly publicUrl?: string | undefined
  /** The setting `hosts`. A client that connects by one of these names is shown that name. */
  readonly hosts?: readonly string[]
}

/**
 * Returns the node's URL for one client. This is `public_url`, unless that is not set or the client
 * has used another name from `hosts`. It is then the URL that the client has used.
 */
export function shownUrl(request: ReceivedRequest, address: PublicAddress): string {
  const requested = requestedUrl(request, address)
  const { publicUrl, hosts = [], pathPrefix } = address
  if (publicUrl === undefined) return requested
  const { origin, hostname: publicHost, pathname } = new URL(publicUrl)
  const requestedHost = new URL(requested).hostname
  const isListed = hosts.some((host) => host.toLowerCase() === requestedHost)
  // A proxy that does not forward `Host` sends the node's loopback address instead.
  const isOtherHost = requestedHost !== publicHost && !isLoopback(requestedHost)
  if (isListed && isOtherHost) return requested
  const defaultPrefix = pathname === '/' ? pathPrefix : pathname
  return origin + shownPrefix(request.headers, { pathPrefix: defaultPrefix })
}

/** Returns `shownUrl` for a request to the node's HTTP server. */
export function rootUrlOf({ headers, socket }: IncomingMessage, address: PublicAddress): string {
  const url = `${'encrypted' in socket ? 'https' : 'http'}://${headers.host ?? 'localhost'}`
  return shownUrl({ url, headers }, address)
}

/**
 * Returns the URL as the client sees it, based on the forwarding headers. Traefik and Kubernetes
 * ingress controllers send these headers by default, nginx and HAProxy when configured. Anybody can
 * forge them, so the URL is for display only, and a forwarded host is used only if it is a name of
 * this node.
 */
function requestedUrl(
  { url, headers }: ReceivedRequest,
  { isKnownHost, pathPrefix }: PublicAddress,
): string {
  const direct = new URL(url)
  const forwarded = parseForwarded(headers)
  const protocol = forwarded.scheme === undefined ? direct.protocol : `${forwarded.scheme}:`
  const forwardedOrigin = `${protocol}//${forwarded.host}`
  const isOwnHost =
    forwarded.host !== undefined && isKnownHost(forwarded.host) && URL.canParse(forwardedOrigin)
  const shown = new URL(isOwnHost ? forwardedOrigin : `${protocol}//${direct.host}`)
  if (shown.port === '' && forwarded.port !== undefined) shown.port = forwarded.port
  return shown.origin + (forwarded.prefix ?? pathPrefix)
}

/** Returns the path prefix under which the client reaches the node. */
export function shownPrefix(
  headers: IncomingHttpHeaders,
  { pathPrefix }: Pick<PublicAddress, 'pathPrefix'>,
): string {
  return parseForwarded(headers).prefix ?? pathPrefix
}

type Forwarded = {
  readonly scheme: string | undefined
  readonly host: string | undefined
  readonly port: string | undefined
  readonly prefix: string | undefined
}

/**
 * Parses the forwarding headers. With several proxies, the first value of each header comes from
 * the proxy closest to the client. Only the path prefixes are concatenated.
 */
function parseForwarded(headers: IncomingHttpHeaders): Forwarded {
  const valuesOf = (name: string) => `${headers[name] ?? ''}`.split(',').map((text) => text.trim())
  const [standardElement = ''] = valuesOf('forwarded')
  const [scheme = ''] = valuesOf('x-forwarded-proto')
  const [host = ''] = valuesOf('x-forwarded-host')
  const [port = ''] = valuesOf('x-forwarded-port')
  const prefix = valuesOf('x-forwarded-prefix')
    .map((part) => part.replace(/\/+$/, ''))
    .join('')
  const protocol = scheme || readParameter(standardElement, 'proto')
  // Default ports are ignored: a proxy behind a TLS terminator reports its own port, 80.
  const isCustomPort = /^\d{1,5}$/.test(port) && port !== '80' && port !== '443'
  return {
    scheme: /^https?$/i.test(protocol) ? protocol.toLowerCase() : undefined,
    host: host || readParameter(standardElement, 'host') || undefined,
    port: isCustomPort ? port : undefined,
    prefix: PATH_PREFIX.test(prefix) ? prefix : undefined,
  }
}

/**
 * A valid path prefix. The URL is pasted into XML, shells and build files, so the prefix may
 * contain only characters that have no special meaning there.
 */
const PATH_PREFIX = /^(?:\/[\w.~-]+)+$/

/** Returns a parameter of a `Forwarded` header element (RFC 7239 §4), or '' if it is missing. */
function readParameter(element: string, name: string): string {
  const parameters = element.split(';').map((pair) => pair.trim().split('='))
  const [, value = ''] = parameters.find(([key = '']) => key.toLowerCase() === name) ?? []
  return value.replace(/^"(.*)"$/, '$1')
}
