import type { ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import type { Route } from '../../slice/route-table/index.ts'
import {
  DURATIONS_S,
  nameOfTraffic,
  newTraffic,
  type RouteTraffic,
} from '../../slice/route-table/index.ts'
import type { UnreadableRequest } from '../proxy/client-error.http.ts'
import { addressOf } from '../proxy/proxy-headers.ts'
import type { Expectation } from '../proxy/response.http.ts'
import type { Incoming } from '../proxy/upstream-request.http.ts'

/** Takes lines, which it may leave out. */
type Log = { write(make: () => string): void }

type Visitor = Omit<Incoming, 'body'>

type Ending = { readonly status: number; readonly seconds: number; readonly sentBytes: number }

/** Counts the requests of clients by route, and writes a line for each. */
export class RequestStats {
  readonly #unrouted = newTraffic('')
  #byRoute = new Map<Route, RouteTraffic>()
  /** What was read on a connection up to the end of its last request. */
  readonly #read = new WeakMap<Socket, number>()
  /** Undefined when no line is wanted. */
  log: Log | undefined

  /** The traffic of all routes, and of requests that none takes. */
  get traffic(): readonly RouteTraffic[] {
    return [this.#unrouted, ...this.#byRoute.values()]
  }

  /** Counts go on for routes that stay. */
  use(routes: readonly Route[]): void {
    const known = new Map(this.traffic.map((each) => [nameOfTraffic(each), each]))
    this.#byRoute = new Map(
      routes.map((route) => {
        const { method, host = '', path, blueprint, slice } = route
        const text = `${method === undefined ? '' : `${method}:`}${host}${path}`
        const fresh = newTraffic(text, blueprint, slice)
        return [route, known.get(nameOfTraffic(fresh)) ?? fresh]
      }),
    )
  }

  /**
   * To be called when a request is about to be answered; `route` is undefined when there is none
   * for it.
   */
  begin(visitor: Visitor, route: Route | undefined): void {
    const { request, response, client, expects } = visitor
    // The first router counts it.
    if (client.isRouter) return
    const traffic = (route && this.#byRoute.get(route)) ?? this.#unrouted
    const { socket } = request
    const startMs = performance.now()
    const sentBefore = socket.bytesWritten
    traffic.underWay++
    const end = () => {
      const seconds = (performance.now() - startMs) / 1_000
      const sentBytes = socket.bytesWritten - sentBefore
      traffic.receivedBytes += socket.bytesRead - (this.#read.get(socket) ?? 0)
      this.#read.set(socket, socket.bytesRead)
      const ending = { status: statusOf(response, expects), seconds, sentBytes }
      traffic.underWay--
      traffic.retries += Math.max(0, visitor.programs.length - 1)
      count(traffic, ending)
      this.log?.write(() => lineOf(traffic, visitor, ending))
    }
    // An upgraded connection leaves its response.
    if (expects === 'upgrade') socket.once('close', end)
    else response.once('close', end)
  }

  /** Counts and logs a request that could not be parsed. */
  refused(request: UnreadableRequest, socket: Socket): void {
    const { requestId, method, path, status, detail } = request
    const sentBytes = request.response.length
    const remote = addressOf(socket.remoteAddress ?? '')
    count(this.#unrouted, { status, seconds: 0, sentBytes })
    const fields = { requestId, method, path, status, sentBytes, remote, detail }
    this.log?.write(() => JSON.stringify({ level: 'info', message: 'request', ...fields }))
  }
}

function count(traffic: RouteTraffic, { status, seconds, sentBytes }: Ending): void {
  const { requests, durations } = traffic
  traffic.seconds += seconds
  traffic.sentBytes += sentBytes
  const kind = Math.floor(status / 100)
  requests[kind] = (requests[kind] ?? 0) + 1
  const found = DURATIONS_S.findIndex((limit) => seconds <= limit)
  const at = found < 0 ? DURATIONS_S.length : found
  durations[at] = (durations[at] ?? 0) + 1
}

/** Clients that disconnected before the response are logged with the status that nginx uses. */
function statusOf(response: ServerResponse, expects: Expectation | undefined): number {
  if (response.headersSent) return response.statusCode
  return expects === 'upgrade' && response.socket === null ? 101 : 499
}

/**
 * Without the query and the headers, which may have secrets. The names are those of the node's own
 * log.
 */
function lineOf(
  { route, blueprint, slice }: RouteTraffic,
  { request, client, programs }: Visitor,
  { status, seconds, sentBytes }: Ending,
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
    durationMs: Math.round(seconds * 1e5) / 100,
    sentBytes,
    remote: address,
    ...(route !== '' && { route, slice: `${blueprint}.${slice}`, program: programs.at(-1) }),
    ...(programs.length > 1 && { tried: programs.slice(0, -1) }),
  })
}
