import type { ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import type { Route } from '../../slice/route-table/index.ts'
import {
  DURATIONS_S,
  newTraffic,
  type RouteTraffic,
  trafficKey,
} from '../../slice/route-table/index.ts'
import type { UnparsableRequest } from '../proxy/client-error.http.ts'
import { addressOf } from '../proxy/proxy-headers.ts'
import type { Expectation } from '../proxy/response.http.ts'
import type { Incoming } from '../proxy/upstream-request.http.ts'

/** An access log, which may drop lines. */
type Log = { write(format: () => string): void }

type TrackedRequest = Omit<Incoming, 'body'>

type Completion = { readonly status: number; readonly seconds: number; readonly sentBytes: number }

/** Counts client requests by route, and writes an access log line for each. */
export class RequestStats {
  readonly #unrouted = newTraffic('')
  #byRoute = new Map<Route, RouteTraffic>()
  /** Bytes read from each connection up to the end of its previous request. */
  readonly #bytesRead = new WeakMap<Socket, number>()
  /** The access log, or undefined when request logging is off. */
  log: Log | undefined

  /** Returns the traffic of all routes, and of requests that matched no route. */
  get traffic(): readonly RouteTraffic[] {
    return [this.#unrouted, ...this.#byRoute.values()]
  }

  /** Replaces the routes. Routes that remain keep their counters. */
  use(routes: readonly Route[]): void {
    const previous = new Map(this.traffic.map((traffic) => [trafficKey(traffic), traffic]))
    this.#byRoute = new Map(
      routes.map((route) => {
        const { method, host = '', path, blueprint, slice } = route
        const methodPrefix = method === undefined ? '' : `${method}:`
        const empty = newTraffic(`${methodPrefix}${host}${path}`, blueprint, slice)
        return [route, previous.get(trafficKey(empty)) ?? empty]
      }),
    )
  }

  /**
   * Starts tracking a request. Call it before responding. `route` is undefined when no route
   * matches.
   */
  begin(tracked: TrackedRequest, route: Route | undefined): void {
    const { request, response, client, expects } = tracked
    // A request from another router was already counted there.
    if (client.isRouter) return
    const routeTraffic = route === undefined ? undefined : this.#byRoute.get(route)
    const traffic = routeTraffic ?? this.#unrouted
    const { socket } = request
    const startMs = performance.now()
    const sentBefore = socket.bytesWritten
    traffic.underWay++
    const onClose = () => {
      const seconds = (performance.now() - startMs) / 1_000
      const sentBytes = socket.bytesWritten - sentBefore
      traffic.receivedBytes += socket.bytesRead - (this.#bytesRead.get(socket) ?? 0)
      this.#bytesRead.set(socket, socket.bytesRead)
      const completion = { status: statusOf(response, expects), seconds, sentBytes }
      traffic.underWay--
      traffic.retries += Math.max(0, tracked.programs.length - 1)
      recordCompletion(traffic, completion)
      this.log?.write(() => formatLine(traffic, tracked, completion))
    }
    // An upgraded socket is detached from its response, so wait for the socket to close.
    if (expects === 'upgrade') socket.once('close', onClose)
    else response.once('close', onClose)
  }

  /** Counts and logs a request that could not be parsed. */
  recordUnparsable(request: UnparsableRequest, socket: Socket): void {
    const { requestId, method, path, status, detail } = request
    const sentBytes = request.response.length
    const remote = addressOf(socket.remoteAddress ?? '')
    recordCompletion(this.#unrouted, { status, seconds: 0, sentBytes })
    const fields = { requestId, method, path, status, sentBytes, remote, detail }
    this.log?.write(() => JSON.stringify({ level: 'info', message: 'request', ...fields }))
  }
}

function recordCompletion(traffic: RouteTraffic, { status, seconds, sentBytes }: Completion): void {
  const { requests, durations } = traffic
  traffic.seconds += seconds
  traffic.sentBytes += sentBytes
  // A program can send a status up to 999. RFC 9110 treats those above 599 as 5xx.
  const statusClass = Math.min(5, Math.floor(status / 100))
  requests[statusClass] = (requests[statusClass] ?? 0) + 1
  const bucket = durationBucketOf(seconds)
  durations[bucket] = (durations[bucket] ?? 0) + 1
}

/** Returns the index of a duration's histogram bucket. The last bucket has no upper limit. */
function durationBucketOf(seconds: number): number {
  const index = DURATIONS_S.findIndex((limit) => seconds <= limit)
  return index < 0 ? DURATIONS_S.length : index
}

/** Returns the status to log. A client that disconnected early gets 499, as in nginx. */
function statusOf(response: ServerResponse, expects: Expectation | undefined): number {
  if (response.headersSent) return response.statusCode
  const isUpgraded = expects === 'upgrade' && response.socket === null
  return isUpgraded ? 101 : 499
}

/**
 * Formats an access log line, with the same field names as the node's log. Omits the query and the
 * headers, which may contain secrets.
 */
function formatLine(
  { route, blueprint, slice }: RouteTraffic,
  { request, client, programs }: TrackedRequest,
  { status, seconds, sentBytes }: Completion,
): string {
  const { method, headers, url = '' } = request
  const { requestId, address } = client
  return JSON.stringify({
    level: 'info',
    message: 'request',
    requestId,
    method,
    host: headers.host,
    path: url.replace(/\?.*$/s, ''),
    status,
    durationMs: toRoundedMs(seconds),
    sentBytes,
    remote: address,
    ...(route !== '' && { route, slice: `${blueprint}.${slice}`, program: programs.at(-1) }),
    ...(programs.length > 1 && { tried: programs.slice(0, -1) }),
  })
}

/** Converts seconds to milliseconds with two decimal places. */
function toRoundedMs(seconds: number): number {
  return Math.round(seconds * 100_000) / 100
}
