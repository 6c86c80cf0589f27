import { readFile } from 'node:fs/promises'
import { type Socket, SocketAddress } from 'node:net'
import { endianness, networkInterfaces } from 'node:os'

/**
 * The user id of the process at the peer end of a connection, or the reason why there is none.
 *
 * - `elsewhere`: the peer is on another machine.
 * - `closed`: the peer has closed its socket, so Linux does not report the owner.
 * - `unlisted`: the peer is local but missing from the socket table, as after a port redirect.
 * - `unknown`: the socket table cannot be read, for example when no file descriptor is available.
 */
export type SocketOwner = number | 'elsewhere' | 'closed' | 'unlisted' | 'unknown'

/**
 * Returns the owner if it is known without reading the socket table. For a local connection,
 * returns undefined until `findSocketOwner` has found the owner.
 */
export function cachedSocketOwner(socket: Socket): SocketOwner | undefined {
  const owner = ownerCache.get(socket)
  if (owner !== undefined || isLocal(socket)) return owner
  ownerCache.set(socket, 'elsewhere')
  return 'elsewhere'
}

/**
 * Looks up and caches the owner of a socket. Linux takes 10 to 50 ms to list all sockets, so the
 * table is read off the main thread.
 */
export async function findSocketOwner(socket: Socket): Promise<SocketOwner> {
  const owner = cachedSocketOwner(socket) ?? (await readOwner(socket))
  if (owner !== 'unknown') ownerCache.set(socket, owner)
  return owner
}

const ownerCache = new WeakMap<Socket, SocketOwner>()

type Endpoint = { readonly address: string; readonly port: number }

/**
 * Lookup attempts. Linux lists sockets a page at a time, and may skip a socket if others close
 * during the read.
 */
const ATTEMPTS = 3

/**
 * Cache lifetime of the local addresses. They rarely change, and listing them takes as long as a
 * small request.
 */
const ADDRESS_CACHE_MS = 1_000

let addressCache = { addresses: new Set<string>(), untilMs: 0 }

/** Reports whether the peer is on this machine. Returns true if that cannot be determined. */
function isLocal({ localAddress, remoteAddress }: Socket): boolean {
  if (localAddress === undefined || remoteAddress === undefined) return true
  const local = normalizeAddress(localAddress)
  const remote = normalizeAddress(remoteAddress)
  if (local === remote || isLoopback(local) || isLoopback(remote)) return true
  return ownAddresses()?.has(remote) ?? true
}

function isLoopback(address: string): boolean {
  return address.startsWith('127.') || address === '::1'
}

/** Returns this machine's IP addresses, or undefined if they cannot be listed. */
function ownAddresses(): ReadonlySet<string> | undefined {
  if (performance.now() < addressCache.untilMs) return addressCache.addresses
  try {
    const interfaces = Object.values(networkInterfaces()).flatMap((entries) => entries ?? [])
    const addresses = new Set(interfaces.map(({ address }) => address))
    addressCache = { addresses, untilMs: performance.now() + ADDRESS_CACHE_MS }
    return addresses
  } catch {
    return undefined
  }
}

async function readOwner(socket: Socket): Promise<SocketOwner> {
  const { localAddress, localPort = 0, remoteAddress, remotePort = 0 } = socket
  if (localAddress === undefined || remoteAddress === undefined) return 'closed'
  const nodeEnd = { address: normalizeAddress(localAddress), port: localPort }
  const peerEnd = { address: normalizeAddress(remoteAddress), port: remotePort }
  for (let attempt = 1; ; attempt++) {
    const owner = await lookUpOwner(nodeEnd, peerEnd)
    const mayBeSkipped = owner === 'closed' || owner === 'unlisted'
    if (!mayBeSkipped || attempt === ATTEMPTS) return owner
  }
}

async function lookUpOwner(nodeEnd: Endpoint, peerEnd: Endpoint): Promise<SocketOwner> {
  let isNodeEndListed = false
  for (const table of SOCKET_TABLES) {
    const text = await table.read()
    if (text === undefined) return 'unknown'
    for (const line of linesWithPort(text, peerEnd.port)) {
      // The columns are: sl local_address rem_address st tx:rx tr:when retrnsmt uid timeout inode …
      const [, local = '', remote = '', , , , , uid, , inode] = line.trim().split(/\s+/)
      // A socket that no process holds has inode 0, and may be listed as owned by root.
      if (matchesEndpoint(local, peerEnd) && matchesEndpoint(remote, nodeEnd))
        return inode === '0' ? 'closed' : Number(uid)
      isNodeEndListed ||= matchesEndpoint(local, nodeEnd) && matchesEndpoint(remote, peerEnd)
    }
  }
  // A TCP reset removes both ends from the table.
  return isNodeEndListed ? 'unlisted' : 'closed'
}

/**
 * A socket table in `/proc`. Only one read runs at a time, and callers that arrive during a read
 * share the next read.
 */
class SocketTable {
  readonly #path: string
  #latestRead: Promise<unknown> = Promise.resolve()
  #nextRead: Promise<string | undefined> | undefined

  constructor(path: string) {
    this.#path = path
  }

  /**
   * Reads the table, or resolves with undefined on an error. A table that does not exist, as on
   * Linux without IPv6, is empty.
   */
  read(): Promise<string | undefined> {
    this.#nextRead ??= this.#latestRead.then(() => {
      this.#nextRead = undefined
      return readFile(this.#path, 'latin1').catch(({ code }: NodeJS.ErrnoException) =>
        code === 'ENOENT' ? '' : undefined,
      )
    })
    this.#latestRead = this.#nextRead
    return this.#nextRead
  }
}

const SOCKET_TABLES = ['/proc/net/tcp', '/proc/net/tcp6'].map((path) => new SocketTable(path))

/**
 * Yields the lines that contain `port`. Uses `indexOf`, because splitting a table of thousands of
 * sockets would block the event loop.
 */
function* linesWithPort(table: string, port: number): Iterable<string> {
  const needle = `:${port.toString(16).toUpperCase().padStart(4, '0')} `
  for (let at = table.indexOf(needle); at >= 0; at = table.indexOf(needle, at + 1)) {
    const lineStart = table.lastIndexOf('\n', at) + 1
    const lineEnd = table.indexOf('\n', at)
    yield table.slice(lineStart, lineEnd)
  }
}

/**
 * Reports whether a table entry matches an endpoint. `entry` is `<address>:<port>` in hex, with the
 * address as 32-bit words in host byte order.
 */
function matchesEndpoint(entry: string, { address, port }: Endpoint): boolean {
  const colonAt = entry.indexOf(':')
  if (Number.parseInt(entry.slice(colonAt + 1), 16) !== port) return false
  return parseHexAddress(entry.slice(0, colonAt)) === address
}

function parseHexAddress(hex: string): string {
  const bytes = Buffer.from(hex, 'hex')
  if (endianness() === 'LE') bytes.swap32()
  if (bytes.length === 4) return bytes.join('.')
  // Insert a colon after each group of four digits. `SocketAddress` then shortens the address.
  const address = bytes.toString('hex').replace(/.{4}(?!$)/g, '$&:')
  return normalizeAddress(new SocketAddress({ address, family: 'ipv6' }).address)
}

/**
 * Strips the IPv6 zone and the IPv4-mapped prefix, since the two ends of a connection may use
 * different address families.
 */
function normalizeAddress(address: string): string {
  return address.replace(/^::ffff:(?=\d+\.)|%.*$/g, '')
}
