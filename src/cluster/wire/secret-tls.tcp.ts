/** Upgrades an open connection to TLS with a pre-shared key. See `tls-offer.ts`. */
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

const NODE_KEY_LABEL = 'nodes'
const INVITATION_KEY_LABEL = 'invitation'

/** Starts TLS on the dialing side, with a key derived from the cluster secret. */
export function startTls(socket: Socket, secret: Uint8Array): TLSSocket {
  return connectTls({
    socket,
    ...preSharedClientOptions(derivePreSharedKey(secret, NODE_KEY_LABEL)),
  })
}

/**
 * Reports whether frames need MACs. They do without TLS, and also with custom certificates, where
 * the previous release expects them.
 */
export function needsMacs(isEncrypted: boolean, { tls }: TransportOptions): boolean {
  return !isEncrypted || tls !== undefined
}

export type SecretTlsEvents = {
  /** Called when a client has authenticated with a key derived from the cluster secret. */
  onNode(socket: TLSSocket): void
  /** Called when a client has authenticated with this invitation. */
  onInvited(socket: TLSSocket, invitation: Uint8Array): void
}

/**
 * The accepting side of TLS. It accepts keys derived from the cluster secrets or from open
 * invitations.
 */
export class SecretTlsServer {
  readonly #server: Server
  readonly #transport: TransportOptions
  readonly #nodeKeys: readonly PreSharedKey[]
  /** The invitation whose key each client claims to have. The TLS handshake verifies the claim. */
  readonly #claimedInvitations = new WeakMap<TLSSocket, Uint8Array>()

  constructor(transport: TransportOptions, events: SecretTlsEvents) {
    this.#transport = transport
    this.#nodeKeys = [transport.secret, transport.previousSecret]
      .filter((secret) => secret !== undefined)
      .map((secret) => derivePreSharedKey(secret, NODE_KEY_LABEL))
    this.#server = createServer({
      ...preSharedServerOptions(() => []),
      pskCallback: (socket, identity) => this.#selectKey(socket, identity),
    })
    this.#server.on('secureConnection', (socket) => {
      const invitation = this.#claimedInvitations.get(socket)
      if (invitation === undefined) events.onNode(socket)
      else events.onInvited(socket, invitation)
    })
  }

  /** Starts TLS on `socket`, from which no data may have been consumed. */
  accept(socket: Socket): void {
    this.#server.emit('connection', socket)
  }

  /** Returns the key with this identity, or null. Records the invitation that it belongs to. */
  #selectKey(socket: TLSSocket, identity: string): Buffer | null {
    const nodeKey = this.#nodeKeys.find((key) => key.identity === identity)
    if (nodeKey !== undefined) {
      this.#claimedInvitations.delete(socket)
      return Buffer.from(nodeKey.key, 'hex')
    }
    const invitations = this.#transport.invitations?.open() ?? []
    const invitation = invitations.find(
      (candidate) => deriveInvitationKey(candidate).identity === identity,
    )
    if (invitation === undefined) return null
    this.#claimedInvitations.set(socket, invitation)
    return Buffer.from(deriveInvitationKey(invitation).key, 'hex')
  }
}

/**
 * Connects to a node with `invitation`, and resolves when both sides have proved that they know it.
 * If the node does not know the invitation, rejects with an error whose `code` satisfies
 * `isKeyRefused`.
 */
export function dialInvited(
  address: Address,
  invitation: Uint8Array,
  signal: AbortSignal,
): Promise<TLSSocket> {
  const { promise, resolve, reject } = Promise.withResolvers<TLSSocket>()
  const socket = connect(address)
  const onAbort = () => {
    socket.destroy()
    reject(new Error('it is not responding'))
  }
  signal.addEventListener('abort', onAbort)
  const connection = new Connection(socket, {
    onPiece: (greeting) => {
      if (!offersTls(greeting)) {
        return connection.end('the contacted node does not support joining by invitation')
      }
      const options = preSharedClientOptions(deriveInvitationKey(invitation))
      const secure = connectTls({ socket: connection.release(), ...options })
      secure.once('secureConnect', () => resolve(secure)).on('error', reject)
    },
    onMessage: () => {},
    onDropped: () => connection.end('it is not an Aether cluster port'),
    onEnd: (reason) => reject(new Error(reason)),
  })
  return promise.finally(() => signal.removeEventListener('abort', onAbort))
}

function deriveInvitationKey(invitation: Uint8Array): PreSharedKey {
  return derivePreSharedKey(invitation, INVITATION_KEY_LABEL)
}
