import { spawn } from 'node:child_process'
import { lookup } from 'node:dns/promises'
import { once } from 'node:events'
import { BoundSocket } from 'node:net'
import { FIRST_SOCKET_FD, PEER_FD_VARIABLE } from '../../base/sockets.ts'
import type { ListenSpec } from './protocol.ts'

type Listener = { readonly socket: BoundSocket; users: number }

/**
 * Owns the sockets on which programs accept external connections. Programs that request the same
 * address share one socket, so that one can replace the other without downtime: connections wait in
 * the backlog until a program accepts them.
 */
export class Listeners {
  readonly #byAddress = new Map<string, Promise<Listener>>()

  /**
   * Opens or reuses the sockets for `spec`, and returns their file descriptors. Rejects if an
   * address has no free port, except for the loopback socket, which is then left out. Call `leave`
   * once for each successful call.
   */
  async join(spec: ListenSpec): Promise<readonly number[]> {
    const joined: ListenAddress[] = []
    const descriptors: number[] = []
    try {
      for (const address of requiredAddressesOf(spec)) {
        descriptors.push(await this.#join(address))
        joined.push(address)
      }
    } catch (cause) {
      for (const address of joined) await this.#leave(address)
      throw cause
    }
    for (const address of loopbackAddressesOf(spec)) {
      // The program reports the missing socket, and keeps serving on its other sockets.
      const descriptor = await this.#join(address).catch(() => undefined)
      if (descriptor !== undefined)
        descriptors.splice(publicAddressesOf(spec).length, 0, descriptor)
    }
    return descriptors
  }

  /** Releases the sockets that `join` returned, and closes each socket that has no other user. */
  async leave(spec: ListenSpec, descriptors: readonly number[]): Promise<void> {
    const addresses = [...requiredAddressesOf(spec), ...loopbackAddressesOf(spec)]
    // The loopback address has no descriptor if it could not be opened.
    const joined = addresses.slice(0, descriptors.length)
    for (const address of joined) await this.#leave(address)
  }

  async #join(address: ListenAddress): Promise<number> {
    const key = JSON.stringify(address)
    const opening = this.#byAddress.get(key) ?? open(address)
    this.#byAddress.set(key, opening)
    try {
      const listener = await opening
      listener.users++
      return listener.socket.fd()
    } catch (cause) {
      this.#byAddress.delete(key)
      throw cause
    }
  }

  async #leave(address: ListenAddress): Promise<void> {
    const key = JSON.stringify(address)
    const listener = await this.#byAddress.get(key)
    if (listener === undefined) return
    listener.users--
    if (listener.users > 0) return
    this.#byAddress.delete(key)
    listener.socket.close()
  }
}

/** Returns the environment variables that describe the sockets of `join` to the program. */
export function socketVariables(spec: ListenSpec, sockets: readonly number[]): [string, string][] {
  if (spec.peerHost === undefined) return [['LISTEN_FDS', `${sockets.length}`]]
  const count = sockets.length - 1
  return [
    ['LISTEN_FDS', `${count}`],
    [PEER_FD_VARIABLE, `${FIRST_SOCKET_FD + count}`],
  ]
}

type ListenAddress = Pick<ListenSpec, 'host' | 'ports'> & {
  /**
   * Part of the socket's key, so that the loopback socket is never shared with a public socket that
   * has the same port.
   */
  readonly isInternal?: true
}

function requiredAddressesOf(spec: ListenSpec): readonly ListenAddress[] {
  const { peerHost, ports } = spec
  const addresses = publicAddressesOf(spec)
  return peerHost === undefined ? addresses : [...addresses, { host: peerHost, ports }]
}

function publicAddressesOf({ host, ports, tlsPorts }: ListenSpec): readonly ListenAddress[] {
  const addresses = [{ host, ports }]
  if (tlsPorts !== undefined) addresses.push({ host, ports: tlsPorts })
  return addresses
}

function loopbackAddressesOf({ loopbackPort }: ListenSpec): readonly ListenAddress[] {
  return loopbackPort === undefined
    ? []
    : [{ host: '127.0.0.1', ports: [loopbackPort], isInternal: true }]
}

/** Opens a listening socket on the first free port. */
async function open({ host, ports }: ListenAddress): Promise<Listener> {
  const { address } = await lookup(host)
  for (const port of ports) {
    const socket = bind(address, port)
    if (socket === undefined) continue
    if (await startListening(socket)) return { socket, users: 0 }
    socket.close()
  }
  const range =
    ports.length === 1 ? `port ${ports[0]} is` : `ports ${ports[0]} to ${ports.at(-1)} are`
  throw new Error(`${range} in use on ${host}`)
}

/** Binds a socket. Returns undefined if the port is in use. */
function bind(host: string, port: number): BoundSocket | undefined {
  try {
    return new BoundSocket({ host, port })
  } catch (cause) {
    const { code } = cause as NodeJS.ErrnoException
    if (code === 'EADDRINUSE') return undefined
    if (code === 'EACCES') throw new Error(`port ${port} ${NEEDS_ROOT}`)
    throw cause
  }
}

const NEEDS_ROOT =
  'is a privileged port: start the node as root, or give it the capability CAP_NET_BIND_SERVICE'

/**
 * Puts a bound socket into the listening state, and reports whether that succeeded. Until then,
 * other processes can bind the same port. A Node process that listens also accepts connections, so
 * a child process calls listen and exits immediately.
 */
async function startListening(socket: BoundSocket): Promise<boolean> {
  const child = spawn(process.execPath, ['--eval', LISTEN_SCRIPT], {
    stdio: ['ignore', 'ignore', 'ignore', socket.fd()],
    env: {},
  })
  const [code] = await once(child, 'exit')
  return code === 0
}

const LISTEN_SCRIPT = `require('node:net').createServer().on('error', () => process.exit(1))
  .listen({ fd: 3 }, () => process.exit(0))`
