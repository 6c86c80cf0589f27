import type { Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Log, Route } from 'aether/slice'
import { RouteRegistry } from '#route-registry'
import type { NodeResponse } from '../../slice/ask-node.http.ts'
import { contextError } from '../../slice/context-error.ts'
import { detailIn, NodeClient } from './node-client.http.ts'

/**
 * The routes of this instance. They are sent to its node after each change, and after a restart.
 */
export function registeredRoutes(log: Log): RouteRegistry {
  const { AETHER_URL = '', AETHER_TOKEN = '', PORT } = process.env
  const node = new NodeClient(AETHER_URL, AETHER_TOKEN, { keepAlive: true, maxSockets: 1 })
  const registry = new RouteRegistry(publish)
  /** The node that knows them is gone when it closes. */
  let connection: Socket | undefined
  return registry

  async function publish(routes: readonly Route[]): Promise<void> {
    const answer = await answerFor(JSON.stringify({ routes }))
    if (answer.status !== 204) throw contextError('refused-input', detailIn(answer))
    if (answer.connection === connection) return
    connection = answer.connection
    connection.once('close', registerAgain)
  }

  async function registerAgain(): Promise<void> {
    await sleep(PAUSE_MS, undefined, { ref: false })
    await registry
      .repeat()
      .catch(({ message }) => log.warn({ reason: message }, 'routes were rejected'))
  }

  /** Waits for a node that is away or not ready. */
  async function answerFor(body: string): Promise<NodeResponse> {
    const put = { method: 'PUT', path: `/api/v1/self/${PORT}/routes`, body }
    for (let attempt = 1; ; attempt++) {
      const answer = await node.send(put, ANSWER_MS).catch((cause: Error) => cause)
      const isAnswer = !(answer instanceof Error)
      if (isAnswer && DECIDED.has(answer.status)) return answer
      const reason = isAnswer ? detailIn(answer) : answer.message
      if (attempt === PATIENCE) log.warn({ reason }, 'the node has not accepted the routes yet')
      await sleep(PAUSE_MS)
    }
  }
}

/** Other statuses mean that the node does not know the instance or the state of the cluster yet. */
const DECIDED = new Set([204, 400, 403, 409])

/** A node that restarts is back after a second or two. */
const PAUSE_MS = 250
const PATIENCE = 20
/** A cluster that has lost a node decides again within a second. */
const ANSWER_MS = 10_000
