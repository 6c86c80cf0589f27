import type { Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import type { TLSSocket } from 'node:tls'
import type { Log } from 'aether/slice'
import type { Broker, Login } from '../broker.ts'
import type { Gateway, KafkaProtocol } from '../gateway.tcp.ts'
import { Connection } from './connection.tcp.ts'
import { endpointOf, plainAddress } from './endpoint.ts'
import { GroupRequests } from './group/requests.driver.ts'
import { logIn } from './login.tcp.ts'
import { type Origin, Session } from './session.driver.ts'

/** A login is three round trips. */
const LOGIN_TIMEOUT_MS = 10_000

/**
 * The connections of one blueprint. A consumer has two or three, and each holds a response in
 * memory.
 */
const CONNECTIONS_MAX = 2_000

/** How long a connection outlives its token. */
const REVOCATION_CHECK_MS = 1_000

/** A client that is refused tries again many times a second. */
const WARNING_INTERVAL_MS = 1_000

type Dependencies = {
  readonly gateway: Gateway
  readonly log: Log
  /** The node's setting: how clients on other machines reach it. */
  readonly advertise?: string | undefined
}

/** What the connections of one blueprint share, in the process that owns it. */
type Served = { readonly groups: GroupRequests; readonly sockets: Set<Duplex> }

/**
 * The Kafka protocol. A client logs in at any node, and is then served by the process that owns
 * its blueprint's topics, to which the whole connection is forwarded.
 */
export class KafkaServer implements KafkaProtocol {
  readonly #gateway: Gateway
  readonly #log: Log
  readonly #advertise: string | undefined
  readonly #served = new WeakMap<Broker, Served>()
  #warnedAtMs = -Infinity

  constructor({ gateway, log, advertise }: Dependencies) {
    this.#gateway = gateway
    this.#log = log
    this.#advertise = advertise
  }

  accept(socket: Socket): void {
    socket.on('error', () => socket.destroy())
    this.#admit(socket).catch((error) => {
      this.#fail(error)
      socket.destroy()
    })
  }

  acceptForwarded(socket: Duplex, broker: Broker, note: string): void {
    socket.on('error', () => socket.destroy())
    this.#serve(socket, broker, JSON.parse(note))
  }

  async #admit(socket: Socket): Promise<void> {
    const origin = this.#originOf(socket)
    const timeout = setTimeout(() => socket.destroy(), LOGIN_TIMEOUT_MS).unref()
    const admitted = await logIn(socket, this.#gateway)
    if (!admitted.ok) {
      const { reason, answer } = admitted.error
      if (reason !== undefined) this.#warn(origin, reason)
      socket.resume().end(answer ?? '')
      return
    }
    clearTimeout(timeout)
    const { login, answer } = admitted.value
    const route = await this.#gateway.route(login.blueprint, JSON.stringify(origin))
    if (!route.ok) {
      this.#warn(origin, route.error.detail)
      socket.destroy()
    } else if (socket.destroyed) {
      if (route.value.kind === 'remote') route.value.socket.destroy()
    } else {
      socket.write(answer)
      closeWhenRevoked(socket, login)
      if (route.value.kind === 'local') this.#serve(socket, route.value.broker, origin)
      else forward(socket, route.value.socket)
    }
  }

  #serve(socket: Duplex, broker: Broker, origin: Origin): void {
    if (broker.isClosed || socket.destroyed) {
      socket.destroy()
      return
    }
    const { groups, sockets } = this.#servedOf(broker)
    if (sockets.size >= CONNECTIONS_MAX) {
      this.#warn(
        origin,
        `${broker.blueprint} has reached the limit of ${CONNECTIONS_MAX} connections`,
      )
      socket.destroy()
      return
    }
    sockets.add(socket)
    socket.once('close', () => sockets.delete(socket))
    new Connection(socket, new Session(broker, groups, origin), {
      refused: (reason) => this.#warn(origin, reason),
      failed: (error) => this.#fail(error),
    }).serve()
  }

  #servedOf(broker: Broker): Served {
    const known = this.#served.get(broker)
    if (known !== undefined) return known
    const served = { groups: new GroupRequests(broker), sockets: new Set<Duplex>() }
    this.#served.set(broker, served)
    broker.onClose(() => {
      for (const socket of served.sockets) socket.destroy()
    })
    return served
  }

  #originOf(socket: Socket): Origin {
    const { localAddress = '', localPort = 0, remoteAddress = '' } = socket
    const serverName = (socket as Partial<TLSSocket>).servername || undefined
    const arrival = { localAddress, localPort, remoteAddress, serverName }
    const endpoint = endpointOf(arrival, this.#advertise)
    return { endpoint, clientHost: `/${plainAddress(remoteAddress)}` }
  }

  #warn({ clientHost }: Origin, reason: string): void {
    if (performance.now() < this.#warnedAtMs + WARNING_INTERVAL_MS) return
    this.#warnedAtMs = performance.now()
    this.#log.warn({ client: clientHost.slice(1), reason }, 'closed a Kafka connection')
  }

  #fail(error: unknown): void {
    this.#log.error({ error: (error as Error).stack }, 'a Kafka request failed')
  }
}

/** What one side has sent still reaches the other after it has closed. */
function forward(client: Duplex, owner: Duplex): void {
  owner.on('error', () => owner.destroy())
  for (const [from, to] of [
    [client, owner],
    [owner, client],
  ] as const) {
    from.pipe(to)
    from.once('close', () => to.end(() => to.destroy()))
  }
}

function closeWhenRevoked(socket: Socket, login: Login): void {
  const check = setInterval(() => login.isRevoked() && socket.destroy(), REVOCATION_CHECK_MS)
  check.unref()
  socket.once('close', () => clearInterval(check))
}
