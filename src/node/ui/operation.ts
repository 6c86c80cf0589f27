import type { IncomingMessage, ServerResponse } from 'node:http'
import { getRequestListener, type HttpBindings } from '@hono/node-server'
import { type Context, Hono } from 'hono'
import type { PublicProxies } from '../../base/build-setup.ts'
import { challengeFor } from '../../slice/challenge.http.ts'
import { mayMonitor, type Principal } from '../../slice/index.ts'
import type { Authenticator } from '../access/authenticator.ts'
import { RETRY_SOON } from '../http/refusal.ts'
import type { NodeMetrics } from '../metrics/metrics.ts'
import { type PublicAddress, shownUrl } from './shown-url.ts'
import { welcome } from './welcome.ts'

type OperationParts = {
  readonly address: PublicAddress
  readonly metrics: NodeMetrics
  readonly realm: string
  /** Returns why the node should get no requests, or undefined if it is ready. */
  readonly notReady: () => string | undefined
  readonly authenticator: Authenticator
  /** Returns the proxy repositories that `reader` may read, or all of them without a reader. */
  readonly publicProxies: (reader?: Principal) => Promise<PublicProxies>
}

/** Serves the start page, the health checks and the metrics. */
export function operationListener(parts: OperationParts) {
  const senders = new WeakMap<object, Principal>()
  const app = new Hono<{ Bindings: HttpBindings }>()
  app.get('/', async (context) => {
    const headers = context.req.header()
    const baseUrl = shownUrl({ url: context.req.url, headers }, parts.address)
    const anonymous = parts.authenticator.anonymous(headers)
    // The response depends on request headers, so it must not be cached for other clients.
    context.header('Cache-Control', 'no-store')
    const proxies = await parts.publicProxies(senders.get(context.env.incoming))
    return context.text(welcome({ baseUrl, anonymous, proxies }))
  })
  const probeMethods = ['GET', 'OPTIONS']
  app.on(probeMethods, '/health/live', (context) => context.json({ status: 'live' }))
  const readiness = (context: Context) => {
    const reason = parts.notReady()
    return reason === undefined
      ? context.json({ status: 'ready' })
      : context.json({ status: 'not-ready', reason }, 503)
  }
  app.on(probeMethods, '/health/ready', readiness)
  // HAProxy's default health check is `OPTIONS /`.
  app.options('/', readiness)
  app.get('/metrics', async (context) => {
    const sender = senders.get(context.env.incoming)
    if (sender === undefined || !mayMonitor(sender)) {
      const headers = { ...PROBLEM_TYPE, ...challengeFor(parts.realm) }
      return context.body(formatProblem(TOKEN_NEEDED), 401, headers)
    }
    const { contentType, body } = await parts.metrics.text()
    return context.body(body, 200, { 'Content-Type': contentType })
  })
  app.notFound((context) => {
    const reason = parts.notReady()
    if (reason === undefined) return context.body(formatProblem(NOT_FOUND), 404, PROBLEM_TYPE)
    // The path may belong to a service that is not running yet. Respond with 503, because Maven
    // would take a 404 to mean that the artifact does not exist.
    const problem = { status: 503, title: 'Not ready', detail: `${reason}.` }
    return context.body(formatProblem(problem), 503, { ...PROBLEM_TYPE, ...RETRY_SOON })
  })
  // A health probe may send no `Host` header. The adapter rejects such a request unless it has a
  // fallback host name.
  const listener = getRequestListener(app.fetch, { hostname: 'localhost' })
  return (request: IncomingMessage, response: ServerResponse, sender: Principal): void => {
    senders.set(request, sender)
    void listener(request, response)
  }
}

function formatProblem(problem: { status: number; title: string; detail: string }): string {
  return JSON.stringify({ type: 'about:blank', ...problem })
}

const PROBLEM_TYPE = { 'Content-Type': 'application/problem+json' }

const TOKEN_NEEDED = {
  status: 401,
  title: 'Token needed',
  detail: 'The metrics require a token. To create one: aether token create prometheus --role read',
}

const NOT_FOUND = {
  status: 404,
  title: 'Not found',
  detail:
    'Available paths: /repository/<name>/…, /api/v1/…, /console/, /health/live, ' +
    '/health/ready and /metrics.',
}
