import * as z from 'zod'
import type { NodeId } from '../../base/ids.ts'
import type { ClusterAdmin } from '../../cluster/membership/index.ts'
import { challengeOf } from '../../slice/challenge.http.ts'
import type { Exchange } from '../../slice/index.ts'
import { sendJson } from '../http/json.ts'
import { readJson } from '../http/request-body.ts'
import {
  type ApiRefusal,
  badRequest,
  methodNotAllowed,
  notFound,
  unanswered,
} from './api-refusal.ts'
import { addRefusal, removeRefusal, restartRefusal } from './cluster-refusal.ts'
import type { RestartRequests } from './restart-requests.ts'

/**
 * The cluster over HTTP: the members for every reader; changes and restarts for administrators. The status is this node's view,
 * so it works without a quorum. A change is answered when it is committed.
 */
export class ClusterApi {
  readonly #admin: ClusterAdmin
  readonly #restarts: Pick<RestartRequests, 'request'>

  constructor(admin: ClusterAdmin, restarts: Pick<RestartRequests, 'request'>) {
    this.#admin = admin
    this.#restarts = restarts
  }

  /** Answers a request for what is at `rest` below `/api/v1/cluster`, or gives the reason not to. */
  async serve(exchange: Exchange, rest: string): Promise<ApiRefusal | undefined> {
    const { request, response, principal } = exchange
    const { method } = request
    if (!principal.may('read')) return challengeOf(principal)
    if (rest === '') {
      if (method !== 'GET' && method !== 'HEAD') return methodNotAllowed('GET, HEAD')
      sendJson(response, 200, this.#admin.status(), method)
      return undefined
    }
    if (rest === MEMBERS) {
      if (method !== 'POST') return methodNotAllowed('POST')
      return principal.may('administer') ? this.#add(exchange) : challengeOf(principal)
    }
    if (rest === RESTART) {
      if (method !== 'POST') return methodNotAllowed('POST')
      return principal.may('administer') ? this.#restart(exchange) : challengeOf(principal)
    }
    if (rest === ACCEPT_LOSS) {
      if (method !== 'PUT') return methodNotAllowed('PUT')
      return principal.may('administer') ? this.#acceptLoss(exchange) : challengeOf(principal)
    }
    if (rest.startsWith(MEMBER)) {
      if (method !== 'DELETE') return methodNotAllowed('DELETE')
      if (!principal.may('administer')) return challengeOf(principal)
      return this.#remove(exchange, rest.slice(MEMBER.length) as NodeId)
    }
    return notFound(`There are ${PLACES}.`)
  }

  async #add(exchange: Exchange): Promise<ApiRefusal | undefined> {
    const body = await readJson(exchange, Addition)
    if (body === 'cut') return undefined
    if (body === undefined) return NOT_AN_ADDITION
    const id = body.id as NodeId
    const added = await this.#admin.add(id)
    if (!added.ok) return addRefusal(id, added.error)
    sendJson(exchange.response, 201, added.value)
    return undefined
  }

  async #restart(exchange: Exchange): Promise<ApiRefusal | undefined> {
    const body = await readJson(exchange, Restart)
    if (body === 'cut') return undefined
    if (body === undefined) return NOT_A_RESTART
    const node = body.node as NodeId
    const { members } = this.#admin.status()
    const ids = members.map(({ id }) => id)
    const member = members.find(({ id }) => id === node)
    if (member === undefined) return restartRefusal(node, { kind: 'not-a-member', members: ids })
    const boot = body.boot ?? member.vitals?.boot
    if (member.state === 'down' || boot === undefined) return restartRefusal(node, { kind: 'down' })
    const requested = await this.#restarts.request(node, boot, ids)
    if (!requested.ok) return restartRefusal(node, requested.error)
    sendJson(exchange.response, 202, { node, boot })
    return undefined
  }

  async #acceptLoss({ response }: Exchange): Promise<ApiRefusal | undefined> {
    const accepted = await this.#admin.acceptLoss()
    if (!accepted.ok) return unanswered(accepted.error, 'Try again.')
    sendJson(response, 200, accepted.value)
    return undefined
  }

  async #remove({ response }: Exchange, id: NodeId): Promise<ApiRefusal | undefined> {
    const removed = await this.#admin.remove(id)
    if (!removed.ok) return removeRefusal(id, removed.error)
    sendJson(response, 200, removed.value)
    return undefined
  }
}

const MEMBERS = '/members'
const MEMBER = '/members/'
const RESTART = '/restart'
const ACCEPT_LOSS = '/accept-loss'

const PLACES = '/api/v1/cluster, …/members, …/members/<node> and …/restart'

const NOT_AN_ADDITION = badRequest('The body names the node to add: {"id":"n4"}.')
const NOT_A_RESTART = badRequest(
  'The body names the node to restart: {"node":"n2"}, and its process, as the status has it, with "boot" if it is to be that one.',
)

const Addition = z.strictObject({ id: z.string().min(1) })

const Restart = z.strictObject({
  node: z.string().min(1),
  boot: z.string().min(1).max(64).optional(),
})
