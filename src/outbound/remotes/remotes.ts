import { readFile } from 'node:fs/promises'
import type { Socket } from 'node:net'
import type { SecureContext } from 'node:tls'
import got, { type Got, type Request, RequestError, type Response } from 'got'
import { sha256Hex } from '../../base/hash.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { freeSocketBuffers } from '../../base/socket-buffers.http.ts'
import { errorMessage } from '../../base/text.ts'
import { decodeUserText } from '../../base/user-text.ts'
import type {
  Remote,
  RemoteCause,
  RemoteFailure,
  RemoteResponse,
  Remotes,
} from '../../slice/index.ts'
import { isUnknownAuthority, trustAuthority } from '../authority.ts'
import { resolvesInternally } from '../inside-address.ts'
import { listProxyHosts, selectProxy } from '../proxy-selection.ts'
import { RedirectGate } from '../redirect-gate.ts'
import { LOOKUP_TIMEOUT_MS, Transport } from '../transport.ts'
import { remoteCauseOf, WAIT_TIMEOUT } from './remote-cause.ts'

/**
 * Connection limit per remote, enough for a build's 16 parallel downloads and their checksum files,
 * and for 16 guesses of a proxy repository.
 */
const CONNECTIONS_MAX = 48

/** Connection timeouts. Each leaves room for a retry within Gradle's response timeout of 30 s. */
const TIMEOUT = { lookup: LOOKUP_TIMEOUT_MS, connect: 5_000, secureConnect: 5_000 }
const RESPONSE_MS_MAX = 10_000

/**
 * Timeout between two chunks of a body. The total time is not limited, since a large file may take
 * long.
 */
const IDLE_MS_MAX = 20_000

/**
 * Time allowed for getting a free connection and following redirects, in addition to the response
 * timeout. It is long because large downloads from a healthy remote may occupy all connections.
 */
const QUEUE_MS_MAX = 2 * 60_000

/**
 * Minimum download rate, below which a body counts as stalled. The window is long because virus
 * scanners trickle single bytes while they check a file.
 */
const PROGRESS_MIN = { bytes: 64 * 1_024, withinMs: 10 * 60_000 }

const REDIRECTS_MAX = 5

const SET_AUTHORITY_HINT = 'To trust that CA for this repository only, set certificate_authority'

/**
 * Limit for draining an unwanted body. Error pages are shorter, and reading this much is faster
 * than opening a new connection.
 */
const DISCARDED_BYTES_MAX = 64 * 1_024
const DISCARD_MS_MAX = 5_000

type Connections = { readonly client: Got; readonly transport: Transport }

type RemoteRequest = {
  readonly path: string
  readonly headers: Readonly<Record<string, string>>
  readonly method: 'GET' | 'HEAD'
  readonly isRetry: boolean
}

/** The node's HTTP client for remote repositories. Each remote has its own connection pool. */
export class HttpRemotes implements Omit<Remotes, 'credentialsId'> {
  readonly #version: string
  readonly #env: NodeJS.ProcessEnv
  readonly #connections = new Map<string, Connections>()

  /**
   * Creates a client. `version` goes into the User-Agent header, without which some repositories
   * reject requests. `env` supplies the HTTP proxy variables.
   */
  constructor(version: string, env: NodeJS.ProcessEnv = process.env) {
    this.#env = env
    this.#version = version
  }

  get(
    remote: Remote,
    path: string,
    headers: Readonly<Record<string, string>> = {},
    method: 'GET' | 'HEAD' = 'GET',
  ): Promise<Result<RemoteResponse, RemoteFailure>> {
    return this.#send(remote, { path, headers, method, isRetry: false })
  }

