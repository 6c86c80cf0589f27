/**
 * Long-poll endpoints through which 0.2.0 services, which have no feed, follow the cluster state.
 */

import type { ServerResponse } from 'node:http'
import type { Endpoint } from '../api-types/endpoint.ts'
import type { ChangeSignal } from '../base/change-signal.ts'
import { sha256Hex } from '../base/hash.ts'
import type { Exchange } from '../slice/index.ts'
import type { RouteTable } from '../slice/route-table/index.ts'
import type { RoutingStatus, ServiceView } from '../slice/service/index.ts'
import { type AdminPlatform, adminKeyOf } from './released-admin.ts'
import { releasedStatusOf, toReleasedPlacement } from './released-formats.ts'
import { CACHING, ROUTING } from './released-services.ts'

type Capabilities = Readonly<Record<'calls' | 'hosts' | 'prefixes', boolean>>

/** The parts of the platform that the long polls depend on. */
export type ReleasedPlatform = AdminPlatform & {
  readonly feed: {
    view(service: string): ServiceView | undefined
    report(service: string, report: unknown): unknown
  }
  readonly routes: {
    table(capabilities: Capabilities): RouteTable
    report(status: RoutingStatus, capabilities: Capabilities): void
  }
  readonly stopping: AbortSignal
  readonly changes: ChangeSignal
}

export type LongPoll = {
  readonly endpoint: Endpoint
  readonly serve: (exchange: Exchange) => Promise<undefined>
}

export function longPolls(platform: ReleasedPlatform): readonly LongPoll[] {
  const createPoll = (service: string, path: string, serve: typeof serveRoutes): LongPoll => ({
    endpoint: { method: 'GET', path, summary: '', right: `service:${service}`, isInternal: true },
    serve: (exchange) => {
      const query = new URLSearchParams(exchange.request.url?.split('?')[1])
      return serve(exchange, query, platform)
    },
  })
  return [createPoll(ROUTING, '/routes', serveRoutes), createPoll(CACHING, '/caches', serveCaches)]
}

/**
 * Serves the route table as soon as its version differs from `after`. While the router has requests
 * in flight (`busy`) or an instance is leaving, responds after a single wait, because the router
 * reports its status only with a new request.
 */
async function serveRoutes(
  { request, response }: Exchange,
  query: URLSearchParams,
  platform: ReleasedPlatform,
): Promise<undefined> {
  const busy = (query.get('busy') ?? '').split(',').filter(Boolean)
  const after = query.get('after') ?? ''
  const capabilities = {
    calls: query.has('calls'),
    hosts: query.has('hosts'),
    prefixes: query.has('prefixes'),
  }
  const [version = ''] = after.split('.')
  platform.routes.report({ url: query.get('router') ?? '', version, busy }, capabilities)
  const current = () => currentRoutes(platform, capabilities)
  const isLeaving = (target: object) => 'isLeaving' in target && target.isLeaving === true
  const table = await poll(response, platform, current, (latest, waitCount) => {
    if (latest.version !== after) return true
    if (waitCount === 0) return false
    return busy.length > 0 || latest.routes.some((route) => route.targets.some(isLeaving))
  })
  if (table !== undefined && request.headers['if-none-match'] === `"${table.version}"`) {
    response.writeHead(304).end()
  } else {
    send(response, table)
  }
  return undefined
}

/** Returns the route table with the router's settings. Its version is `<table>.<settings>`. */
function currentRoutes(platform: ReleasedPlatform, capabilities: Capabilities) {
  const { settings } = platform.feed.view(ROUTING) ?? {}
  if (settings === undefined) return undefined
  const { certificates, acmePort, httpsRedirect, trustedProxies, accessLog } = settings
  const edge = withVersion({
    certificates,
    acmePort,
    redirects: httpsRedirect,
    trustedProxies,
    logsRequests: accessLog,
  })
  const table = platform.routes.table(capabilities)
  return { ...table, edge, version: `${table.version}.${edge.version}` }
}

async function serveCaches(
  { response }: Exchange,
  query: URLSearchParams,
  platform: ReleasedPlatform,
): Promise<undefined> {
  const report = query.get('report')
  if (report !== null) {
    const status = releasedStatusOf(CACHING, { caches: JSON.parse(report) })
    platform.feed.report(CACHING, { status })
  }
  const current = () => {
    const view = platform.feed.view(CACHING)
    return view && withVersion({ ...cacheConfigOf(view), key: adminKeyOf(platform) })
  }
  const hasChanged = ({ version }: { version: string }) => version !== query.get('after')
  send(response, await poll(response, platform, current, hasChanged))
  return undefined
}

function cacheConfigOf(view: ServiceView) {
  const { self, isAlone, members, peerSecret, placement, tokens = [] } = view
  const blueprints = Object.entries(view.blueprints)
  const addresses = members.flatMap(({ node, status }) => (status ? [[node, status.address]] : []))
  const cluster = {
    self,
    secret: peerSecret,
    table: placement && toReleasedPlacement(placement),
    addresses: Object.fromEntries(addresses),
  }
  return {
    tokens: [
      ...tokens.map(({ sha256, name, blueprint }) => ({ digest: sha256, name, blueprint })),
      ...blueprints.map(([blueprint, { tokenSha256 }]) => {
        const name = `instance of ${blueprint}`
        return { digest: tokenSha256, name, blueprint, isOfInstances: true }
      }),
    ],
    declared: Object.fromEntries(
      blueprints.map(([name, { settings }]) => [name, settings['caches'] ?? {}]),
    ),
    cluster: isAlone ? undefined : cluster,
  }
}

/**
 * Polls `current` until `isDue` accepts the value, `WAIT_MS` elapses, the client disconnects or the
 * node stops. `waitCount` is the number of waits so far. Resolves with the latest value, which may
 * be undefined.
 */
async function poll<T>(
  response: ServerResponse,
  { stopping, changes }: ReleasedPlatform,
  current: () => T | undefined,
  isDue: (value: T, waitCount: number) => boolean,
): Promise<T | undefined> {
  const deadlineMs = performance.now() + WAIT_MS
  for (let waitCount = 0; ; waitCount++) {
    const value = current()
    const shouldStop = response.destroyed || stopping.aborted || performance.now() > deadlineMs
    if (shouldStop || (value !== undefined && isDue(value, waitCount))) return value
    await changes.next(RECHECK_MS)
  }
}

function withVersion<T extends object>(value: T): T & { readonly version: string } {
  return { ...value, version: sha256Hex(JSON.stringify(value)).slice(0, 16) }
}

/**
 * Sends `value` as JSON, or 503 if it is undefined. After a 503, a service keeps its current state
 * and retries.
 */
function send(response: ServerResponse, value: object | undefined): void {
  response.writeHead(value === undefined ? 503 : 200, { 'Content-Type': 'application/json' })
  response.end(JSON.stringify(value ?? {}))
}

/** Maximum duration of a long poll. The services time out after 35 s. */
const WAIT_MS = 25_000

/**
 * Maximum wait between checks. It is short because a router reports its status only with its next
 * request, and a draining instance waits for that report.
 */
const RECHECK_MS = 100
