import type { IncomingHttpHeaders } from 'node:http'
import { isIP } from 'node:net'
import { hostname } from 'node:os'
import { isLoopback } from '../../base/loopback.ts'

export type GuardRefusal = {
  readonly kind: 'unknown-host' | 'foreign-origin' | 'bad-request'
  readonly detail: string
}

const ADD_NAME = "Add this host name to the setting 'hosts'."
const ADD_ORIGIN = "If you own the requesting website, add its host name to the setting 'hosts'."

const SAFE_METHODS = new Set(['GET', 'HEAD', 'OPTIONS'])

/** Number of accepted `Host` headers to cache. Other headers are checked on every request. */
const CACHED_HOSTS_MAX = 64

/**
 * Rejects requests that a third-party web page makes a browser send: an unknown `Host` (DNS
 * rebinding), or a foreign `Origin` on an unsafe method (cross-site request forgery). This also
 * matters on a loopback node that requires no tokens.
 */
export class Guard {
  readonly #names: ReadonlySet<string>
  /**
   * Whether any IP address is accepted as `Host`, such as that of a container's host. This is safe
   * because DNS rebinding needs a host name.
   */
  readonly #acceptsIpAddresses: boolean
  readonly #configuredNames: ReadonlySet<string>
  readonly #acceptedHosts = new Set<string>()

  constructor(listenHost: string, extraNames: readonly string[]) {
    this.#configuredNames = new Set(extraNames.map(canonicalHost))
    this.#acceptsIpAddresses = !isLoopback(listenHost)
    const names = [...this.#configuredNames, canonicalHost(listenHost)]
    if (this.#acceptsIpAddresses) names.push(canonicalHost(hostname()))
    this.#names = new Set(names)
  }

  /** Returns the reason to reject the request, or undefined if it is allowed. */
  check(
    method: string | undefined,
    host: string | undefined,
    origin: string | undefined,
  ): GuardRefusal | undefined {
    if (host === undefined) return { kind: 'bad-request', detail: 'The Host header is missing.' }
    if (!this.isKnownHost(host)) {
      return {
        kind: 'unknown-host',
        detail: `This server does not accept the host name '${hostNameOf(host)}'. ${ADD_NAME}`,
      }
    }
    if (origin === undefined || SAFE_METHODS.has(method ?? '')) return undefined
    if (this.#isOwnOrigin(origin, host)) return undefined
    return {
      kind: 'foreign-origin',
      detail: `Cross-origin write requests from '${origin}' are not allowed. ${ADD_ORIGIN}`,
    }
  }

  /**
   * Reports whether `host`, which may include a port, is one of this node's names, a loopback name,
   * or an accepted IP address.
   */
  isKnownHost(host: string): boolean {
    if (this.#acceptedHosts.has(host)) return true
    const name = hostNameOf(host)
    const isOurs =
      this.#names.has(name) || isLoopback(name) || (this.#acceptsIpAddresses && isAddress(name))
    if (!isOurs) return false
    if (this.#acceptedHosts.size < CACHED_HOSTS_MAX) this.#acceptedHosts.add(host)
    return true
  }

  /**
   * Reports whether `origin` is a configured host, or matches the request's host and port. Another
   * port on the same machine counts as a foreign origin.
   */
  #isOwnOrigin(origin: string, host: string): boolean {
    if (!URL.canParse(origin)) return false
    const { protocol, hostname, host: originHost } = new URL(origin)
    if (this.#configuredNames.has(canonicalHost(hostname))) return true
    const requested = `${protocol}//${host}`
    return URL.canParse(requested) && new URL(requested).host === originHost
  }
}

/**
 * Returns the `Origin` to check, or undefined if the browser reports a same-origin request.
 * `Sec-Fetch-Site` takes precedence because a proxy may rewrite `Host`. Browsers send that header
 * only to HTTPS and loopback URLs, which DNS rebinding cannot use.
 */
export function originOf(headers: IncomingHttpHeaders): string | undefined {
  return headers['sec-fetch-site'] === 'same-origin' ? undefined : headers.origin
}

/** Reports whether listening on `host` binds all addresses of this machine. */
export function isWildcard(host: string): boolean {
  return host === '0.0.0.0' || host === '::'
}

/** Reports whether `name` is an IP address. An IPv6 address must be in brackets, as in a URL. */
function isAddress(name: string): boolean {
  return isIP(name) === 4 || (/^\[.*\]$/.test(name) && isIP(name.slice(1, -1)) === 6)
}

/** Returns the canonical host name, without the port. */
export function hostNameOf(host: string): string {
  return canonicalHost(host.replace(/:\d*$/, ''))
}

/** Lowercases a host name and strips the trailing dot of a fully qualified name. */
export function canonicalHost(name: string): string {
  return name.toLowerCase().replace(/(?<=[^.])\.$/, '')
}
