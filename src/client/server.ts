import type { ClientRequest } from 'node:http'
import { createInterface } from 'node:readline'
import { Readable } from 'node:stream'
import { text as readText } from 'node:stream/consumers'
import got, { type Got, HTTPError, type Request, RequestError, type Response } from 'got'
import { AdminEvent } from '../api-types/admin.ts'
import { JSON_LINES } from '../api-types/endpoint.ts'
import { backOffMs } from '../base/back-off.ts'
import { err, ok, type Result } from '../base/result.ts'
import { encodePath } from '../maven/index.ts'
import type { AdminProgress, HttpMethod } from '../slice/index.ts'
import { type Failure, fileFailure } from './failure.ts'
import { connectionFailure, refusal } from './server-failure.ts'
import { serverTransport } from './server-transport.ts'
import { SmallUploads } from './small-uploads.ts'

/** A body that is opened for each attempt to send it. `file` names its source to the user. */
export type Upload = {
  readonly file: string
  readonly sizeBytes: number
  open(): AsyncIterable<Uint8Array>
  onProgress(sentBytes: number): void
  readonly headers?: Readonly<Record<string, string>>
  /** How long the server may be silent, if it works long on the body. */
  readonly idleMs?: number
}

/** A download under way, and the SHA-256 (lowercase hex) that the server has announced for it. */
export type Download = {
  readonly stream: Readable
  readonly sizeBytes: number | undefined
  readonly sha256: string | undefined
}

/** The checksums that the server has sent, in lowercase hex. */
type Stat = {
  readonly sizeBytes: number
  readonly sha1: string | undefined
  readonly sha256: string | undefined
}

/**
 * Attempts after the first. With the delays below a server may be away for two seconds, as during a
 * restart.
 */
const RETRIES_MAX = 3

/** The delay before a retry, unless the server names one. */
const BACK_OFF = { firstMs: 250, maxMs: 60_000 }

/** A longer `Retry-After` is reported as a failure. */
const RETRY_AFTER_MAX_MS = 60_000

/** Like curl: a server that ignores `Expect` gets the body after this time. */
const EXPECT_TIMEOUT_MS = 1_000

/** For metadata, listings and checksums; a listing of 20,000 versions has 1 MB. */
const TEXT_BYTES_MAX = 16 * 1_024 * 1_024

/**
 * Without a byte in either direction for this long a connection is given up; the server may be
 * hashing a large file.
 */
const IDLE_TIMEOUT_MS = 120_000

const CONNECT_TIMEOUT_MS = 10_000

/** As in Node's global agent: servers and proxies keep an idle connection at least this long. */
const KEEP_ALIVE_MS = 5_000

/**
 * The HTTP client for one server. Every method retries failed connections and answers of 429, 502,
 * 503 and 504 a few times, and honours `Retry-After`. Repeating these requests changes nothing.
 */
export class Server {
  readonly url: string
  /** The headers of every request, the token among them. */
  readonly headers: Readonly<Record<string, string>>
  readonly transport = serverTransport({ timeout: KEEP_ALIVE_MS })
  readonly #client: Got
  readonly token: string | undefined

