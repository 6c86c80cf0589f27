import type { IncomingHttpHeaders } from 'node:http'
import { isIP } from 'node:net'
import { hostname } from 'node:os'

export type GuardRefusal = {
  readonly kind: 'unknown-host' | 'foreign-origin' | 'bad-request'
  readonly detail: string
}

const ADD_NAME = "Add this host name to the setting 'hosts'."
const ADD_ORIGIN = "If you own the requesting website, add its host name to the setting 'hosts'."

const SAFE_METHODS = new Set(['GET', 'HEAD', 'OPTIONS'])

/** Distinct `Host` headers remembered; with more of them, clients only lose the shortcut. */
const REMEMBERED_MAX = 64

/**
 * Refuses requests that a foreign web page made a browser send: an unknown `Host` (DNS rebinding),
 * and a foreign `Origin` on a method that changes something (cross-site request forgery). Needed on
 * loopback too, where requests need no token.
 */
export class Guard {
  readonly #names: ReadonlySet<string>
  /** An IP address involves no DNS, so any that leads here is ours, such as a container host's. */
  readonly #takesAddresses: boolean
  readonly #configured: ReadonlySet<string>
  readonly #known = new Set<string>()

  constructor(listenHost: string, furtherNames: readonly string[]) {
    this.#configured = new Set(furtherNames.map(canonical))
    this.#takesAddresses = !isLoopback(listenHost)
    const names = [...this.#configured, canonical(listenHost)]
    if (this.#takesAddresses) names.push(canonical(hostname()))
    this.#names = new Set(names)
  }

  /** Undefined when the request is allowed. */
  check(
    method: string | undefined,
    host: string | undefined,
    origin: string | undefined,
  ): GuardRefusal | undefined {
    if (host === undefined) return { kind: 'bad-request', detail: 'The Host header is missing.' }
    if (!this.knows(host)) {
      return {
        kind: 'unknown-host',
        detail: `This server does not accept the host name '${nameOf(host)}'. ${ADD_NAME}`,
      }
    }
    if (origin === undefined || SAFE_METHODS.has(method ?? '')) return undefined
    if (this.#isOwnOrigin(origin, host)) return undefined
    return {
      kind: 'foreign-origin',
      detail: `Cross-origin write requests from '${origin}' are not allowed. ${ADD_ORIGIN}`,
    }
  }

  /** Whether clients reach this node under the name in `host`, which may have a port. */
  knows(host: string): boolean {
    if (this.#known.has(host)) return true
    const name = nameOf(host)
    const isOurs =
      this.#names.has(name) || isLoopback(name) || (this.#takesAddresses && isAddress(name))
    if (!isOurs) return false
    if (this.#known.size < REMEMBERED_MAX) this.#known.add(host)
    return true
  }

  /** The request's host and port, or a configured host. Another local port is foreign. */
  #isOwnOrigin(origin: string, host: string): boolean {
    if (!URL.canParse(origin)) return false
    const { protocol, hostname, host: originHost } = new URL(origin)
    if (this.#configured.has(canonical(hostname))) return true
    const asked = `${protocol}//${host}`
    return URL.canParse(asked) && new URL(asked).host === originHost
  }
}

/**
 * Returns the `Origin` to check. A proxy may replace `Host`, so the browser's own comparison wins.
 * Browsers send it only to HTTPS and loopback URLs, which DNS rebinding cannot use.
 */
export function originOf(headers: IncomingHttpHeaders): string | undefined {
  return headers['sec-fetch-site'] === 'same-origin' ? undefined : headers.origin
}

/** Whether only this machine can reach `host`, which may be in the brackets of a URL. */
export function isLoopback(host: string): boolean {
  return /^(?:localhost|::1|\[::1\]|127\.\d{1,3}\.\d{1,3}\.\d{1,3})$/.test(host)
}

/** Whether a server that listens on `host` is reached by every address of this machine. */
export function isWildcard(host: string): boolean {
  return host === '0.0.0.0' || host === '::'
}

/** An IPv6 address is in brackets, as in a URL. */
function isAddress(name: string): boolean {
  return isIP(name) === 4 || (/^\[.*\]$/.test(name) && isIP(name.slice(1, -1)) === 6)
}

/** The name without the port. */
function nameOf(host: string): string {
  return canonical(host.replace(/:\d*$/, ''))
}

/** The normal form of a name: lower case, without the trailing dot of an absolute one. */
function canonical(name: string): string {
  return name.toLowerCase().replace(/(?<=[^.])\.$/, '')
}
