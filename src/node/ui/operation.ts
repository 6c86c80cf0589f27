import type { IncomingMessage, ServerResponse } from 'node:http'
import { getRequestListener, type HttpBindings } from '@hono/node-server'
import { type Context, Hono } from 'hono'
import type { PublicProxies } from '../../base/build-setup.ts'
import type { Principal } from '../../slice/index.ts'
import type { Authenticator } from '../access/authenticator.ts'
import { RETRY_SOON } from '../http/refusal.ts'
import type { NodeMetrics } from '../metrics/metrics.ts'
import { type PublicAddress, shownUrl } from './shown-url.ts'
import { welcome } from './welcome.ts'

export type OperationParts = PublicAddress & {
  readonly metrics: NodeMetrics
  /** Why the node cannot serve now; undefined when it can. */
  readonly notReady: () => string | undefined
  readonly authenticator: Authenticator
  /** Those that the reader may read; without one, all. */
  readonly publicProxies: (reader?: Principal) => Promise<PublicProxies>
}

/** Serves health checks and metrics. */
export function operationListener(parts: OperationParts) {
  const senders = new WeakMap<object, Principal>()
  const app = new Hono<{ Bindings: HttpBindings }>()
  app.get('/', async (context) => {
    const headers = context.req.header()
    const baseUrl = shownUrl({ url: context.req.url, headers }, parts)
    const anonymous = parts.authenticator.anonymous(headers)
    // The answer depends on headers, so it must not be cached for other clients.
    context.header('Cache-Control', 'no-store')
    const proxies = await parts.publicProxies(senders.get(context.env.incoming))
    return context.text(welcome({ baseUrl, anonymous, proxies }))
  })
  const asked = ['GET', 'OPTIONS']
  app.on(asked, '/health/live', (context) => context.json({ status: 'live' }))
  const readiness = (context: Context) => {
    const reason = parts.notReady()
    return reason === undefined
      ? context.json({ status: 'ready' })
      : context.json({ status: 'not-ready', reason }, 503)
  }
  app.on(asked, '/health/ready', readiness)
  // HAProxy's default check.
  app.options('/', readiness)
  app.get('/metrics', async (context) => {
    const { contentType, body } = await parts.metrics.text()
    return context.body(body, 200, { 'Content-Type': contentType })
  })
  app.notFound((context) => {
    const reason = parts.notReady()
    // While a service is missing, its paths must not be "not found": Maven would believe it.
    const problem =
      reason === undefined ? NOT_FOUND : { status: 503, title: 'Not ready', detail: `${reason}.` }
    const headers = { 'Content-Type': 'application/problem+json' }
    return context.body(
      JSON.stringify({ type: 'about:blank', ...problem }),
      reason === undefined ? 404 : 503,
      reason === undefined ? headers : { ...headers, ...RETRY_SOON },
    )
  })
  // A probe may come without a Host, and is refused here unless there is a name to take its place.
  const listener = getRequestListener(app.fetch, { hostname: 'localhost' })
  return (request: IncomingMessage, response: ServerResponse, sender: Principal): void => {
    senders.set(request, sender)
    void listener(request, response)
  }
}

const NOT_FOUND = {
  status: 404,
  title: 'Not found',
  detail:
    'Available paths: /repository/<name>/…, /api/v1/…, /console/, /health/live, ' +
    '/health/ready and /metrics.',
}
