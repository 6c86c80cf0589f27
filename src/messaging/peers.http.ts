/** Requests to the messaging processes of other nodes, sent over HTTP on the client port. */
import { Agent, type ClientRequestArgs, type IncomingMessage, request } from 'node:http'
import type { Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import { callbackify } from 'node:util'
import type { ServiceView } from 'aether/slice'
import type { Peer } from 'aether/slice/placement'
import type { PeerLinks } from 'aether/slice/service'
import { ok } from '../base/result.ts'
import type { BrokerResult } from './broker.ts'
import { NOT_OWNER, refuse } from './refusal.ts'

export const NOTE_HEADER = 'aether-note'
const BLUEPRINT_HEADER = 'aether-blueprint'

/** Connect timeout, needed because a dead host does not refuse connections. */
const CONNECT_TIMEOUT_MS = 2_000

/** Idle timeout of pooled connections. It is shorter than the server's keep-alive timeout. */
const IDLE_TIMEOUT_MS = 30_000

/** An HTTP status and a JSON body. */
export type Reply = { readonly status: number; readonly body: Uint8Array | string }

export class Peers {
  /** Authenticated incoming connections from peers. */
  readonly accepted = new WeakSet<Duplex>()
  readonly #links: PeerLinks
  readonly #agent = new Agent({ keepAlive: true, timeout: IDLE_TIMEOUT_MS })

  constructor(links: PeerLinks) {
    this.#links = links
    this.#agent.createConnection = (options, done: ConnectCallback) => {
      const { connect } = options as PeerRequestArgs
      callbackify(connect)(done)
      return undefined
    }
    const keepSocketAlive = this.#agent.keepSocketAlive.bind(this.#agent)
    this.#agent.keepSocketAlive = (socket) =>
      !links.isDraining(socket as Socket) && keepSocketAlive(socket)
  }

  use(view: ServiceView): void {
    this.#links.use(view)
  }

  /** Returns the blueprint of a peer's request, or undefined if the sender is not a peer. */
  blueprintOf({ socket, headers }: IncomingMessage): string | undefined {
    return this.accepted.has(socket) ? `${headers[BLUEPRINT_HEADER]}` : undefined
  }

  /**
   * Sends a request to a peer. Fails with `unavailable` only if the request was not executed, and
   * with `outcome-unknown` if it may have been.
   */
  post(peer: Peer, call: PeerCall, signal: AbortSignal): Promise<BrokerResult<Reply>> {
    return new Promise((resolve) => {
      const outgoing = this.#request(peer, call, {}, signal)
      const fail = () => resolve(outgoing.socket ? CONNECTION_LOST : UNREACHABLE)
      outgoing.on('error', fail).on('response', (response) => {
        const status = response.statusCode ?? 0
        // A different process now listens at the peer's address.
        if (status === 401) resolve(NOT_OWNER)
        buffer(response).then((body) => resolve(ok({ status, body })), fail)
      })
      outgoing.end(call.body)
    })
  }

  /** Opens a connection that the peer hands to its Kafka server. */
  tunnel(peer: Peer, blueprint: string, note: string, signal: AbortSignal) {
    const headers = {
      connection: 'upgrade',
      upgrade: 'kafka',
      [NOTE_HEADER]: encodeURIComponent(note),
    }
    return new Promise<BrokerResult<Duplex>>((resolve) => {
      const outgoing = this.#request(peer, { blueprint, path: '/kafka' }, headers, signal)
      outgoing.on('error', () => resolve(UNREACHABLE))
      outgoing.on('response', (response) => {
        response.destroy()
        resolve(NOT_OWNER)
      })
      outgoing.on('upgrade', (_response, socket) => {
        socket.setTimeout(0)
        socket.on('error', noop)
        resolve(ok(socket))
      })
      outgoing.end()
    })
  }

  #request(peer: Peer, { blueprint, path }: PeerCall, headers: object, signal: AbortSignal) {
    const options: PeerRequestArgs = {
      method: 'POST',
      path,
      agent: this.#agent,
      headers: { ...headers, [BLUEPRINT_HEADER]: blueprint },
      signal,
      connect: async () => {
        const timeout = AbortSignal.timeout(CONNECT_TIMEOUT_MS)
        return (await this.#links.connect(peer, { signal: timeout })).socket
      },
    }
    return request(`http://${peer.address}`, options)
  }
}

/** Request options. The agent calls `connect` when it has no idle connection to the peer. */
type PeerRequestArgs = ClientRequestArgs & { readonly connect: () => Promise<Duplex> }

type ConnectCallback = (cause: Error | null, socket: Duplex) => void

export type PeerCall = {
  readonly blueprint: string
  readonly path: string
  readonly body?: Uint8Array
}

function noop(): void {}

export const UNREACHABLE = refuse(
  'unavailable',
  'The node that hosts the topics cannot be reached: try again, or see aether cluster status.',
)

const CONNECTION_LOST = refuse(
  'outcome-unknown',
  'The connection to the node that hosts the topics was lost before a response arrived.',
)
