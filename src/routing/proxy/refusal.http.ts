import type { ServerResponse } from 'node:http'
import { showBytes } from '../../base/quantity.ts'
import { shellWord } from '../../base/shell-word.ts'
import type { Route } from '../../slice/route-table/index.ts'
import type { ForwardOutcome } from '../upstream/connection.tcp.ts'
import type { CallRefusal } from './call-request.ts'
import { errorBodyOf, type OwnStatus } from './error-body.ts'

/**
 * Sends an error or redirect from the router itself, unless a response has started or the client
 * has disconnected. Echoes the request's `x-request-id` header, which identifies it in the logs.
 */
export function refuse(
  response: ServerResponse,
  status: OwnStatus,
  detail: string,
  headers: Readonly<Record<string, string>> = {},
): void {
  if (response.headersSent || response.destroyed) return
  const { accept } = response.req.headers
  const requestId = String(response.req.headers['x-request-id'])
  const { type, text } = errorBodyOf(status, detail, { accept, requestId })
  response.writeHead(status, {
    'Content-Type': type,
    'Content-Length': Buffer.byteLength(text),
    'X-Request-Id': requestId,
    Vary: 'Accept',
    ...headers,
  })
  response.end(text)
}

/** Sends the error response for invalid call input, an oversized body or a failed program. */
export function refuseFor(
  outcome: Exclude<ForwardOutcome, 'answered' | 'not-taken' | 'refused'> | CallRefusal,
  response: ServerResponse,
  slice: string,
  bodyBytesMax: number,
): void {
  const refusal = INPUT_REFUSALS[outcome]
  if (refusal !== undefined) {
    refuse(response, 400, refusal)
  } else if (outcome === 'too-large') {
    refuse(response, 413, `The body is larger than ${showBytes(bodyBytesMax)}.`)
  } else if (outcome === 'silence') {
    refuse(response, 504, `${slice} did not respond within five minutes.`)
  } else if (outcome === 'nonsense') {
    refuse(response, 502, `${slice} did not respond in HTTP/1.`)
  } else {
    const hint = 'The request may have been processed.'
    refuse(response, 502, `${slice} closed the connection without a response. ${hint}`)
  }
}

const NODE_UNREACHABLE =
  'The request could not be forwarded to another node; see aether cluster status.'

/**
 * Responds with 503 when no program accepted the request. `triedOtherNode` is true if forwarding to
 * another node's router failed too.
 */
export function refuseUnserved(
  response: ServerResponse,
  { blueprint, slice }: Route,
  triedOtherNode: boolean,
): void {
  const unserved =
    blueprint === ''
      ? `No local server is responding on ${slice}.`
      : `No instance of ${slice} is available. See: aether blueprint status ${shellWord(blueprint)}`
  const detail = triedOtherNode ? `${NODE_UNREACHABLE} ${unserved}` : unserved
  refuse(response, 503, detail, { 'Retry-After': '1' })
}

/** Error messages for requests that cannot be turned into a method call. */
const INPUT_REFUSALS: Readonly<Partial<Record<string, string>>> = {
  path: 'The path is not valid percent-encoded UTF-8.',
  'content-type': 'The body must be JSON, sent with "Content-Type: application/json".',
  encoding: 'The body must be uncompressed JSON.',
  'no-json': 'The body is not valid JSON.',
}
