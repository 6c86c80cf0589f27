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

/** Time limit for a login, which takes only a few round trips. */
const LOGIN_TIMEOUT_MS = 10_000

/**
 * Connection limit per blueprint. A consumer opens two or three connections, and each can hold a
 * response in memory.
 */
const CONNECTIONS_MAX = 2_000

/** Revocation check interval. A connection outlives its token by at most this long. */
const REVOCATION_CHECK_MS = 1_000

/** Minimum time between warnings, since a rejected client retries many times a second. */
const WARNING_INTERVAL_MS = 1_000

type Dependencies = {
  readonly gateway: Gateway
  readonly log: Log
  /** The address that clients on other machines use to reach this node. */
  readonly advertise?: string | undefined
}

/** State shared by one blueprint's connections in the owning process. */
type BlueprintState = { readonly groups: GroupRequests; readonly sockets: Set<Duplex> }

/**
 * The Kafka protocol server. A client logs in at any node, which forwards the whole connection to
 * the process that owns the blueprint's topics.
 */
export class KafkaServer implements KafkaProtocol {
  readonly #gateway: Gateway
  readonly #log: Log
  readonly #advertise: string | undefined
  readonly #states = new WeakMap<Broker, BlueprintState>()
  #warnedAtMs = -Infinity

  constructor({ gateway, log, advertise }: Dependencies) {
    this.#gateway = gateway
    this.#log = log
    this.#advertise = advertise
  }

  accept(socket: Socket): void {
    socket.on('error', () => socket.destroy())
    this.#admit(socket).catch((error) => {
      this.#logFailure(error)
      socket.destroy()
    })
  }

  acceptForwarded(socket: Duplex, broker: Broker, note: string): void {
    socket.on('error', () => socket.destroy())
    this.#serve(socket, broker, JSON.parse(note))
  }

  /** Logs why a client was disconnected before its login. */
  logRefusal(socket: Socket, reason: string): void {
    this.#warn(this.#originOf(socket), reason)
  }

  async #admit(socket: Socket): Promise<void> {
    const origin = this.#originOf(socket)
    const timeout = setTimeout(() => socket.destroy(), LOGIN_TIMEOUT_MS).unref()
    const admitted = await logIn(socket, this.#gateway)
    if (!admitted.ok) {
      const { reason, response } = admitted.error
      if (reason !== undefined) this.#warn(origin, reason)
      socket.resume().end(response ?? '')
      return
    }
    clearTimeout(timeout)
    const { login, response } = admitted.value
    const route = await this.#gateway.route(login.blueprint, JSON.stringify(origin))
    if (!route.ok) {
      this.#warn(origin, route.error.detail)
      socket.destroy()
    } else if (socket.destroyed) {
      if (route.value.kind === 'remote') route.value.socket.destroy()
    } else {
      socket.write(response)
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
    const { groups, sockets } = this.#ensureState(broker)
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
      failed: (error) => this.#logFailure(error),
    }).serve()
  }

  #ensureState(broker: Broker): BlueprintState {
    const existing = this.#states.get(broker)
    if (existing !== undefined) return existing
    const state = { groups: new GroupRequests(broker), sockets: new Set<Duplex>() }
    this.#states.set(broker, state)
    broker.onClose(() => {
      for (const socket of state.sockets) socket.destroy()
    })
    return state
  }

  #originOf(socket: Socket): Origin {
    const { localAddress = '', localPort = 0, remoteAddress = '' } = socket
    const serverName = (socket as Partial<TLSSocket>).servername || undefined
    const connection = { localAddress, localPort, remoteAddress, serverName }
    const endpoint = endpointOf(connection, this.#advertise)
    // Kafka reports client hosts with a leading slash.
    return { endpoint, clientHost: `/${plainAddress(remoteAddress)}` }
  }

  #warn({ clientHost }: Origin, reason: string): void {
    if (performance.now() < this.#warnedAtMs + WARNING_INTERVAL_MS) return
    this.#warnedAtMs = performance.now()
    this.#log.warn({ client: clientHost.slice(1), reason }, 'closed a Kafka connection')
  }

  #logFailure(error: unknown): void {
    this.#log.error({ error: (error as Error).stack }, 'a Kafka request failed')
  }
}

/** Pipes two sockets together. When one side closes, its remaining data is still delivered. */
function forward(client: Duplex, owner: Duplex): void {
  owner.on('error', () => owner.destroy())
  pipeUntilClosed(client, owner)
  pipeUntilClosed(owner, client)
}

function pipeUntilClosed(from: Duplex, to: Duplex): void {
  from.pipe(to)
  from.once('close', () => to.end(() => to.destroy()))
}

function closeWhenRevoked(socket: Socket, login: Login): void {
  const check = setInterval(() => {
    if (login.isRevoked()) socket.destroy()
  }, REVOCATION_CHECK_MS)
  check.unref()
  socket.once('close', () => clearInterval(check))
}
