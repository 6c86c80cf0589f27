import { lookup } from 'node:dns'
import type { LookupFunction } from 'node:net'
import { isInternalAddress } from './inside-address.ts'

/**
 * Rejects unsafe redirects: from HTTPS to HTTP, and from a public server to an internal address
 * (SSRF). A host name is checked against the resolved address that the connection actually uses.
 * That is not possible if an HTTP proxy resolves the name.
 */
export class RedirectGate {
  readonly #remote: URL
  readonly #proxies: ReadonlySet<string>
  #isRemoteInternal: boolean | undefined

  /**
   * `proxies` are the host names of HTTP proxies. They may be internal, and they resolve the
   * target's name themselves.
   */
  constructor(remote: URL, proxies: ReadonlySet<string> = new Set()) {
    this.#remote = remote
    this.#proxies = proxies
    this.#isRemoteInternal = isInternalAddress(remote.hostname)
  }

  /** Throws if a redirect to the URL must not be followed. */
  check({ protocol, hostname, origin }: URL): void {
    if (this.#remote.protocol === 'https:' && protocol !== 'https:') {
      throw new Error(`it redirects from HTTPS to ${origin}`)
    }
    // A proxy's name counts as internal here, because `lookup` does not check its address.
    const isInternal = isInternalAddress(hostname) === true || this.#proxies.has(hostname)
    this.#rejectInternal(hostname, isInternal)
  }

  /** Resolves a host name for a connection, and fails if the address is forbidden. */
  readonly lookup: LookupFunction = (hostname, options, callback) => {
    lookup(hostname, options, (error, address, family) => {
      if (error !== null || this.#proxies.has(hostname)) return callback(error, address, family)
      const addresses = Array.isArray(address) ? address.map((each) => each.address) : [address]
      const isInternal = addresses.some((each) => isInternalAddress(each) === true)
      if (hostname === this.#remote.hostname) this.#isRemoteInternal = isInternal
      try {
        this.#rejectInternal(hostname, isInternal)
        callback(null, address, family)
      } catch (rejection) {
        callback(rejection as Error, address, family)
      }
    })
  }

  #rejectInternal(hostname: string, isInternal: boolean): void {
    if (!isInternal || this.#isRemoteInternal === true) return
    throw new Error(`it redirects to ${hostname}, an internal network address`)
  }
}
