/**
 * Challenge-response authentication between the processes of a service, over mutual TLS with
 * channel binding if the cluster has TLS. The messages are in RESP, the protocol of Redis:
 *
 *     caller    aether.peer
 *     listener  challenge: its boot and a nonce, in hex
 *     caller    aether.peer  HMAC(secret, challenge + binding)
 *     listener  its boot; over TLS also HMAC(secret, "server " + binding)
 *
 * The caches of 0.2.0 and 0.3.0 speak it too, with a nonce alone as their challenge.
 */
import { createHmac, randomBytes, timingSafeEqual } from 'node:crypto'
import { connect } from 'node:net'
import { connect as connectTls, createSecureContext } from 'node:tls'
import { readStart } from './service-socket.js'

/** With it a peer asks for the cluster's certificate. No host has this name. */
export const PEER_SERVER_NAME = 'peer.aether.invalid'

/** The first bytes of every peer. */
export const PEER_HELLO = Buffer.from(`*1\r\n${bulk('aether.peer')}`)

/** Many round trips over a slow link. */
const CONNECT_TIMEOUT_MS = 10_000

/** Longer than any reply, so that whoever listens in a peer's place fills no memory. */
const REPLY_BYTES_MAX = 512

/** A text or an error. */
const REPLY = /^(?:\$\d+\r\n(.*)|-(.*))\r\n/

/** Parsing the certificates takes a millisecond, and each forwarded client makes a connection. */
const contexts = new WeakMap()

export function clusterContextOf(cluster) {
  if (!contexts.has(cluster)) {
    const { certificate: cert, key, authority: ca } = cluster
    contexts.set(cluster, createSecureContext({ cert, key, ca, minVersion: 'TLSv1.3' }))
  }
  return contexts.get(cluster)
}

export async function connectToPeer({ peerSecret, tls }, peer, signal) {
  signal?.throwIfAborted()
  const socket = dial(peer.address, tls?.cluster)
  const fail = (reason) => socket.destroy(new Error(reason))
  const abort = () => fail('the attempt was given up')
  const timer = setTimeout(fail, CONNECT_TIMEOUT_MS, 'it does not answer').unref()
  signal?.addEventListener('abort', abort)
  try {
    return { socket, boot: await proveToListener(socket, peerSecret, peer.boot) }
  } catch (thrown) {
    const cause = socket.errored ?? thrown
    socket.destroy()
    throw new Error(`the peer at ${peer.address} cannot be reached: ${cause.message}`, { cause })
  } finally {
    clearTimeout(timer)
    signal?.removeEventListener('abort', abort)
  }
}

function dial(address, cluster) {
  const colon = address.lastIndexOf(':')
  const host = address.slice(0, colon).replace(/^\[|\]$/g, '')
  const port = Number(address.slice(colon + 1))
  // Any certificate of the cluster's authority will do: the handshake proves whose it is.
  const trust = { servername: PEER_SERVER_NAME, checkServerIdentity: () => undefined }
  const socket = cluster
    ? connectTls({ host, port, secureContext: clusterContextOf(cluster), ...trust })
    : connect({ host, port })
  return socket.setNoDelay(true).on('error', () => {})
}

/** The caller's side. Resolves with the boot of the listener. */
async function proveToListener(socket, secret, expectedBoot = '') {
  const challenge = await exchange(socket, PEER_HELLO)
  // Signing any other text could give the listener its own proof, or one for another process.
  if (!/^[0-9a-f]{32,}$/.test(challenge) || !challenge.startsWith(expectedBoot)) {
    throw new Error('another process listens in its place')
  }
  const binding = channelBindingOf(socket)
  const answer = await exchange(socket, proofRequest(secret, challenge + binding))
  const [boot, proof] = answer.split(' ')
  if (socket.encrypted && proof !== hmac(secret, `server ${binding}`)) {
    throw new Error('it does not know the secret')
  }
  return boot
}

async function exchange(socket, request) {
  socket.write(request)
  const replyIn = (bytes) => REPLY.exec(bytes.toString('latin1', 0, REPLY_BYTES_MAX))
  const received = await readStart(socket, (bytes) => {
    return replyIn(bytes)?.[0].length ?? (bytes.length < REPLY_BYTES_MAX ? undefined : 0)
  })
  if (received === undefined) throw new Error('it has closed the connection')
  const [, text, refusal = 'it speaks another protocol'] = replyIn(received) ?? []
  if (text === undefined) throw new Error(refusal)
  return text
}

/** The listener's side, after `PEER_HELLO`. Resolves with false when it has ended the socket. */
export async function challengeCaller(socket, { secret, boot, requiresTls }) {
  const binding = channelBindingOf(socket)
  if (binding === '' && requiresTls) {
    return refuse(socket, 'ERR peers need TLS with a certificate of the cluster')
  }
  const challenge = boot + randomBytes(16).toString('hex')
  const expected = Buffer.from(proofRequest(secret, challenge + binding))
  socket.write(bulk(challenge))
  const { length } = expected
  const received = await readStart(socket, (bytes) => (bytes.length < length ? undefined : length))
  if (received === undefined || !timingSafeEqual(received.subarray(0, length), expected)) {
    return refuse(socket, 'WRONGPASS the secret is not that of this service')
  }
  socket.write(bulk(binding === '' ? boot : `${boot} ${hmac(secret, `server ${binding}`)}`))
  return true
}

function refuse(socket, reason) {
  socket.end(`-${reason}\r\n`, () => socket.destroy())
  return false
}

/**
 * A text that only the two ends of this TLS session know (RFC 9266); empty unless the other end has
 * shown a certificate of the cluster's authority.
 */
function channelBindingOf(socket) {
  if (!socket.authorized || socket.destroyed) return ''
  return socket
    .exportKeyingMaterial(32, 'EXPORTER-Channel-Binding', Buffer.alloc(0))
    .toString('hex')
}

function proofRequest(secret, text) {
  return `*2\r\n${bulk('aether.peer')}${bulk(hmac(secret, text))}`
}

function hmac(secret, text) {
  return createHmac('sha256', secret).update(text).digest('hex')
}

function bulk(text) {
  return `$${text.length}\r\n${text}\r\n`
}
