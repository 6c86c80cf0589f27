import { spawn } from 'node:child_process'
import { lookup } from 'node:dns/promises'
import { once } from 'node:events'
import { BoundSocket } from 'node:net'
import type { ListenSpec } from './protocol.ts'

type Listener = { readonly socket: BoundSocket; users: number }

/**
 * The sockets on which programs take connections from outside. Programs that ask for the same
 * address get the same socket, so that one can replace the other: there is no moment in which
 * nobody listens, and connections wait until somebody takes them.
 */
export class Listeners {
  readonly #open = new Map<string, Promise<Listener>>()

  /**
   * Opens the sockets, or gives those that are open; rejects when one has no free port. Call
   * `leave` once for each success.
   */
  async join(spec: ListenSpec): Promise<readonly number[]> {
    const joined: ListenAddress[] = []
    const files: number[] = []
    try {
      for (const address of addressesIn(spec)) {
        files.push(await this.#join(address))
        joined.push(address)
      }
      return files
    } catch (cause) {
      for (const address of joined) await this.#leave(address)
      throw cause
    }
  }

  /** Closes the sockets that nobody else uses. */
  async leave(spec: ListenSpec): Promise<void> {
    for (const address of addressesIn(spec)) await this.#leave(address)
  }

  async #join(address: ListenAddress): Promise<number> {
    const key = JSON.stringify(address)
    const opening = this.#open.get(key) ?? open(address)
    this.#open.set(key, opening)
    try {
      const listener = await opening
      listener.users++
      return listener.socket.fd()
    } catch (cause) {
      this.#open.delete(key)
      throw cause
    }
  }

  async #leave(address: ListenAddress): Promise<void> {
    const key = JSON.stringify(address)
    const listener = await this.#open.get(key)
    if (listener === undefined || --listener.users > 0) return
    this.#open.delete(key)
    listener.socket.close()
  }
}

type ListenAddress = Pick<ListenSpec, 'host' | 'ports'>

function addressesIn({ host, ports, tlsPorts }: ListenSpec): readonly ListenAddress[] {
  return [{ host, ports }, ...(tlsPorts === undefined ? [] : [{ host, ports: tlsPorts }])]
}

/** On the first port that is free. */
async function open({ host, ports }: ListenAddress): Promise<Listener> {
  const { address } = await lookup(host)
  for (const port of ports) {
    const socket = bind(address, port)
    if (socket === undefined) continue
    if (await listens(socket)) return { socket, users: 0 }
    socket.close()
  }
  const range =
    ports.length === 1 ? `port ${ports[0]} is` : `ports ${ports[0]} to ${ports.at(-1)} are`
  throw new Error(`${range} in use on ${host}`)
}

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
 * Several processes may bind a port until one listens, and a process that listens also takes
 * connections. So another one begins to, and ends before any can come.
 */
async function listens(socket: BoundSocket): Promise<boolean> {
  const helper = spawn(process.execPath, ['--eval', LISTEN], {
    stdio: ['ignore', 'ignore', 'ignore', socket.fd()],
    env: {},
  })
  const [code] = await once(helper, 'exit')
  return code === 0
}

const LISTEN = `require('node:net').createServer().on('error', () => process.exit(1))
  .listen({ fd: 3 }, () => process.exit(0))`
