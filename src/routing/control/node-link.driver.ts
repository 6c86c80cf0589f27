import { randomUUID } from 'node:crypto'
import type { Feed, ServiceView } from 'aether/slice'
import type { Job, JobResult, Jobs } from '../../base/jobs.ts'
import { err } from '../../base/result.ts'
import { askNode } from '../../slice/ask-node.http.ts'
import type { RouteTable } from '../../slice/route-table/index.ts'
import type { HttpRouter } from '../proxy/router.http.ts'
import { routerAddressOf } from '../upstream/router-links.tcp.ts'
import { edgeOf } from './edge.ts'

export type NodeLinkOptions = {
  readonly router: HttpRouter
  readonly feed: Feed
  readonly jobs: Jobs
  /** Where clients and the routers of other nodes reach this one. */
  readonly url: string
}

/** Gives the router the routes of the feed, and reports to the node what the router does. */
export class NodeLink {
  /** The routes that the router uses now. */
  routes: RouteTable['routes'] = []
  readonly #options: NodeLinkOptions
  /** Distinguishes the counts of this process from those of the one before. */
  readonly #run = randomUUID()
  readonly #busyReport: Job
  #hasLeaving = false
  #reportedBusy = ''
  #isClosed = false

  constructor(options: NodeLinkOptions) {
    this.#options = options
    this.#busyReport = options.jobs.start({
      name: 'busy-report',
      run: () => this.#reportIfChanged(),
    })
  }

  /** Resolves when the router has routes. While the node is away, the last ones stay in use. */
  async open(): Promise<void> {
    await this.#options.feed.watch((view) => this.#use(view))
    const run = () => this.#reportTraffic()
    this.#options.jobs.start({
      name: 'traffic-report',
      intervalMs: TRAFFIC_INTERVAL_MS,
      run,
      backOff: 'none',
    })
  }

  /** A router that stops leaves the reports to the one that replaces it. */
  close(): Promise<void> {
    this.#isClosed = true
    return this.#options.jobs.close()
  }

  #use(view: ServiceView): void {
    const { router } = this.#options
    const { routes, settings } = view
    router.links.use(view)
    const table = routes as RouteTable
    this.routes = table.routes
    const edge = edgeOf(settings)
    if (table.version !== router.version || edge.version !== router.edgeVersion) {
      router.use({ ...table, edge })
    }
    this.#hasLeaving = table.routes.some(({ targets }) =>
      targets.some((target) => 'isLeaving' in target && target.isLeaving),
    )
    if (!this.#isClosed) this.#report()
    this.#busyReport.wake(BUSY_INTERVAL_MS)
  }

  /** Only an instance that leaves waits for its requests, and it leaves with a new table. */
  #reportIfChanged(): void {
    if (this.#options.router.busy.join() !== this.#reportedBusy) this.#report()
    if (this.#hasLeaving || this.#reportedBusy !== '') this.#busyReport.wake(BUSY_INTERVAL_MS)
  }

  #report(): void {
    const { router, feed, url } = this.#options
    const { version, busy } = router
    this.#reportedBusy = busy.join()
    feed.report({
      routing: { url, version, busy: busy.map((it) => it.replace(/:\d+$/, '')) },
      status: { address: routerAddressOf(url) },
    })
  }

  /** The counts are totals, so a report that fails is made up for by the next one. */
  async #reportTraffic(): Promise<JobResult> {
    const { AETHER_URL: url = '', AETHER_TOKEN: token = '', PORT: port } = process.env
    const body = JSON.stringify({ run: this.#run, ...this.#options.router.traffic })
    const request = { method: 'PUT', path: `/api/v1/self/${port}/traffic`, body }
    const signal = AbortSignal.timeout(TRAFFIC_INTERVAL_MS)
    const { status } = await askNode({ url, token }, request, signal)
    return status < 300 ? undefined : err({ reason: `the node responded with ${status}` })
  }
}

/** An instance that leaves is stopped this much later than its last answer. */
const BUSY_INTERVAL_MS = 100

/** For the node's `/metrics`, which Prometheus usually reads every 15 s. */
const TRAFFIC_INTERVAL_MS = 5_000
