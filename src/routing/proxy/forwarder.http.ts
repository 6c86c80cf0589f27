import { ChangeSignal } from '../../base/change-signal.ts'
import { systemClock } from '../../base/system-clock.driver.ts'
import { CALL_BYTES_MAX } from '../../slice/calls/index.ts'
import type { Answered, RequestTarget } from '../../slice/route-table/index.ts'
import {
  type Match,
  type Route,
  RouteFinder,
  type RouteTable,
} from '../../slice/route-table/index.ts'
import { Balancer, type Log, type Program, type Way } from '../upstream/balancer.tcp.ts'
import type { RouterLinks } from '../upstream/router-links.tcp.ts'
import type { Upstream } from '../upstream/upstream.tcp.ts'
import { rewriteHeaders } from './public-urls.ts'
import { refuse, refuseFor, refuseUnserved } from './refusal.http.ts'
import type { UpstreamRequest } from './response.http.ts'
import { stickyCookie, stickyInstanceOf } from './sticky-cookie.ts'
import {
  callOf,
  FOR_CANARY,
  type Incoming,
  upstreamRequestOf,
  upstreamRequestOfCall,
} from './upstream-request.http.ts'

/**
 * Another router may learn of an instance on this node before this one does, usually by
 * milliseconds. Its request waits this long for the routes, since it cannot repeat a POST.
 */
const LATE_ROUTES_MS = 1_000

/** Brings requests to the programs of their routes. */
export class Forwarder {
  readonly #balancer: Balancer
  readonly #random: () => number
  readonly #routesChanged = new ChangeSignal(systemClock)
  #hop = ''
  #finder = new RouteFinder([])

  constructor(log: Log | undefined, random: () => number, links: RouterLinks) {
    this.#balancer = new Balancer(log, random, links)
    this.#random = random
  }

  /** Instances with requests under way. */
  get busy(): readonly string[] {
    return this.#balancer.busy
  }

  /** How many programs get no requests since they fail. */
  get ejected(): number {
    return this.#balancer.ejected
  }

  get answered(): readonly Answered[] {
    return this.#balancer.answered
  }

  /** Replaces the routes; requests under way are not affected. */
  use({ routes, hop }: RouteTable, finder: RouteFinder): void {
    this.#hop = hop
    this.#finder = finder
    this.#balancer.use(routes)
    this.#routesChanged.notify()
  }

  close(): void {
    this.#balancer.close()
  }

  /** Tries one program after the other until one takes the request. */
  async forward(incoming: Incoming, target: RequestTarget, match: Match): Promise<void> {
    const { request, response } = incoming
    const { route } = match
    const bodyBytesMax = bodyBytesMaxOf(route)
    if (Number(request.headers['content-length'] ?? 0) > bodyBytesMax) {
      refuseFor('too-large', response, route.slice, bodyBytesMax)
      return
    }
    const hop = this.#hop
    const call = route.call && callOf(incoming, target, { ...route, call: route.call })
    if (call?.ok === false) {
      refuseFor(call.error, response, route.slice, bodyBytesMax)
      return
    }
    if (route.timeoutMs !== undefined) limitTime(incoming, route.slice, route.timeoutMs)
    const tried: Upstream[] = []
    const way = this.#wayOf(incoming, route)
    const next = () => this.#balancer.choose(route, tried, way)
    const budget = this.#balancer.budgetOf(route)
    budget?.count()
    let mayRepeat = isRepeatable(incoming)
    const takeRepeat = () => {
      const isGranted = mayRepeat && budget?.take() === true
      // The request itself may be what the program fails at.
      mayRepeat = false
      return isGranted
    }
    let program = next()
    if (program === undefined && way.isFromRouter) {
      await this.#routesChanged.until(() => next() !== undefined, LATE_ROUTES_MS)
      if (response.destroyed || response.headersSent) return
      program = next()
    }
    while (program !== undefined) {
      const { upstream, isRouter, isCanary } = program
      tried.push(upstream)
      incoming.programs.push(upstream.name)
      const upstreamRequest =
        call === undefined || isRouter
          ? upstreamRequestOf(incoming, target, isRouter ? { hop, isCanary } : match)
          : upstreamRequestOfCall(incoming, call.value)
      // Another instance would not have the session, so one failure does not move a client.
      const isSticky = program.instances.includes(way.stickyInstance ?? '')
      const goesOn = () => !isSticky && next() !== undefined && takeRepeat()
      const editHeaders = isRouter
        ? undefined
        : this.#editor(incoming, target, match, program, isSticky)
      const outcome = await upstream.forward({
        ...upstreamRequest,
        bodyBytesMax,
        goesOn,
        editHeaders,
      })
      if (outcome === 'answered') return
      if (outcome === 'not-taken' || outcome === 'refused') program = next()
      // A kept connection may be closed at any moment, so the same program is asked again when
      // there is no other.
      else if (outcome === 'no-answer' && takeRepeat())
        program = isSticky ? program : (next() ?? program)
      else {
        refuseFor(outcome, response, route.slice, bodyBytesMax)
        return
      }
    }
    refuseUnserved(
      response,
      route,
      tried.some(({ isRouter }) => isRouter),
    )
  }

  /** The version is drawn for each request, by the first router that it comes to. */
  #wayOf({ request, client }: Incoming, route: Route): Way {
    const { canary, isSticky } = route
    return {
      isFromRouter: client.isRouter,
      isForCanary: client.isRouter
        ? request.headers[FOR_CANARY] !== undefined
        : canary !== undefined && this.#random() * 100 < canary.percent,
      stickyInstance: isSticky && stickyInstanceOf(request.headers.cookie, route),
    }
  }

  /** What changes the headers of an instance's answer. `hasCookie`: the client's names it. */
  #editor(
    { client }: Incoming,
    { path }: RequestTarget,
    { route, prefix }: Match,
    { upstream, instances }: Program,
    hasCookie: boolean,
  ): UpstreamRequest['editHeaders'] {
    return (headers, status) => {
      if (!route.skipsRewrite) {
        const routeOf = (other: string) => this.#finder.find('GET', other, client.host)?.route
        rewriteHeaders(headers, { client, route, prefix, path, port: upstream.port, routeOf })
      }
      if (route.isSticky && !hasCookie && (status >= 200 || status === 101)) {
        headers.push('Set-Cookie', stickyCookie(route, instances[0] ?? '', client))
      }
    }
  }
}

/** RFC 9110 §9.2.2: a proxy never repeats others. A body is gone when it was sent. */
function isRepeatable({ request, body }: Incoming): boolean {
  return body === undefined && IDEMPOTENT.has(request.method ?? '')
}

const IDEMPOTENT = new Set(['GET', 'HEAD', 'OPTIONS', 'PUT', 'DELETE'])

function bodyBytesMaxOf({ call, bodyBytesMax = Number.POSITIVE_INFINITY }: Route): number {
  return call === undefined ? bodyBytesMax : Math.min(bodyBytesMax, CALL_BYTES_MAX)
}

/**
 * Answers for the slice when its answer has not begun in time. That takes the request away from the
 * program.
 */
function limitTime({ request, response, body }: Incoming, slice: string, timeoutMs: number): void {
  let timer: NodeJS.Timeout | undefined
  const start = () => {
    timer = setTimeout(() => {
      // After an upgrade the connection is no longer the response's.
      if (response.socket === null) return
      refuse(response, 504, `${slice} did not respond within ${timeoutMs} ms.`)
    }, timeoutMs)
  }
  if (body === undefined) start()
  else request.once('end', start)
  response.once('close', () => clearTimeout(timer))
}
