import { Agent, request } from 'node:http'
import { callBody } from './body.http.ts'
import { CALL_HEADER, type CallFailure, DEADLINE_HEADER, failureOf, wholeMs } from './failure.ts'
import { type Outcome, unsent } from './link.driver.ts'

export type Posted = {
  readonly port: number
  readonly method: string
  readonly body: string | Uint8Array
  readonly waitMs: number
}

/** Calls a program that speaks HTTP and no frames, as most do: `POST /<method>`. */
export function postCall({ port, method, body, waitMs }: Posted): Promise<Outcome> {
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
      const wasSent = (cause as NodeJS.ErrnoException).code !== 'ECONNREFUSED'
      if (!wasSent) resolve(unsent('no-instance', 'it is not listening'))
      else if (signal.aborted) resolve(failed('timeout', 'the call timed out'))
      else
        resolve(
          failed(
            'outcome-unknown',
            `the connection to the called slice was lost: ${cause.message}`,
          ),
        )
    }
    outgoing.on('error', fail)
    outgoing.on('response', (response) => {
      const { statusCode = 0 } = response
      callBody(response).then((answer) => {
        if (answer === undefined) resolve(failed('failed', 'the result is too large'))
        else if (statusCode >= 200 && statusCode < 300)
          resolve({ ok: true, value: answer, mayRepeat: false })
        else {
          const error = failureOf(statusCode, answer.toString())
          resolve({ ok: false, error, mayRepeat: false })
        }
      }, fail)
    })
    outgoing.end(body)
  })
}

function failed(kind: CallFailure['kind'], detail: string): Outcome<never> {
  return { ok: false, error: { kind, detail }, mayRepeat: false }
}

/**
 * Programs close idle connections after some seconds, and a call that meets this is lost: they are
 * closed here before.
 */
const AGENT = new Agent({ keepAlive: true, timeout: 2_000 })
