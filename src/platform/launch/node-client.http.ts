import { Agent, type AgentOptions } from 'node:http'
import { Agent as SecureAgent } from 'node:https'
import { setTimeout as sleep } from 'node:timers/promises'
import {
  askNode,
  type NodeRequest,
  type NodeResponse,
  type OwnNode,
} from '../../slice/ask-node.http.ts'
import { currentCall } from '../../slice/calls/callee.driver.ts'
import { contextError } from '../../slice/context-error.ts'

/** The node's HTTP interface for one instance. While the node restarts, requests wait for it. */
export class NodeClient {
  readonly #node: OwnNode

  constructor(url: string, token: string, options: AgentOptions = AGENT) {
    const agent = url.startsWith('https:') ? new SecureAgent(options) : new Agent(options)
    this.#node = { url, token, agent }
  }

  /**
   * Rejects with a `CallError` when there is no answer. Only what was not sent, or reads only, is
   * sent again.
   */
  async ask(sent: NodeRequest): Promise<NodeResponse> {
    const endMs = performance.now() + Math.min(WAIT_MS, currentCall()?.remainingMs ?? WAIT_MS)
    for (;;) {
      const answer = await this.send(sent, endMs - performance.now()).catch((cause) => cause)
      const isStarting = !(answer instanceof Error) && answer.status === 503
      if (!(answer instanceof Error) && !isStarting) return answer
      const wasSent = !isStarting && answer.code !== 'ECONNREFUSED'
      const isLate = performance.now() + RETRY_MS >= endMs
      if (wasSent && sent.method !== 'GET') {
        throw contextError(
          'outcome-unknown',
          `the connection to the node was lost: ${answer.message}`,
        )
      }
      if (isLate && isStarting) return answer
      if (isLate) throw contextError('timeout', `the node is not responding: ${answer.message}`)
      await sleep(RETRY_MS)
    }
  }

  /** Once; rejects when there is no answer. */
  send(sent: NodeRequest, waitMs: number): Promise<NodeResponse> {
    return askNode(this.#node, sent, AbortSignal.timeout(Math.max(1, Math.ceil(waitMs))))
  }
}

/** Why the node refuses. */
export function detailIn({ status, body }: NodeResponse): string {
  const { detail = `the node responded with ${status}` } = body.startsWith('{')
    ? JSON.parse(body)
    : {}
  return detail
}

/** A node that restarts is back after a second or two. */
const WAIT_MS = 10_000
const RETRY_MS = 50

/** The node keeps idle connections for minutes. */
const AGENT = { keepAlive: true, timeout: 30_000 }
