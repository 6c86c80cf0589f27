/**
 * The handshake between the processes of a service. Its messages use RESP, the Redis protocol. In a
 * cluster with certificates, it runs over mutual TLS. In other clusters it begins with
 *
 *     caller    `KEY_HELLO`
 *     listener  the identities of its pre-shared keys
 *
 * and continues over TLS with one of these keys. Both sides then prove that they know the service's
 * secret:
 *
 *     caller    aether.peer, aether.echo for heartbeats, or aether.tunnel
 *     listener  challenge: its boot and a nonce, in hex
 *     caller    aether.peer  HMAC(secret, challenge + binding)
 *     listener  its boot; over TLS also HMAC(secret, "server " + binding), and "relays" if
 *               it accepts tunnels
 *
 * A service whose descriptor has no `[links]` may run the second part unencrypted.
 */
import { createHmac, randomBytes, timingSafeEqual } from 'node:crypto'
import { once } from 'node:events'
import { connect } from 'node:net'
import { connect as connectTls, createSecureContext } from 'node:tls'
import { preSharedClientOptions } from './pre-shared-key.js'
import { readStart } from './service-socket.js'

/** @import { Socket } from 'node:net' */
/** @import { SecureContext, TLSSocket } from 'node:tls' */
/** @import { NodeTls, ServiceView } from './feed.js' */
/** @import { AttemptOptions, MaybeTlsSocket, PeerView } from './internal.js' */
/** @import { PreSharedKey } from './pre-shared-key-types.js' */
/** @import { ConnectOptions, LinksOptions, PeerAddress } from './service-types.js' */
/** @import { PeerConnection } from './service-types.js' */

/** The SNI name with which a peer requests the cluster certificate. No real host has this name. */
export const PEER_SERVER_NAME = 'peer.aether.invalid'

/**
 * The value of the `Upgrade` header in a peer's first request.
 * @type {string}
 */
export const LINK_PROTOCOL = 'aether-link'

/** Requests TLS with a pre-shared key. It is valid HTTP, so it also works on an HTTP-only port. */
export const KEY_HELLO = Buffer.from(
  `OPTIONS * HTTP/1.1\r\nHost: ${PEER_SERVER_NAME}\r\n` +
    `Connection: upgrade\r\nUpgrade: ${LINK_PROTOCOL}\r\n\r\n`,
)

/** The first message of a connection that is handed to the service. */
export const PEER_HELLO = Buffer.from(`*1\r\n${bulk('aether.peer')}`)

/** The first message of a heartbeat connection, on which the listener echoes everything. */
export const ECHO_HELLO = Buffer.from(`*1\r\n${bulk('aether.echo')}`)

/** The first message of a connection that the listener relays to another peer. */
export const TUNNEL_HELLO = Buffer.from(`*1\r\n${bulk('aether.tunnel')}`)

/** Handshake timeout, which allows many round trips over a slow link. */
export const HANDSHAKE_TIMEOUT_MS = 10_000

/** Idle time before TCP keep-alive probes, which keep firewalls from dropping the connection. */
export const KEEP_ALIVE_MS = 10_000

/** Size limit of a reply, so that an impostor on the peer's port cannot exhaust memory. */
const REPLY_BYTES_MAX = 512

/** A RESP bulk string or error. */
const REPLY = /^(?:\$\d+\r\n(.*)|-(.*))\r\n/

/**
 * Cache of TLS contexts. Parsing the certificates takes a millisecond, and each forwarded client
 * opens a connection.
 * @type {WeakMap<object, SecureContext>}
 */
const contexts = new WeakMap()

/** The listener did not respond to `KEY_HELLO` with its keys. */
class NoKeysError extends Error {}

/**
 * Returns the cached TLS context for the cluster's certificate.
 * @param {NonNullable<NodeTls['cluster']>} cluster
 */
export function clusterContextOf(cluster) {
  if (!contexts.has(cluster)) {
    const { certificate: cert, key, authority: ca } = cluster
    contexts.set(cluster, createSecureContext({ cert, key, ca, minVersion: 'TLSv1.3' }))
  }
  return contexts.get(cluster)
}

/**
 * Reports whether the cluster may have a process without keys, which cannot encrypt.
 * @param {PeerView} view
 */
export function allowsClear({ links }) {
  return links === undefined || links.olderNodes.length > 0
}

/**
 * Connects to the `ServiceListener` of another process of this service, and authenticates without
 * sending the secret. The connection is encrypted with the cluster's certificates if the view has
 * them, and otherwise with the keys in its `links`. Use `PeerLinks` for a monitored connection.
 *
 * Rejects after at most ten seconds. The error's `cause` has the system's `code`, if there is one.
 * `signal` aborts the attempt, and has no effect once the connection is established.
 * @param {Pick<ServiceView, 'tls' | 'peerSecret' | 'links'>} view
 * @param {PeerAddress} peer
 * @param {AbortSignal} [signal]
 * @returns {Promise<PeerConnection>}
 */
