import { readFile } from 'node:fs/promises'
import type { Socket } from 'node:net'
import type { SecureContext } from 'node:tls'
import got, { type Got, type Request, RequestError, type Response, TimeoutError } from 'got'
import { err, ok, type Result } from '../base/result.ts'
import { errorMessage } from '../base/text.ts'
import { isUnknownAuthority, trustAuthority } from '../outbound/authority.ts'
import { listProxyHosts } from '../outbound/proxy-selection.ts'
import { RedirectGate } from '../outbound/redirect-gate.ts'
import { LOOKUP_TIMEOUT_MS, Transport } from '../outbound/transport.ts'
import { TUNNEL_DENIED } from '../outbound/tunnel-agent.ts'
import type { Remote, RemoteAnswer, RemoteFailure, Remotes } from '../slice/index.ts'

/** Enough for the 16 parallel downloads of a build and their checksum files. */
const CONNECTIONS_MAX = 32

/** Gradle gives up after 30 s without an answer, and there may be a second attempt. */
const TIMEOUT = { lookup: LOOKUP_TIMEOUT_MS, connect: 5_000, secureConnect: 5_000 }
const ANSWER_MS_MAX = 10_000

/**
 * Between two pieces of a body. There is no limit for the whole, since a large file may take long.
 */
const IDLE_MS_MAX = 20_000

/**
 * For a free connection and all redirects, on top of the time for the answer. It is long because
 * large files of a healthy remote may occupy all connections.
 */
const QUEUE_MS_MAX = 2 * 60_000

/**
 * A body that brings less than this would never end. The time is long because virus scanners send
 * single bytes while they check a file.
 */
const PROGRESS_MIN = { bytes: 64 * 1_024, withinMs: 10 * 60_000 }

const REDIRECTS_MAX = 5

const SET_AUTHORITY = 'To trust that CA for this repository only, set certificate_authority'

/** The page of an error is shorter, and a new connection takes longer than to read this much. */
const DISCARDED_BYTES_MAX = 64 * 1_024
const DISCARD_MS_MAX = 5_000

type Connections = { readonly client: Got; readonly transport: Transport }

/** The remotes as a node reaches them. Connections are kept and belong to one remote each. */
export class HttpRemotes implements Remotes {
  readonly #version: string
  readonly #env: NodeJS.ProcessEnv
  readonly #connections = new Map<string, Connections>()

  /**
   * `version` is this program's: some repositories refuse requests that do not say whose they are.
   * `env` names the HTTP proxies.
   */
  constructor(version: string, env: NodeJS.ProcessEnv = process.env) {
    this.#env = env
    this.#version = version
  }

  async get(
    remote: Remote,
    path: string,
    headers: Readonly<Record<string, string>> = {},
    method: 'GET' | 'HEAD' = 'GET',
    isRetry = false,
  ): Promise<Result<RemoteAnswer, RemoteFailure>> {
    const authorization = await authorizationOf(remote)
    if (!authorization.ok) return authorization
    const connections = await this.#connectionsOf(remote)
    if (!connections.ok) return connections
    const url = `${remote.url}/${path}`
    const { client, transport } = connections.value
    const stream = client.stream(url, {
      method,
      headers: { ...headers, ...authorization.value },
      hooks: { beforeRedirect: [(options) => checkRedirect(remote, String(options.url))] },
    })
    const waitMs = QUEUE_MS_MAX + (remote.timeoutMs ?? ANSWER_MS_MAX)
    const deadline = setTimeout(() => {
      const message = `timeout after ${waitMs / 1_000} s while waiting for a free connection or a response`
      stream.destroy(new RequestError(message, {}, stream))
    }, waitMs).unref()
    try {
      const response = await responseOf(stream)
      const { statusCode, headers } = response
      const hasLength = 'content-length' in headers || 'transfer-encoding' in headers
      return ok({
        status: statusCode,
        statusText: response.statusMessage,
        redirectedTo: response.redirectUrls.at(-1)?.href,
        headers: Object.fromEntries(
          Object.entries(headers).map(([name, value]) => [name, [value].flat()[0]]),
        ),
        body: whileAdvancing(hasLength ? stream : untilClosed(stream, response.socket)),
        discard: () => discard(stream, response),
      })
    } catch (cause) {
      stream.destroy()
      if (!(cause instanceof RequestError)) throw cause
      if (stream.reusedSocket && (cause.code === 'ECONNRESET' || cause.code === 'EPIPE')) {
        // A pooled connection that was dropped while idle says nothing about the remote.
        transport.closeIdle()
        if (!isRetry) return this.get(remote, path, headers, method, true)
      }
      const reason = transport.explain(stream.options.url ?? url, cause)
      // Only a repository has a name, and settings in which to configure a CA.
      const canSetAuthority = isUnknownAuthority(cause.code) && 'name' in remote
      return noAnswer(canSetAuthority ? `${reason}. ${SET_AUTHORITY}` : reason, causeOf(cause))
    } finally {
      clearTimeout(deadline)
    }
  }

