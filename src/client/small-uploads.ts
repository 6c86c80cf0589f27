import type { IncomingMessage } from 'node:http'
import { setTimeout } from 'node:timers/promises'
import { backOffMs } from '../base/back-off.ts'
import { err, ok, type Result } from '../base/result.ts'
import type { Transport } from '../outbound/transport.ts'
import type { Failure } from './failure.ts'
import { connectionFailure, responseFailure } from './server-failure.ts'
import { serverTransport } from './server-transport.ts'

/** Total attempts. With `BACK_OFF` they give a cluster time to fail over from a lost node. */
const ATTEMPTS_MAX = 6
const BACK_OFF = { firstMs: 250, maxMs: 60_000 }

/** The longest `Retry-After` to wait for, in seconds. A longer delay is reported as a failure. */
const RETRY_AFTER_MAX_S = 60

/**
 * Socket timeout. The server responds once the upload is on disk, which is slow only if the disk is
 * very busy.
 */
const TIMEOUT_MS = 120_000

const RETRYABLE_STATUSES: ReadonlySet<number> = new Set([429, 502, 503, 504])

type UploadResponse = {
  readonly statusCode: number
  readonly statusMessage: string
  readonly body: string
  readonly retryAfterS: number | undefined
}

/**
 * Uploads many in-memory files over keep-alive connections. Uses less than half the CPU time per
 * file of a general-purpose HTTP client.
 */
export class SmallUploads {
  readonly #url: string
  readonly #token: string | undefined
  readonly #transport: Transport

  /**
   * Creates an uploader with at most `connectionsMax` concurrent uploads. Further uploads are
   * queued.
   */
  constructor(url: string, token: string | undefined, connectionsMax: number) {
    this.#url = url
    this.#token = token
    this.#transport = serverTransport({ maxSockets: connectionsMax })
  }

  /**
   * Uploads a file. Returns true if it is new, and false if the server already had a file at this
   * URL.
   */
  async put(
    url: string,
    bytes: Uint8Array,
    headers: Readonly<Record<string, string>>,
  ): Promise<Result<boolean, Failure>> {
    for (let attempt = 1; ; attempt++) {
      const response = await this.#send(url, bytes, headers).catch(
        (error: NodeJS.ErrnoException) => error,
      )
      const { pauseMs, result } = this.#classify(url, response)
      if (pauseMs === undefined || attempt === ATTEMPTS_MAX) return result
      await setTimeout(Math.max(pauseMs, backOffMs(BACK_OFF, attempt)))
    }
  }

  close(): void {
    this.#transport.close()
  }

  /**
   * Converts an attempt's outcome into a result. If a retry may succeed, `pauseMs` is the minimum
   * delay before it.
   */
  #classify(
    url: string,
    response: UploadResponse | NodeJS.ErrnoException,
  ): { readonly result: Result<boolean, Failure>; readonly pauseMs?: number } {
    if (response instanceof Error) {
      const { code = '', message } = response
      return { result: err(connectionFailure(this.#url, { code, message })), pauseMs: 0 }
    }
    const { statusCode, retryAfterS = 0 } = response
    const isNew = statusCode === 201
    if (isNew || statusCode === 200) return { result: ok(isNew) }
    const request = { options: { method: 'PUT' } }
    const result = err(responseFailure({ ...response, url, request }, this.#token))
    const isRetryable = RETRYABLE_STATUSES.has(statusCode) && retryAfterS <= RETRY_AFTER_MAX_S
    return isRetryable ? { result, pauseMs: retryAfterS * 1_000 } : { result }
  }

  #send(
    url: string,
    bytes: Uint8Array,
    headers: Readonly<Record<string, string>>,
  ): Promise<UploadResponse> {
    return new Promise((resolve, reject) => {
      const outgoing = this.#transport.request(url, {
        method: 'PUT',
        timeout: TIMEOUT_MS,
        headers: {
          ...headers,
          'user-agent': 'aether-cli',
          'content-length': bytes.length,
          ...(this.#token === undefined ? {} : { authorization: `Bearer ${this.#token}` }),
        },
      })
      outgoing.on('response', (response) => resolve(readResponse(response)))
      outgoing.on('timeout', () => outgoing.destroy(new Error('timed out')))
      outgoing.on('error', reject)
      outgoing.end(bytes)
    })
  }
}

/** Limit on the buffered response body. Error responses are short. */
const BODY_LENGTH_MAX = 64 * 1_024

async function readResponse(response: IncomingMessage): Promise<UploadResponse> {
  const { statusCode = 0, statusMessage = '', headers } = response
  let body = ''
  for await (const piece of response.setEncoding('utf8')) {
    if (body.length < BODY_LENGTH_MAX) body += piece
  }
  const retryAfter = headers['retry-after']
  const retryAfterS = retryAfter === undefined ? undefined : Number(retryAfter) || 0
  return { statusCode, statusMessage, body, retryAfterS }
}