export function connectToPeer(view, peer, signal) {
  return connectWithFallback(view, peer, { signal })
}

/**
 * Connects with encryption. Falls back to an unencrypted connection if the peer cannot encrypt and
 * the view allows it.
 * @param {PeerView} view
 * @param {PeerAddress} peer
 * @param {ConnectOptions & { connectToOlder?: LinksOptions['connectToOlder'] }} options
 */
export async function connectWithFallback(view, peer, options) {
  const { peerSecret, tls, links } = view
  const { withoutTls, connectToOlder } = options
  const connectUnencrypted = () =>
    connectToOlder?.(peer, options) ?? connectOnce({ peerSecret }, peer, options)
  const canEncrypt = tls?.cluster !== undefined || links !== undefined
  if (withoutTls || !canEncrypt) return connectUnencrypted()
  try {
    return await connectOnce(view, peer, options)
  } catch (thrown) {
    const { cause } = /** @type {Error} */ (thrown)
    if (cause instanceof NoKeysError && allowsClear(view)) return connectUnencrypted()
    throw thrown
  }
}

/**
 * Makes one connection attempt: with the view's certificates, or else with its keys, or else
 * unencrypted.
 * @param {PeerView} view
 * @param {PeerAddress} peer
 * @param {AttemptOptions} options
 * @returns {Promise<PeerConnection & { isRelay: boolean }>}
 */
export async function connectOnce({ peerSecret, tls, links }, peer, options) {
  const { signal, hello = PEER_HELLO, connectTimeoutMs = HANDSHAKE_TIMEOUT_MS } = options
  const { through } = options
  signal?.throwIfAborted()
  let socket = through?.socket ?? dial(peer.address, tls?.cluster)
  /** @param {string} reason */
  const fail = (reason) => socket.destroy(new Error(reason))
  const abort = () => fail('the connection attempt was aborted')
  const timeOut = () => fail('it is not responding')
  const connectTimer = setTimeout(() => {
    if (socket.connecting) timeOut()
  }, connectTimeoutMs).unref()
  const handshakeTimer = setTimeout(timeOut, HANDSHAKE_TIMEOUT_MS).unref()
  signal?.addEventListener('abort', abort)
  try {
    if (through !== undefined) {
      await exchange(socket, bulk(through.node))
      if (tls?.cluster)
        socket = connectTls({ socket, ...trustOf(tls.cluster) }).on('error', () => {})
    }
    if (tls?.cluster === undefined && links !== undefined) {
      const key = await agreeOnKey(socket, links.keys)
      socket = connectTls({ socket, ...preSharedClientOptions(key) }).on('error', () => {})
      await once(socket, 'secureConnect')
    }
    const secret = /** @type {string} */ (peerSecret)
    return { socket, ...(await proveToListener(socket, hello, secret, peer.boot)) }
  } catch (thrown) {
    const cause = socket.errored ?? thrown
    socket.destroy()
    throw new Error(`the peer at ${peer.address} cannot be reached: ${reasonOf(cause)}`, { cause })
  } finally {
    clearTimeout(connectTimer)
    clearTimeout(handshakeTimer)
    signal?.removeEventListener('abort', abort)
  }
}

/**
 * Returns a short reason for an error. OpenSSL errors have a `reason`, and errors from connecting
 * to several addresses have only a `code`.
 * @param {unknown} error
 */
export function reasonOf(error) {
  const { reason, message, code } = /** @type {Error & { reason?: string, code?: string }} */ (
    error
  )
  return reason ?? (message || code)
}

/**
 * @param {string} address
 * @param {NodeTls['cluster']} [cluster]
 * @returns {Socket}
 */
export function dial(address, cluster) {
  const colon = address.lastIndexOf(':')
  const host = address.slice(0, colon).replace(/^\[|\]$/g, '')
  const port = Number(address.slice(colon + 1))
  const socket = cluster ? connectTls({ host, port, ...trustOf(cluster) }) : connect({ host, port })
  return socket
    .setNoDelay(true)
    .setKeepAlive(true, KEEP_ALIVE_MS)
    .on('error', () => {})
}

/**
 * Accepts any certificate from the cluster's CA. The handshake then identifies the peer.
 * @param {NonNullable<NodeTls['cluster']>} cluster
 */
function trustOf(cluster) {
  const secureContext = clusterContextOf(cluster)
  return { secureContext, servername: PEER_SERVER_NAME, checkServerIdentity: () => undefined }
}

/**
 * Returns a key that the listener also has. During a rotation of the cluster secret, only the
 * previous key may be shared.
 * @param {Socket} socket
 * @param {readonly PreSharedKey[]} keys
 */
async function agreeOnKey(socket, keys) {
  const offered = await exchange(socket, KEY_HELLO).catch(({ message }) => {
    throw new NoKeysError(`it does not use TLS: ${message}`)
  })
  const key = keys.find(({ identity }) => offered.split(' ').includes(identity))
  if (key === undefined) throw new Error('the peer uses a different cluster secret')
  return key
}

