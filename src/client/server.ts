import type { ClientRequest } from 'node:http'
import { createInterface } from 'node:readline'
import type { Readable } from 'node:stream'
import { text as readText } from 'node:stream/consumers'
import got, { type Got, HTTPError, type Request, RequestError, type Response } from 'got'
import { AdminEvent } from '../api-types/admin.ts'
import { API_ROOT } from '../api-types/endpoint.ts'
import { getStatus, type NodeStatus } from '../api-types/node.ts'
import { backOffMs } from '../base/back-off.ts'
import { JSON_LINES } from '../base/json.ts'
import { err, ok, type Result } from '../base/result.ts'
import { encodePath } from '../maven/index.ts'
import type { AdminProgress, HttpMethod } from '../slice/index.ts'
import { type Failure, fileFailure } from './failure.ts'
import { connectionFailure, responseFailure } from './server-failure.ts'
import { serverTransport } from './server-transport.ts'
import { SmallUploads } from './small-uploads.ts'
import { ExpectContinueBody, type Upload } from './upload-body.ts'

/** A download in progress. `sha256` is the checksum that the server sent, in lowercase hex. */
export type Download = {
  readonly stream: Readable
  readonly sizeBytes: number | undefined
  readonly sha256: string | undefined
}

/** A file's size and hex checksums, as reported by the server. */
type Stat = {
  readonly sizeBytes: number
  readonly sha1: string | undefined
  readonly sha256: string | undefined
}

/**
 * Retries after the first attempt. With `BACK_OFF` they cover an outage of nearly two seconds, such
 * as a restart.
 */
const RETRIES_MAX = 3

/** Retry delay, unless the server sends `Retry-After`. */
const BACK_OFF = { firstMs: 250, maxMs: 60_000 }

/** The longest `Retry-After` to wait for. A longer delay is reported as a failure. */
const RETRY_AFTER_MAX_MS = 60_000

/** Size limit for metadata, listings and checksums. A listing of 20,000 versions is 1 MB. */
export const TEXT_BYTES_MAX = 16 * 1_024 * 1_024

/**
 * Time without traffic after which a connection is closed. It is long because the server may be
 * hashing a large file.
 */
const IDLE_TIMEOUT_MS = 120_000

const CONNECT_TIMEOUT_MS = 10_000

const STATUS_PATH = API_ROOT + getStatus.path

/** The version serves only a warning, which must not hold up a finished command. */
const VERSION_TIMEOUT_MS = 2_000

/**
 * Keep-alive time, as in Node's global agent. Servers and proxies usually keep idle connections at
 * least this long.
 */
const KEEP_ALIVE_MS = 5_000

/**
 * The HTTP client for one server. Retries GET, HEAD and PUT requests, which are idempotent, a few
 * times after connection errors and 429, 502, 503 and 504 responses. Honours `Retry-After`.
 */
export class Server {
  readonly url: string
  /** Headers sent with every request, including the token. */
  readonly headers: Readonly<Record<string, string>>
  readonly transport = serverTransport({ timeout: KEEP_ALIVE_MS })
  readonly #client: Got
  readonly token: string | undefined
  /** Whether `request` or `requestWithProgress` was called. */
  hasCalledApi = false
  #status: unknown

  /**
   * Creates a client. `url` is the server root without a trailing slash. `notice` prints a message
   * about a retry.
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
      // A redirect to another host would drop the token, and the resulting error would wrongly
      // blame the token.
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
          // For got, a delay of 0 means that the request is not retried.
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

  /** Returns the URL of a file in a repository. */
  urlOf(repository: string, path: string): string {
    return `${this.url}/repository/${repository}/${encodePath(path)}`
  }

  /** Creates an uploader optimised for many small files. The caller must close it. */
  smallUploads(connectionsMax: number): SmallUploads {
    return new SmallUploads(this.url, this.token, connectionsMax)
  }

