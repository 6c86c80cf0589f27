import { X509Certificate } from 'node:crypto'
import { createServer, connect as dialTcp, isIP, type Server, type Socket } from 'node:net'
import { createServer as createTlsServer, connect as dialTls, type TLSSocket } from 'node:tls'
import { certificateFault } from './certificate.ts'
import type { Address, TransportTls } from './transport.ts'

export type BoundSocket = {
  readonly socket: Socket
  readonly isEncrypted: boolean
  /** Returns the shared value that identifies the TLS session. It is empty without TLS. */
  channelBinding(): Uint8Array
}

/**
 * Starts connecting to an address, or to the other end of a paused tunnel. With TLS, the returned
 * socket carries the decrypted data.
 */
export type Dial = (target: Address | { readonly socket: Socket }) => BoundSocket

type ServerEvents = {
  /** Called when a connection is accepted. */
  readonly onRaw: (socket: Socket) => void
  /** Called after the TLS handshake, or directly after `onRaw` if there are no certificates. */
  readonly onReady: (socket: BoundSocket) => void
  /** Called when a client's certificate is rejected. */
  readonly onUntrustedCertificate: (host: string, reason: string) => void
}

/**
 * Returns the function that dials peers, using TLS if certificates are configured. Dialing throws
 * if the certificate and key in `tls` do not match.
 */
export function createDial(tls: TransportTls | undefined): Dial {
  if (tls === undefined) {
    return (target) => withoutTls('socket' in target ? target.socket.resume() : dialTcp(target))
  }
  return (target) => {
    const isHostName = 'host' in target && isIP(target.host) === 0
    const servername = isHostName ? { servername: target.host } : {}
    // Ignore the name in the certificate. The node handshake, which is bound to this TLS session,
    // proves the peer's identity.
    const checkServerIdentity = () => undefined
    return withTls(dialTls({ ...tlsOptions(tls), ...target, ...servername, checkServerIdentity }))
  }
}

/** Creates the server that peers dial, using TLS if certificates are configured. */
export function createPeerServer(
  tls: TransportTls | undefined,
  { onRaw, onReady, onUntrustedCertificate }: ServerEvents,
): Server {
  if (tls === undefined) {
    const server = createServer()
    return server.on('connection', onRaw).on('connection', (socket) => onReady(withoutTls(socket)))
  }
  let active = tlsOptions(tls)
  const server = createTlsServer({ ...active, requestCert: true, rejectUnauthorized: true })
  // Load renewed certificates before the server starts TLS on a new connection.
  server.prependListener('connection', () => {
    const current = tlsOptions(tls)
    if (current.cert.equals(active.cert) && current.ca.equals(active.ca)) return
    active = current
    server.setSecureContext(current)
  })
  server.on('tlsClientError', (_cause, { authorizationError, remoteAddress = '' }) => {
    // `authorizationError` is the error code, although Node's types declare it as an Error.
    const reason = certificateFault(`${authorizationError}`)
    if (reason !== undefined) onUntrustedCertificate(remoteAddress, reason)
  })
  return server.on('connection', onRaw).on('secureConnection', (socket) => onReady(withTls(socket)))
}

/** Reports whether the certificate has expired. Returns false if `pem` is not a certificate. */
export function hasExpired(pem: Uint8Array, nowMs: number): boolean {
  try {
    return new X509Certificate(pem).validToDate.getTime() < nowMs
  } catch {
    return false
  }
}

function tlsOptions({ certificate, key, authority }: TransportTls) {
  return {
    cert: Buffer.from(certificate),
    key: Buffer.from(key),
    ca: Buffer.from(authority),
    minVersion: 'TLSv1.3',
  } as const
}

function withoutTls(socket: Socket): BoundSocket {
  return { socket, isEncrypted: false, channelBinding: () => new Uint8Array(0) }
}

export function withTls(socket: TLSSocket): BoundSocket {
  return {
    socket,
    isEncrypted: true,
    channelBinding: () =>
      socket.exportKeyingMaterial(CHANNEL_BINDING_BYTES, TLS_EXPORTER, Buffer.alloc(0)),
  }
}

/** The exporter label and output length from RFC 9266, section 2. */
const TLS_EXPORTER = 'EXPORTER-Channel-Binding'
const CHANNEL_BINDING_BYTES = 32
