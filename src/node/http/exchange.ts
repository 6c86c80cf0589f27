import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Networks } from '../../base/networks.tcp.ts'
import { challengeFor, DEFAULT_REALM } from '../../slice/challenge.http.ts'
import type { Exchange, Principal, Problem } from '../../slice/index.ts'
import { trustedAddressOf } from '../access/users/client-address.ts'
import { consolePageFor } from './private-link.ts'
import { refuse, refuseAndClose } from './refusal.ts'

export type ExchangeSettings = {
  readonly realm?: string
  /** The proxies that may say who their client is. */
  readonly trustedProxies?: Networks
}

/** A request on its way through the node; a single object, for speed. */
export class HttpExchange implements Exchange {
  readonly request: IncomingMessage
  readonly response: ServerResponse
  /** Nobody, until the request has been authenticated. */
  principal: Principal = NOBODY
  /** What the request was refused with. */
  problem: Problem | undefined
  readonly #startMs = performance.now()
  readonly #realm: string
  readonly #trustedProxies: Networks | undefined
  #bodyHeldBack: boolean
  #requestId: string | undefined

  /** `bodyHeldBack`: the client waits for `100 Continue` before it sends the body. */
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

  /** A client's id is used if it is harmless, so that the logs of several systems share one id. */
  get requestId(): string {
    const given = this.request.headers['x-request-id']
    this.#requestId ??= typeof given === 'string' && HARMLESS_ID.test(given) ? given : newId()
    return this.#requestId
  }

  get clientAddress(): string {
    return trustedAddressOf(this.request, this.#trustedProxies)
  }

  get bodyHeldBack(): boolean {
    return this.#bodyHeldBack
  }

  /** The time since the request's head arrived. */
  get durationMs(): number {
    return performance.now() - this.#startMs
  }

  acceptBody(): void {
    if (this.#bodyHeldBack) this.response.writeContinue()
    this.#bodyHeldBack = false
  }

  refuse(problem: Problem, given: Readonly<Record<string, string>> = {}): void {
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
    const headers = 'WWW-Authenticate' in given ? { ...given, ...challengeFor(this.#realm) } : given
    refuse(this.request, this.response, problem, { requestId, bodyHeldBack, headers })
  }

  /**
   * Answers in the place of a handler that is still at work, and closes the connection. False when
   * that would be untrue: its answer has begun, or it may have changed something.
   */
  giveUp(problem: Problem): boolean {
    const { request, response, requestId } = this
    const isRead = request.method === 'GET' || request.method === 'HEAD'
    if (!isRead || response.headersSent || !request.socket.writable) return false
    refuseAndClose(request, problem, requestId)
    return true
  }
}

const NOBODY: Principal = { name: '', isAnonymous: true, may: () => false }

const HARMLESS_ID = /^[\w.-]{1,64}$/

const ID_PREFIX = Date.now().toString(36)
let idCount = 0

function newId(): string {
  idCount += 1
  return `${ID_PREFIX}-${idCount.toString(36)}`
}