  /** The way to a remote changes with its settings. */
  async #connectionsOf(remote: Remote): Promise<Result<Connections, RemoteFailure>> {
    const { url, certificateAuthority, httpProxy, timeoutMs, header } = remote
    const key = JSON.stringify([url, certificateAuthority, httpProxy, timeoutMs, header])
    const known = this.#connections.get(key)
    if (known !== undefined) return ok(known)
    const authority = await authorityOf(certificateAuthority)
    if (!authority.ok) return authority
    const transport = new Transport('upstream', {
      env: this.#env,
      httpProxy,
      authority: authority.value,
      tunnelTimeoutMs: timeoutMs ?? ANSWER_MS_MAX,
      pool: { maxSockets: CONNECTIONS_MAX },
    })
    // Requests that begin together must share their connections, or the limit does not hold.
    const connections = this.#connections.get(key) ?? {
      client: createClient(remote, transport, this.#version),
      transport,
    }
    this.#connections.set(key, connections)
    return ok(connections)
  }
}

function createClient(
  { url, header, timeoutMs = ANSWER_MS_MAX }: Remote,
  transport: Transport,
  version: string,
): Got {
  const home = new URL(url)
  const gate = new RedirectGate(home, new Set(listProxyHosts(transport.rules)))
  return got.extend({
    headers: { 'user-agent': `Aether/${version}` },
    // Otherwise the whole page of an error is read into memory.
    throwHttpErrors: false,
    // Checksums are those of the file as it is, so no compressed form of it is asked for.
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
          // got removes only the credentials that it knows, such as `Authorization`.
          if (header !== undefined && target.origin !== home.origin) {
            delete options.headers[header.toLowerCase()]
          }
        },
      ],
    },
  })
}

function checkRedirect({ mayRedirect }: Remote, url: string): void {
  if (mayRedirect?.(url) === false) throw new Error('it redirects to a URL that is not allowed')
}

async function authorityOf(
  given: string | undefined,
): Promise<Result<SecureContext | undefined, RemoteFailure>> {
  if (given === undefined) return ok(undefined)
  try {
    return ok(await trustAuthority(given))
  } catch (cause) {
    return noAnswer(`its certificate_authority cannot be read: ${errorMessage(cause)}`)
  }
}

/** Reads a body that ends with its connection. got would treat a reset as a normal end. */
async function* untilClosed(stream: Request, socket: Socket): AsyncGenerator<Uint8Array> {
  yield* stream
  if (socket.errored) throw socket.errored
}

/** Throws when `body` falls below `PROGRESS_MIN`. The time that its reader takes does not count. */
async function* whileAdvancing(body: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let receivedBytes = 0
  let waitedMs = 0
  let askedMs = performance.now()
  for await (const piece of body) {
    receivedBytes += piece.length
    waitedMs += performance.now() - askedMs
    if (receivedBytes >= PROGRESS_MIN.bytes) {
      receivedBytes = 0
      waitedMs = 0
    } else if (waitedMs > PROGRESS_MIN.withinMs) {
      const seconds = PROGRESS_MIN.withinMs / 1_000
      throw new Error(
        `only ${receivedBytes} bytes were received within the timeout of ${seconds} s`,
      )
    }
    yield piece
    askedMs = performance.now()
  }
}

/** Reads a short rest, so that the connection can be used again, and closes it for a long one. */
function discard(stream: Request, response: Response): void {
  let discardedBytes = 0
  stream.on('data', (piece: Uint8Array) => {
    discardedBytes += piece.length
    if (discardedBytes > DISCARDED_BYTES_MAX) response.destroy()
  })
  if (response.complete || response.destroyed) return
  const deadline = setTimeout(() => response.destroy(), DISCARD_MS_MAX).unref()
  response.once('close', () => clearTimeout(deadline))
}

/** The answer once its head is there. Later failures reach the reader of the body. */
function responseOf(stream: Request): Promise<Response> {
  return new Promise((resolve, reject) => {
    stream.on('error', reject)
    stream.once('response', resolve)
  })
}

/** The header that carries the password or the token. */
async function authorizationOf(
  remote: Remote,
): Promise<Result<Record<string, string>, RemoteFailure>> {
  const { username, bearer, header, password: stored, passwordFile, passwordVariable } = remote
  if (username === undefined && header === undefined && !bearer) return ok({})
  const password = stored ? ok(stored) : await passwordOf(passwordFile, passwordVariable)
  if (!password.ok) return password
  if (username !== undefined) {
    const credentials = Buffer.from(`${username}:${password.value}`).toString('base64')
    return ok({ authorization: `Basic ${credentials}` })
  }
  const token = password.value.trim()
  if (!/^[\x20-\x7e]+$/.test(token))
    return noAnswer('the configured upstream token must be a single line of ASCII characters')
  return ok(header === undefined ? { authorization: `Bearer ${token}` } : { [header]: token })
}

async function passwordOf(
  file: string | undefined,
  variable = '',
): Promise<Result<string, RemoteFailure>> {
  if (file === undefined) {
    const password = process.env[variable]
    return password
      ? ok(password)
      : noAnswer(`the password variable ${variable} is empty or not set`)
  }
  try {
    // Editors end a file with a new line, and some begin it with a byte order mark.
    return ok((await readFile(file, 'utf8')).replace(/^\uFEFF|[\r\n]+$/g, ''))
  } catch (cause) {
    return noAnswer(`the configured upstream password cannot be read: ${errorMessage(cause)}`)
  }
}

function causeOf(error: RequestError): RemoteFailure['cause'] {
  if (error.code === TUNNEL_DENIED) return 'denied'
  const isSlow = error instanceof TimeoutError && ['response', 'socket'].includes(error.event)
  return isSlow ? 'slow' : undefined
}

function noAnswer(reason: string, cause?: RemoteFailure['cause']): Result<never, RemoteFailure> {
  return err({ kind: 'no-answer', reason, ...(cause && { cause }) })
}
