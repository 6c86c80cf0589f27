import { ChangeSignal } from '../../base/change-signal.ts'
import { systemClock } from '../../base/system-clock.driver.ts'
import { CALL_BYTES_MAX } from '../../slice/calls/index.ts'
import type { InstanceTraffic, RequestTarget } from '../../slice/route-table/index.ts'
import {
  type Match,
  type Route,
  RouteFinder,
  type RouteTable,
} from '../../slice/route-table/index.ts'
import { Balancer, type Log, type Program, type RoutingHints } from '../upstream/balancer.tcp.ts'
import type { RouterLinks } from '../upstream/router-links.tcp.ts'
import type { Upstream } from '../upstream/upstream.tcp.ts'
import { rewriteHeaders } from './public-urls.ts'
import { refuse, refuseFor, refuseUnserved } from './refusal.http.ts'
import type { UpstreamRequest } from './response.http.ts'
import { stickyCookie, stickyInstanceOf } from './sticky-cookie.ts'
import {
  CANARY_HEADER,
  callOf,
  type Incoming,
  upstreamRequestOf,
  upstreamRequestOfCall,
} from './upstream-request.http.ts'

/**
 * Time for which a request from another router waits for a route update. That router may learn of
 * an instance on this node first, usually by milliseconds, and it cannot retry a POST.
 */
const ROUTE_UPDATE_WAIT_MS = 1_000

