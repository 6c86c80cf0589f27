import type { Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Log, Route } from 'aether/slice'
import { RouteRegistry } from '#route-registry'
import type { NodeResponse } from '../../slice/ask-node.http.ts'
import { contextError } from '../../slice/context-error.ts'
import { NodeClient, parseErrorDetail } from './node-client.http.ts'

/**
 * Creates this instance's route registry. It sends the routes to the node after each change, and
 * again when the node restarts.
 */
export function registeredRoutes(log: Log): RouteRegistry {
  const { AETHER_URL = '', AETHER_TOKEN = '', PORT } = process.env
  const node = new NodeClient(AETHER_URL, AETHER_TOKEN, { keepAlive: true, maxSockets: 1 })
  const registry = new RouteRegistry(publish)
  /** Connection that sent the last registration. If it closes, the node may have restarted. */
  let connection: Socket | undefined
  return registry

  async function publish(routes: readonly Route[]): Promise<void> {
    const response = await putWithRetries(JSON.stringify({ routes }))
    if (response.status !== 204) throw contextError('refused-input', parseErrorDetail(response))
    if (response.connection === connection) return
    connection = response.connection
    connection.once('close', registerAgain)
  }

  async function registerAgain(): Promise<void> {
    await sleep(RETRY_DELAY_MS, undefined, { ref: false })
    await registry
      .repeat()
      .catch(({ message }) => log.warn({ reason: message }, 'routes were rejected'))
  }

  /** Sends the routes, and retries while the node is unreachable or not ready. */
  async function putWithRetries(body: string): Promise<NodeResponse> {
    const put = { method: 'PUT', path: `/api/v1/self/${PORT}/routes`, body }
    for (let attempt = 1; ; attempt++) {
      const outcome = await node.send(put, REQUEST_TIMEOUT_MS).catch((cause: Error) => cause)
      const isResponse = !(outcome instanceof Error)
      if (isResponse && FINAL_STATUSES.has(outcome.status)) return outcome
      const reason = isResponse ? parseErrorDetail(outcome) : outcome.message
      if (attempt === WARN_AT_ATTEMPT) {
        log.warn({ reason }, 'the node has not accepted the routes yet')
      }
      await sleep(RETRY_DELAY_MS)
    }
  }
}

/**
 * Statuses that are not retried. Other statuses count as temporary, as when the node does not know
 * the instance or the cluster state yet.
 */
const FINAL_STATUSES = new Set([204, 400, 403, 409])

/** Delay between attempts. A node restart takes a second or two. */
const RETRY_DELAY_MS = 250
const WARN_AT_ATTEMPT = 20
/**
 * Request timeout. It leaves ample time for a cluster that has lost a node to commit writes again.
 */
const REQUEST_TIMEOUT_MS = 10_000
