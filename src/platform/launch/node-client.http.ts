import { Agent, type AgentOptions } from 'node:http'
import { Agent as SecureAgent } from 'node:https'
import { setTimeout as sleep } from 'node:timers/promises'
import {
  type NodeRequest,
  type NodeResponse,
  type OwnNode,
  requestNode,
} from '../../slice/ask-node.http.ts'
import { currentCall } from '../../slice/calls/callee.driver.ts'
import { contextError } from '../../slice/context-error.ts'

/** An instance's client for its node's HTTP API. Requests are retried while the node restarts. */
export class NodeClient {
  readonly #node: OwnNode

  constructor(url: string, token: string, options: AgentOptions = AGENT_OPTIONS) {
    const agent = url.startsWith('https:') ? new SecureAgent(options) : new Agent(options)
    this.#node = { url, token, agent }
  }

  /**
   * Sends a request. Retries it after a 503, which a starting node returns, and after a refused
   * connection. A GET is retried after any connection error. Rejects with a `CallError` if there is
   * no response.
   */
  async ask(request: NodeRequest): Promise<NodeResponse> {
    const startMs = performance.now()
    const limitMs = startMs + Math.min(RESTART_MAX_MS, currentCall()?.remainingMs ?? RESTART_MAX_MS)
    let deadlineMs = Math.min(limitMs, startMs + TIMEOUT_MS)
    for (;;) {
      const remainingMs = deadlineMs - performance.now()
      const isOutOfTime = () => performance.now() + RETRY_MS >= deadlineMs
      try {
        const response = await this.send(request, remainingMs)
        const isUnavailable = response.status === 503
        if (!isUnavailable || isOutOfTime()) return response
      } catch (cause) {
        const { code, message } = cause as NodeJS.ErrnoException
        const mayRetry = code === 'ECONNREFUSED' || request.method === 'GET'
        if (!mayRetry) {
          throw contextError('outcome-unknown', `the connection to the node was lost: ${message}`)
        }
        if (code === 'ECONNREFUSED') deadlineMs = Math.min(limitMs, performance.now() + TIMEOUT_MS)
        if (isOutOfTime()) throw contextError('timeout', `the node is not responding: ${message}`)
      }
      await sleep(RETRY_MS)
    }
  }

  /** Sends a request without retries. Rejects if there is no response within `waitMs`. */
  send(request: NodeRequest, waitMs: number): Promise<NodeResponse> {
    return requestNode(this.#node, request, AbortSignal.timeout(Math.max(1, Math.ceil(waitMs))))
  }
}

/** Returns the error message of a response. */
export function parseErrorDetail({ status, body }: NodeResponse): string {
  const problem = body.startsWith('{') ? JSON.parse(body) : {}
  return problem.detail ?? `the node responded with ${status}`
}

/** Time limit for a request with its retries, from when the node accepts connections. */
const TIMEOUT_MS = 10_000
/** Time limit that includes the wait for a node. A restart takes seconds, and longer under load. */
const RESTART_MAX_MS = 30_000
const RETRY_MS = 50

/** HTTP agent options. The idle timeout is well below the node's, which is minutes. */
const AGENT_OPTIONS = { keepAlive: true, timeout: 30_000 }
