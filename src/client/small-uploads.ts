import type { IncomingMessage } from 'node:http'
import { setTimeout } from 'node:timers/promises'
import { backOffMs } from '../base/back-off.ts'
import { err, ok, type Result } from '../base/result.ts'
import type { Transport } from '../outbound/transport.ts'
import type { Failure } from './failure.ts'
import { connectionFailure, refusal } from './server-failure.ts'
import { serverTransport } from './server-transport.ts'

/** Attempts in all. With these pauses a cluster has time to replace a node that is lost. */
const ATTEMPTS_MAX = 6
const BACK_OFF = { firstMs: 250, maxMs: 60_000 }

/** A longer `Retry-After` is reported as a failure. */
const RETRY_AFTER_S_MAX = 60

/**
 * The server answers a small upload when it is on disk, which takes long only when the disk is very
 * busy.
 */
const TIMEOUT_MS = 120_000

const BUSY: ReadonlySet<number> = new Set([429, 502, 503, 504])

type UploadResponse = {
  readonly statusCode: number
  readonly statusMessage: string
  readonly body: string
  readonly retryAfterS: number | undefined
}

/**
 * Uploads of many files that fit into memory, over connections that stay open. It does so little
 * that a file costs less than half the processor time that a general HTTP client needs for it.
 */
export class SmallUploads {
  readonly #url: string
  readonly #token: string | undefined
  readonly #transport: Transport

  /** At most `connectionsMax` at once; further uploads wait. */
  constructor(url: string, token: string | undefined, connectionsMax: number) {
    this.#url = url
    this.#token = token
    this.#transport = serverTransport({ maxSockets: connectionsMax })
  }

  /** True when the file is new, false when the server had it already. */
  async put(
    url: string,
    bytes: Uint8Array,
    headers: Readonly<Record<string, string>>,
  ): Promise<Result<boolean, Failure>> {
    for (let attempt = 1; ; attempt++) {
      const answer = await this.#send(url, bytes, headers).catch(
        (error: NodeJS.ErrnoException) => error,
      )
      const { pauseMs, result } = this.#judge(url, answer)
      if (pauseMs === undefined || attempt === ATTEMPTS_MAX) return result
      await setTimeout(Math.max(pauseMs, backOffMs(BACK_OFF, attempt)))
    }
  }

  close(): void {
    this.#transport.close()
  }

  /** The message for the user, and the back-off if another attempt may help. */
  #judge(
    url: string,
    answer: UploadResponse | NodeJS.ErrnoException,
  ): { readonly result: Result<boolean, Failure>; readonly pauseMs?: number } {
    if (answer instanceof Error) {
      const { code = '', message } = answer
      return { result: err(connectionFailure(this.#url, { code, message })), pauseMs: 0 }
    }
    const { statusCode, retryAfterS = 0 } = answer
    if (statusCode === 200 || statusCode === 201) return { result: ok(statusCode === 201) }
    const request = { options: { method: 'PUT' } }
    const result = err(refusal({ ...answer, url, request }, this.#token))
    const mayHelp = BUSY.has(statusCode) && retryAfterS <= RETRY_AFTER_S_MAX
    return mayHelp ? { result, pauseMs: retryAfterS * 1_000 } : { result }
  }

  #send(
    url: string,
    bytes: Uint8Array,
    headers: Readonly<Record<string, string>>,
  ): Promise<UploadResponse> {
    return new Promise((resolve, reject) => {
      const sent = this.#transport.request(url, {
        method: 'PUT',
        timeout: TIMEOUT_MS,
        headers: {
          ...headers,
          'user-agent': 'aether-cli',
          'content-length': bytes.length,
          ...(this.#token === undefined ? {} : { authorization: `Bearer ${this.#token}` }),
        },
      })
      sent.on('response', (answer) => resolve(answerIn(answer)))
      sent.on('timeout', () => sent.destroy(new Error('timed out')))
      sent.on('error', reject)
      sent.end(bytes)
    })
  }
}

/** Refusals are short. */
const BODY_LENGTH_MAX = 64 * 1_024

async function answerIn(answer: IncomingMessage): Promise<UploadResponse> {
  const { statusCode = 0, statusMessage = '', headers } = answer
  let body = ''
  for await (const piece of answer.setEncoding('utf8')) {
    if (body.length < BODY_LENGTH_MAX) body += piece
  }
  const retryAfter = headers['retry-after']
  const retryAfterS = retryAfter === undefined ? undefined : Number(retryAfter) || 0
  return { statusCode, statusMessage, body, retryAfterS }
}
