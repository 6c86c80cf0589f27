import { isHost } from './request-fault.ts'

/**
 * Details of the original request, as reported by a front proxy. A field is undefined if its header
 * is missing or invalid.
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
 * Reads the `X-Forwarded-…` headers, or `Forwarded` (RFC 7239) if they are missing. The two formats
 * are never mixed, because a proxy passes on the one that it does not set exactly as the client
 * sent it.
 */
export function readProxyHeaders(headers: Headers): ProxyHeaders {
  const addresses = headers['x-forwarded-for'] || headers['x-real-ip']
  const scheme = headers['x-forwarded-proto']
  const prefix = prefixOf(headers['x-forwarded-prefix'])
  if (headers['forwarded'] !== undefined && !addresses && !scheme) {
    return readForwarded(headers['forwarded'], prefix)
  }
  return {
    addresses: listOf(addresses).map(addressOf),
    scheme: schemeOf(listOf(scheme)[0]),
    host: hostOf(listOf(headers['x-forwarded-host'])[0]),
    port: portOf(listOf(headers['x-forwarded-port'])[0]),
    prefix,
  }
}

function readForwarded(value: string | string[], prefix: string): ProxyHeaders {
  const elements = listOf(value).map(parametersOf)
  return {
    addresses: elements.map((element) => addressOf(element.get('for') ?? '')),
    scheme: schemeOf(elements.findLast((element) => element.has('proto'))?.get('proto')),
    host: hostOf(elements.findLast((element) => element.has('host'))?.get('host')),
    port: undefined,
    prefix,
  }
}

/**
 * Parses a `Forwarded` element, such as `for="[2001:db8::7]:4711";proto=https`. No valid value
 * contains a comma or a semicolon.
 */
function parametersOf(element: string): ReadonlyMap<string, string> {
  const parameters = new Map<string, string>()
  for (const pair of element.split(';')) {
    const [name = '', value = ''] = pair.trim().split('=')
    parameters.set(name.toLowerCase(), value.replace(/^"|"$/g, ''))
  }
  return parameters
}

const NONE: readonly string[] = []

function listOf(value: string | string[] | undefined): readonly string[] {
  if (value === undefined) return NONE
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
function schemeOf(value: string | undefined): ProxyHeaders['scheme'] {
  if (value === undefined) return undefined
  if (/^(?:https|wss)$/i.test(value)) return 'https'
  return /^(?:http|ws)$/i.test(value) ? 'http' : undefined
}

function hostOf(value: string | undefined): string | undefined {
  return value && isHost(value) ? value : undefined
}

function portOf(value: string | undefined): string | undefined {
  return value && /^[1-9]\d{0,4}$/.test(value) && Number(value) <= 65_535 ? value : undefined
}

/**
 * Pattern for a safe prefix. Prefixes end up in redirects and cookies, so they must not contain
 * `//`, `\`, `;` or dot segments.
 */
const PREFIX = /^(?:\/(?!(?:\.|%2e){1,2}(?:\/|$))[\w.~%!$&'()*+=:@-]+)*$/i

/** Joins the listed prefixes, since each proxy in a chain may have stripped one. */
function prefixOf(value: string | string[] | undefined): string {
  if (value === undefined) return ''
  const prefix = listOf(value)
    .map((part) => part.replace(/\/$/, ''))
    .join('')
  return PREFIX.test(prefix) ? prefix : ''
}
