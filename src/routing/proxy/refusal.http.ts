import type { ServerResponse } from 'node:http'
import { showBytes } from '../../base/quantity.ts'
import { shellWord } from '../../base/shell-word.ts'
import type { Route } from '../../slice/route-table/index.ts'
import type { ForwardOutcome } from '../upstream/connection.tcp.ts'
import type { CallRefusal } from './call-request.ts'

const TITLES = {
  302: 'Found',
  308: 'Permanent redirect',
  400: 'Bad request',
  404: 'Not found',
  405: 'Method not allowed',
  408: 'Request timeout',
  413: 'Content too large',
  417: 'Expectation failed',
  431: 'Header fields too large',
  502: 'Bad gateway',
  503: 'Unavailable',
  504: 'Gateway timeout',
}

/**
 * Answers for the router itself, unless an answer has begun or the client has disconnected. The
 * request has the id by which the logs know it.
 */
export function refuse(
  response: ServerResponse,
  status: keyof typeof TITLES,
  detail: string,
  headers: Readonly<Record<string, string>> = {},
): void {
  if (response.headersSent || response.destroyed) return
  const text = problemOf(status, detail)
  response.writeHead(status, {
    'Content-Type': 'application/problem+json',
    'Content-Length': Buffer.byteLength(text),
    'X-Request-Id': response.req.headers['x-request-id'],
    ...headers,
  })
  response.end(text)
}

/** The body of an answer of the router itself (RFC 9457). */
export function problemOf(status: keyof typeof TITLES, detail: string): string {
  return JSON.stringify({ type: 'about:blank', title: TITLES[status], status, detail })
}

/** Answers for a program that has failed. */
export function refuseFor(
  outcome: Exclude<ForwardOutcome, 'answered' | 'not-taken' | 'refused'> | CallRefusal,
  response: ServerResponse,
  slice: string,
  bodyBytesMax: number,
): void {
  const refusal = INPUT_REFUSALS[outcome]
  if (refusal !== undefined) refuse(response, 400, refusal)
  else if (outcome === 'too-large')
    refuse(response, 413, `The body is larger than ${showBytes(bodyBytesMax)}.`)
  else if (outcome === 'silence')
    refuse(response, 504, `${slice} did not respond within five minutes.`)
  else if (outcome === 'nonsense') refuse(response, 502, `${slice} did not respond in HTTP/1.`)
  else {
    const hint = 'The request may have been processed.'
    refuse(response, 502, `${slice} closed the connection without a response. ${hint}`)
  }
}

const UNREACHED = 'The request could not be forwarded to another node; see aether cluster status.'

/** Answers when no program has taken the request, nor with `isElsewhere` another node's router. */
export function refuseUnserved(
  response: ServerResponse,
  { blueprint, slice }: Route,
  isElsewhere: boolean,
): void {
  const unserved =
    blueprint === ''
      ? `No local server is responding on ${slice}.`
      : `No instance of ${slice} is available. See: aether blueprint status ${shellWord(blueprint)}`
  const detail = isElsewhere ? `${UNREACHED} ${unserved}` : unserved
  refuse(response, 503, detail, { 'Retry-After': '1' })
}

/** Why a client's request cannot become a call. */
const INPUT_REFUSALS: Readonly<Partial<Record<string, string>>> = {
  path: 'The path is not valid percent-encoded UTF-8.',
  'content-type': 'The body must be JSON, sent with "Content-Type: application/json".',
  encoding: 'The body must be uncompressed JSON.',
  'no-json': 'The body is not valid JSON.',
}
