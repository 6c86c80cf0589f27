import { isHost } from './request-fault.ts'

/** What a proxy in front says of the request that it got. Undefined: nothing, or nothing valid. */
export type ProxyHeaders = {
  /** The client's address first, then those of earlier proxies; without ports, not validated. */
  readonly addresses: readonly string[]
  readonly scheme: 'http' | 'https' | undefined
  readonly host: string | undefined
  readonly port: string | undefined
  /** What it has removed from the path: empty, or with a slash in front and none behind. */
  readonly prefix: string
}

type Headers = Readonly<Record<string, string | string[] | undefined>>

/**
 * Reads `X-Forwarded-…`, or else `Forwarded` (RFC 7239). A proxy passes on the kind that it does
 * not write as the client sent it, so the two are never mixed.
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

/** `for="[2001:db8::7]:4711";proto=https`. No valid value has a comma or a semicolon. */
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

/** Some proxies add the client's port, and sockets for IPv6 write IPv4 in their own notation. */
export function addressOf(node: string): string {
  if (!node.includes(':')) return node
  const [, inBrackets, beforePort] = /^(?:\[(.*)\](?::\w+)?|([\d.]+):\w+)$/.exec(node) ?? []
  return (inBrackets ?? beforePort ?? node).replace(/^::ffff:(?=\d+\.)/i, '')
}

/** Traefik says `ws` or `wss` for a WebSocket. */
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

/** The prefix becomes part of redirects and cookies: no `//`, `\`, `;` or dot segments. */
const PREFIX = /^(?:\/(?!(?:\.|%2e){1,2}(?:\/|$))[\w.~%!$&'()*+=:@-]+)*$/i

/** Each of several proxies may have removed a part. */
function prefixOf(value: string | string[] | undefined): string {
  if (value === undefined) return ''
  const prefix = listOf(value)
    .map((part) => part.replace(/\/$/, ''))
    .join('')
  return PREFIX.test(prefix) ? prefix : ''
}