  async isInternal({ url, httpProxy }: Remote): Promise<boolean> {
    const target = new URL(url)
    const route = selectProxy({ client: 'upstream', env: this.#env, httpProxy }, target)
    return (await resolvesInternally(target.hostname)) ?? route.kind !== 'proxy'
  }

  async #send(
    remote: Remote,
    request: RemoteRequest,
  ): Promise<Result<RemoteResponse, RemoteFailure>> {
    const { path, headers, method, isRetry } = request
    const authorization = await readAuthorization(remote)
    if (!authorization.ok) return authorization
    const connections = await this.#openConnections(remote)
    if (!connections.ok) return connections
    const url = `${remote.url}/${path}`
    const { client, transport } = connections.value
    const stream = client.stream(url, {
      method,
      headers: { ...headers, ...authorization.value },
      hooks: { beforeRedirect: [(options) => checkRedirect(remote, String(options.url))] },
    })
    stream.on('request', freeSocketBuffers)
    const waitMs = QUEUE_MS_MAX + (remote.timeoutMs ?? RESPONSE_MS_MAX)
    const deadline = setTimeout(() => {
      const message = `timeout after ${waitMs / 1_000} s while waiting for a free connection or a response`
      stream.destroy(new RequestError(message, { code: WAIT_TIMEOUT }, stream))
    }, waitMs).unref()
    try {
      return ok(toRemoteResponse(stream, await waitForResponse(stream)))
    } catch (cause) {
      stream.destroy()
      if (!(cause instanceof RequestError)) throw cause
      if (stream.reusedSocket && (cause.code === 'ECONNRESET' || cause.code === 'EPIPE')) {
        // The pooled connection was closed while idle. That is not a failure of the remote, so
        // retry once.
        transport.closeIdle()
        if (!isRetry) return this.#send(remote, { ...request, isRetry: true })
      }
      const target = new URL(stream.options.url ?? url)
      const reason = transport.explain(target, cause)
      // Only repositories have a `name`, and only they have a setting for a CA.
      const canSetAuthority = isUnknownAuthority(cause.code) && 'name' in remote
      const message = canSetAuthority ? `${reason}. ${SET_AUTHORITY_HINT}` : reason
      return noResponse(message, remoteCauseOf(cause, selectProxy(transport.rules, target)))
    } finally {
      clearTimeout(deadline)
    }
  }

  /**
   * Returns the connection pool for a remote. Pools are keyed by settings, so changed settings get
   * a new pool.
   */
  async #openConnections(remote: Remote): Promise<Result<Connections, RemoteFailure>> {
    const { url, certificateAuthority, httpProxy, timeoutMs, header } = remote
    const key = JSON.stringify([url, certificateAuthority, httpProxy, timeoutMs, header])
    const cached = this.#connections.get(key)
    if (cached !== undefined) return ok(cached)
    const authority = await loadAuthority(certificateAuthority)
    if (!authority.ok) return authority
    const transport = new Transport('upstream', {
      env: this.#env,
      httpProxy,
      authority: authority.value,
      tunnelTimeoutMs: timeoutMs ?? RESPONSE_MS_MAX,
      pool: { maxSockets: CONNECTIONS_MAX },
    })
    // Check again after the await: concurrent requests must share one pool, or its limit would not
    // hold.
    const connections = this.#connections.get(key) ?? {
      client: createClient(remote, transport, this.#version),
      transport,
    }
    this.#connections.set(key, connections)
    return ok(connections)
  }
}

function createClient(
  { url, header, timeoutMs = RESPONSE_MS_MAX }: Remote,
  transport: Transport,
  version: string,
): Got {
  const baseUrl = new URL(url)
  const gate = new RedirectGate(baseUrl, new Set(listProxyHosts(transport.rules)))
  return got.extend({
    headers: { 'user-agent': `Aether/${version}` },
    // Otherwise got reads the whole error page into memory.
    throwHttpErrors: false,
    // Do not request compression, because checksums refer to the file's exact bytes.
    decompress: false,
    retry: { limit: 0 },
    timeout: { ...TIMEOUT, response: timeoutMs, socket: Math.max(IDLE_MS_MAX, timeoutMs) },
    maxRedirects: REDIRECTS_MAX,
    dnsLookup: gate.lookup,
    hooks: {
      beforeRequest: [transport.assignAgents],
      beforeRedirect: [
        (options) => {
          const target = new URL(options.url as URL | string)
          gate.check(target)
          // got strips only the credential headers that it knows, such as `Authorization`.
          if (header !== undefined && target.origin !== baseUrl.origin) {
            delete options.headers[header.toLowerCase()]
          }
        },
      ],
    },
  })
}

function toRemoteResponse(stream: Request, response: Response): RemoteResponse {
  const { statusCode, headers } = response
  const hasFraming = 'content-length' in headers || 'transfer-encoding' in headers
  const firstValues = Object.entries(headers).map(([name, value]) => {
    return [name, Array.isArray(value) ? value[0] : value]
  })
  return {
    status: statusCode,
    statusText: response.statusMessage,
    redirectedTo: response.redirectUrls.at(-1)?.href,
    headers: Object.fromEntries(firstValues),
    body: withMinimumRate(hasFraming ? stream : readUntilClosed(stream, response.socket)),
    discard: () => discard(stream, response),
  }
}

