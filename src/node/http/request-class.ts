/** Recognizes the requests that the server treats specially. */
import type { IncomingMessage } from 'node:http'
import { FRAME_PROTOCOL } from '../../slice/calls/index.ts'
import { CONTEXT_PROTOCOL } from '../../slice/context/index.ts'

/** Methods that probes use. HAProxy defaults to OPTIONS, for `/` or a configured path. */
export const PROBE_METHODS: ReadonlySet<string | undefined> = new Set(['GET', 'HEAD', 'OPTIONS'])

/**
 * Probe paths, which load balancers and orchestrators request without a token. Dots and escapes are
 * excluded, because some routers would resolve `/health/../metrics`.
 */
const PROBE = /^\/health\/[\w/-]*(?:\?|$)/

export function isProbeRequest(method: string | undefined, path: string): boolean {
  return PROBE.test(path) || (method === 'OPTIONS' && path === '/')
}

/**
 * Reports whether the request upgrades to one of Aether's frame protocols. Other upgrade offers,
 * such as cleartext HTTP/2, may be ignored by a server.
 */
export function isFrameUpgrade({ headers }: IncomingMessage): boolean {
  return headers.upgrade === FRAME_PROTOCOL || headers.upgrade === CONTEXT_PROTOCOL
}

/** Reports whether the request may wait for events: a frame connection or a long poll. */
export function mayStayOpen(request: IncomingMessage): boolean {
  const isApiRead = request.method === 'GET' && request.url?.startsWith('/api/') === true
  return isApiRead || isFrameUpgrade(request)
}

/**
 * Reports whether the request is a build's upload. The API is excluded, because the router and the
 * instances PUT their metrics every few seconds, also on an idle node.
 */
export function isUpload(method: string | undefined, path: string): boolean {
  return method === 'PUT' && !path.startsWith('/api/')
}

/**
 * Reports whether the console serves the request. Clients that do not accept HTML get the start
 * page as text.
 */
export function isForConsole({ method, headers }: IncomingMessage, path: string): boolean {
  if (/^\/console(?:[/?]|$)/.test(path)) return true
  if (method !== 'GET' && method !== 'HEAD') return false
  if (/^\/(?:search|sign-in)(?:\?|$)/.test(path)) return true
  const acceptsHtml = headers.accept?.includes('text/html') === true
  const isStartPage = /^\/(?:\?|$)/.test(path)
  return acceptsHtml && isStartPage
}
