import { randomUUID } from 'node:crypto'
import type { Feed, ServiceView } from 'aether/slice'
import { isInternalHost } from '../../base/internal-host.ts'
import type { Job, JobResult, Jobs } from '../../base/jobs.ts'
import { err } from '../../base/result.ts'
import { requestNode } from '../../slice/ask-node.http.ts'
import { INTERNAL_ROUTES_FEATURE, type RouteTable } from '../../slice/route-table/index.ts'
import type { HttpRouter } from '../proxy/router.http.ts'
import { routerAddressOf } from '../upstream/router-links.tcp.ts'
import { edgeOf } from './edge.ts'

export type NodeLinkOptions = {
  readonly router: HttpRouter
  readonly feed: Feed
  readonly jobs: Jobs
  /** URL at which other nodes' routers reach this router. */
  readonly url: string
  /** URL at which clients reach this router. */
  readonly publicUrl: string
  /** The reason why the router has no listener for internal routes, if it has none. */
  readonly internalProblem?: string | undefined
}

/** Passes routes from the feed to the router, and reports the router's state to the node. */
export class NodeLink {
  /** The routes currently in use. */
  routes: RouteTable['routes'] = []
  readonly #options: NodeLinkOptions
  /** Id that distinguishes this process's counters from those of the previous process. */
  readonly #runId = randomUUID()
  readonly #busyReport: Job
  #hasLeavingInstance = false
  #reportedBusy = ''
  #challengeTokens: readonly string[] | undefined
  #httpsPort: number | undefined
  #isClosed = false

  constructor(options: NodeLinkOptions) {
    this.#options = options
    this.#busyReport = options.jobs.start({
      name: 'busy-report',
      run: () => this.#reportIfChanged(),
    })
  }

  /**
   * Starts watching the feed, and resolves when the router has routes. While the node is
   * unreachable, the last routes stay in use.
   */
  async open(): Promise<void> {
    await this.#options.feed.watch((view) => this.#applyView(view))
    const run = () => this.#reportTraffic()
    this.#options.jobs.start({
      name: 'traffic-report',
      intervalMs: TRAFFIC_INTERVAL_MS,
      run,
      backOff: 'none',
    })
  }

  reportHttpsPort(port: number): void {
    this.#httpsPort = port
    if (!this.#isClosed) this.#report()
  }

  /** Stops reporting to the node. The router that replaces this process reports instead. */
  close(): Promise<void> {
    this.#isClosed = true
    return this.#options.jobs.close()
  }

  #applyView(view: ServiceView): void {
    const { router } = this.#options
    const { routes, settings } = view
    router.links.use(view)
    router.challenges.use(view.challenges ?? {})
    this.#challengeTokens = view.challenges && Object.keys(view.challenges)
    const table = routes as RouteTable
    this.routes = table.routes
    const edge = edgeOf(settings)
    if (table.version !== router.version || edge.version !== router.edgeVersion) {
      router.use({ ...table, edge })
    }
    this.#hasLeavingInstance = table.routes.some(({ targets }) =>
      targets.some((target) => 'isLeaving' in target && target.isLeaving),
    )
    if (!this.#isClosed) this.#report()
    this.#busyReport.wake(BUSY_INTERVAL_MS)
  }

  /**
   * Reports the busy instances if they have changed. Polls only while an instance is leaving or was
   * last reported busy. Only a leaving instance waits for its requests to drain, and the route
   * table that marks it as leaving restarts the polling.
   */
  #reportIfChanged(): void {
    if (this.#options.router.busy.join() !== this.#reportedBusy) this.#report()
    if (this.#hasLeavingInstance || this.#reportedBusy !== '')
      this.#busyReport.wake(BUSY_INTERVAL_MS)
  }

  #report(): void {
    const { router, feed, url, publicUrl, internalProblem } = this.#options
    const hasInternalRoutes = this.routes.some(({ host }) => isInternalHost(host))
    const { version, busy } = router
    this.#reportedBusy = busy.join()
    // The key of a local instance has the form `<instance>:<port>`, but the node expects only the
    // instance.
    const busyInstances = busy.map((key) => key.replace(/:\d+$/, ''))
    feed.report({
      routing: {
        url,
        publicUrl,
        httpsPort: this.#httpsPort,
        version,
        busy: busyInstances,
        challenges: this.#challengeTokens,
      },
      status: {
        address: routerAddressOf(url),
        features: internalProblem === undefined ? [INTERNAL_ROUTES_FEATURE] : undefined,
        problem: hasInternalRoutes ? internalProblem : undefined,
      },
    })
  }

  /**
   * Sends the traffic counters to the node. They are cumulative, so a failed report loses nothing.
   */
  async #reportTraffic(): Promise<JobResult> {
    const { AETHER_URL: url = '', AETHER_TOKEN: token = '', PORT: port } = process.env
    const body = JSON.stringify({ run: this.#runId, ...this.#options.router.traffic })
    const request = { method: 'PUT', path: `/api/v1/self/${port}/traffic`, body }
    const signal = AbortSignal.timeout(TRAFFIC_INTERVAL_MS)
    const { status } = await requestNode({ url, token }, request, signal)
    return status < 300 ? undefined : err({ reason: `the node responded with ${status}` })
  }
}

/**
 * Poll interval for busy instances. A leaving instance is stopped up to this long after its last
 * response.
 */
const BUSY_INTERVAL_MS = 100

/** Interval of traffic reports for the node's `/metrics`, which is usually scraped every 15 s. */
const TRAFFIC_INTERVAL_MS = 5_000
