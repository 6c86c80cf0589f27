import type { IncomingHttpHeaders, IncomingMessage } from 'node:http'
import { isLoopback } from '../access/guard.ts'

export type Asked = {
  /**
   * The URL of the request as it arrived: scheme and host are those of the last proxy, if there is
   * one.
   */
  readonly url: string
  readonly headers: IncomingHttpHeaders
}

export type PublicAddress = {
  /** Whether the node is known under a host, which may have a port. */
  readonly knows: (host: string) => boolean
  /**
   * The default path of the node behind proxies. Empty, or with a slash in front and none behind.
   */
  readonly pathPrefix: string
  /** The setting `public_url`. */
  readonly publicUrl?: string | undefined
  /** The setting `hosts`. A client that uses another of these names is shown that name. */
  readonly hosts?: readonly string[]
}

/** Returns the node's URL for one client: `public_url`, unless the client uses another name. */
export function shownUrl(asked: Asked, address: PublicAddress): string {
  const requested = requestedUrl(asked, address)
  const { publicUrl, hosts = [], pathPrefix } = address
  if (publicUrl === undefined) return requested
  const { origin, hostname, pathname } = new URL(publicUrl)
  const name = new URL(requested).hostname
  // A proxy without a `Host` line sends the loopback address of the node.
  const isOtherHost =
    name !== hostname && !isLoopback(name) && hosts.some((host) => host.toLowerCase() === name)
  if (isOtherHost) return requested
  return (
    origin + shownPrefix(asked.headers, { pathPrefix: pathname === '/' ? pathPrefix : pathname })
  )
}

/** As `shownUrl`, for a request of the node's HTTP server. */
export function rootUrlOf({ headers, socket }: IncomingMessage, address: PublicAddress): string {
  const url = `${'encrypted' in socket ? 'https' : 'http'}://${headers.host ?? 'localhost'}`
  return shownUrl({ url, headers }, address)
}

/**
 * The URL as the client sees it, from the headers of proxies. Traefik and the ingress of Kubernetes
 * send them by default, nginx and HAProxy when configured. Anybody can send these headers, so this
 * is for display only, and a host is shown only if it is ours.
 */
function requestedUrl({ url, headers }: Asked, { knows, pathPrefix }: PublicAddress): string {
  const direct = new URL(url)
  const forwarded = forwardedOf(headers)
  const protocol = forwarded.scheme === undefined ? direct.protocol : `${forwarded.scheme}:`
  const named = `${protocol}//${forwarded.host}`
  const isOurs = forwarded.host !== undefined && knows(forwarded.host) && URL.canParse(named)
  const shown = new URL(isOurs ? named : `${protocol}//${direct.host}`)
  if (shown.port === '' && forwarded.port !== undefined) shown.port = forwarded.port
  return shown.origin + (forwarded.prefix ?? pathPrefix)
}

/** The path of that URL. */
export function shownPrefix(
  headers: IncomingHttpHeaders,
  { pathPrefix }: Pick<PublicAddress, 'pathPrefix'>,
): string {
  return forwardedOf(headers).prefix ?? pathPrefix
}

type Forwarded = {
  readonly scheme: string | undefined
  readonly host: string | undefined
  readonly port: string | undefined
  readonly prefix: string | undefined
}

/**
 * Of several proxies the one that the client has met is first in each header; only their prefixes
 * add up.
 */
function forwardedOf(headers: IncomingHttpHeaders): Forwarded {
  const valuesOf = (name: string) => `${headers[name] ?? ''}`.split(',').map((text) => text.trim())
  const [standard = ''] = valuesOf('forwarded')
  const [scheme = ''] = valuesOf('x-forwarded-proto')
  const [host = ''] = valuesOf('x-forwarded-host')
  const [port = ''] = valuesOf('x-forwarded-port')
  const prefix = valuesOf('x-forwarded-prefix')
    .map((part) => part.replace(/\/+$/, ''))
    .join('')
  return {
    scheme: /^https?$/i.exec(scheme || parameterOf(standard, 'proto'))?.[0].toLowerCase(),
    host: host || parameterOf(standard, 'host') || undefined,
    // A proxy behind one that ends TLS says 80, at which it was asked itself.
    port: /^(?!80$|443$)\d{1,5}$/.exec(port)?.[0],
    prefix: PATH_PREFIX.exec(prefix)?.[0],
  }
}

/**
 * Only characters without a meaning in XML, shells and build files, into which the address is
 * pasted.
 */
const PATH_PREFIX = /^(?:\/[\w.~-]+)+$/

/** Of an element of the header `Forwarded` (RFC 7239 §4); empty when it has none of that name. */
function parameterOf(element: string, name: string): string {
  const parameters = element.split(';').map((pair) => pair.trim().split('='))
  const [, value = ''] = parameters.find(([key = '']) => key.toLowerCase() === name) ?? []
  return value.replace(/^"(.*)"$/, '$1')
}
