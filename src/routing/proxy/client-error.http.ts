import { randomUUID } from 'node:crypto'
import { STATUS_CODES } from 'node:http'
import { problemOf } from './refusal.http.ts'
import { HEAD_BYTES_MAX } from './request-fault.ts'

/** What Node's server reports as `clientError`. */
export type ClientError = Error & {
  readonly code?: string
  readonly reason?: string
  /** What was read last. */
  readonly rawPacket?: Buffer
}

/** A request that Node's parser has refused, with the answer to it. */
export type UnreadableRequest = {
  readonly requestId: string
  readonly status: 400 | 408 | 413 | 431
  readonly detail: string
  /** Undefined unless the request line was in the last packet. */
  readonly method: string | undefined
  readonly path: string | undefined
  /** The whole response, in ASCII. */
  readonly response: string
}

/** Undefined for errors of the connection itself, to which there is no answer. */
export function unreadableRequestOf(error: ClientError): UnreadableRequest | undefined {
  const { code = '', reason = 'it cannot be parsed', rawPacket } = error
  if (!code.startsWith('HPE_') && !REFUSALS.has(code)) return undefined
  const [status, detail] = REFUSALS.get(code) ?? [400, `The request is not valid HTTP: ${reason}.`]
  const [, method, path] =
    REQUEST_LINE.exec(rawPacket?.toString('latin1', 0, LINE_BYTES) ?? '') ?? []
  const requestId = randomUUID()
  const body = problemOf(status, detail)
  const response = [
    `HTTP/1.1 ${status} ${STATUS_CODES[status]}`,
    'Content-Type: application/problem+json',
    `Content-Length: ${body.length}`,
    `X-Request-Id: ${requestId}`,
    'Connection: close',
    '',
    body,
  ].join('\r\n')
  return { requestId, status, detail, method, path, response }
}

const TOO_LARGE =
  `The URL and headers exceed ${HEAD_BYTES_MAX / 1_024} KB. In a browser, delete the ` +
  'cookies of this site.'

const REFUSALS = new Map<string, readonly [UnreadableRequest['status'], string]>([
  ['HPE_HEADER_OVERFLOW', [431, TOO_LARGE]],
  ['HPE_CHUNK_EXTENSIONS_OVERFLOW', [413, 'The chunk extensions are too long.']],
  ['ERR_HTTP_REQUEST_TIMEOUT', [408, 'Timed out waiting for the request headers.']],
])

/** Enough of a request line to recognise it in the log. */
const LINE_BYTES = 512

/** Without the query, which may have secrets. */
const REQUEST_LINE = /^([A-Z]+) (\/[^\s?]*)/