/** Forwards requests to the programs that serve their routes. */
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

  /** Programs with requests in flight: `<instance>:<port>`, or the URL of another node's router. */
  get busy(): readonly string[] {
    return this.#balancer.busy
  }

  /** Number of programs that are ejected from load balancing because they keep failing. */
  get ejected(): number {
    return this.#balancer.ejected
  }

  /** Request statistics of each instance on this node. */
  get instanceTraffic(): readonly InstanceTraffic[] {
    return this.#balancer.instanceTraffic
  }

  /** Replaces the routes. Requests in flight are not affected. */
  use({ routes, hop }: RouteTable, finder: RouteFinder): void {
    this.#hop = hop
    this.#finder = finder
    this.#balancer.use(routes)
    this.#routesChanged.notify()
  }

  close(): void {
    this.#balancer.close()
  }

  /** Forwards a request, trying one program after another until one accepts it. */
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
    if (route.timeoutMs !== undefined) startTimeout(incoming, route.slice, route.timeoutMs)
    const tried: Upstream[] = []
    const hints = this.#hintsOf(incoming, route)
    const nextProgram = () => this.#balancer.choose(route, tried, hints)
    const budget = this.#balancer.budgetOf(route)
    budget?.count()
    let mayRetry = isRetryable(incoming)
    const acquireRetry = () => {
      const isGranted = mayRetry && budget?.take() === true
      // Retry at most once, since the request itself may be what makes programs fail.
      mayRetry = false
      return isGranted
    }
    let program = nextProgram()
    if (program === undefined && hints.isFromRouter) {
      await this.#routesChanged.until(() => nextProgram() !== undefined, ROUTE_UPDATE_WAIT_MS)
      if (response.destroyed || response.headersSent) return
      program = nextProgram()
    }
    while (program !== undefined) {
      const { upstream, isRouter, isCanary } = program
      tried.push(upstream)
      incoming.programs.push(upstream.name)
      let upstreamRequest: UpstreamRequest
      if (isRouter) upstreamRequest = upstreamRequestOf(incoming, target, { hop, isCanary })
      else if (call === undefined) upstreamRequest = upstreamRequestOf(incoming, target, match)
      else upstreamRequest = upstreamRequestOfCall(incoming, call.value)
      // A sticky client is not moved after one failure, since other instances do not have its
      // session.
      const isSticky = program.instances.includes(hints.stickyInstance ?? '')
      const retryElsewhere = () => !isSticky && nextProgram() !== undefined && acquireRetry()
      const editHeaders = isRouter
        ? undefined
        : this.#createHeaderEditor(incoming, target, match, program, isSticky)
      const outcome = await upstream.forward({
        ...upstreamRequest,
        bodyBytesMax,
        retryElsewhere,
        editHeaders,
      })
      if (outcome === 'answered') return
      if (outcome === 'not-taken' || outcome === 'refused') {
        program = nextProgram()
      } else if (outcome === 'no-answer' && acquireRetry()) {
        // A keep-alive connection can close at any time, so retry the same program if the client
        // is sticky or there is no alternative.
        if (!isSticky) program = nextProgram() ?? program
      } else {
        refuseFor(outcome, response, route.slice, bodyBytesMax)
        return
      }
    }
    const triedOtherNode = tried.some(({ isRouter }) => isRouter)
    refuseUnserved(response, route, triedOtherNode)
  }

  /**
   * Returns the routing hints for a request. The first router that receives it decides at random
   * whether it goes to the canary.
   */
  #hintsOf({ request, client }: Incoming, route: Route): RoutingHints {
    const isForCanary = client.isRouter
      ? request.headers[CANARY_HEADER] !== undefined
      : this.#picksCanary(route)
    return {
      isFromRouter: client.isRouter,
      isForCanary,
      stickyInstance: route.isSticky ? stickyInstanceOf(request.headers.cookie, route) : undefined,
    }
  }

  /** Decides at random whether a request goes to the route's canary, if it has one. */
  #picksCanary({ canary }: Route): boolean {
    return canary !== undefined && this.#random() * 100 < canary.percent
  }

  /**
   * Returns a function that rewrites an instance's response headers. `hasCookie` is true if the
   * client's sticky cookie already names that instance.
   */
  #createHeaderEditor(
    { client, internalHost }: Incoming,
    { path }: RequestTarget,
    { route, prefix }: Match,
    { upstream, instances }: Program,
    hasCookie: boolean,
  ): UpstreamRequest['editHeaders'] {
    return (headers, status) => {
      if (!route.skipsRewrite) {
        const finder =
          internalHost === undefined ? this.#finder : this.#finder.restrictedTo(internalHost)
        const routeOf = (otherPath: string) => finder.find('GET', otherPath, client.host)?.route
        rewriteHeaders(headers, { client, route, prefix, path, port: upstream.port, routeOf })
      }
      const isFinal = status >= 200 || status === 101
      if (route.isSticky && !hasCookie && isFinal) {
        headers.push('Set-Cookie', stickyCookie(route, instances[0] ?? '', client))
      }
    }
  }
}

/**
 * Reports whether a request may be retried. A proxy must not retry non-idempotent methods (RFC 9110
 * §9.2.2), and a streamed body cannot be sent twice.
 */
function isRetryable({ request, body }: Incoming): boolean {
  return body === undefined && IDEMPOTENT_METHODS.has(request.method ?? '')
}

const IDEMPOTENT_METHODS = new Set(['GET', 'HEAD', 'OPTIONS', 'PUT', 'DELETE'])

function bodyBytesMaxOf({ call, bodyBytesMax = Number.POSITIVE_INFINITY }: Route): number {
  return call === undefined ? bodyBytesMax : Math.min(bodyBytesMax, CALL_BYTES_MAX)
}

/**
 * Responds with 504 if the slice has not started its response in time, which also cancels the
 * request to the program.
 */
function startTimeout(
  { request, response, body }: Incoming,
  slice: string,
  timeoutMs: number,
): void {
  let timer: NodeJS.Timeout | undefined
  const start = () => {
    timer = setTimeout(() => {
      // After an upgrade, the response does not own the connection.
      if (response.socket === null) return
      refuse(response, 504, `${slice} did not respond within ${timeoutMs} ms.`)
    }, timeoutMs)
  }
  if (body === undefined) start()
  else request.once('end', start)
  response.once('close', () => clearTimeout(timer))
}
