import { isIP } from 'node:net'
import { formatAddress, parseAddress } from './address.ts'
import type { Peer } from './transport.ts'

/** The addresses at which a dialer looks for its peer. */
export class KnownAddresses {
  /** The address that the peer advertised when it last dialed this node. */
  #advertisedAddress: string | undefined
  /** The peer's source IP with its advertised port. Set only if it advertised a host name. */
  #observedAddress: string | undefined

  /** Records that the peer has connected from `host` and advertised `address`. */
  learn(address: string, host: string): void {
    const advertised = parseAddress(address)
    const isHostName = advertised !== undefined && isIP(advertised.host) === 0
    this.#advertisedAddress = address
    this.#observedAddress = isHostName ? formatAddress({ host, port: advertised.port }) : undefined
  }

  /**
   * Returns the next address to try, cycling through all known addresses of the peer. If all
   * members have moved, they must find each other before they can commit their new addresses.
   * Trying a wrong address is safe, because the other side must prove its identity. The observed IP
   * address helps because DNS caches keep an old or negative result for 30 seconds or more.
   */
  next({ address, otherAddress }: Peer, current: string): string {
    const candidates = [address, otherAddress, this.#advertisedAddress, this.#observedAddress]
    const addresses = [...new Set(candidates.filter((candidate) => candidate !== undefined))]
    const nextIndex = addresses.indexOf(current) + 1
    return addresses[nextIndex] ?? address
  }
}
