import { setTimeout } from 'node:timers/promises'
import { backOffMs } from '../../base/back-off.ts'
import { streamOf } from '../../base/bytes.ts'
import { VERSION } from '../../base/program-version.disk.ts'
import type { Environment } from '../../client/caller.ts'
import { isRateLimit, resumedBody, retryAfterMsOf } from '../../maven/index.ts'
import { HttpRemotes } from '../../outbound/remotes/remotes.ts'
import type { RemoteResponse } from '../../slice/index.ts'
import { concurrencyLimit } from './concurrency-limit.ts'
import type { KnownSum, Opened, Summary } from './source.ts'

/**
 * Maximum concurrent requests, not counting the downloads of `bytes`. It is low because the source
 * server is still serving builds.
 */
export const REQUESTS_MAX = 6

/** Request timeout. Nexus is slow to list the users of a large LDAP directory. */
const TIMEOUT_MS = 120_000

const ATTEMPTS_MAX = 3
const BACK_OFF = { firstMs: 250, maxMs: 60_000 }

/** Longest `Retry-After` to wait for. After a longer one, the request is left to the next run. */
const PAUSE_MS_MAX = 2 * 60_000

/**
 * Statuses that are retried: a load balancer returns them while its server is busy or restarting.
 * 500 is not retried, because Nexus returns it for a lost blob.
 */
const BUSY_STATUSES: ReadonlySet<number> = new Set([502, 503, 504])

/**
 * Maximum size of a file that `open` downloads with its first request. A file of unknown size is
 * downloaded then too.
 */
export const WHOLE_BYTES_MAX = 256 * 1_024

/**
 * Maximum size of a response that is read into memory. Enough for a listing of 100,000 entries, or
 * the privileges of a large Nexus.
 */
const DOCUMENT_BYTES_MAX = 128 * 1_024 * 1_024

/** Consecutive requests without a response after which the server is considered down. */
const CONSECUTIVE_FAILURES_MAX = 20

/** Thrown when the source server has stopped responding. */
export class ServerGone extends Error {}

export type BufferedResponse = Pick<RemoteResponse, 'status' | 'headers' | 'redirectedTo'> & {
  readonly body: Buffer
}

export type RequestOptions = { readonly method?: 'GET' | 'HEAD'; readonly isAnonymous?: boolean }

/**
 * Read-only HTTP client for the source server of an import. Like an upstream client, it uses HTTP
 * proxies and follows redirects, without sending the password to other hosts. Its methods reject on
 * failure.
 */
export class RemoteServer {
  /** Number of requests sent. */
  requests = 0
  readonly #remotes: HttpRemotes
  readonly #authorization: string | undefined
  readonly #limitRequests = concurrencyLimit(REQUESTS_MAX)
  #consecutiveFailures = 0
  /** End of a pause requested by `Retry-After`. The pause applies to all requests. */
  #pausedUntilMs = 0

  constructor(authorization: string | undefined, env: Environment['env']) {
    this.#remotes = new HttpRemotes(VERSION, env)
    this.#authorization = authorization
  }

