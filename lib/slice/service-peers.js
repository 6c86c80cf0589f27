/**
 * The handshake between the processes of a service. Its messages are in RESP, the protocol of Redis.
 * In a cluster with certificates it runs in mutual TLS. In others it begins with
 *
 *     caller    `KEY_HELLO`
 *     listener  the identities of its pre-shared keys
 *
 * and goes on in TLS with one of these keys. Both sides then prove the secret of the service:
 *
 *     caller    aether.peer, or aether.echo for heartbeats
 *     listener  challenge: its boot and a nonce, in hex
 *     caller    aether.peer  HMAC(secret, challenge + binding)
 *     listener  its boot; over TLS also HMAC(secret, "server " + binding)
 *
 * Services up to 0.4.0 know neither keys nor heartbeats, and speak the second part in the clear.
 * The caches of 0.2.0 and 0.3.0 have a nonce alone as their challenge.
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
/** @import { MaybeTlsSocket, PeerView } from './internal.js' */
/** @import { PreSharedKey } from './pre-shared-key-types.js' */
/** @import { ConnectOptions, LinksOptions, PeerAddress } from './service-types.js' */
/** @import { PeerConnection } from './service-types.js' */

/** With it a peer asks for the cluster's certificate. No host has this name. */
export const PEER_SERVER_NAME = 'peer.aether.invalid'

/**
 * The value of the header `Upgrade` with which a peer begins.
 * @type {string}
 */
export const LINK_PROTOCOL = 'aether-link'

/** Asks for TLS with a pre-shared key. It is HTTP, so that it can share a port with HTTP alone. */
export const KEY_HELLO = Buffer.from(
  `OPTIONS * HTTP/1.1\r\nHost: ${PEER_SERVER_NAME}\r\n` +
    `Connection: upgrade\r\nUpgrade: ${LINK_PROTOCOL}\r\n\r\n`,
)

/** Begins a connection that the service gets. */
export const PEER_HELLO = Buffer.from(`*1\r\n${bulk('aether.peer')}`)

/** Begins a connection on which the listener sends everything back. */
export const ECHO_HELLO = Buffer.from(`*1\r\n${bulk('aether.echo')}`)

/** Many round trips over a slow link. */
export const HANDSHAKE_TIMEOUT_MS = 10_000

/** Probes after this much quiet keep a firewall from forgetting the connection. */
export const KEEP_ALIVE_MS = 10_000

/** Longer than any reply, so that whoever listens in a peer's place fills no memory. */
const REPLY_BYTES_MAX = 512

/** A text or an error. */
const REPLY = /^(?:\$\d+\r\n(.*)|-(.*))\r\n/

/**
 * Parsing the certificates takes a millisecond, and each forwarded client makes a connection.
 * @type {WeakMap<object, SecureContext>}
 */
const contexts = new WeakMap()

/** The listener has not answered `KEY_HELLO` with its keys. */
class WithoutKeys extends Error {}

/** @param {NonNullable<NodeTls['cluster']>} cluster */
export function clusterContextOf(cluster) {
  if (!contexts.has(cluster)) {
    const { certificate: cert, key, authority: ca } = cluster
    contexts.set(cluster, createSecureContext({ cert, key, ca, minVersion: 'TLSv1.3' }))
  }
  return contexts.get(cluster)
}

/**
 * Whether a process may take part that has no keys.
 * @param {PeerView} view
 */
export function allowsClear({ links }) {
  return links === undefined || links.olderNodes.length > 0
}

/**
 * Connects to the `ServiceListener` of another process of this service, and proves the secret
 * without sending it. The connection is encrypted with the cluster's certificates if the view has
 * them, and else with the keys of its `links`. Nothing watches it; `PeerLinks` does.
 *
 * Rejects after ten seconds at the latest; the `cause` has the system's `code`, if there is one.
 * `signal` gives up the attempt, and has no effect on the connection afterwards.
 * @param {Pick<ServiceView, 'tls' | 'peerSecret' | 'links'>} view
 * @param {PeerAddress} peer
 * @param {AbortSignal} [signal]
 * @returns {Promise<PeerConnection>}
 */