/**
 * Sends the listener's response to `KEY_HELLO`.
 * @param {Socket} socket
 * @param {readonly PreSharedKey[]} keys
 */
export function offerKeys(socket, keys) {
  socket.write(bulk(keys.map(({ identity }) => identity).join(' ')))
}

/**
 * Runs the caller's side of the authentication. Resolves with what the listener says of itself.
 * @param {MaybeTlsSocket} socket
 * @param {Buffer} hello
 * @param {string} secret
 * @param {string} [expectedBoot]
 */
async function proveToListener(socket, hello, secret, expectedBoot = '') {
  const challenge = await exchange(socket, hello)
  // Signing arbitrary text could give the listener a proof for itself or for another process.
  if (!/^[0-9a-f]{32,}$/.test(challenge) || !challenge.startsWith(expectedBoot)) {
    throw new Error('the process listening on the peer port is not the expected peer')
  }
  const binding = socket.authorized ? channelBindingOf(socket) : ''
  const response = await exchange(socket, proofRequest(secret, challenge + binding))
  const [boot = '', proof, offer] = response.split(' ')
  if (socket.encrypted && proof !== listenerProof(secret, binding)) {
    throw new Error('peer authentication failed: shared secret mismatch')
  }
  return { boot, isRelay: offer === 'relays' }
}

/**
 * Sends a request, and resolves with the text of the reply. Rejects if the reply is an error.
 * @param {Socket} socket
 * @param {Buffer | string} request
 */
async function exchange(socket, request) {
  socket.write(request)
  const received = await readStart(socket, replyLength)
  if (received === undefined) throw new Error('the peer closed the connection')
  const reply = parseReply(received)
  if (reply === null) throw new Error('the peer uses a different protocol')
  const [, text, errorText] = reply
  if (text === undefined) throw new Error(errorText)
  return text
}

/**
 * Returns the length of the reply at the start of `bytes`: undefined if it is incomplete, and 0 if
 * the bytes cannot be a reply.
 * @param {Buffer} bytes
 */
export function replyLength(bytes) {
  const reply = parseReply(bytes)
  if (reply !== null) return reply[0].length
  const startsLikeReply = /[$-]/.test(bytes.toString('latin1', 0, 1))
  return startsLikeReply && bytes.length < REPLY_BYTES_MAX ? undefined : 0
}

/** @param {Buffer} bytes */
export function parseReply(bytes) {
  return REPLY.exec(bytes.toString('latin1', 0, REPLY_BYTES_MAX))
}

/**
 * Runs the listener's side of the authentication, after the hello. `isBound` means that the caller
 * presented a certificate or key of the cluster. Resolves with false if it rejected the caller and
 * closed the socket.
 * @param {Socket} socket
 * @param {{ secret: string, boot: string, isBound: boolean, isRelay: boolean }} listener
 */
export async function challengeCaller(socket, { secret, boot, isBound, isRelay }) {
  const binding = isBound ? channelBindingOf(socket) : ''
  const challenge = boot + randomBytes(16).toString('hex')
  const expected = Buffer.from(proofRequest(secret, challenge + binding))
  socket.write(bulk(challenge))
  const { length } = expected
  const received = await readStart(socket, (bytes) => (bytes.length < length ? undefined : length))
  if (received === undefined || !timingSafeEqual(received.subarray(0, length), expected)) {
    return refuse(socket, 'WRONGPASS invalid service secret')
  }
  const offer = isRelay ? ' relays' : ''
  const response = binding === '' ? boot : `${boot} ${listenerProof(secret, binding)}${offer}`
  socket.write(bulk(response))
  return true
}

/**
 * Sends an error and closes the socket. Returns false, as the result of the failed handshake.
 * @param {Socket} socket
 * @param {string} reason
 */
export function refuse(socket, reason) {
  socket.end(`-${reason}\r\n`, () => socket.destroy())
  return false
}

/**
 * Returns the channel binding (RFC 9266), a value that only the two ends of this TLS session know.
 * @param {Socket} socket
 */
function channelBindingOf(socket) {
  if (socket.destroyed) return ''
  return /** @type {TLSSocket} */ (socket)
    .exportKeyingMaterial(32, 'EXPORTER-Channel-Binding', Buffer.alloc(0))
    .toString('hex')
}

/**
 * @param {string} secret
 * @param {string} text
 */
function proofRequest(secret, text) {
  return `*2\r\n${bulk('aether.peer')}${bulk(hmac(secret, text))}`
}

/**
 * @param {string} secret
 * @param {string} binding
 */
function listenerProof(secret, binding) {
  return hmac(secret, `server ${binding}`)
}

/**
 * @param {string} secret
 * @param {string} text
 */
function hmac(secret, text) {
  return createHmac('sha256', secret).update(text).digest('hex')
}

/**
 * Encodes ASCII text as a RESP bulk string.
 * @param {string} text
 */
export function bulk(text) {
  return `$${text.length}\r\n${text}\r\n`
}
