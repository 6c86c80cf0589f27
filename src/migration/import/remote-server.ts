import { setTimeout } from 'node:timers/promises'
import { backOffMs } from '../../base/back-off.ts'
import { streamOf } from '../../base/bytes.ts'
import type { Environment } from '../../client/caller.ts'
import { isRateLimit, resumedBody, retryAfterMsOf } from '../../maven/index.ts'
import { VERSION } from '../../node/program-version.ts'
import { HttpRemotes } from '../../node/remotes.ts'
import type { RemoteResponse } from '../../slice/index.ts'
import { concurrencyLimit } from './concurrency-limit.ts'
import type { KnownSum, Opened, Summary } from './source.ts'

/** The other server has more to do than this. */
export const REQUESTS_MAX = 6

/** Nexus takes long to list the users of a large directory. */
const TIMEOUT_MS = 120_000

const ATTEMPTS_MAX = 3
const BACK_OFF = { firstMs: 250, maxMs: 60_000 }

/** A server that wants a longer pause is asked again by the next run. */
const PAUSE_MS_MAX = 2 * 60_000

/** Of a balancer whose server is busy or restarting. Nexus answers 500 for a lost blob. */
const BUSY: ReadonlySet<number> = new Set([502, 503, 504])

/** Files up to this size come with the first request for them. */
export const WHOLE_BYTES_MAX = 256 * 1_024

/** A listing of 100,000 entries, or all privileges of a large Nexus, are smaller. */
const DOCUMENT_BYTES_MAX = 128 * 1_024 * 1_024

/** After so many requests in a row without any answer, the rest would fail too. */
const SILENT_MAX = 20

/** The other server has stopped answering. */
export class ServerGone extends Error {}

export type Answer = Pick<RemoteResponse, 'status' | 'headers' | 'redirectedTo'> & {
  readonly body: Buffer
}

export type RequestOptions = { readonly method?: 'GET' | 'HEAD'; readonly isAnonymous?: boolean }

/**
 * The server from which files are imported, reached as an upstream is: through HTTP proxies, and by
 * redirects, which get no password on another host. It is only read; failures reject.
 */
export class RemoteServer {
  /** How many it has sent. */
  requests = 0
  readonly #remotes: HttpRemotes
  readonly #authorization: string | undefined
  readonly #limited = concurrencyLimit(REQUESTS_MAX)
  #silent = 0
  /** A pause that the server has asked for holds for all requests. */
  #restUntilMs = 0

  constructor(authorization: string | undefined, env: Environment['env']) {
    this.#remotes = new HttpRemotes(VERSION, env)
    this.#authorization = authorization
  }

  /** An answer of any status, whole. */
  ask(url: string, options: RequestOptions = {}): Promise<Answer> {
    return this.#limited(async () => {
      const answer = await this.#send(url, options)
      return { ...answer, body: await wholeOf(answer.body) }
    })
  }

  /** A listing or another document. A redirect would lead to a page that lists something else. */
  async read(url: string): Promise<Buffer> {
    const { status, redirectedTo, body } = await this.ask(url)
    if (redirectedTo !== undefined) throw new Error(`it redirects to ${withoutQuery(redirectedTo)}`)
    if (status !== 200) throw new Error(`the server returned ${status}`)
    return body
  }

  /** What the server says of a file without sending it. */
  async summary(url: string): Promise<Summary> {
    const answer = await this.ask(url, { method: 'HEAD' })
    const fault = faultOf(url, answer)
    if (fault !== undefined) throw new Error(fault)
    return { sizeBytes: Number(answer.headers['content-length'] ?? 0), sum: sumIn(answer) }
  }

  open(url: string): Promise<Opened> {
    return this.#limited(async () => {
      const answer = await this.#download(url)
      const sizeBytes = Number(answer.headers['content-length'] ?? Number.NaN)
      const sum = sumIn(answer)
      const modifiedMs = Date.parse(answer.headers['last-modified'] ?? '') || undefined
      if (sizeBytes > WHOLE_BYTES_MAX) {
        // It may be there already, or have to wait for its turn.
        answer.discard()
        return { sizeBytes, sum, modifiedMs, bytes: () => this.bytes(url) }
      }
      const whole = await wholeOf(answer.body)
      return { sizeBytes: whole.length, sum, modifiedMs, bytes: () => streamOf([whole]) }
    })
  }

  async *bytes(url: string): AsyncGenerator<Uint8Array> {
    yield* (await this.#download(url)).body
  }

  async #download(url: string): Promise<RemoteResponse> {
    const answer = await this.#send(url, {})
    const fault = faultOf(url, answer)
    if (fault === undefined) {
      return { ...answer, body: resumedBody(answer, (range) => this.#attempt(url, {}, range)) }
    }
    answer.discard()
    throw new Error(fault)
  }

  /** Resolves when the last attempt's answer has begun. */
  async #send(url: string, options: RequestOptions): Promise<RemoteResponse> {
    for (let attempt = 1; ; attempt++) {
      while (Date.now() < this.#restUntilMs) await setTimeout(this.#restUntilMs - Date.now())
      const answered = await this.#attempt(url, options)
      const isLast = attempt === ATTEMPTS_MAX
      if (answered.ok) {
        this.#silent = 0
        const answer = answered.value
        if (isLast || !(isRateLimit(answer) || BUSY.has(answer.status))) return answer
        const pauseMs = retryAfterMsOf(answer, Date.now()) ?? 0
        if (pauseMs > PAUSE_MS_MAX) return answer
        answer.discard()
        this.#restUntilMs = Math.max(this.#restUntilMs, Date.now() + pauseMs)
      } else if (isLast) {
        const { reason } = answered.error
        this.#silent += 1
        if (this.#silent < SILENT_MAX) throw new Error(reason)
        throw new ServerGone(`${new URL(url).origin} is not responding: ${reason}`)
      }
      await setTimeout(backOffMs(BACK_OFF, attempt))
    }
  }

  #attempt(url: string, { method, isAnonymous }: RequestOptions, more = {}) {
    const { origin, pathname, search } = new URL(url)
    const authorization = isAnonymous ? undefined : this.#authorization
    const headers = { ...more, ...(authorization && { authorization }) }
    this.requests += 1
    const remote = { url: origin, timeoutMs: TIMEOUT_MS }
    return this.#remotes.get(remote, pathname.slice(1) + search, headers, method)
  }
}

/** Why an answer is not the file, as a clause. */
function faultOf(url: string, answer: Omit<Answer, 'body'>): string | undefined {
  const { status, headers, redirectedTo } = answer
  if (status !== 200) return `the server returned ${status}`
  const isPage = headers['content-type']?.startsWith('text/html') && !/\.html?$/i.test(url)
  if (redirectedTo === undefined || !isPage) return undefined
  return `it redirects to the page ${withoutQuery(redirectedTo)}, which may be a login page`
}

/** The query of a signed URL is a secret. */
function withoutQuery(url: string): string {
  return url.replace(/[?#].*/, '')
}

async function wholeOf(body: AsyncIterable<Uint8Array>): Promise<Buffer> {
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

/** In the header that Artifactory and others send, or in the ETag of Nexus. */
function sumIn({ headers }: Pick<Answer, 'headers'>): KnownSum | undefined {
  const value =
    headers['x-checksum-sha1'] || /\{SHA1\{([0-9a-f]+)\}\}/.exec(headers['etag'] ?? '')?.[1]
  return value && /^[0-9a-f]{40}$/i.test(value) ? { algorithm: 'sha1', value } : undefined
}