export function connectToPeer(view, peer, signal) {
  return connectInBestForm(view, peer, { signal })
}

/**
 * Encrypted, unless the peer cannot encrypt and the view allows that.
 * @param {PeerView} view
 * @param {PeerAddress} peer
 * @param {ConnectOptions & { connectToOlder?: LinksOptions['connectToOlder'] }} options
 */
export async function connectInBestForm(view, peer, options) {
  const { peerSecret, tls, links } = view
  const { withoutTls, connectToOlder } = options
  const inTheClear = () =>
    connectToOlder?.(peer, options) ?? connectOnce({ peerSecret }, peer, options)
  if (withoutTls || (tls?.cluster ?? links) === undefined) return inTheClear()
  try {
    return await connectOnce(view, peer, options)
  } catch (thrown) {
    if (/** @type {Error} */ (thrown).cause instanceof WithoutKeys && allowsClear(view))
      return inTheClear()
    throw thrown
  }
}

/**
 * With the certificates of the view, or else with its keys, or else in the clear.
 * @param {PeerView} view
 * @param {PeerAddress} peer
 * @param {ConnectOptions & { hello?: Buffer }} options
 * @returns {Promise<PeerConnection>}
 */
export async function connectOnce({ peerSecret, tls, links }, peer, options) {
  const { signal, hello = PEER_HELLO, connectTimeoutMs = HANDSHAKE_TIMEOUT_MS } = options
  signal?.throwIfAborted()
  let socket = dial(peer.address, tls?.cluster)
  /** @param {string} reason */
  const fail = (reason) => socket.destroy(new Error(reason))
  const abort = () => fail('the connection attempt was aborted')
  const timers = [
    setTimeout(() => socket.connecting && fail('it is not responding'), connectTimeoutMs).unref(),
    setTimeout(fail, HANDSHAKE_TIMEOUT_MS, 'it is not responding').unref(),
  ]
  signal?.addEventListener('abort', abort)
  try {
    if (tls?.cluster === undefined && links !== undefined) {
      const key = await agreeOnKey(socket, links.keys)
      socket = connectTls({ socket, ...preSharedClientOptions(key) }).on('error', () => {})
      await once(socket, 'secureConnect')
    }
    return {
      socket,
      boot: await proveToListener(socket, hello, /** @type {string} */ (peerSecret), peer.boot),
    }
  } catch (thrown) {
    const cause = socket.errored ?? thrown
    socket.destroy()
    throw new Error(`the peer at ${peer.address} cannot be reached: ${reasonOf(cause)}`, { cause })
  } finally {
    for (const timer of timers) clearTimeout(timer)
    signal?.removeEventListener('abort', abort)
  }
}

/**
 * The errors of OpenSSL have a short `reason`, and those for several addresses only a `code`.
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
 * @param {NodeTls['cluster']} cluster
 * @returns {Socket}
 */
function dial(address, cluster) {
  const colon = address.lastIndexOf(':')
  const host = address.slice(0, colon).replace(/^\[|\]$/g, '')
  const port = Number(address.slice(colon + 1))
  // Any certificate of the cluster's authority will do: the handshake proves whose it is.
  const trust = { servername: PEER_SERVER_NAME, checkServerIdentity: () => undefined }
  const socket = cluster
    ? connectTls({ host, port, secureContext: clusterContextOf(cluster), ...trust })
    : connect({ host, port })
  return socket
    .setNoDelay(true)
    .setKeepAlive(true, KEEP_ALIVE_MS)
    .on('error', () => {})
}

/**
 * While the cluster's secret changes, the two sides may share only the previous key.
 * @param {Socket} socket
 * @param {readonly PreSharedKey[]} keys
 */
