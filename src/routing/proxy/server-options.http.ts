/** How the router's listeners read requests. */
import type { IncomingMessage } from 'node:http'
import { LINK_PROTOCOL } from 'aether/slice/service'
import { HEADERS_TIMEOUT_MS } from './clients.http.ts'
import { HEAD_BYTES_MAX } from './request-fault.ts'

/** TLS handshake timeout, so that stalled clients do not hold connections. */
export const HANDSHAKE_TIMEOUT_MS = 10_000
/**
 * Connection limit of each listener. A client connection, with its upstream connection, uses tens
 * of kilobytes, and the router may use 512 MB.
 */
export const CONNECTIONS_MAX = 10_000

export const SERVER_OPTIONS = {
  noDelay: true,
  maxHeaderSize: HEAD_BYTES_MAX,
  headersTimeout: HEADERS_TIMEOUT_MS,
  requestTimeout: 0,
  // Node would reject a request without `Host` silently. `findRequestFault` rejects it with an
  // explanation and a log line.
  requireHostHeader: false,
  optimizeEmptyRequests: true,
  // Node would set and clear this timer for each request. `ClientConnections` closes idle
  // connections instead.
  keepAliveTimeout: 0,
  shouldUpgradeCallback: (request: IncomingMessage) =>
    isWebSocketUpgrade(request) || isLinkUpgrade(request),
}

/**
 * Reports whether the request is a WebSocket handshake. Upgrades to other protocols, such as
 * cleartext HTTP/2, are offers that a server may ignore.
 */
function isWebSocketUpgrade(request: IncomingMessage): boolean {
  const isOffered = /(?:^|,)\s*websocket\s*(?:,|$)/i.test(request.headers.upgrade ?? '')
  // `Content-Length: 0`, which Java 11 to 18 send with the handshake, does not count as a body.
  return isOffered && bodyFramingOf(request) === undefined
}

export function isLinkUpgrade({ method, headers }: IncomingMessage): boolean {
  return method === 'OPTIONS' && headers.upgrade === LINK_PROTOCOL
}

export function bodyFramingOf({ headers }: IncomingMessage): 'as-is' | 'chunked' | undefined {
  if (headers['transfer-encoding'] !== undefined) return 'chunked'
  return Number(headers['content-length'] ?? 0) > 0 ? 'as-is' : undefined
}
