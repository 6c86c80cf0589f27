import type { Socket } from 'node:net'
import { MULTIPLEXER_PROTOCOL } from '../../slice/calls/index.ts'
import type { MultiplexedStream, Multiplexer } from '../../slice/calls/multiplexer.tcp.ts'
import { connectMultiplexer } from '../../slice/calls/multiplexer-connect.http.ts'
import type { InstanceTraffic } from '../../slice/route-table/index.ts'
import type { UpstreamRequest } from '../proxy/response.http.ts'
import { type Address, Connection, type ForwardOutcome } from './connection.tcp.ts'
import { Ejection } from './ejection.ts'
import type { RouterLinks } from './router-links.tcp.ts'

export type UpstreamOptions = {
  /** The name that appears in logs. */
  readonly name: string
  readonly address: Address
  /** Set if the upstream is another node's router. `name` is then the router's URL. */
  readonly links: RouterLinks | undefined
  /** Called when the program has failed so often that it should be ejected. */
  readonly onFailing: () => void
}

/** The connection pool of one program. Each connection carries one request at a time. */
export class Upstream {
  readonly #options: UpstreamOptions
  readonly #ejection = new Ejection()
  #connections: Connection[] = []
  /** Idle connections, with the most recently used one last. */
  #idle: Connection[] = []
  #inFlight = 0
  readonly #stats = { requests: 0, failures: 0, underWay: 0 }
  /** Undefined until the program has offered multiplexing, and again once it is shutting down. */
  #multiplexer: Multiplexer | undefined
  #isOpeningMultiplexer = false

  constructor(options: UpstreamOptions) {
    this.#options = options
  }

  get name(): string {
    return this.#options.name
  }

  get port(): number {
    return this.#options.address.port
  }

  get isRouter(): boolean {
    return this.#options.links !== undefined
  }

  /** Returns the number of requests that have not finished yet. */
  get inFlight(): number {
    return this.#inFlight
  }

  /** Returns the request statistics since this upstream was created. */
  get stats(): Omit<InstanceTraffic, 'instance'> {
    return this.#stats
  }

  get isEjected(): boolean {
    return this.#ejection.isActive
  }

  /** Ejects the program, and returns the duration in milliseconds. */
  eject(): number {
    return this.#ejection.begin()
  }

  /** Streams the request to the program and the response to the client. Never rejects. */
  forward(upstreamRequest: UpstreamRequest): Promise<ForwardOutcome> {
    this.#inFlight++
    const { links } = this.#options
    if (links !== undefined) return this.#forwardToRouter(upstreamRequest, links)
    const multiplexer = this.#multiplexer
    const needsOwnConnection = multiplexer !== undefined && !canMultiplex(upstreamRequest)
    if (needsOwnConnection) return this.#connect().forward(upstreamRequest)
    const connection = this.#takeIdle() ?? this.#connect(multiplexer?.open())
    return connection.forward(upstreamRequest)
  }

  /** Updates the load average and the timers. Call it every `periodMs`. */
  tick(periodMs: number): void {
    const deviation = this.#inFlight - this.#stats.underWay
    this.#stats.underWay += (deviation * periodMs) / AVERAGE_MS
    this.#ejection.tick(periodMs)
    for (const connection of this.#connections) connection.tick(periodMs)
    this.#connections = this.#connections.filter(({ isOpen }) => isOpen)
    this.#idle = this.#idle.filter(({ isOpen }) => isOpen)
  }

  closeIdle(): void {
    for (const connection of this.#idle.splice(0)) connection.close()
  }

  /** Closes idle connections, and the multiplexer once its requests have completed. */
  close(): void {
    this.closeIdle()
    this.#multiplexer?.close()
  }

  async #forwardToRouter(request: UpstreamRequest, links: RouterLinks): Promise<ForwardOutcome> {
    let idle = this.#takeIdle()
    while (idle?.socket && links.isDraining(idle.socket)) {
      idle.close()
      idle = this.#takeIdle()
    }
    if (idle !== undefined) return idle.forward(request)
    const socket = await links.connect(this.name)
    // While connecting, the client may have disconnected or the route's deadline may have passed.
    const isPending = !request.response.destroyed && !request.response.writableEnded
    if (socket !== undefined && isPending) return this.#connect(socket).forward(request)
    this.#inFlight--
    if (socket === undefined) this.#recordOutcome('not-taken', undefined)
    else socket.destroy()
    return isPending ? 'not-taken' : 'answered'
  }

  #connect(destination: Address | MultiplexedStream | Socket = this.#options.address): Connection {
    const connection = new Connection(destination, this.#release)
    this.#connections.push(connection)
    return connection
  }

  #takeIdle(): Connection | undefined {
    let connection = this.#idle.pop()
    while (connection !== undefined && !connection.isIdle) connection = this.#idle.pop()
    return connection
  }

  readonly #release = (connection: Connection, outcome: ForwardOutcome): void => {
    this.#inFlight--
    // If the program closed one connection, its idle connections are probably closed too.
    if (outcome === 'no-answer') this.closeIdle()
    if (connection.isIdle) {
      // The pool holds multiplexed streams while there is a multiplexer, and sockets otherwise.
      const hasMultiplexer = this.#multiplexer !== undefined
      if (connection.isMultiplexed === hasMultiplexer) this.#idle.push(connection)
      else connection.close()
    }
    if (connection.head?.upgrade === MULTIPLEXER_PROTOCOL) void this.#openMultiplexer()
    this.#recordOutcome(outcome, connection.head?.status)
  }

  #recordOutcome(outcome: ForwardOutcome, status: number | undefined): void {
    const hasFailed = this.#isFailure(outcome, status)
    if (hasFailed === undefined) return
    this.#stats.requests++
    if (hasFailed) this.#stats.failures++
    if (this.#ejection.record(hasFailed)) this.#options.onFailing()
  }

  /** Opens a multiplexer after the program has offered one in a response. */
  async #openMultiplexer(): Promise<void> {
    if (this.isRouter || this.#isOpeningMultiplexer || this.#multiplexer !== undefined) return
    this.#isOpeningMultiplexer = true
    const onLeave = () => {
      this.#multiplexer = undefined
      this.closeIdle()
    }
    const multiplexer = await connectMultiplexer(this.#options.address, onLeave)
    this.#isOpeningMultiplexer = false
    if (!multiplexer?.isOpen) return
    this.#multiplexer = multiplexer
    this.closeIdle()
  }

  /**
   * Reports whether the outcome counts as a failure of the program. Returns undefined if it says
   * nothing about the program: a client may disconnect, and a router is not responsible for the
   * instances behind it.
   */
  #isFailure(outcome: ForwardOutcome, status: number | undefined): boolean | undefined {
    const { isRouter } = this
    if (outcome === 'answered') {
      if (status === undefined) return undefined
      return status >= 500 && !isRouter
    }
    if (outcome === 'not-taken') return true
    const isClientError = outcome === 'no-json' || outcome === 'too-large'
    if (isRouter || isClientError) return undefined
    return true
  }
}

/**
 * Time constant of the moving average of requests in flight. The node reads the average every 5 s.
 */
const AVERAGE_MS = 4_000

/**
 * Largest multiplexed body. A larger body gets its own connection, so it blocks no other request.
 */
const MULTIPLEXED_BODY_BYTES_MAX = 64 * 1_024

function canMultiplex({ request, body, expects }: UpstreamRequest): boolean {
  if (body === undefined) return expects !== 'upgrade'
  const length = request.headers['content-length']
  return length !== undefined && Number(length) <= MULTIPLEXED_BODY_BYTES_MAX
}
