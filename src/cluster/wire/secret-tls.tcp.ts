/** TLS with a pre-shared key on a connection that is open already: see `tls-offer.ts`. */
import { connect, type Socket } from 'node:net'
import { connect as connectTls, createServer, type Server, type TLSSocket } from 'node:tls'
import {
  derivePreSharedKey,
  type PreSharedKey,
  preSharedClientOptions,
  preSharedServerOptions,
} from '#pre-shared-key'
import { Connection } from './connection.tcp.ts'
import { offersTls } from './tls-offer.ts'
import type { Address, TransportOptions } from './transport.ts'

const NODES = 'nodes'
const INVITATION = 'invitation'

/** The side that has dialed. */
export function startTls(socket: Socket, secret: Uint8Array): TLSSocket {
  return connectTls({ socket, ...preSharedClientOptions(derivePreSharedKey(secret, NODES)) })
}

/**
 * Whether frames need their MACs. With own certificates they do: nodes up to 0.4.0 expect them
 * there.
 */
export function needsMacs(isEncrypted: boolean, { tls }: TransportOptions): boolean {
  return !isEncrypted || tls !== undefined
}

export type SecretTlsEvents = {
  /** The other side has the key of the nodes. */
  onNode(socket: TLSSocket): void
  /** The other side has this invitation. */
  onInvited(socket: TLSSocket, invitation: Uint8Array): void
}

/** The side that was dialed. It takes the keys of the cluster's secrets and of open invitations. */
export class SecretTlsServer {
  readonly #server: Server
  readonly #transport: TransportOptions
  readonly #nodeKeys: readonly PreSharedKey[]
  /** The invitation whose key a client has named; the handshake ends only if it has that key. */
  readonly #invited = new WeakMap<TLSSocket, Uint8Array | undefined>()

  constructor(transport: TransportOptions, events: SecretTlsEvents) {
    this.#transport = transport
    this.#nodeKeys = [transport.secret, transport.previousSecret]
      .filter((secret) => secret !== undefined)
      .map((secret) => derivePreSharedKey(secret, NODES))
    this.#server = createServer({
      ...preSharedServerOptions(() => []),
      pskCallback: (socket, identity) => this.#keyOf(socket, identity),
    })
    this.#server.on('secureConnection', (socket) => {
      const invitation = this.#invited.get(socket)
      if (invitation === undefined) events.onNode(socket)
      else events.onInvited(socket, invitation)
    })
  }

  /** Nothing has been read from `socket`. */
  accept(socket: Socket): void {
    this.#server.emit('connection', socket)
  }

  #keyOf(socket: TLSSocket, identity: string): Buffer | null {
    const nodeKey = this.#nodeKeys.find((key) => key.identity === identity)
    const invitation = nodeKey
      ? undefined
      : this.#transport.invitations?.open().find((it) => keyOf(it).identity === identity)
    const found = invitation ? keyOf(invitation) : nodeKey
    if (found === undefined) return null
    this.#invited.set(socket, invitation)
    return Buffer.from(found.key, 'hex')
  }
}

/**
 * Connects to a node as the holder of `invitation`, and resolves when both have proved that they
 * know it. Rejects with an error whose `code` `isKeyRefused` if the node does not know it.
 */
export function dialInvited(
  address: Address,
  invitation: Uint8Array,
  signal: AbortSignal,
): Promise<TLSSocket> {
  const { promise, resolve, reject } = Promise.withResolvers<TLSSocket>()
  const socket = connect(address)
  const giveUp = () => {
    socket.destroy()
    reject(new Error('it is not responding'))
  }
  signal.addEventListener('abort', giveUp)
  const connection = new Connection(socket, {
    onPiece: (greeting) => {
      if (!offersTls(greeting))
        return connection.end('the contacted node does not support joining by invitation')
      const options = preSharedClientOptions(keyOf(invitation))
      const secure = connectTls({ socket: connection.release(), ...options })
      secure.once('secureConnect', () => resolve(secure)).on('error', reject)
    },
    onMessage: () => {},
    onDropped: () => connection.end('it is not an Aether cluster port'),
    onEnd: (reason) => reject(new Error(reason)),
  })
  return promise.finally(() => signal.removeEventListener('abort', giveUp))
}

function keyOf(invitation: Uint8Array): PreSharedKey {
  return derivePreSharedKey(invitation, INVITATION)
}
