import { randomUUID } from 'node:crypto'
import { STATUS_CODES } from 'node:http'
import { errorBodyOf } from './error-body.ts'
import { HEAD_BYTES_MAX } from './request-fault.ts'

/** Error that Node's HTTP server passes to `clientError` listeners. */
export type ClientError = Error & {
  readonly code?: string
  readonly reason?: string
  /** The last packet that was read. */
  readonly rawPacket?: Buffer
}

/** A request that Node's parser rejected, with the response to send. */
export type UnparsableRequest = {
  readonly requestId: string
  readonly status: 400 | 408 | 413 | 431
  readonly detail: string
  /** Request method. Like `path`, it is known only if the request line was in the last packet. */
  readonly method: string | undefined
  readonly path: string | undefined
  /** The whole response, in ASCII. */
  readonly response: string
}

/**
 * Builds the response for a parse error or timeout. Returns undefined for connection errors, which
 * get no response.
 */
export function unparsableRequestOf(error: ClientError): UnparsableRequest | undefined {
  const { code = '', reason = 'it cannot be parsed', rawPacket } = error
  if (!code.startsWith('HPE_') && !REFUSALS.has(code)) return undefined
  const [status, detail] = REFUSALS.get(code) ?? [400, `The request is not valid HTTP: ${reason}.`]
  const packetStart = rawPacket?.toString('latin1', 0, LINE_BYTES) ?? ''
  const [, method, path] = REQUEST_LINE.exec(packetStart) ?? []
  const requestId = randomUUID()
  const accept = /^accept: *(.*)/im.exec(rawPacket?.toString('latin1') ?? '')?.[1]
  const body = errorBodyOf(status, detail, { accept, requestId })
  const response = [
    `HTTP/1.1 ${status} ${STATUS_CODES[status]}`,
    `Content-Type: ${body.type}`,
    `Content-Length: ${body.text.length}`,
    `X-Request-Id: ${requestId}`,
    'Connection: close',
    '',
    body.text,
  ].join('\r\n')
  return { requestId, status, detail, method, path, response }
}

const TOO_LARGE =
  `The URL and headers exceed ${HEAD_BYTES_MAX / 1_024} KB. In a browser, delete the ` +
  'cookies of this site.'

const REFUSALS = new Map<string, readonly [UnparsableRequest['status'], string]>([
  ['HPE_HEADER_OVERFLOW', [431, TOO_LARGE]],
  ['HPE_CHUNK_EXTENSIONS_OVERFLOW', [413, 'The chunk extensions are too long.']],
  ['ERR_HTTP_REQUEST_TIMEOUT', [408, 'Timed out waiting for the request headers.']],
])

/** Number of bytes to inspect: enough of a request line to identify it in the log. */
const LINE_BYTES = 512

/** Pattern for the method and path. It excludes the query, which may contain secrets. */
const REQUEST_LINE = /^([A-Z]+) (\/[^\s?]*)/
