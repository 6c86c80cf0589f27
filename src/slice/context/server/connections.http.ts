import type { LoadFigure } from 'aether/slice'
import { ChangeSignal } from '../../../base/change-signal.ts'
import { err, type Result } from '../../../base/result.ts'
import { systemClock } from '../../../base/system-clock.driver.ts'
import { challengeOf } from '../../challenge.http.ts'
import type { AdminCall, AdminRefusal, Exchange, Problem } from '../../index.ts'
import { CONTEXT_PROTOCOL } from '../protocol.ts'
import { type ContextParts, ServiceConnection } from './connection.tcp.ts'

/** How long a stopping node lets calls and uploads finish. */
const DRAIN_MS = 5_000

/** How long an admin call waits for a process that starts, or reconnects to a restarted node. */
const ADMIN_WAIT_MS = 5_000

/** One process, and another during an upgrade. Each connection can fill a window of memory. */
const CONNECTIONS_MAX = 4

/** The connections of the services that run on this node in processes of their own. */
export class ServiceConnections {
  readonly #parts: ContextParts
  /** The oldest first. */
  readonly #connections = new Set<ServiceConnection>()
  readonly #changes = new ChangeSignal(systemClock)
  #isClosing = false

  constructor(parts: ContextParts) {
    this.#parts = parts
  }

  /** Answers the request for a connection. */
  serve(exchange: Exchange): void {
    const { request, principal } = exchange
    const service = /^service\.(.+)$/.exec(principal.instanceOf ?? '')?.[1]
    if (service === undefined) {
      const { problem, headers } = challengeOf(principal)
      exchange.refuse(
        { ...problem, detail: 'Only the process of a service has a context here.' },
        headers,
      )
    } else if (request.headers.upgrade !== CONTEXT_PROTOCOL) exchange.refuse(UPGRADE_REQUIRED)
    else if (this.#isClosing) exchange.refuse(STOPPING)
    else if (this.#of(service).length >= CONNECTIONS_MAX) exchange.refuse(TOO_MANY)
    else {
      request.socket.write(SWITCHING)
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
    const find = () => this.#of(service).findLast(({ isAdminReady }) => isAdminReady)
    await this.#changes.until(() => this.#isClosing || find() !== undefined, ADMIN_WAIT_MS)
    const connection = this.#isClosing || call.signal.aborted ? undefined : find()
    if (connection !== undefined) return connection.callAdmin(method, input, call)
    const detail = `The service ${service} does not run on this node. It runs while a blueprint requires it.`
    return err({ kind: 'unavailable', detail, next: 'aether infra list' })
  }

  /** The figures to scale by, as the newest process of each service has reported them. */
  load(): readonly (LoadFigure & { readonly service: string; readonly ageMs: number })[] {
    const reporting = [...this.#connections].filter(({ load }) => load.figures.length > 0)
    const newest = new Map(reporting.map(({ service, load }) => [service, load]))
    return [...newest].flatMap(([service, { figures, atMs }]) =>
      figures.map((it) => ({ ...it, service, ageMs: performance.now() - atMs })),
    )
  }

  /** Takes no more connections, and resolves when all are closed. */
  async close(): Promise<void> {
    this.#isClosing = true
    this.#changes.notify()
    const connections = [...this.#connections]
    for (const connection of connections) connection.end()
    const limit = setTimeout(() => {
      for (const connection of connections) connection.close()
    }, DRAIN_MS)
    await Promise.all(connections.map(({ closed }) => closed))
    clearTimeout(limit)
  }

  #of(service: string): readonly ServiceConnection[] {
    return [...this.#connections].filter((it) => it.service === service)
  }
}

const SWITCHING = `HTTP/1.1 101 Switching Protocols\r\nConnection: Upgrade\r\nUpgrade: ${CONTEXT_PROTOCOL}\r\n\r\n`

const UPGRADE_REQUIRED: Problem = {
  status: 426,
  title: 'Upgrade required',
  detail: `Send Upgrade: ${CONTEXT_PROTOCOL}; docs/extend/slice-protocol.md has more.`,
}

const STOPPING: Problem = { status: 503, title: 'Not ready', detail: 'This node is stopping.' }

const TOO_MANY: Problem = {
  status: 429,
  title: 'Too many connections',
  detail: `A service has at most ${CONNECTIONS_MAX} connections to a node.`,
}
