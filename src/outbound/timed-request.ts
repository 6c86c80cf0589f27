import type { ClientRequest, IncomingMessage } from 'node:http'
import { isIP, type Socket } from 'node:net'
import { TLSSocket } from 'node:tls'
import { LOOKUP_TIMEOUT_MS } from './transport.ts'

/** Gradle gives up after 30 s without a response, and there may be a second attempt. */
const CONNECT_TIMEOUT_MS = 5_000

/** Long, because large files of a healthy server may occupy all connections. */
const QUEUE_TIMEOUT_MS = 2 * 60_000

/** Between two pieces of a body. There is no total limit, since a large file may take long. */
const IDLE_TIMEOUT_MS = 20_000

/** Other nodes match these names in error messages to suggest a fix. */
type Phase = 'queue' | 'lookup' | 'connect' | 'secureConnect' | 'response' | 'socket'

/**
 * Sends a request without a body, with a timeout for each phase. Resolves when the response headers
 * have arrived. Later errors reach the reader of the body.
 */
export async function sendWithTimeouts(
  request: ClientRequest,
  responseTimeoutMs: number,
): Promise<IncomingMessage> {
  const { promise, resolve, reject } = Promise.withResolvers<IncomingMessage>()
  let received: IncomingMessage | undefined
  let timer: NodeJS.Timeout | undefined
  const fail = (error: Error) => {
    // Without this, a truncated body with no Content-Length would look complete.
    if (received?.complete === false) received.destroy(error)
    request.destroy()
    reject(error)
  }
  const enter = (phase: Phase, timeoutMs: number) => {
    clearTimeout(timer)
    timer = setTimeout(() => fail(timeoutError(phase, timeoutMs)), timeoutMs).unref()
  }
  const awaitResponse = () => enter('response', responseTimeoutMs)
  const awaitConnection = (socket: Socket) => {
    if (!socket.connecting) return awaitResponse()
    if (isIP(request.host)) enter('connect', CONNECT_TIMEOUT_MS)
    else enter('lookup', LOOKUP_TIMEOUT_MS)
    socket.once('lookup', () => enter('connect', CONNECT_TIMEOUT_MS))
    socket.once('connect', () =>
      socket instanceof TLSSocket ? enter('secureConnect', CONNECT_TIMEOUT_MS) : awaitResponse(),
    )
    socket.once('secureConnect', awaitResponse)
  }

  if (request.reusedSocket) awaitResponse()
  else {
    enter('queue', QUEUE_TIMEOUT_MS + responseTimeoutMs)
    request.once('socket', awaitConnection)
  }
  request.on('error', fail).on('response', (response) => {
    received = response
    resolve(response)
  })
  request.end()
  try {
    const response = await promise
    const idleMs = Math.max(IDLE_TIMEOUT_MS, responseTimeoutMs)
    if (!response.complete) request.setTimeout(idleMs, () => fail(timeoutError('socket', idleMs)))
    return response
  } finally {
    clearTimeout(timer)
  }
}

function timeoutError(phase: Phase, timeoutMs: number): Error {
  return new Error(
    phase === 'queue'
      ? `no connection became free within the timeout of ${timeoutMs / 1_000} s`
      : `Timeout awaiting '${phase}' for ${timeoutMs}ms`,
  )
}
