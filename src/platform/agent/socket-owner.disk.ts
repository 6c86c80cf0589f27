import { readFileSync } from 'node:fs'
import { type Socket, SocketAddress } from 'node:net'
import { endianness } from 'node:os'

/**
 * The user whose process has the other end of a connection. `closed`: that end is closed, and Linux
 * no longer says whose it was. `elsewhere`: it is not on this machine, or the system does not tell.
 * `unknown`: the list of sockets cannot be read now, for want of a file descriptor for example.
 */
export type SocketOwner = number | 'closed' | 'elsewhere' | 'unknown'

/** Read once for each connection: the list has all connections of the machine. */
export function ownerOfSocket(socket: Socket): SocketOwner {
  const owner = known.get(socket) ?? readOwner(socket)
  if (owner !== 'unknown') known.set(socket, owner)
  return owner
}

const known = new WeakMap<Socket, SocketOwner>()

type Endpoint = { readonly address: string; readonly port: number }

function readOwner(socket: Socket): SocketOwner {
  const { localAddress, localPort = 0, remoteAddress, remotePort = 0 } = socket
  if (localAddress === undefined || remoteAddress === undefined) return 'closed'
  const here = { address: plainAddress(localAddress), port: localPort }
  const there = { address: plainAddress(remoteAddress), port: remotePort }
  const owner = lookUpOwner(here, there)
  const isLoopback = /^(?:127\.|::1$)/.test(here.address)
  // Linux lists a page at a time, and may skip a socket when others close meanwhile.
  const isDoubtful = owner === 'closed' || (owner === 'elsewhere' && isLoopback)
  return isDoubtful ? lookUpOwner(here, there) : owner
}

function lookUpOwner(here: Endpoint, there: Endpoint): SocketOwner {
  const sockets = readSockets()
  if (sockets === undefined) return 'unknown'
  // The node's own listener is in every list that the system really keeps.
  if (sockets.length === 0) return 'elsewhere'
  let isConnected = false
  for (const line of sockets) {
    // sl local_address rem_address st tx:rx tr:when retrnsmt uid timeout inode …
    const [, local = '', remote = '', , , , , uid, , inode] = line.trim().split(/\s+/)
    // A socket that no process holds has no inode, and may be listed as root's.
    if (isAt(local, there) && isAt(remote, here)) return inode === '0' ? 'closed' : Number(uid)
    isConnected ||= isAt(local, here) && isAt(remote, there)
  }
  // A reset takes both ends off the list.
  return isConnected ? 'elsewhere' : 'closed'
}

/** Undefined if a list cannot be read. A system may lack one: macOS, or Linux without IPv6. */
function readSockets(): readonly string[] | undefined {
  const lists: string[] = []
  for (const file of ['/proc/net/tcp', '/proc/net/tcp6']) {
    try {
      lists.push(readFileSync(file, 'latin1'))
    } catch (cause) {
      if ((cause as NodeJS.ErrnoException).code !== 'ENOENT') return undefined
    }
  }
  return lists.flatMap((list) => list.trimEnd().split('\n').slice(1))
}

/** `listed` is an address and a port in hex, the address in words of the machine's byte order. */
function isAt(listed: string, { address, port }: Endpoint): boolean {
  const colonAt = listed.indexOf(':')
  if (Number.parseInt(listed.slice(colonAt + 1), 16) !== port) return false
  return addressOf(listed.slice(0, colonAt)) === address
}

function addressOf(hex: string): string {
  const bytes = Buffer.from(hex, 'hex')
  if (endianness() === 'LE') bytes.swap32()
  if (bytes.length === 4) return bytes.join('.')
  const address = bytes.toString('hex').replace(/.{4}(?!$)/g, '$&:')
  return plainAddress(new SocketAddress({ address, family: 'ipv6' }).address)
}

/** Without a zone, and an IPv4 address as itself: the two ends may be of different families. */
function plainAddress(address: string): string {
  return address.replace(/^::ffff:(?=\d+\.)|%.*$/g, '')
}
