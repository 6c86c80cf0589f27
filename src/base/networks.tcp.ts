import { BlockList, isIPv6 } from 'node:net'

/** A set of IP addresses and subnets. */
export class Networks {
  readonly #list: BlockList | undefined

  /** Creates the set from addresses and CIDR ranges such as `10.0.0.0/8`. */
  constructor(entries: readonly string[]) {
    if (entries.length === 0) return
    this.#list = new BlockList()
    for (const entry of entries) {
      const [address = '', bits] = entry.split('/')
      if (bits === undefined) this.#list.addAddress(address, familyOf(address))
      else this.#list.addSubnet(address, Number(bits), familyOf(address))
    }
  }

  has(address: string): boolean {
    return this.#list?.check(address, familyOf(address)) ?? false
  }
}

function familyOf(address: string): 'ipv4' | 'ipv6' {
  return isIPv6(address) ? 'ipv6' : 'ipv4'
}