  /**
   * `url` is the server's root without a trailing slash; `notice` tells the user why it takes
   * longer.
   */
  constructor(url: string, token: string | undefined, notice: (text: string) => void) {
    this.url = url
    this.token = token
    this.headers = {
      'user-agent': 'aether-cli',
      ...(token === undefined ? {} : { authorization: `Bearer ${token}` }),
    }
    this.#client = got.extend({
      headers: this.headers,
      hooks: { beforeRequest: [this.transport.assignAgents] },
      decompress: false,
      // A redirected request would lack the token, which would then seem to be wrong.
      followRedirect: false,
      timeout: {
        connect: CONNECT_TIMEOUT_MS,
        secureConnect: CONNECT_TIMEOUT_MS,
        socket: IDLE_TIMEOUT_MS,
      },
      retry: {
        limit: RETRIES_MAX,
        methods: ['GET', 'HEAD', 'PUT'],
        statusCodes: [429, 502, 503, 504],
        errorCodes: ['ECONNREFUSED', 'ECONNRESET', 'EPIPE', 'ETIMEDOUT', 'EAI_AGAIN'],
        maxRetryAfter: RETRY_AFTER_MAX_MS,
        calculateDelay: ({ attemptCount, computedValue, retryAfter, error }) => {
          if (computedValue === 0) return 0
          const delayMs = retryAfter ?? backOffMs(BACK_OFF, attemptCount)
          if (error.response !== undefined) {
            notice(
              `the server is temporarily unavailable (${error.response.statusCode}), trying again`,
            )
          }
          return Math.max(1, delayMs)
        },
      },
    })
  }

  /** The URL of a file of a repository. */
  urlOf(repository: string, path: string): string {
    return `${this.url}/repository/${repository}/${encodePath(path)}`
  }

  /** For very many small files. Close it when done. */
  smallUploads(connectionsMax: number): SmallUploads {
    return new SmallUploads(this.url, this.token, connectionsMax)
  }

  /** The server's data about a file, without its content; undefined when there is none. */
  async stat(url: string): Promise<Result<Stat | undefined, Failure>> {
    try {
      const answer = await this.#client.head(url)
      if (isRedirect(answer)) return err(moved(answer))
      const { headers } = answer
      const [sha1, sha256] = ['sha1', 'sha256'].map((name) => text(headers[`x-checksum-${name}`]))
      return ok({ sizeBytes: Number(text(headers['content-length']) ?? 0), sha1, sha256 })
    } catch (error) {
      if (error instanceof HTTPError && error.response.statusCode === 403) {
        // Only the answer to a GET has the body that names the missing right.
        const download = await this.open(url)
        if (!download.ok) return download
        download.value?.stream.destroy()
      }
      return isNotFound(error) ? ok(undefined) : err(this.#failure(error))
    }
  }

  /** A small file, whole; undefined when there is none. */
  async read(url: string): Promise<Result<Uint8Array | undefined, Failure>> {
    const download = await this.open(url)
    if (!download.ok || download.value === undefined) return download as Result<undefined, Failure>
    const chunks: Uint8Array[] = []
    let sizeBytes = 0
    try {
      for await (const chunk of download.value.stream as AsyncIterable<Uint8Array>) {
        sizeBytes += chunk.length
        if (sizeBytes > TEXT_BYTES_MAX) {
          return err({ kind: 'refused', message: `${url} is larger than ${TEXT_BYTES_MAX} bytes` })
        }
        chunks.push(chunk)
      }
      return ok(Buffer.concat(chunks))
    } catch (error) {
      return err(this.#failure(error))
    }
  }

  /**
   * Begins a download; undefined when there is no such file. The stream fails when the connection
   * is cut.
   */
  async open(url: string): Promise<Result<Download | undefined, Failure>> {
    try {
      const stream = await answered(this.#client.stream(url))
      const answer = stream.response as Response
      if (isRedirect(answer)) {
        stream.destroy()
        return err(moved(answer))
      }
      const { headers } = answer
      const length = text(headers['content-length'])
      return ok({
        stream,
        sizeBytes: length === undefined ? undefined : Number(length),
        sha256: text(headers['x-checksum-sha256'])?.toLowerCase(),
      })
    } catch (error) {
      return isNotFound(error) ? ok(undefined) : err(this.#failure(error))
    }
  }

  /** Stores a small file. */
  async put(url: string, body: string | Uint8Array): Promise<Result<void, Failure>> {
    const answer = await this.#settle(this.#client.put(url, { body }))
    return answer.ok ? ok(undefined) : answer
  }

  /** Stores a file of any size. The body is sent only when the server has agreed to take it. */
  async upload(url: string, upload: Upload): Promise<Result<void, Failure>> {
    const answer = await this.uploadForAnswer(url, upload)
    return answer.ok ? ok(undefined) : answer
  }

  /** The same, and resolves with the text of the server's answer. */
  async uploadForAnswer(url: string, upload: Upload): Promise<Result<string, Failure>> {
    let body = new AgreedBody(upload)
    const request = this.#client.put(url, {
      body: body.stream,
      timeout: { socket: upload.idleMs ?? IDLE_TIMEOUT_MS },
      headers: {
        ...upload.headers,
        expect: '100-continue',
        'content-length': String(upload.sizeBytes),
      },
      hooks: {
        beforeRetry: [
          (error) => {
            body = new AgreedBody(upload)
            error.options.body = body.stream
          },
        ],
      },
    })
    request.on('request', (attempt: ClientRequest) => body.awaitAgreement(attempt))
    request.on('uploadProgress', ({ transferred }) => upload.onProgress(transferred))
    const settled = await this.#settle(request)
    return body.readError === undefined ? settled : err(fileFailure(upload.file, body.readError))
  }

  /**
   * Calls the server's own interface at `path` and returns its JSON; undefined for any other
   * answer. `content` is sent as JSON unless it is bytes. A POST is not retried.
   */
  async ask(
    method: HttpMethod,
    path: string,
    content?: object | Uint8Array,
  ): Promise<Result<unknown, Failure>> {
    const url = `${this.url}${path}`
    try {
      const body = content instanceof Uint8Array ? { body: content } : content && { json: content }
      const answer = await this.#client(url, { method, ...body })
      return isRedirect(answer) ? err(moved(answer)) : ok(JSON.parse(answer.body))
    } catch (error) {
      if (error instanceof SyntaxError) return ok(undefined)
      return err(this.#failure(error))
    }
  }

  /** As `ask`, for a call that may last: the server then sends JSON lines with its progress. */
  async askWithProgress(
    method: HttpMethod,
    path: string,
    content: object | undefined,
    onProgress: (event: AdminProgress) => void,
  ): Promise<Result<unknown, Failure>> {
    const headers = { accept: `application/json, ${JSON_LINES}` }
    // Without a body got would wait for one to be written to the stream.
    const body = method === 'GET' ? {} : content ? { json: content } : { body: '' }
    try {
      const stream = await answered(
        this.#client.stream(this.url + path, { method, headers, ...body }),
      )
      const response = stream.response as Response
      if (response.headers['content-type'] !== JSON_LINES) {
        const answer = await readText(stream)
        return isRedirect(response) ? err(moved(response)) : ok(JSON.parse(answer))
      }
      for await (const line of createInterface({ input: stream })) {
        const event = line === '' ? undefined : AdminEvent.safeParse(JSON.parse(line)).data
        if (event === undefined) continue
        if ('result' in event) return ok(event.result)
        if ('problem' in event) {
          const { url, request } = response
          const [statusCode, body] = [event.problem.status, JSON.stringify(event.problem)]
          return err(refusal({ url, request, statusCode, body }, this.token))
        }
        onProgress(event.progress)
      }
      return err(connectionFailure(this.url, { code: 'ECONNRESET', message: '' }))
    } catch (error) {
      if (error instanceof SyntaxError) return ok(undefined)
      return err(this.#failure(error))
    }
  }

  async #settle(request: Promise<Response<string>>): Promise<Result<string, Failure>> {
    try {
      const answer = await request
      return isRedirect(answer) ? err(moved(answer)) : ok(answer.body)
    } catch (error) {
      return err(this.#failure(error))
    }
  }

  /** Removes the token from the server's answer. */
  #failure(error: unknown): Failure {
    if (error instanceof HTTPError) return refusal(error.response, this.token)
    if (error instanceof RequestError) return connectionFailure(this.url, error)
    throw error
  }
}

/** The body of one attempt. It is read only when the server agrees or does not react. */
class AgreedBody {
  readonly stream: Readable
  /** Why the source could not be read to its end; the connection is not to blame. */
  readError: unknown
  readonly #agreement = Promise.withResolvers<void>()

  constructor(upload: Upload) {
    this.stream = Readable.from(this.#chunks(upload), { objectMode: false })
  }

  awaitAgreement(attempt: ClientRequest): void {
    const timer = setTimeout(this.#agreement.resolve, EXPECT_TIMEOUT_MS)
    attempt.once('continue', this.#agreement.resolve)
    attempt.once('close', () => clearTimeout(timer))
  }

  async *#chunks(upload: Upload): AsyncGenerator<Uint8Array> {
    await this.#agreement.promise
    const source = upload.open()[Symbol.asyncIterator]()
    try {
      for (;;) {
        const next = await source.next().catch((error: unknown) => {
          this.readError = error
          throw error
        })
        if (next.done) return
        yield next.value
      }
    } finally {
      await source.return?.()
    }
  }
}

/** Resolves with the stream when its answer has begun, after any retries. */
function answered(stream: Request): Promise<Request> {
  return new Promise((resolve, reject) => {
    stream.once('error', reject)
    stream.once('retry', (_count, _error, again) => resolve(answered(again())))
    stream.once('response', () => {
      // From here on a failure belongs to the reader, who has seen a part of the bytes.
      stream.removeAllListeners('retry')
      resolve(stream)
    })
  })
}

function isRedirect({ statusCode }: Response): boolean {
  return statusCode >= 300
}

function moved({ statusCode, headers, url }: Response): Failure {
  const location = text(headers.location) ?? 'elsewhere'
  return {
    kind: 'refused',
    message: `${url} has moved to ${location} (${statusCode})`,
    next: 'Specify the new server with --server <url>.',
  }
}

function isNotFound(error: unknown): boolean {
  return error instanceof HTTPError && error.response.statusCode === 404
}

function text(header: string | string[] | undefined): string | undefined {
  return Array.isArray(header) ? header[0] : header
}
