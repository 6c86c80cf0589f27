/** Requests to the process of another node, which are HTTP on the port that clients use too. */
import { createHmac, timingSafeEqual } from 'node:crypto'
import { Agent, type ClientRequest, type IncomingMessage, request } from 'node:http'
import { Agent as TlsAgent } from 'node:https'
import type { Duplex } from 'node:stream'
import { buffer } from 'node:stream/consumers'
import type { ServiceView } from 'aether/slice'
import { ok } from '../base/result.ts'
import type { Outcome } from './broker.ts'
import type { Peer } from './ownership.ts'
import { NOT_OWNER, refuse } from './refusal.ts'

/** With it a peer asks for the cluster's certificate. No host has this name. */
export const PEER_SERVER_NAME = 'peer.aether.invalid'

/** The feature of processes that have the cluster's certificate. */
export const TLS_FEATURE = 'tls'

export const NOTE_HEADER = 'aether-note'

/** A node that is gone sends no refusal. */
const CONNECT_TIMEOUT_MS = 2_000

/** Below the time for which the server keeps an idle connection. */
const AGENT = { keepAlive: true, timeout: 30_000, noDelay: true }

/** A status and a JSON body. */
export type Reply = { readonly status: number; readonly body: Uint8Array | string }

export class Peers {
  readonly #boot: string
  readonly #agent = new Agent(AGENT)
  #tls: { readonly authority: string; readonly agent: Agent } | undefined
  #secret = ''

  /** `boot` names this process. */
  constructor(boot: string) {
    this.#boot = boot
  }

  use({ peerSecret, tls }: ServiceView): void {
    this.#secret = peerSecret
    const authority = tls?.cluster?.authority
    if (authority === this.#tls?.authority) return
    // Any certificate of the cluster's authority will do, as between nodes.
    const trust = { servername: PEER_SERVER_NAME, checkServerIdentity: () => undefined }
    this.#tls =
      authority === undefined
        ? undefined
        : { authority, agent: new TlsAgent({ ...AGENT, ...trust, ca: authority }) }
  }

  /** The blueprint for which a peer has sent this request; undefined if no peer has. */
  blueprintOf({ headers }: IncomingMessage): string | undefined {
    const [, blueprint, proof] =
      /^Peer (\S+) ([0-9a-f]{64})$/.exec(headers.authorization ?? '') ?? []
    if (blueprint === undefined || proof === undefined) return undefined
    const expected = this.#proof(this.#boot, blueprint)
    return timingSafeEqual(Buffer.from(proof), Buffer.from(expected)) ? blueprint : undefined
  }

  /** Refuses with `unavailable` only if the peer has not got the request. */
  post(peer: Peer, call: PeerCall, signal: AbortSignal): Promise<Outcome<Reply>> {
    return new Promise((resolve) => {
      const { sent, hasConnected } = this.#request(peer, call, {}, signal)
      const fail = () => resolve(hasConnected() ? LOST : NOT_OWNER)
      sent.on('error', fail).on('response', (response) => {
        const status = response.statusCode ?? 0
        // Another process listens in its place.
        if (status === 401) resolve(NOT_OWNER)
        buffer(response).then((body) => resolve(ok({ status, body })), fail)
      })
      sent.end(call.body)
    })
  }

  /** A connection that the peer gives to its Kafka protocol. */
  tunnel(peer: Peer, blueprint: string, note: string, signal: AbortSignal) {
    const headers = {
      connection: 'upgrade',
      upgrade: 'kafka',
      [NOTE_HEADER]: encodeURIComponent(note),
    }
    return new Promise<Outcome<Duplex>>((resolve) => {
      const { sent } = this.#request(peer, { blueprint, path: '/kafka' }, headers, signal)
      sent.on('error', () => resolve(NOT_OWNER))
      sent.on('response', (response) => {
        response.destroy()
        resolve(NOT_OWNER)
      })
      sent.on('upgrade', (_response, socket) => resolve(ok(socket.setTimeout(0).on('error', noop))))
      sent.end()
    })
  }

  #request(peer: Peer, { blueprint, path }: PeerCall, headers: object, signal: AbortSignal) {
    const tls = peer.features?.includes(TLS_FEATURE) ? this.#tls : undefined
    const authorization = `Peer ${blueprint} ${this.#proof(peer.boot, blueprint)}`
    const sent: ClientRequest = request(`${tls ? 'https' : 'http'}://${peer.address}`, {
      method: 'POST',
      path,
      agent: tls?.agent ?? this.#agent,
      headers: { ...headers, authorization },
      signal,
    })
    let hasConnected = false
    sent.once('socket', (socket) => {
      hasConnected = !socket.connecting
      if (hasConnected) return
      const timer = setTimeout(() => sent.destroy(), CONNECT_TIMEOUT_MS)
      socket.once('close', () => clearTimeout(timer))
      socket.once('connect', () => {
        hasConnected = true
        clearTimeout(timer)
      })
    })
    return { sent, hasConnected: () => hasConnected }
  }

  /** Of no use to whoever listens in the place of a process that has ended. */
  #proof(boot: string, blueprint: string): string {
    return createHmac('sha256', this.#secret).update(`${boot} ${blueprint}`).digest('hex')
  }
}

export type PeerCall = {
  readonly blueprint: string
  readonly path: string
  readonly body?: Uint8Array
}

function noop(): void {}

const LOST = refuse(
  'outcome-unknown',
  'The node that has the messages was lost before it answered.',
)
