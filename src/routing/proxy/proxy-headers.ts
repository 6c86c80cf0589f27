import { PORT_MAX } from '../../base/sockets.ts'
import { isHost } from './request-fault.ts'

/**
 * Details of the original request, as reported by a front proxy. A field is undefined or empty if
 * its header is missing or invalid.
 */
export type ProxyHeaders = {
  /**
   * Client address, followed by earlier proxies. Ports are removed; addresses are not validated.
   */
  readonly addresses: readonly string[]
  readonly scheme: 'http' | 'https' | undefined
  readonly host: string | undefined
  readonly port: string | undefined
  /** Path prefix that the proxy stripped. Empty, or with a leading slash and no trailing slash. */
  readonly prefix: string
}

type Headers = Readonly<Record<string, string | string[] | undefined>>

/**
 * Reads the `X-Forwarded-…` headers, or `Forwarded` (RFC 7239) if they give neither an address nor
 * a scheme. The two formats are not mixed: a proxy sets only one format, and passes on the client's
 * headers in the other format unchecked. The exception is the prefix, which `Forwarded` cannot
 * express.
 */
export function readProxyHeaders(headers: Headers): ProxyHeaders {
  const addresses = headers['x-forwarded-for'] || headers['x-real-ip']
  const scheme = headers['x-forwarded-proto']
  const prefix = parsePrefix(headers['x-forwarded-prefix'])
  if (headers['forwarded'] !== undefined && !addresses && !scheme) {
    return readForwarded(headers['forwarded'], prefix)
  }
  return {
    addresses: parseList(addresses).map(addressOf),
    scheme: parseScheme(parseList(scheme)[0]),
    host: parseHost(parseList(headers['x-forwarded-host'])[0]),
    port: parsePort(parseList(headers['x-forwarded-port'])[0]),
    prefix,
  }
}

function readForwarded(value: string | string[], prefix: string): ProxyHeaders {
  const elements = parseList(value).map(parseParameters)
  return {
    addresses: elements.map((element) => addressOf(element.get('for') ?? '')),
    scheme: parseScheme(elements.findLast((element) => element.has('proto'))?.get('proto')),
    host: parseHost(elements.findLast((element) => element.has('host'))?.get('host')),
    port: undefined,
    prefix,
  }
}

/**
 * Parses a `Forwarded` element, such as `for="[2001:db8::7]:4711";proto=https`. No valid value
 * contains a comma or a semicolon.
 */
function parseParameters(element: string): ReadonlyMap<string, string> {
  const parameters = new Map<string, string>()
  for (const pair of element.split(';')) {
    const [name = '', value = ''] = pair.trim().split('=')
    parameters.set(name.toLowerCase(), value.replace(/^"|"$/g, ''))
  }
  return parameters
}

const EMPTY_LIST: readonly string[] = []

function parseList(value: string | string[] | undefined): readonly string[] {
  if (value === undefined) return EMPTY_LIST
  return String(value)
    .split(',')
    .map((item) => item.trim())
    .filter((item) => item !== '')
}

/**
 * Returns the bare IP address. Removes the port that some proxies add, and the `::ffff:` prefix
 * that IPv6 sockets put before IPv4 addresses.
 */
export function addressOf(node: string): string {
  if (!node.includes(':')) return node
  const [, inBrackets, beforePort] = /^(?:\[(.*)\](?::\w+)?|([\d.]+):\w+)$/.exec(node) ?? []
  return (inBrackets ?? beforePort ?? node).replace(/^::ffff:(?=\d+\.)/i, '')
}

/** Parses a forwarded scheme. Traefik sends `ws` or `wss` for WebSockets. */
function parseScheme(value: string | undefined): ProxyHeaders['scheme'] {
  if (value === undefined) return undefined
  if (/^(?:https|wss)$/i.test(value)) return 'https'
  return /^(?:http|ws)$/i.test(value) ? 'http' : undefined
}

function parseHost(value: string | undefined): string | undefined {
  return value && isHost(value) ? value : undefined
}

function parsePort(value: string | undefined): string | undefined {
  if (value === undefined || !/^[1-9]\d{0,4}$/.test(value)) return undefined
  return Number(value) <= PORT_MAX ? value : undefined
}

/**
 * Pattern for a safe prefix. Prefixes end up in redirects and cookies, so they must not contain
 * `//`, `\`, `;` or dot segments.
 */
const PREFIX = /^(?:\/(?!(?:\.|%2e){1,2}(?:\/|$))[\w.~%!$&'()*+=:@-]+)*$/i

/** Joins the listed prefixes, since each proxy in a chain may have stripped one. */
function parsePrefix(value: string | string[] | undefined): string {
  if (value === undefined) return ''
  const prefix = parseList(value)
    .map((part) => part.replace(/\/$/, ''))
    .join('')
  return PREFIX.test(prefix) ? prefix : ''
}
