import { readFileSync } from 'node:fs'
import type { Socket } from 'node:net'

/**
 * The user whose process has the other end of a connection from this machine, on Linux; undefined
 * for others. Read once for each connection: the list has all connections of the machine.
 */
export function ownerOfSocket(socket: Socket): number | undefined {
  if (known.has(socket)) return known.get(socket)
  const owner = readOwner(socket)
  known.set(socket, owner)
  return owner
}

const known = new WeakMap<Socket, number | undefined>()

function readOwner({ remotePort = 0, localPort = 0 }: Socket): number | undefined {
  for (const file of ['/proc/net/tcp', '/proc/net/tcp6']) {
    for (const line of linesOf(file)) {
      // sl local_address rem_address st tx:rx tr:when retrnsmt uid …, with ports in hex behind the
      // addresses.
      const [, local = '', remote = '', , , , , uid] = line.trim().split(/\s+/)
      if (portOf(local) === remotePort && portOf(remote) === localPort) return Number(uid)
    }
  }
  return undefined
}

function linesOf(file: string): readonly string[] {
  try {
    return readFileSync(file, 'latin1').split('\n').slice(1)
  } catch {
    return []
  }
}

function portOf(address: string): number {
  return Number.parseInt(address.slice(address.lastIndexOf(':') + 1), 16)
}
