import * as z from 'zod'
import type { Result } from '../../base/result.ts'
import { challengeOf } from '../../slice/challenge.http.ts'
import type { Exchange } from '../../slice/index.ts'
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

type Answer = Promise<Result<unknown, RepositoryRefusal>>

/** Settings of a repository by their names. The slice checks them. */
type Settings = Readonly<Record<string, unknown>>

/** The repositories as their slice has them; what it gives out is passed on. */
export type RepositoryClient = {
  readonly list: () => Answer
  readonly add: (name: string, settings: Settings) => Answer
  readonly change: (name: string, changes: Settings) => Answer
  readonly remove: (name: string) => Answer
  /** Whether all remote repositories are offline. */
  readonly switchRemotes: (offline: boolean) => Answer
}

export type RepositoryRefusal = { readonly kind: string; readonly detail: string }

type Note = (exchange: Exchange, action: string, subject: string) => Promise<void>

/** The repositories over HTTP, for administrators: all are listed, and those that no node declares can be changed. */
export class RepositoryApi {
  readonly #repositories: RepositoryClient
  readonly #note: Note

  /** `note` records who has changed what. */
  constructor(repositories: RepositoryClient, note: Note) {
    this.#repositories = repositories
    this.#note = note
  }

  /** Answers a request for what is at `rest` below `/api/v1/repositories`, or gives the reason not to. */
  async serve(exchange: Exchange, rest: string): Promise<ApiRefusal | undefined> {
    const { request, principal } = exchange
    if (!principal.may('administer')) return challengeOf(principal)
    const name = rest.slice(1)
    const method = request.method === 'HEAD' ? 'GET' : request.method
    switch (`${method} ${name === '' ? '' : '*'}`) {
      case 'GET ':
        return this.#list(exchange)
      case 'POST ':
        return this.#add(exchange)
      case 'PATCH ':
        return this.#switch(exchange)
      case 'PATCH *':
        return this.#change(exchange, name)
      case 'DELETE *':
        return this.#changed(exchange, 'remove', name, await this.#repositories.remove(name), {
          name,
        })
      default:
        return methodNotAllowed(name === '' ? 'GET, HEAD, POST, PATCH' : 'PATCH, DELETE')
    }
  }

  async #list(exchange: Exchange): Promise<ApiRefusal | undefined> {
    const listed = await this.#repositories.list()
    return answer(exchange, listed, listed.ok ? { repositories: listed.value } : undefined)
  }

  async #add(exchange: Exchange): Promise<ApiRefusal | undefined> {
    const body = await readJson(exchange, Addition, SETTINGS_BYTES_MAX)
    if (body === 'cut') return undefined
    if (body === undefined) return NOT_AN_ADDITION
    const { name, ...settings } = body
    return this.#changed(exchange, 'add', name, await this.#repositories.add(name, settings))
  }

  async #change(exchange: Exchange, name: string): Promise<ApiRefusal | undefined> {
    const body = await readJson(exchange, Changes, SETTINGS_BYTES_MAX)
    if (body === 'cut') return undefined
    if (body === undefined) return NOT_CHANGES
    return this.#changed(exchange, 'set', name, await this.#repositories.change(name, body))
  }

  async #switch(exchange: Exchange): Promise<ApiRefusal | undefined> {
    const body = await readJson(exchange, Switch)
    if (body === 'cut') return undefined
    if (body === undefined) return NOT_A_SWITCH
    const switched = await this.#repositories.switchRemotes(body.offline)
    return this.#changed(exchange, body.offline ? 'disconnect' : 'connect', '*', switched, body)
  }

  async #changed(
    exchange: Exchange,
    action: string,
    name: string,
    result: Awaited<Answer>,
    shown?: object,
  ): Promise<ApiRefusal | undefined> {
    if (result.ok) await this.#note(exchange, action, `repository ${name}`)
    return answer(exchange, result, shown, action === 'add' ? 201 : 200)
  }
}

function answer(
  { request, response }: Exchange,
  result: Awaited<Answer>,
  shown = result.ok ? (result.value as object) : {},
  status = 200,
): ApiRefusal | undefined {
  if (!result.ok) return refusalOf(result.error)
  sendJson(response, status, shown, request.method)
  return undefined
}

/** Certificates of an authority are among them. The control state takes values of 64 KiB. */
const SETTINGS_BYTES_MAX = 48 * 1_024

const Addition = z.looseObject({ name: z.string() })
const Changes = z.record(z.string(), z.unknown())
const Switch = z.strictObject({ offline: z.boolean() })

const NOT_AN_ADDITION = badRequest(
  'The body names the repository and its settings: {"name":"central","url":"https://…"}.',
)
const NOT_CHANGES = badRequest('The body has the settings to change: {"offline":true}.')
const NOT_A_SWITCH = badRequest('The body says whether all remotes are offline: {"offline":true}.')

const WHAT_HOLDS = 'See what there is now: aether repo list'

/** The refusal of the artifact service as this interface gives it. */
export function refusalOf({ kind, detail }: RepositoryRefusal): ApiRefusal {
  switch (kind) {
    case 'invalid':
      return badRequest(detail)
    case 'not-found':
      return notFound(detail)
    case 'exists':
    case 'read-only':
      return conflict(kind, detail, WHAT_HOLDS)
    case 'outcome-unknown':
      return unanswered({ kind, reason: detail }, WHAT_HOLDS)
    default:
      return unanswered({ kind: 'unavailable', reason: detail.replace(/\.$/, '') }, WHAT_HOLDS)
  }
}