function checkRedirect({ mayRedirect }: Remote, url: string): void {
  if (mayRedirect?.(url) === false) throw new Error('it redirects to a URL that is not allowed')
}

async function loadAuthority(
  certificateAuthority: string | undefined,
): Promise<Result<SecureContext | undefined, RemoteFailure>> {
  if (certificateAuthority === undefined) return ok(undefined)
  try {
    return ok(await trustAuthority(certificateAuthority))
  } catch (cause) {
    return noResponse(
      `its certificate_authority cannot be read: ${errorMessage(cause)}`,
      'certificate',
    )
  }
}

/**
 * Reads a body that is delimited by the end of the connection. Throws on a reset, which got would
 * treat as a normal end.
 */
async function* readUntilClosed(stream: Request, socket: Socket): AsyncGenerator<Uint8Array> {
  yield* stream
  if (socket.errored) throw socket.errored
}

/**
 * Yields `body`, and throws if its rate falls below `PROGRESS_MIN`. Time spent in the consumer does
 * not count.
 */
async function* withMinimumRate(body: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let receivedBytes = 0
  let waitedMs = 0
  let waitStartMs = performance.now()
  for await (const chunk of body) {
    receivedBytes += chunk.length
    waitedMs += performance.now() - waitStartMs
    if (receivedBytes >= PROGRESS_MIN.bytes) {
      receivedBytes = 0
      waitedMs = 0
    } else if (waitedMs > PROGRESS_MIN.withinMs) {
      const seconds = PROGRESS_MIN.withinMs / 1_000
      const message = `only ${receivedBytes} bytes were received within the timeout of ${seconds} s`
      throw Object.assign(new Error(message), { code: 'ETIMEDOUT' })
    }
    yield chunk
    waitStartMs = performance.now()
  }
}

/**
 * Drains a short body so that the connection can be reused. Closes the connection if the body is
 * long.
 */
function discard(stream: Request, response: Response): void {
  let discardedBytes = 0
  stream.on('data', (chunk: Uint8Array) => {
    discardedBytes += chunk.length
    if (discardedBytes > DISCARDED_BYTES_MAX) response.destroy()
  })
  if (response.complete || response.destroyed) return
  const deadline = setTimeout(() => response.destroy(), DISCARD_MS_MAX).unref()
  response.once('close', () => clearTimeout(deadline))
}

/**
 * Resolves with the response once its headers arrive. Later errors go to the reader of the body.
 */
function waitForResponse(stream: Request): Promise<Response> {
  return new Promise((resolve, reject) => {
    stream.on('error', reject)
    stream.once('response', resolve)
  })
}

/** Implements `Remotes.credentialsId`. */
export async function credentialsIdOf(remote: Remote): Promise<string> {
  return sha256Hex(JSON.stringify(await readAuthorization(remote)))
}

/** Returns the header that carries the password or token, if any. */
async function readAuthorization(
  remote: Remote,
): Promise<Result<Record<string, string>, RemoteFailure>> {
  const { username, bearer, header, password: stored, passwordFile, passwordVariable } = remote
  if (username === undefined && header === undefined && !bearer) return ok({})
  const password = stored ? ok(stored) : await readPassword(passwordFile, passwordVariable)
  if (!password.ok) return password
  if (username !== undefined) {
    const credentials = Buffer.from(`${username}:${password.value}`).toString('base64')
    return ok({ authorization: `Basic ${credentials}` })
  }
  const token = password.value.trim()
  if (!/^[\x20-\x7e]+$/.test(token)) {
    return noResponse(
      'the configured upstream token must be a single line of ASCII characters',
      'password',
    )
  }
  return ok(header === undefined ? { authorization: `Bearer ${token}` } : { [header]: token })
}

async function readPassword(
  file: string | undefined,
  variable = '',
): Promise<Result<string, RemoteFailure>> {
  if (file === undefined) {
    const password = process.env[variable]
    return password
      ? ok(password)
      : noResponse(`the password variable ${variable} is empty or not set`, 'password')
  }
  try {
    return ok(decodeUserText(await readFile(file)).replace(/[\r\n]+$/, ''))
  } catch (cause) {
    return noResponse(
      `the configured upstream password cannot be read: ${errorMessage(cause)}`,
      'password',
    )
  }
}

function noResponse(reason: string, cause: RemoteCause): Result<never, RemoteFailure> {
  return err({ kind: 'no-answer', reason, cause })
}
