import { Agent, request } from 'node:http'
import { readCallBody } from './body.http.ts'
import { CALL_HEADER, type CallFailure, DEADLINE_HEADER, parseFailure, wholeMs } from './failure.ts'
import { type CallOutcome, unsent } from './link.driver.ts'

export type HttpCall = {
  readonly port: number
  readonly method: string
  readonly body: string | Uint8Array
  readonly waitMs: number
}

/** Calls a method with `POST /<method>`, for programs that do not support the frame protocol. */
export function postCall({ port, method, body, waitMs }: HttpCall): Promise<CallOutcome> {
  return new Promise((resolve) => {
    const signal = AbortSignal.timeout(Math.max(1, wholeMs(waitMs)))
    const outgoing = request({
      host: '127.0.0.1',
      port,
      method: 'POST',
      path: `/${encodeURIComponent(method)}`,
      agent: AGENT,
      signal,
      headers: {
        'Content-Type': 'application/json',
        'Content-Length': Buffer.byteLength(body),
        Accept: 'application/json',
        [CALL_HEADER]: encodeURIComponent(method),
        [DEADLINE_HEADER]: wholeMs(waitMs),
      },
    })
    const fail = (cause: Error) => {
      const { code } = cause as NodeJS.ErrnoException
      if (code === 'ECONNREFUSED') resolve(unsent('no-instance', 'it is not listening'))
      else if (signal.aborted) resolve(failed('timeout', 'the call timed out'))
      else {
        const detail = `the connection to the called slice was lost: ${cause.message}`
        resolve(failed('outcome-unknown', detail))
      }
    }
    outgoing.on('error', fail)
    outgoing.on('response', (response) => {
      const { statusCode = 0 } = response
      readCallBody(response).then((result) => resolve(responseOutcome(statusCode, result)), fail)
    })
    outgoing.end(body)
  })
}

function responseOutcome(status: number, body: Buffer | undefined): CallOutcome {
  if (body === undefined) return failed('failed', 'the result is too large')
  if (status >= 200 && status < 300) return { ok: true, value: body, mayRepeat: false }
  return { ok: false, error: parseFailure(status, body.toString()), mayRepeat: false }
}

function failed(kind: CallFailure['kind'], detail: string): CallOutcome<never> {
  return { ok: false, error: { kind, detail }, mayRepeat: false }
}

/**
 * Idle timeout. It closes connections before programs usually do, because a call is lost if the
 * program closes its connection just as the call is sent.
 */
const IDLE_MS = 2_000

const AGENT = new Agent({ keepAlive: true, timeout: IDLE_MS })
