import type { IncomingMessage } from 'node:http'
import type { HttpExchange } from './exchange.ts'

/** Logs a request. `members` is the text of a JSON object without its braces. */
export type RequestLog = (level: 'debug' | 'info', members: string) => void

/** Paths of health probes, metrics scrapes, and instances' queries and reports about themselves. */
const ROUTINE_PATH = /^\/(?:health\/|metrics(?:\?|$)|api\/v1\/self\/)/

/**
 * Matches the ticket in a Javadoc or sources URL. It grants read access to the jar, so it is not
 * logged.
 */
const TICKET = /(\/(?:javadoc|sources)(?:\/[^/]+){3}\/~)[^/]+\/?/

/** Printable ASCII without the quotation mark and the backslash. */
const NEEDS_NO_ESCAPE = /^[ !#-[\]-~]*$/

/**
 * Logs a finished request. The JSON is built by hand, because the logger would add about a tenth to
 * the time of a small GET.
 */
export function logRequest(
  log: RequestLog,
  exchange: HttpExchange,
  status: number,
  durationMs: number,
): void {
  const { request, requestId, principal, clientAddress: remote } = exchange
  const { method = '', url = '' } = request
  const loggedUrl = url.includes('~') ? url.replace(TICKET, '$1/') : url
  // The request id and the method never need escaping.
  const members =
    `"requestId":"${requestId}","method":"${method}","url":${quoted(loggedUrl)},` +
    `"status":${status},"durationMs":${Math.round(durationMs * 100) / 100},` +
    `"principal":${quoted(principal.name)}` +
    (remote === '' ? '' : `,"remote":${quoted(remote)}`)
  log(isRoutine(request, status) ? 'debug' : 'info', members)
}

function quoted(text: string): string {
  return NEEDS_NO_ESCAPE.test(text) ? `"${text}"` : JSON.stringify(text)
}

/**
 * Reports whether this is a successful request of the kind that programs repeat on an idle node.
 * Such requests are logged at level `debug`, so that an idle node logs nothing.
 */
function isRoutine({ method, url = '' }: IncomingMessage, status: number): boolean {
  // HAProxy probes with OPTIONS by default.
  const isPeriodic = ROUTINE_PATH.test(url) || (method === 'OPTIONS' && url === '/')
  return isPeriodic && status >= 200 && status < 300
}