  /**
   * Returns a file's size and checksums without downloading it, or undefined if it does not exist.
   */
  async stat(url: string): Promise<Result<Stat | undefined, Failure>> {
    try {
      const response = await this.#client.head(url)
      if (isRedirect(response)) return err(redirectFailure(response))
      const { headers } = response
      const [sha1, sha256] = ['sha1', 'sha256'].map((name) =>
        firstValue(headers[`x-checksum-${name}`]),
      )
      const sizeBytes = Number(firstValue(headers['content-length']) ?? 0)
      return ok({ sizeBytes, sha1, sha256 })
    } catch (error) {
      if (error instanceof HTTPError && error.response.statusCode === 403) {
        // A HEAD response has no body, so send a GET to learn which permission is missing.
        const download = await this.open(url)
        if (!download.ok) return download
        download.value?.stream.destroy()
      }
      return isNotFound(error) ? ok(undefined) : err(this.#failure(error))
    }
  }

  /** Reads a small file into memory. Returns undefined if it does not exist. */
  async read(url: string): Promise<Result<Uint8Array | undefined, Failure>> {
    const download = await this.open(url)
    if (!download.ok) return download
    if (download.value === undefined) return ok(undefined)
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
   * Starts a download. Returns undefined if the file does not exist. The stream fails if the
   * connection is interrupted.
   */
  async open(url: string): Promise<Result<Download | undefined, Failure>> {
    try {
      const stream = await waitForResponse(this.#client.stream(url))
      const response = stream.response as Response
      if (isRedirect(response)) {
        stream.destroy()
        return err(redirectFailure(response))
      }
      const { headers } = response
      const length = firstValue(headers['content-length'])
      return ok({
        stream,
        sizeBytes: length === undefined ? undefined : Number(length),
        sha256: firstValue(headers['x-checksum-sha256'])?.toLowerCase(),
      })
    } catch (error) {
      return isNotFound(error) ? ok(undefined) : err(this.#failure(error))
    }
  }

  /** Uploads a small file. */
  async put(url: string, body: string | Uint8Array): Promise<Result<void, Failure>> {
    const response = await this.#awaitBody(this.#client.put(url, { body }))
    return response.ok ? ok(undefined) : response
  }

  /**
   * Uploads a file of any size. Uses `Expect: 100-continue`, so that the server can reject the
   * request before the body is sent.
   */
  async upload(url: string, upload: Upload): Promise<Result<void, Failure>> {
    const response = await this.uploadAndRead(url, upload)
    return response.ok ? ok(undefined) : response
  }

  /** Uploads a file like `upload`, and returns the response body. */
  async uploadAndRead(url: string, upload: Upload): Promise<Result<string, Failure>> {
    let body = new ExpectContinueBody(upload)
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
            body = new ExpectContinueBody(upload)
            error.options.body = body.stream
          },
        ],
      },
    })
    request.on('request', (attempt: ClientRequest) => body.waitForContinue(attempt))
    request.on('uploadProgress', ({ transferred }) => upload.onProgress(transferred))
    const result = await this.#awaitBody(request)
    return body.readError === undefined ? result : err(fileFailure(upload.file, body.readError))
  }

  /**
   * Sends an API request and returns the parsed JSON, or undefined if the response is not JSON.
   * `content` is sent as JSON unless it is a byte array. POST, PATCH and DELETE requests are not
   * retried.
   */
  async request(
    method: HttpMethod,
    path: string,
    content?: object | Uint8Array,
  ): Promise<Result<unknown, Failure>> {
    this.hasCalledApi = true
    const url = `${this.url}${path}`
    try {
      const response = await this.#client(url, { method, ...bodyOptions(content) })
      if (isRedirect(response)) return err(redirectFailure(response))
      return ok(JSON.parse(response.body))
    } catch (error) {
      if (error instanceof SyntaxError) return ok(undefined)
      return err(this.#failure(error))
    }
  }

  /**
   * Like `request`, for long-running calls. The server may stream progress events as JSON lines.
   */
  async requestWithProgress(
    method: HttpMethod,
    path: string,
    content: object | undefined,
    onProgress: (event: AdminProgress) => void,
  ): Promise<Result<unknown, Failure>> {
    this.hasCalledApi = true
    const headers = { accept: `application/json, ${JSON_LINES}` }
    // Without a body, got would wait for one to be written to the stream.
    const payload = content ? bodyOptions(content) : { body: '' }
    const body = method === 'GET' ? {} : payload
    try {
      const stream = await waitForResponse(
        this.#client.stream(this.url + path, { method, headers, ...body }),
      )
      const response = stream.response as Response
      if (response.headers['content-type'] !== JSON_LINES) {
        const json = await readText(stream)
        return isRedirect(response) ? err(redirectFailure(response)) : ok(JSON.parse(json))
      }
      for await (const line of createInterface({ input: stream })) {
        if (line === '') continue
        const event = AdminEvent.safeParse(JSON.parse(line)).data
        if (event === undefined) continue
        if ('result' in event) return ok(event.result)
        if ('problem' in event) {
          const { url, request } = response
          const statusCode = event.problem.status
          const body = JSON.stringify(event.problem)
          return err(responseFailure({ url, request, statusCode, body }, this.token))
        }
        onProgress(event.progress)
      }
      // The stream has ended without a result, so the connection was interrupted.
      return err(connectionFailure(this.url, { code: 'ECONNRESET', message: '' }))
    } catch (error) {
      if (error instanceof SyntaxError) return ok(undefined)
      return err(this.#failure(error))
    }
  }

  /** Requests the node's status with retries, which tells whether the token is accepted. */
  async probe(): Promise<Result<unknown, Failure>> {
    const response = await this.request('GET', STATUS_PATH)
    if (response.ok) this.#status = response.value
    return response
  }

  /** Returns the status that `probe` got, or else asks once. Returns undefined on any failure. */
  async status(): Promise<NodeStatus | undefined> {
    const options = { retry: { limit: 0 }, timeout: { request: VERSION_TIMEOUT_MS } }
    this.#status ??= await this.#client(this.url + STATUS_PATH, options)
      .json()
      .catch(() => undefined)
    return getStatus.response.safeParse(this.#status).data
  }

  async #awaitBody(request: Promise<Response<string>>): Promise<Result<string, Failure>> {
    try {
      const response = await request
      return isRedirect(response) ? err(redirectFailure(response)) : ok(response.body)
    } catch (error) {
      return err(this.#failure(error))
    }
  }

  /** Converts a request error into a failure, with the token redacted. Rethrows other errors. */
  #failure(error: unknown): Failure {
    if (error instanceof HTTPError) return responseFailure(error.response, this.token)
    if (error instanceof RequestError) return connectionFailure(this.url, error)
    throw error
  }
}

/** Resolves with the stream once the response headers have arrived, after any retries. */
function waitForResponse(stream: Request): Promise<Request> {
  return new Promise((resolve, reject) => {
    stream.once('error', reject)
    stream.once('retry', (_count, _error, createRetryStream) =>
      resolve(waitForResponse(createRetryStream())),
    )
    stream.once('response', () => {
      // Do not retry later failures, because the reader may already have consumed part of the body.
      stream.removeAllListeners('retry')
      resolve(stream)
    })
  })
}

function bodyOptions(content: object | undefined): { body?: Uint8Array; json?: object } {
  if (content === undefined) return {}
  return content instanceof Uint8Array ? { body: content } : { json: content }
}

function isRedirect({ statusCode }: Response): boolean {
  return statusCode >= 300
}

function redirectFailure({ statusCode, headers, url }: Response): Failure {
  const location = firstValue(headers.location) ?? 'elsewhere'
  return {
    kind: 'refused',
    message: `${url} has moved to ${location} (${statusCode})`,
    next: 'Specify the new server with --server <url>.',
  }
}

function isNotFound(error: unknown): boolean {
  return error instanceof HTTPError && error.response.statusCode === 404
}

function firstValue(header: string | string[] | undefined): string | undefined {
  return Array.isArray(header) ? header[0] : header
}
