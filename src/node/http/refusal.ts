import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Exchange, Problem } from '../../slice/index.ts'

/**
 * Time and size limits for discarding the body of a rejected request before the connection is
 * closed. Closing immediately would make the client's OS drop the response.
 */
const LINGER_MS = 5_000
const LINGER_BYTES_MAX = 64 * 1_024 * 1_024
/**
 * Time limit for discarding the body after a 401 challenge. Many clients, including Java's built-in
 * client, read the challenge only after sending the whole body, however large or slow it is. They
 * then retry with credentials.
 */
const CHALLENGE_LINGER_MS = 600_000

/** Retry header, in seconds. A cluster usually recovers from the loss of a node within a second. */
export const RETRY_SOON = { 'Retry-After': '1' }

export type RefusalOptions = {
  readonly requestId: string
  readonly headers?: Readonly<Record<string, string>>
  /** Whether the client is still waiting for `100 Continue`, and so will not send its body. */
  readonly bodyHeldBack: boolean
}

/**
 * Sends `problem` as the response. The connection is reused only if the whole request body has
 * arrived.
 */
export function refuse(
  request: IncomingMessage,
  response: ServerResponse,
  problem: Problem,
  options: RefusalOptions,
): void {
  const { requestId, bodyHeldBack } = options
  const body = bodyOf(problem, requestId)
  // A destroyed request means that the client has disconnected, so no more of the body will arrive.
  const hasUnreadBody = !request.complete && !request.destroyed && expectsBody(request)
  if (hasUnreadBody) response.shouldKeepAlive = false
  response.writeHead(problem.status, reasonPhrase(problem.title), {
    'Content-Type': 'application/problem+json',
    'Content-Length': body.length,
    ...options.headers,
  })
  if (request.method === 'HEAD') response.end()
  else if (!hasUnreadBody || bodyHeldBack) response.end(body)
  else {
    response.write(body)
    const isChallenge = problem.status === 401 && request.headers.authorization === undefined
    const limits = isChallenge
      ? { ms: CHALLENGE_LINGER_MS, bytes: Number.POSITIVE_INFINITY }
      : { ms: LINGER_MS, bytes: LINGER_BYTES_MAX }
    drain(request, limits, () => response.end())
  }
}

/**
 * Writes `problem` directly to the socket and closes it. The `ServerResponse` is left to its
 * handler, which then sees a closed connection.
 */
export function refuseAndClose(
  { method, socket }: IncomingMessage,
  problem: Problem,
  requestId: string,
): void {
  const body = bodyOf(problem, requestId)
  const head = [
    `HTTP/1.1 ${problem.status} ${reasonPhrase(problem.title)}`,
    'Content-Type: application/problem+json',
    `Content-Length: ${body.length}`,
    `Retry-After: ${RETRY_SOON['Retry-After']}`,
    'Connection: close',
  ]
  socket.write(`${head.join('\r\n')}\r\n\r\n${method === 'HEAD' ? '' : body}`)
  socket.destroySoon()
}

/**
 * Reads and drops a request's body before a refusal that clients repeat. Maven 3.8 sends the body
 * even without `100 Continue`, and a load balancer would take it for the next request.
 */
export async function discardBody(
  exchange: Pick<Exchange, 'request' | 'acceptBody'>,
): Promise<void> {
  const { request } = exchange
  if (request.destroyed || !expectsBody(request)) return
  exchange.acceptBody()
  await new Promise<void>((done) =>
    drain(request, { ms: LINGER_MS, bytes: LINGER_BYTES_MAX }, done),
  )
}

function bodyOf(problem: Problem, requestId: string): Buffer {
  return Buffer.from(JSON.stringify({ type: 'about:blank', ...problem, requestId }))
}

type Limits = { readonly ms: number; readonly bytes: number }

function drain(request: IncomingMessage, limits: Limits, done: () => void): void {
  const timer = setTimeout(finish, limits.ms)
  let bytes = 0
  function finish() {
    clearTimeout(timer)
    request.off('data', onData).off('end', finish).off('close', finish)
    done()
  }
  function onData(chunk: Buffer) {
    bytes += chunk.length
    if (bytes > limits.bytes) finish()
  }
  request.on('data', onData).on('end', finish).on('close', finish)
}

function expectsBody(request: IncomingMessage): boolean {
  const length = request.headers['content-length']
  return (
    request.headers['transfer-encoding'] !== undefined || (length !== undefined && length !== '0')
  )
}

/**
 * Restricts the reason phrase to printable ASCII (RFC 9112 §4), which prevents header injection.
 */
function reasonPhrase(title: string): string {
  return title.replace(/[^\x20-\x7e]/g, '?')
}
