import type { AdminCall, AdminMethod, Log } from 'aether/slice'
import { err, type Result } from '../../../base/result.ts'
import { errorStack } from '../../../base/text.ts'
import { createPrincipal } from '../../principal.ts'
import type { AdminRequest } from '../replies.ts'
import type { NodeConnection } from './connection.tcp.ts'

/** Shortest interval between progress events. A person cannot read them any faster. */
const PROGRESS_MS = 100

/** Serves the admin methods to the node. They are reachable only through this connection. */
export function serveAdmin(
  connection: NodeConnection,
  methods: readonly AdminMethod[],
  log: Log,
): void {
  const byName = new Map(methods.map((method) => [method.describe().name, method]))
  const running = new Map<number, AbortController>()

  async function run(request: AdminRequest): Promise<Result<unknown, object>> {
    const method = byName.get(request.method)
    if (method === undefined) {
      const detail = `The service version on this node has no method ${request.method}.`
      return err({ kind: 'not-found', detail })
    }
    const controller = new AbortController()
    running.set(request.call, controller)
    try {
      return await method.invoke(
        request.input,
        createAdminCall(connection, request, controller.signal),
      )
    } catch (cause) {
      log.error({ error: errorStack(cause) }, `the admin method ${request.method} failed`)
      return err({
        kind: 'failed',
        detail: 'The method failed; see the service log for details.',
      })
    } finally {
      if (running.get(request.call) === controller) running.delete(request.call)
    }
  }

  connection.handle('admin.call', async (request: AdminRequest) => ({ json: await run(request) }))
  connection.handle('admin.cancel', async ({ call }: { call: number }) => {
    running.get(call)?.abort()
    return undefined
  })
  connection.onDisconnect(() => {
    for (const controller of running.values()) controller.abort()
  })
  connection.announce('admin.ready', {})
}

function createAdminCall(
  connection: NodeConnection,
  { call, principal }: AdminRequest,
  signal: AbortSignal,
): AdminCall {
  let nextProgressMs = 0
  return {
    principal: createPrincipal(principal),
    signal,
    progress(event) {
      if (signal.aborted || performance.now() < nextProgressMs) return
      nextProgressMs = performance.now() + PROGRESS_MS
      connection.notify('admin.progress', { call, event })
    },
    async audit(subject, { action } = {}) {
      await connection.call('admin.audit', { call, subject, action })
    },
  }
}
