import { lookup } from 'node:dns'
import type { LookupFunction } from 'node:net'
import { isInsideAddress } from './inside-address.ts'

/**
 * Refuses redirects that give away what is protected: to plain HTTP, and from a server out in the
 * world to one in here. Names are judged by the address to which the connection is then opened.
 */
export class RedirectGate {
  readonly #remote: URL
  readonly #proxies: ReadonlySet<string>
  #isRemoteInside: boolean | undefined

  /**
   * `proxies` are the hosts of HTTP proxies: they may be in here, and look up the names of the
   * servers behind them.
   */
  constructor(remote: URL, proxies: ReadonlySet<string> = new Set()) {
    this.#remote = remote
    this.#proxies = proxies
    this.#isRemoteInside = isInsideAddress(remote.hostname)
  }

  /** Throws when a redirect to there is not to be followed. */
  check({ protocol, hostname, origin }: URL): void {
    if (this.#remote.protocol === 'https:' && protocol !== 'https:') {
      throw new Error(`it redirects from HTTPS to ${origin}`)
    }
    const isInside = isInsideAddress(hostname) === true || this.#proxies.has(hostname)
    this.#refuseInside(hostname, isInside)
  }

  /** Looks a name up for a connection, and fails for one that is not to be opened. */
  readonly lookup: LookupFunction = (hostname, options, callback) => {
    lookup(hostname, options, (error, address, family) => {
      if (error !== null || this.#proxies.has(hostname)) return callback(error, address, family)
      const addresses = Array.isArray(address) ? address.map((each) => each.address) : [address]
      const isInside = addresses.some((each) => isInsideAddress(each) === true)
      if (hostname === this.#remote.hostname) this.#isRemoteInside = isInside
      try {
        this.#refuseInside(hostname, isInside)
        callback(null, address, family)
      } catch (refused) {
        callback(refused as Error, address, family)
      }
    })
  }

  #refuseInside(hostname: string, isInside: boolean): void {
    if (!isInside || this.#isRemoteInside === true) return
    throw new Error(`it redirects to ${hostname}, an internal network address`)
  }
}
