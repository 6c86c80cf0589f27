import { type RequestError, TimeoutError } from 'got'
import type { RemoteCause } from '../../slice/index.ts'
import { isUnknownAuthority } from '../authority.ts'
import type { ProxyChoice } from '../proxy-selection.ts'
import { TUNNEL_DENIED, TUNNEL_TIMEOUT, TUNNEL_UNREACHABLE } from '../tunnel-agent.ts'

/** Error code for a request that waited too long for a free connection or a response. */
export const WAIT_TIMEOUT = 'ERR_WAIT_TIMEOUT'

const TUNNEL_CAUSES: Readonly<Record<string, RemoteCause>> = {
  [TUNNEL_DENIED]: 'denied',
  [TUNNEL_TIMEOUT]: 'slow-proxy',
  [TUNNEL_UNREACHABLE]: 'unreachable',
}

/** OpenSSL's errors for a response that is not TLS. Node gives them only the code `EPROTO`. */
const NOT_TLS = /wrong version number|packet length too long/

/** Node's error for a connection that is closed during the handshake. Its code is `ECONNRESET`. */
const HANDSHAKE_CLOSED = /before secure TLS connection/

const CERTIFICATE_CODE = /CERT|^INVALID_(?:CA|PURPOSE)$/
const TLS_CODE = /^EPROTO$|SSL|TLS/
const DNS_CODE = /^(?:ENOTFOUND|EAI_)/

/** Classifies a request that got no response. `route` is the HTTP proxy that it used, if any. */
export function remoteCauseOf(error: RequestError, route: ProxyChoice): RemoteCause {
  const { code, message } = error
  const expiredPhase = error instanceof TimeoutError ? error.event : undefined
  if (expiredPhase === 'response' || expiredPhase === 'socket') return 'slow'
  const tunnelCause = TUNNEL_CAUSES[code]
  if (tunnelCause !== undefined) return tunnelCause
  if (NOT_TLS.test(message)) return 'not-tls'
  if (isUnknownAuthority(code) || CERTIFICATE_CODE.test(code)) return 'certificate'
  if (TLS_CODE.test(code) || HANDSHAKE_CLOSED.test(message)) return 'tls'
  if (expiredPhase === 'secureConnect') return 'tls'
  if (code === WAIT_TIMEOUT) return 'timeout'
  // With an HTTP proxy, the node resolves and connects to only the proxy, so the remaining errors
  // concern the proxy.
  if (route.kind !== 'direct') return 'proxy'
  if (expiredPhase === 'lookup' || DNS_CODE.test(code)) return 'dns'
  // The connect timeout is fixed, so a longer `timeout_seconds` would not help.
  if (expiredPhase === 'connect') return 'unreachable'
  if (['ECONNREFUSED', 'EHOSTUNREACH', 'ENETUNREACH'].includes(code)) return 'unreachable'
  return code === 'ETIMEDOUT' ? 'timeout' : 'other'
}
