import { readFile } from 'node:fs/promises'
import type { IncomingMessage } from 'node:http'
import type { SecureContext } from 'node:tls'
import { err, ok, type Result } from '../base/result.ts'
import { errorMessage } from '../base/text.ts'
import { isUnknownAuthority, trustAuthority } from '../outbound/authority.ts'
import { Downloader } from '../outbound/downloader.ts'
import { bodyOf, discardBody } from '../outbound/response-body.ts'
import { Transport } from '../outbound/transport.ts'
import type { Remote, RemoteAnswer, RemoteFailure, Remotes } from '../slice/index.ts'

/** Enough for the 16 parallel downloads of a build and their checksum files. */
const CONNECTIONS_MAX = 32

/** Gradle gives up after 30 s without a response, and there may be a second attempt. */
const RESPONSE_TIMEOUT_MS = 10_000

const SET_AUTHORITY = 'To trust it for this repository only, set certificate_authority'

/** The remotes as a node reaches them. Connections are kept and belong to one remote each. */
export class HttpRemotes implements Remotes {
  readonly #version: string
  readonly #env: NodeJS.ProcessEnv
  readonly #downloaders = new Map<string, Downloader>()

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
  ): Promise<Result<RemoteAnswer, RemoteFailure>> {
    const authorization = await authorizationOf(remote)
    if (!authorization.ok) return authorization
    const downloader = await this.#downloaderOf(remote)
    if (!downloader.ok) return downloader
    const sent = await downloader.value.send({
      url: `${remote.url}/${path}`,
      method,
      headers: { 'user-agent': `Aether/${this.#version}`, ...headers },
      credentials: authorization.value,
      mayRedirect: remote.mayRedirect,
    })
    if (sent.ok) return ok(answerOf(sent.value.response, sent.value.redirectedTo))
    const { code, reason } = sent.error
    // Only a repository has a name, and settings in which to configure a CA.
    const canSetAuthority = isUnknownAuthority(code) && 'name' in remote
    return noAnswer(canSetAuthority ? `${reason}. ${SET_AUTHORITY}` : reason)
  }

  /** Returns the downloader for the remote's current settings. */
  async #downloaderOf(remote: Remote): Promise<Result<Downloader, RemoteFailure>> {
    const { url, certificateAuthority, httpProxy, timeoutMs = RESPONSE_TIMEOUT_MS } = remote
    const key = JSON.stringify([url, certificateAuthority, httpProxy, timeoutMs])
    const known = this.#downloaders.get(key)
    if (known !== undefined) return ok(known)
    const authority = await authorityOf(certificateAuthority)
    if (!authority.ok) return authority
    const transport = new Transport('upstream', {
      env: this.#env,
      httpProxy,
      authority: authority.value,
      tunnelTimeoutMs: timeoutMs,
      pool: { maxSockets: CONNECTIONS_MAX },
    })
    // Requests that begin together must share their connections, or the limit does not hold.
    const downloader = this.#downloaders.get(key) ?? new Downloader(url, transport, timeoutMs)
    this.#downloaders.set(key, downloader)
    return ok(downloader)
  }
}

function answerOf(response: IncomingMessage, redirectedTo: string | undefined): RemoteAnswer {
  const headers: Record<string, string | undefined> = {}
  for (const [name, value] of Object.entries(response.headers)) {
    headers[name] = Array.isArray(value) ? value[0] : value
  }
  return {
    status: response.statusCode ?? 0,
    statusText: response.statusMessage,
    redirectedTo,
    headers,
    body: bodyOf(response),
    discard: () => discardBody(response),
  }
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
  if (!/^[\x20-\x7e]+$/.test(token)) return noAnswer('its token is not one line of ASCII')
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
    return noAnswer(`its password cannot be read: ${errorMessage(cause)}`)
  }
}

function noAnswer(reason: string): Result<never, RemoteFailure> {
  return err({ kind: 'no-answer', reason })
}