  /** Sends a request and returns the buffered response, regardless of its status. */
  request(url: string, options: RequestOptions = {}): Promise<BufferedResponse> {
    return this.#limitRequests(async () => {
      const response = await this.#send(url, options)
      return { ...response, body: await readAll(response.body) }
    })
  }

  /**
   * Reads a listing or other document. Rejects on a redirect, whose target would be a different
   * page.
   */
  async read(url: string): Promise<Buffer> {
    const { status, redirectedTo, body } = await this.request(url)
    if (redirectedTo !== undefined) throw new Error(`it redirects to ${withoutQuery(redirectedTo)}`)
    if (status !== 200) throw new Error(`the server returned ${status}`)
    return body
  }

  /** Returns a file's size and checksum from a HEAD request. */
  async summary(url: string): Promise<Summary> {
    const response = await this.request(url, { method: 'HEAD' })
    const problem = whyNotFile(url, response)
    if (problem !== undefined) throw new Error(problem)
    return {
      sizeBytes: Number(response.headers['content-length'] ?? 0),
      sum: parseChecksumHeaders(response),
    }
  }

  open(url: string): Promise<Opened> {
    return this.#limitRequests(async () => {
      const response = await this.#download(url)
      const sizeBytes = Number(response.headers['content-length'] ?? Number.NaN)
      const sum = parseChecksumHeaders(response)
      const modifiedMs = Date.parse(response.headers['last-modified'] ?? '') || undefined
      if (sizeBytes > WHOLE_BYTES_MAX) {
        // Download the body later: Aether may already have the file, or its upload may be queued.
        response.discard()
        return { sizeBytes, sum, modifiedMs, bytes: () => this.bytes(url) }
      }
      const whole = await readAll(response.body)
      return { sizeBytes: whole.length, sum, modifiedMs, bytes: () => streamOf([whole]) }
    })
  }

  async *bytes(url: string): AsyncGenerator<Uint8Array> {
    yield* (await this.#download(url)).body
  }

  async #download(url: string): Promise<RemoteResponse> {
    const response = await this.#send(url, {})
    const problem = whyNotFile(url, response)
    if (problem === undefined) {
      return { ...response, body: resumedBody(response, (range) => this.#attempt(url, {}, range)) }
    }
    response.discard()
    throw new Error(problem)
  }

  /** Sends a request with retries. Resolves once the final response's headers have arrived. */
  async #send(url: string, options: RequestOptions): Promise<RemoteResponse> {
    for (let attempt = 1; ; attempt++) {
      while (Date.now() < this.#pausedUntilMs) await setTimeout(this.#pausedUntilMs - Date.now())
      const result = await this.#attempt(url, options)
      const isLast = attempt === ATTEMPTS_MAX
      if (result.ok) {
        this.#consecutiveFailures = 0
        const response = result.value
        if (isLast || !isRetryable(response)) return response
        const pauseMs = retryAfterMsOf(response, Date.now()) ?? 0
        if (pauseMs > PAUSE_MS_MAX) return response
        response.discard()
        this.#pausedUntilMs = Math.max(this.#pausedUntilMs, Date.now() + pauseMs)
      } else if (isLast) {
        const { reason } = result.error
        this.#consecutiveFailures += 1
        if (this.#consecutiveFailures < CONSECUTIVE_FAILURES_MAX) throw new Error(reason)
        throw new ServerGone(`${new URL(url).origin} is not responding: ${reason}`)
      }
      await setTimeout(backOffMs(BACK_OFF, attempt))
    }
  }

  #attempt(url: string, { method, isAnonymous }: RequestOptions, extraHeaders = {}) {
    const { origin, pathname, search } = new URL(url)
    const authorization = isAnonymous ? undefined : this.#authorization
    const headers = { ...extraHeaders, ...(authorization && { authorization }) }
    this.requests += 1
    const remote = { url: origin, timeoutMs: TIMEOUT_MS }
    return this.#remotes.get(remote, pathname.slice(1) + search, headers, method)
  }
}

/** Returns the reason why a response does not contain the requested file, if any. */
function whyNotFile(url: string, response: Omit<BufferedResponse, 'body'>): string | undefined {
  const { status, headers, redirectedTo } = response
  if (status !== 200) return `the server returned ${status}`
  const isPage = headers['content-type']?.startsWith('text/html') && !/\.html?$/i.test(url)
  if (redirectedTo === undefined || !isPage) return undefined
  return `it redirects to the page ${withoutQuery(redirectedTo)}, which may be a login page`
}

/** Removes the query and fragment from a URL, because a signed URL's query is a secret. */
function withoutQuery(url: string): string {
  return url.replace(/[?#].*/, '')
}

function isRetryable(response: RemoteResponse): boolean {
  return isRateLimit(response) || BUSY_STATUSES.has(response.status)
}

async function readAll(body: AsyncIterable<Uint8Array>): Promise<Buffer> {
  const pieces: Uint8Array[] = []
  let sizeBytes = 0
  for await (const piece of body) {
    sizeBytes += piece.length
    if (sizeBytes > DOCUMENT_BYTES_MAX) {
      throw new Error(`the response is larger than ${DOCUMENT_BYTES_MAX} bytes`)
    }
    pieces.push(piece)
  }
  return Buffer.concat(pieces)
}

/** Reads the SHA-1 from `x-checksum-sha1` (Artifactory and others) or from the ETag (Nexus). */
function parseChecksumHeaders({
  headers,
}: Pick<BufferedResponse, 'headers'>): KnownSum | undefined {
  const etagSha1 = /\{SHA1\{([0-9a-f]+)\}\}/.exec(headers['etag'] ?? '')?.[1]
  const value = headers['x-checksum-sha1'] || etagSha1
  return value && /^[0-9a-f]{40}$/i.test(value) ? { algorithm: 'sha1', value } : undefined
}
