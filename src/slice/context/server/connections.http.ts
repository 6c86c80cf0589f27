import type { LoadFigure } from 'aether/slice'
import { backOffMs } from '../../../base/back-off.ts'
import { ChangeSignal } from '../../../base/change-signal.ts'
import { err, type Result } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { systemClock } from '../../../base/system-clock.driver.ts'
import { type CallOutcome, isRetryable, unsent } from '../../calls/link.driver.ts'
import { challengeOf } from '../../challenge.http.ts'
import type { AdminCall, AdminRefusal, Exchange, Problem } from '../../index.ts'
import { CONTEXT_PROTOCOL } from '../protocol.ts'
import type { MethodRequest } from '../replies.ts'
import { type ContextParts, ServiceConnection } from './connection.tcp.ts'

/** How long a stopping node lets calls and uploads finish. */
const DRAIN_MS = 5_000

/** How long an admin call waits for a process that is starting or reconnecting. */
const ADMIN_WAIT_MS = 5_000

/** Backoff between call attempts. A replaced process is back within about a second. */
const CALL_BACK_OFF = { firstMs: 20, maxMs: 250 }

/** Memory limit for the calls to one service. The node keeps each call's input for retries. */
const CALLS_BYTES_MAX = 64 * 1_024 ** 2
const CALL_OVERHEAD_BYTES = 4_096

/**
 * Connection limit per service, which has two processes during an upgrade. Each connection can use
 * a full window of memory.
 */
const CONNECTIONS_MAX = 4

/** The connections from the service processes on this node. */
export class ServiceConnections {
  readonly #parts: ContextParts
  /** Open connections, oldest first. */
  readonly #connections = new Set<ServiceConnection>()
  readonly #changes = new ChangeSignal(systemClock)
  #isClosing = false
  /** Memory used by calls in progress, by service. */
  readonly #callBytes = new Map<string, number>()

  constructor(parts: ContextParts) {
    this.#parts = parts
  }

  /** Handles a service's request to open a connection. */
  serve(exchange: Exchange): void {
    const { request, principal } = exchange
    const service = /^service\.(.+)$/.exec(principal.instanceOf ?? '')?.[1]
    if (service === undefined) {
      const { problem, headers } = challengeOf(principal)
      exchange.refuse(
        { ...problem, detail: 'Only service processes can use this endpoint.' },
        headers,
      )
    } else if (request.headers.upgrade !== CONTEXT_PROTOCOL) {
      exchange.refuse(UPGRADE_REQUIRED)
    } else if (this.#isClosing) {
      exchange.refuse(STOPPING)
    } else if (this.#connectionsOf(service).length >= CONNECTIONS_MAX) {
      exchange.refuse(TOO_MANY_CONNECTIONS)
    } else {
      request.socket.write(UPGRADE_RESPONSE)
      const connection = new ServiceConnection(request.socket, service, this.#parts)
      this.#connections.add(connection)
      connection.onAdminReady = () => this.#changes.notify()
      void connection.closed.then(() => this.#connections.delete(connection))
    }
  }

  /** Runs an admin method in the service's newest process on this node. */
  async callAdmin(
    service: string,
    method: string,
    input: unknown,
    call: AdminCall,
  ): Promise<Result<unknown, AdminRefusal>> {
    const findReady = () =>
      this.#connectionsOf(service).findLast(({ isAdminReady }) => isAdminReady)
    await this.#changes.until(() => this.#isClosing || findReady() !== undefined, ADMIN_WAIT_MS)
    const isCancelled = this.#isClosing || call.signal.aborted
    const connection = isCancelled ? undefined : findReady()
    if (connection !== undefined) return connection.callAdmin(method, input, call)
    const detail = `The service ${service} does not run on this node. A service runs only while a blueprint lists it in "requires".`
    return err({ kind: 'unavailable', detail, next: 'aether infra list' })
  }

  /**
   * Runs a blueprint's call in the service's newest process on this node. If the process is
   * overloaded, not running or disconnected, retries until shortly before the deadline, provided
   * that the method has not run or is idempotent.
   */
  async callMethod(service: string, request: MethodRequest): Promise<CallOutcome> {
    const usedBytes = () => this.#callBytes.get(service) ?? 0
    const bytes = request.input.length + CALL_OVERHEAD_BYTES
    if (usedBytes() + bytes > CALLS_BYTES_MAX) {
      return unsent('overloaded', `too many calls are waiting for ${service}`)
    }
    this.#callBytes.set(service, usedBytes() + bytes)
    const outcome = await this.#callWithRetries(service, request)
    this.#callBytes.set(service, usedBytes() - bytes)
    return outcome
  }

  async #callWithRetries(service: string, request: MethodRequest): Promise<CallOutcome> {
    const endMs = performance.now() + request.waitMs
    // A later attempt that did not run must not hide an earlier attempt that may have run.
    let uncertain: CallOutcome | undefined
    for (let attempt = 1; ; attempt++) {
      const newest = this.#connectionsOf(service).findLast(({ methods }) => methods !== undefined)
      const waitMs = Math.max(0, endMs - performance.now())
      const outcome = (await newest?.methods?.call({ ...request, waitMs })) ?? notRunning(service)
      if (outcome.ok || !isRetryable(outcome)) return outcome
      if (outcome.error.kind === 'outcome-unknown') uncertain = outcome
      const pauseMs = backOffMs(CALL_BACK_OFF, attempt)
      // Give up early enough for the failure to reach the caller before its own timeout.
      const lastRetryMs = endMs - 2 * pauseMs
      if (this.#isClosing || performance.now() >= lastRetryMs) return uncertain ?? outcome
      await this.#changes.next(pauseMs)
    }
  }

  /** Returns the autoscaling figures reported by the newest process of each service. */
  load(): readonly (LoadFigure & { readonly service: string; readonly ageMs: number })[] {
    const reporting = [...this.#connections].filter(({ load }) => load.figures.length > 0)
    const newest = new Map(reporting.map(({ service, load }) => [service, load]))
    return [...newest].flatMap(([service, { figures, atMs }]) =>
      figures.map((figure) => ({ ...figure, service, ageMs: performance.now() - atMs })),
    )
  }

  /** Stops accepting connections, and resolves when all connections have closed. */
  async close(): Promise<void> {
    this.#isClosing = true
    this.#changes.notify()
    const connections = [...this.#connections]
    for (const connection of connections) connection.end()
    const drainTimer = setTimeout(() => {
      for (const connection of connections) connection.close()
    }, DRAIN_MS)
    await Promise.all(connections.map(({ closed }) => closed))
    clearTimeout(drainTimer)
  }

  #connectionsOf(service: string): readonly ServiceConnection[] {
    return [...this.#connections].filter((connection) => connection.service === service)
  }
}

function notRunning(service: string): CallOutcome {
  const logsHint = `see: aether logs ${shellWord(service)}`
  return unsent('no-instance', `${service} is not running on this node; ${logsHint}`)
}

const UPGRADE_RESPONSE = `HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: ${CONTEXT_PROTOCOL}\r\n\r\n`

const UPGRADE_REQUIRED: Problem = {
  status: 426,
  title: 'Upgrade required',
  detail: `Send Upgrade: ${CONTEXT_PROTOCOL}; see docs/reference/details/slice-protocol.md.`,
}

const STOPPING: Problem = { status: 503, title: 'Not ready', detail: 'This node is stopping.' }

const TOO_MANY_CONNECTIONS: Problem = {
  status: 429,
  title: 'Too many connections',
  detail: `A service can have at most ${CONNECTIONS_MAX} connections to a node.`,
}
