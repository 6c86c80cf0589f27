import type { IncomingMessage } from 'node:http'
import { err, ok, type Result } from '../base/result.ts'
import { listProxyHosts } from './proxy-selection.ts'
import { RedirectGate } from './redirect-gate.ts'
import { discardBody } from './response-body.ts'
import { sendWithTimeouts } from './timed-request.ts'
import type { Transport } from './transport.ts'

/** Repositories redirect once or twice, to a CDN or a bucket. */
const REDIRECTS_MAX = 5
const REDIRECT_STATUSES: ReadonlySet<number | undefined> = new Set([301, 302, 303, 307, 308])

/** A caller may pass these among its own headers. They are never sent to another origin. */
const ORIGIN_HEADER = /^(?:authorization|proxy-authorization|cookie2?|host)$/i

type Headers = Readonly<Record<string, string>>

type DownloadRequest = {
  readonly url: string
  readonly method: 'GET' | 'HEAD'
  readonly headers: Headers
  /** Headers that are dropped at the first redirect to another origin. */
  readonly credentials: Headers
  readonly mayRedirect: ((url: string) => boolean) | undefined
}

type Download = { readonly response: IncomingMessage; readonly redirectedTo: string | undefined }
type DownloadError = { readonly code: string | undefined; readonly reason: string }

/** Sends GET and HEAD requests to one server, and follows the redirects that are safe. */
export class Downloader {
  readonly #transport: Transport
  readonly #gate: RedirectGate
  readonly #timeoutMs: number

  constructor(serverUrl: string, transport: Transport, timeoutMs: number) {
    this.#transport = transport
    this.#gate = new RedirectGate(new URL(serverUrl), new Set(listProxyHosts(transport.rules)))
    this.#timeoutMs = timeoutMs
  }

  /** Resolves when the headers have arrived. The caller must read or discard the body. */
  async send(request: DownloadRequest): Promise<Result<Download, DownloadError>> {
    let url = new URL(request.url)
    let headers = { ...request.headers, ...request.credentials }
    try {
      for (let redirects = 0; ; redirects++) {
        const response = await this.#sendTo(url, request.method, headers)
        const { location } = response.headers
        if (!location || !REDIRECT_STATUSES.has(response.statusCode)) {
          return ok({ response, redirectedTo: redirects === 0 ? undefined : url.href })
        }
        discardBody(response)
        if (redirects === REDIRECTS_MAX) throw new Error('it redirected too many times')
        const target = redirectUrl(url, location)
        this.#gate.check(target)
        if (request.mayRedirect?.(target.href) === false) {
          throw new Error('its redirect is not allowed')
        }
        if (target.origin !== url.origin) headers = forOtherOrigin(request.headers)
        url = target
      }
    } catch (cause) {
      const error = cause as NodeJS.ErrnoException
      return err({ code: error.code, reason: this.#transport.explain(url, error) })
    }
  }

  async #sendTo(url: URL, method: string, headers: Headers): Promise<IncomingMessage> {
    const options = { method, headers, lookup: this.#gate.lookup }
    const request = this.#transport.request(url, options)
    try {
      return await sendWithTimeouts(request, this.#timeoutMs)
    } catch (cause) {
      const { code } = cause as NodeJS.ErrnoException
      if (!request.reusedSocket || (code !== 'ECONNRESET' && code !== 'EPIPE')) throw cause
      // A pooled connection that was dropped while idle says nothing about the server.
      this.#transport.closeIdle()
      return sendWithTimeouts(this.#transport.request(url, options), this.#timeoutMs)
    }
  }
}

function redirectUrl(from: URL, location: string): URL {
  // Node decodes headers as Latin-1, but servers send UTF-8.
  const target = URL.parse(Buffer.from(location, 'latin1').toString(), from.href)
  if (target?.protocol !== 'http:' && target?.protocol !== 'https:') {
    throw new Error('it redirects to an invalid URL')
  }
  const isSameOrigin = target.origin === from.origin
  target.username = isSameOrigin ? from.username : ''
  target.password = isSameOrigin ? from.password : ''
  return target
}

function forOtherOrigin(headers: Headers): Headers {
  return Object.fromEntries(Object.entries(headers).filter(([name]) => !ORIGIN_HEADER.test(name)))
}