async function agreeOnKey(socket, keys) {
  const offered = await exchange(socket, KEY_HELLO).catch(({ message }) => {
    throw new WithoutKeys(`it does not use TLS: ${message}`)
  })
  const key = keys.find(({ identity }) => offered.split(' ').includes(identity))
  if (key === undefined) throw new Error('the peer uses a different cluster secret')
  return key
}

/**
 * The listener's answer to `KEY_HELLO`.
 * @param {Socket} socket
 * @param {readonly PreSharedKey[]} keys
 */
export function offerKeys(socket, keys) {
  socket.write(bulk(keys.map(({ identity }) => identity).join(' ')))
}

/**
 * The caller's side. Resolves with the boot of the listener.
 * @param {MaybeTlsSocket} socket
 * @param {Buffer} hello
 * @param {string} secret
 * @param {string} [expectedBoot]
 */
async function proveToListener(socket, hello, secret, expectedBoot = '') {
  const challenge = await exchange(socket, hello)
  // Signing any other text could give the listener its own proof, or one for another process.
  if (!/^[0-9a-f]{32,}$/.test(challenge) || !challenge.startsWith(expectedBoot)) {
    throw new Error('the process listening on the peer port is not the expected peer')
  }
  const binding = socket.authorized ? channelBindingOf(socket) : ''
  const answer = await exchange(socket, proofRequest(secret, challenge + binding))
  const [boot = '', proof] = answer.split(' ')
  if (socket.encrypted && proof !== hmac(secret, `server ${binding}`)) {
    throw new Error('peer authentication failed: shared secret mismatch')
  }
  return boot
}

/**
 * @param {Socket} socket
 * @param {Buffer | string} request
 */
async function exchange(socket, request) {
  socket.write(request)
  /** @param {Buffer} bytes */
  const replyIn = (bytes) => REPLY.exec(bytes.toString('latin1', 0, REPLY_BYTES_MAX))
  const received = await readStart(socket, (bytes) => {
    const mayBeReply = bytes.length < REPLY_BYTES_MAX && /[$-]/.test(bytes.toString('latin1', 0, 1))
    return replyIn(bytes)?.[0].length ?? (mayBeReply ? undefined : 0)
  })
  if (received === undefined) throw new Error('the peer closed the connection')
  const [, text, refusal = 'the peer uses a different protocol'] = replyIn(received) ?? []
  if (text === undefined) throw new Error(refusal)
  return text
}

/**
 * The listener's side, after the hello. `isBound`: the caller has shown a certificate or a key of
 * the cluster. Resolves with false when it has ended the socket.
 * @param {Socket} socket
 * @param {{ secret: string, boot: string, isBound: boolean }} listener
 */
export async function challengeCaller(socket, { secret, boot, isBound }) {
  const binding = isBound ? channelBindingOf(socket) : ''
  const challenge = boot + randomBytes(16).toString('hex')
  const expected = Buffer.from(proofRequest(secret, challenge + binding))
  socket.write(bulk(challenge))
  const { length } = expected
  const received = await readStart(socket, (bytes) => (bytes.length < length ? undefined : length))
  if (received === undefined || !timingSafeEqual(received.subarray(0, length), expected)) {
    return refuse(socket, 'WRONGPASS invalid service secret')
  }
  socket.write(bulk(binding === '' ? boot : `${boot} ${hmac(secret, `server ${binding}`)}`))
  return true
}

/**
 * @param {Socket} socket
 * @param {string} reason
 */
export function refuse(socket, reason) {
  socket.end(`-${reason}\r\n`, () => socket.destroy())
  return false
}

/**
 * A text that only the two ends of this TLS session know (RFC 9266).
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
 * @param {string} text
 */
function hmac(secret, text) {
  return createHmac('sha256', secret).update(text).digest('hex')
}

/** @param {string} text */
function bulk(text) {
  return `$${text.length}\r\n${text}\r\n`
}
