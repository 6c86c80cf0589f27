import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import { readCallBody } from './body.http.ts'
import type { Callee } from './callee.driver.ts'
import { acceptLink } from './connect.tcp.ts'
import { CALL_BYTES_MAX, CALL_HEADER, DEADLINE_HEADER, parseWaitMs, problemOf } from './failure.ts'
import type { CallLink, CallOutcome } from './link.driver.ts'

/**
 * Serves a slice's methods on its port, over plain HTTP and over connections upgraded to frames.
 */
export class CallServer {
  readonly #callee: Callee
  readonly #links = new Map<CallLink, Socket>()

  constructor(callee: Callee) {
    this.#callee = callee
  }

  /** Handles `POST /<method>`. */
  async handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { headers } = request
    const name = String(headers[CALL_HEADER.toLowerCase()])
    const waitMs = parseWaitMs(headers[DEADLINE_HEADER.toLowerCase()])
    const input = await readCallBody(request)
    const send = (outcome: CallOutcome) => sendOutcome(response, outcome)
    if (input === undefined) send(TOO_LARGE)
    else if (waitMs.ok) this.#callee.call(name, `${input}`, waitMs.value, send)
    else send({ ...waitMs, mayRepeat: true })
  }

  accept(socket: Socket, head: Buffer): void {
    const callee = this.#callee
    const link = acceptLink(socket, head, {
      idempotent: callee.idempotent,
      serve: (name, body, waitMs, respond) => callee.call(name, body.toString(), waitMs, respond),
      closed: () => this.#links.delete(link),
    })
    this.#links.set(link, socket)
  }

  /** Tells callers to use other instances. They disconnect once their calls have completed. */
  leave(): void {
    for (const link of this.#links.keys()) link.leave()
  }

  destroy(): void {
    for (const socket of this.#links.values()) socket.destroy()
  }
}

/** Sends an outcome as the HTTP response: JSON, 204 for a method without a result, or a problem. */
export function sendOutcome(response: ServerResponse, outcome: CallOutcome): void {
  if (!outcome.ok) {
    const problem = problemOf(outcome.error)
    sendBody(response, problem.status, 'application/problem+json', JSON.stringify(problem))
  } else if (outcome.value.length === 0) {
    response.writeHead(204).end()
  } else {
    sendBody(response, 200, 'application/json', outcome.value)
  }
}

function sendBody(
  response: ServerResponse,
  status: number,
  contentType: string,
  body: string | Uint8Array,
): void {
  response.writeHead(status, {
    'Content-Type': contentType,
    'Content-Length': Buffer.byteLength(body),
  })
  response.end(body)
}

const TOO_LARGE: CallOutcome = {
  ok: false,
  error: { kind: 'refused-input', detail: `the input is larger than ${CALL_BYTES_MAX} bytes` },
  mayRepeat: true,
}
