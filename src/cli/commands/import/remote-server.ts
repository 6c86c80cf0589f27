import http from 'node:http'
import https from 'node:https'
import got, { type Got, HTTPError, type Request, type Response } from 'got'
import { streamOf } from '../../../base/bytes.ts'
import { errorMessage } from '../../../base/text.ts'
import type { KnownSum, Opened, Summary } from './source.ts'

/** The other server has more to do than this. */
const CONNECTIONS_MAX = 6

const TIMEOUT_MS = 60_000

/** Files up to this size come with the first request for them. */
export const WHOLE_BYTES_MAX = 256 * 1_024

/** After so many downloads in a row without any answer, the rest would fail too. */
const SILENT_MAX = 20

/** The other server has stopped answering. */
export class ServerGone extends Error {}

/** The server from which files are imported. It is only read; failures reject. */
export class RemoteServer {
  readonly #client: Got
  #silent = 0

  constructor(authorization: string | undefined) {
    const agents = { keepAlive: true, maxSockets: CONNECTIONS_MAX }
    this.#client = got.extend({
      headers: { 'user-agent': 'aether-cli', ...(authorization && { authorization }) },
      // Nothing outside of the given address is asked for.
      followRedirect: false,
      timeout: { connect: TIMEOUT_MS, socket: TIMEOUT_MS },
      agent: { http: new http.Agent(agents), https: new https.Agent(agents) },
      hooks: {
        afterResponse: [
          (response) => {
            if (response.statusCode >= 300 && response.statusCode < 400)
              throw new Error(moved(response.statusCode))
            return response
          },
        ],
      },
    })
  }

  /** A listing or another document, whole. */
  async read(url: string): Promise<Buffer> {
    return Buffer.from((await this.#client.get(url)).rawBody)
  }

  /** What the server says of a file without sending it. */
  async summary(url: string): Promise<Summary> {
    const { headers } = await this.#client.head(url, { decompress: false })
    return { sizeBytes: Number(headers['content-length'] ?? 0), sum: sumIn(headers) }
  }

  async open(url: string): Promise<Opened> {
    const stream = await this.#begin(url)
    const { headers } = stream.response as Response
    const sizeBytes = Number(headers['content-length'] ?? Number.NaN)
    const sum = sumIn(headers)
    const modifiedMs = Date.parse(headers['last-modified'] ?? '') || undefined
    if (sizeBytes > WHOLE_BYTES_MAX) {
      // It may be there already, or have to wait for its turn.
      stream.destroy()
      return { sizeBytes, sum, modifiedMs, bytes: () => this.bytes(url) }
    }
    const pieces: Uint8Array[] = []
    for await (const piece of stream) pieces.push(piece)
    const whole = Buffer.concat(pieces)
    return { sizeBytes: whole.length, sum, modifiedMs, bytes: () => streamOf([whole]) }
  }

  async *bytes(url: string): AsyncGenerator<Uint8Array> {
    yield* (await this.#begin(url)) as AsyncIterable<Buffer>
  }

  /** Resolves when the answer has begun. */
  #begin(url: string): Promise<Request> {
    const stream = this.#client.stream(url, { decompress: false, retry: { limit: 0 } })
    return new Promise((resolve, reject) => {
      stream.once('error', (error) => {
        this.#silent = stream.response === undefined ? this.#silent + 1 : 0
        const message = `${new URL(url).origin} does not answer: ${error.message}`
        reject(this.#silent >= SILENT_MAX ? new ServerGone(message) : new Error(reasonIn(error)))
      })
      stream.once('response', ({ statusCode }: Response) => {
        this.#silent = 0
        if (statusCode < 300) resolve(stream)
        else stream.destroy(new Error(moved(statusCode)))
      })
    })
  }
}

/** In the header that Artifactory and others send, or in the ETag of Nexus. */
function sumIn(headers: Response['headers']): KnownSum | undefined {
  const value =
    String(headers['x-checksum-sha1'] ?? '') ||
    /\{SHA1\{([0-9a-f]+)\}\}/.exec(headers.etag ?? '')?.[1]
  return value && /^[0-9a-f]{40}$/i.test(value) ? { algorithm: 'sha1', value } : undefined
}

function moved(statusCode: number): string {
  return `it is at another address (${statusCode}), which was not followed`
}

/** Why a request has failed, as a clause. */
export function reasonIn(error: unknown): string {
  if (error instanceof HTTPError) return `the server answers ${error.response.statusCode}`
  return errorMessage(error)
}
