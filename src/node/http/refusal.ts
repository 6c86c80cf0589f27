import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Problem } from '../../slice/index.ts'

/**
 * A client that is still sending when it is refused has this much time, and this much of its body
 * is discarded, before the connection is closed. Closing at once would make its system drop the
 * answer.
 */
const LINGER_MS = 5_000
const LINGER_BYTES_MAX = 64 * 1_024 * 1_024
/**
 * A client without credentials repeats the request with them. Many, including Java's own, read the
 * challenge only after sending the whole body, however large and slow that is.
 */
const CHALLENGE_LINGER_MS = 600_000

/** In seconds: a cluster that has lost a node answers again within one. */
export const RETRY_SOON = { 'Retry-After': '1' }

export type RefusalOptions = {
  readonly requestId: string
  readonly headers?: Readonly<Record<string, string>>
  /** The client still waits for `100 Continue`, so its body will not come. */
  readonly bodyHeldBack: boolean
}

/**
 * Answers with the problem; the connection is used further only when the request's body has fully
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
  // The client has disconnected: nothing more comes, and nobody reads the answer.
  const hasBody = !request.complete && !request.destroyed && expectsBody(request)
  if (hasBody) response.shouldKeepAlive = false
  response.writeHead(problem.status, reasonPhrase(problem.title), {
    'Content-Type': 'application/problem+json',
    'Content-Length': body.length,
    ...options.headers,
  })
  if (request.method === 'HEAD') response.end()
  else if (!hasBody || bodyHeldBack) response.end(body)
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
 * Writes to the socket itself. The response stays with its handler, which finds the connection
 * closed.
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

function bodyOf(problem: Problem, requestId: string): Buffer {
  return Buffer.from(JSON.stringify({ type: 'about:blank', ...problem, requestId }))
}

type Limits = { readonly ms: number; readonly bytes: number }

function drain(request: IncomingMessage, limits: Limits, done: () => void): void {
  const limit = setTimeout(finish, limits.ms)
  let bytes = 0
  function finish() {
    clearTimeout(limit)
    request.off('data', count).off('end', finish).off('close', finish)
    done()
  }
  function count(chunk: Buffer) {
    bytes += chunk.length
    if (bytes > limits.bytes) finish()
  }
  request.on('data', count).on('end', finish).on('close', finish)
}

function expectsBody(request: IncomingMessage): boolean {
  const length = request.headers['content-length']
  return (
    request.headers['transfer-encoding'] !== undefined || (length !== undefined && length !== '0')
  )
}

/** RFC 9112 §4: printable ASCII only, so nothing can be injected into the head. */
function reasonPhrase(title: string): string {
  return title.replace(/[^\x20-\x7e]/g, '?')
}
