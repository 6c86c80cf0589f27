import * as z from 'zod'
import { challengeOf } from '../../slice/challenge.http.ts'
import type { Exchange } from '../../slice/index.ts'
import { Role, TokenName } from '../access/token.ts'
import type { TokenStore } from '../access/token-store.ts'
import { sendJson } from '../http/json.ts'
import { readJson } from '../http/request-body.ts'
import {
  type ApiRefusal,
  badRequest,
  conflict,
  methodNotAllowed,
  notFound,
  unanswered,
} from './api-refusal.ts'

/** The tokens over HTTP, for administrators. A change is answered when it is committed and effective on this node. */
export class TokenApi {
  readonly #tokens: TokenStore

  constructor(tokens: TokenStore) {
    this.#tokens = tokens
  }

  /** Answers a request for what is at `rest` below `/api/v1/tokens`, or gives the reason not to. */
  async serve(exchange: Exchange, rest: string): Promise<ApiRefusal | undefined> {
    const { request, principal } = exchange
    const { method } = request
    if (!principal.may('administer')) return challengeOf(principal)
    if (rest !== '') {
      return method === 'DELETE'
        ? this.#revoke(exchange, rest.slice(1))
        : methodNotAllowed('DELETE')
    }
    if (method === 'POST') return this.#create(exchange)
    if (method === 'GET' || method === 'HEAD') return this.#list(exchange)
    return methodNotAllowed('GET, HEAD, POST')
  }

  async #list({ request, response }: Exchange): Promise<ApiRefusal | undefined> {
    const tokens = await this.#tokens.list()
    if (!tokens.ok) return unanswered(tokens.error, 'Try again.')
    sendJson(response, 200, { tokens: tokens.value }, request.method)
    return undefined
  }

  async #create(exchange: Exchange): Promise<ApiRefusal | undefined> {
    const body = await readJson(exchange, Creation)
    if (body === 'cut') return undefined
    if (body === undefined) return NOT_A_CREATION
    const { name, role, blueprint } = body
    if ((role === 'release') !== (blueprint !== undefined)) return NOT_BOUND
    const created = await this.#tokens.create(name, role, { blueprint })
    if (created.ok) {
      const { text, ...token } = created.value
      sendJson(exchange.response, 201, { ...token, token: text })
      return undefined
    }
    if (created.error.kind !== 'name-taken') return unanswered(created.error, WHAT_HOLDS)
    const next = `Choose another name, or revoke that one first: aether token revoke ${name}`
    return conflict(created.error.kind, `The token '${name}' exists already.`, next)
  }

  async #revoke({ response }: Exchange, name: string): Promise<ApiRefusal | undefined> {
    const revoked = await this.#tokens.revoke(name)
    if (revoked.ok) {
      sendJson(response, 200, revoked.value)
      return undefined
    }
    const { error } = revoked
    switch (error.kind) {
      case 'unknown-token': {
        const { problem } = notFound(`There is no such token; there are ${error.names.join(', ')}.`)
        return { problem: { ...problem, kind: error.kind } }
      }
      case 'last-administrator': {
        const detail = `'${name}' is the only administrator's token: without it nobody could make others.`
        const next = 'Make another one first: aether token create <name> --role admin'
        return conflict(error.kind, detail, next)
      }
      default:
        return unanswered(error, WHAT_HOLDS)
    }
  }
}

const WHAT_HOLDS = 'See the current tokens: aether token list'

const NOT_A_CREATION = badRequest(
  `The body names the token and its role: {"name":"ci","role":"deploy"}. Roles are ${Role.options.join(', ')}; ` +
    'a name has lowercase letters, digits, - and _, at most 63, and is not "anonymous".',
)

const NOT_BOUND = badRequest(
  'A token with the role release, and no other, names the blueprint that it may update: "blueprint":"shop".',
)

const Creation = z.strictObject({
  name: TokenName,
  role: Role,
  blueprint: z.string().min(1).optional(),
})
