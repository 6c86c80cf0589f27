import { createServer, type IncomingHttpHeaders, type RequestListener, request } from 'node:http'
import {
  type AddressInfo,
  connect,
  createServer as createTcpServer,
  type Server,
  type Socket,
} from 'node:net'
import { text as textOf } from 'node:stream/consumers'
import { derivePreSharedKey } from '#pre-shared-key'
import { HttpRouter } from '../../src/routing/proxy/router.http.ts'
import type { Route } from '../../src/slice/route-table/index.ts'
import { SEED } from '../support/fixture/seed.ts'
import { seededRandom } from '../support/twin/random.ts'

type RunningRouter = {
  readonly router: HttpRouter
  readonly port: number
  readonly warnings: readonly string[]
}

/** The view with which routers reach each other. */
export const LINKS = {
  peerSecret: 's',
  links: {
    keys: [derivePreSharedKey(Buffer.from('secret'), 'service http-routing')],
    olderNodes: [],
  },
}

/** A router with the programs behind it and the clients before it, for one test file. */
export class Place {
  readonly #ends: (() => void)[] = []

  /** Routes `/shop/*` to the programs at these ports, and returns its own. */
  router(...ports: readonly number[]): Promise<RunningRouter> {
    return this.limitedRouter({}, ...ports)
  }

  /** `limits` are those of the route, or any other of its settings. */
  async limitedRouter(limits: Partial<Route>, ...ports: readonly number[]): Promise<RunningRouter> {
    const warnings: string[] = []
    const router = new HttpRouter(
      { warn: (_, message) => warnings.push(message) },
      seededRandom(SEED),
    )
    const targets = ports.map((port, at) => ({ instance: `web.${at}`, port, isLeaving: false }))
    const routes = [{ path: '/shop/*', blueprint: 'shop', slice: 'web', targets, ...limits }]
    router.use({ version: '1', hop: 'secret', routes })
    router.links.use(LINKS)
    const port = await router.listen('127.0.0.1', 0)
    this.#ends.push(() => void router.close())
    return { router, port, warnings }
  }

  /** `upgrade` gets the connections that ask for another protocol. */
  program(handle: RequestListener, upgrade?: (socket: Socket, request) => void): Promise<number> {
    const server = createServer(handle)
    if (upgrade !== undefined) server.on('upgrade', (request, socket) => upgrade(socket, request))
    return this.#listen(server)
  }

  /** One that reports each byte it gets. `answer` is called with all that a connection has brought so far. */
  async rawProgram(answer: (received: string, socket: Socket) => void): Promise<number> {
    return this.#listen(
      createTcpServer((socket) => {
        let received = ''
        socket.on('error', () => {})
        socket.on('data', (bytes) => {
          received += bytes.toString('latin1')
          answer(received, socket)
        })
      }),
    )
  }

  /** Sends this, and nothing else; the client leaves when the test file ends. */
  client(port: number, text: string): Client {
    const socket = connect(port, '127.0.0.1')
    this.#ends.push(() => socket.destroy())
    socket.write(text, 'latin1')
    return new Client(socket)
  }

  end(): void {
    for (const end of this.#ends.splice(0)) end()
  }

  async #listen(server: Server): Promise<number> {
    const sockets = new Set<Socket>()
    server.on('connection', (socket: Socket) => sockets.add(socket))
    this.#ends.push(() => {
      server.close()
      for (const socket of sockets) socket.destroy()
    })
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
    return (server.address() as AddressInfo).port
  }
}

type ProxyResponse = { status: number; headers: IncomingHttpHeaders; body: string }

/** Sends a request without a body, with its path as it is written. */
export function ask(
  port: number,
  path: string,
  headers = {},
  method = 'GET',
): Promise<ProxyResponse> {
  return new Promise((resolve, reject) => {
    request({ host: '127.0.0.1', port, path, method, headers, agent: false }, (response) => {
      const { statusCode: status = 0, headers } = response
      textOf(response).then((body) => resolve({ status, headers, body }), reject)
    })
      .on('error', reject)
      .end()
  })
}

export class Client {
  readonly socket: Socket
  #received = ''
  #tick = () => {}

  constructor(socket: Socket) {
    this.socket = socket
    socket.on('error', () => {})
    socket.on('data', (bytes) => {
      this.#received += bytes.toString('latin1')
      this.#tick()
    })
    socket.on('close', () => this.#tick())
  }

  /** Resolves with all that has come once it has this in it; rejects when the connection ends before. */
  until(part: string): Promise<string> {
    return new Promise((resolve, reject) => {
      this.#tick = () => {
        if (this.#received.includes(part)) {
          this.#tick = () => {}
          resolve(this.#received)
        } else if (this.socket.closed) reject(new Error(`ended after ${this.#received}`))
      }
      this.#tick()
    })
  }

  /** Resolves with all that has come when the router closes the connection. */
  ended(): Promise<string> {
    return new Promise((resolve) => {
      this.#tick = () => {
        if (this.socket.closed) resolve(this.#received)
      }
      this.#tick()
    })
  }
}
