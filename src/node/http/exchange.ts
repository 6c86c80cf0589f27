import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Networks } from '../../base/networks.tcp.ts'
import { challengeFor, DEFAULT_REALM } from '../../slice/challenge.http.ts'
import type { Exchange, Principal, Problem } from '../../slice/index.ts'
import { trustedAddressOf } from '../access/users/client-address.ts'
import { consolePageFor } from './private-link.ts'
import { refuse, refuseAndClose } from './refusal.ts'

export type ExchangeSettings = {
  readonly realm?: string
  /** Proxies that are trusted to report the client's address. */
  readonly trustedProxies?: Networks
}

/** The state of one HTTP request. It is kept in a single object, for speed. */
export class HttpExchange implements Exchange {
  readonly request: IncomingMessage
  readonly response: ServerResponse
  /** The sender. It has no permissions until the request is authenticated. */
  principal: Principal = NOBODY
  /** The error with which the request was rejected, if any. */
  problem: Problem | undefined
  readonly #startMs = performance.now()
  readonly #realm: string
  readonly #trustedProxies: Networks | undefined
  #bodyHeldBack: boolean
  #requestId: string | undefined

  /** `bodyHeldBack` means that the client waits for `100 Continue` before it sends the body. */
  constructor(
    request: IncomingMessage,
    response: ServerResponse,
    bodyHeldBack: boolean,
    { realm = DEFAULT_REALM, trustedProxies }: ExchangeSettings = {},
  ) {
    this.#realm = realm
    this.#trustedProxies = trustedProxies
    this.request = request
    this.response = response
    this.#bodyHeldBack = bodyHeldBack
  }

  /**
   * The request id. A well-formed `X-Request-Id` is reused, so that logs can be correlated across
   * systems.
   */
  get requestId(): string {
    if (this.#requestId === undefined) {
      const header = this.request.headers['x-request-id']
      const isWellFormed = typeof header === 'string' && SAFE_ID.test(header)
      this.#requestId = isWellFormed ? header : newId()
    }
    return this.#requestId
  }

  get clientAddress(): string {
    return trustedAddressOf(this.request, this.#trustedProxies)
  }

  get bodyHeldBack(): boolean {
    return this.#bodyHeldBack
  }

  /** Time since the request headers arrived. */
  get durationMs(): number {
    return performance.now() - this.#startMs
  }

  acceptBody(): void {
    if (this.#bodyHeldBack) this.response.writeContinue()
    this.#bodyHeldBack = false
  }

  refuse(problem: Problem, extraHeaders: Readonly<Record<string, string>> = {}): void {
    const { requestId, bodyHeldBack } = this
    const page = problem.status === 401 ? consolePageFor(this.request) : undefined
    if (page !== undefined) {
      const redirect = {
        status: 302,
        title: 'Found',
        detail: 'Redirecting to the console to open this file.',
      }
      this.refuse(redirect, { Location: page, 'Cache-Control': 'no-store' })
      return
    }
    this.problem = problem
    // A challenge must name the configured realm.
    const isChallenge = 'WWW-Authenticate' in extraHeaders
    const headers = isChallenge ? { ...extraHeaders, ...challengeFor(this.#realm) } : extraHeaders
    refuse(this.request, this.response, problem, { requestId, bodyHeldBack, headers })
  }

  /**
   * Responds on behalf of a handler that is still running, and closes the connection. Returns false
   * without responding if the response has already started or the request may have changed data.
   */
  abortWith(problem: Problem): boolean {
    const { request, response, requestId } = this
    const isRead = request.method === 'GET' || request.method === 'HEAD'
    if (!isRead || response.headersSent || !request.socket.writable) return false
    refuseAndClose(request, problem, requestId)
    return true
  }
}

const NOBODY: Principal = { name: '', isAnonymous: true, may: () => false }

const SAFE_ID = /^[\w.-]{1,64}$/

const ID_PREFIX = Date.now().toString(36)
let idCount = 0

function newId(): string {
  idCount += 1
  return `${ID_PREFIX}-${idCount.toString(36)}`
}
