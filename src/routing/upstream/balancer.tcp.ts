import type { Answered, Route, Target } from '../../slice/route-table/index.ts'
import { type Candidate, choose } from './choice.ts'
import { mayEject } from './ejection.ts'
import { RetryBudget } from './retry-budget.ts'
import type { RouterLinks } from './router-links.tcp.ts'
import { Upstream } from './upstream.tcp.ts'

export type Log = {
  warn(fields: Readonly<Record<string, unknown>>, message: string): void
}

/**
 * A target for a request: an instance on this node, or the router of another node with all
 * instances there.
 */
export type Program = Candidate & {
  readonly upstream: Upstream
  readonly isRouter: boolean
  readonly isCanary: boolean
  /** The ids of the instances behind it. */
  readonly instances: readonly string[]
}

/** What has been decided of a request before. */
export type Way = {
  /** The request comes from another router, and is for an instance on this node. */
  readonly isFromRouter: boolean
  /** The request is for the canary of its route. */
  readonly isForCanary: boolean
  /** The instance that its sticky cookie names. */
  readonly stickyInstance: string | undefined
}

/** The programs of one version. */
type Version = { readonly here: readonly Program[]; readonly elsewhere: readonly Program[] }

type Programs = Version & {
  readonly canary: Version
  readonly leaving: readonly Program[]
  /** The retry budget of all routes to the slice. */
  readonly budget: RetryBudget
}

const POLL_INTERVAL_MS = 250

/** Knows the programs of each route and their connections, and chooses one for each request. */
export class Balancer {
  readonly #log: Log | undefined
  readonly #random: () => number
  readonly #links: RouterLinks
  readonly #upstreams = new Map<string, Upstream>()
  readonly #budgets = new Map<string, RetryBudget>()
  #programs = new Map<Route, Programs>()
  readonly #sweeper = setInterval(() => {
    for (const upstream of this.#upstreams.values()) upstream.tick(POLL_INTERVAL_MS)
    for (const budget of this.#budgets.values()) budget.tick(POLL_INTERVAL_MS)
  }, POLL_INTERVAL_MS).unref()

  constructor(log: Log | undefined, random: () => number, links: RouterLinks) {
    this.#links = links
    this.#log = log
    this.#random = random
  }

  /** Instances with requests under way, by the names of `upstreamKey`. */
  get busy(): readonly string[] {
    return [...this.#upstreams].flatMap(([name, { inFlight }]) => (inFlight > 0 ? name : []))
  }

  get ejected(): number {
    return [...this.#upstreams.values()].filter(({ isEjected }) => isEjected).length
  }

  get answered(): readonly Answered[] {
    return [...this.#upstreams.values()].flatMap(({ isRouter, name, answered }) =>
      isRouter ? [] : { instance: instanceIn(name), ...answered },
    )
  }

  /** Replaces the routes; requests under way are not affected. */
  use(routes: readonly Route[]): void {
    this.#programs = new Map(routes.map((route) => [route, this.#programsOf(route)]))
    const known = new Set(routes.flatMap(targetsOf).map(upstreamKey))
    for (const [name, upstream] of this.#upstreams) {
      if (known.has(name)) continue
      upstream.close()
      if (upstream.inFlight === 0) this.#upstreams.delete(name)
    }
    const slices = new Set(routes.map(sliceOf))
    for (const slice of this.#budgets.keys()) if (!slices.has(slice)) this.#budgets.delete(slice)
  }

  /**
   * The next program after those at `tried` did not take the request: that of its sticky cookie; an
   * instance on this node; then one elsewhere, unless the request comes from another router; then
   * one of the other version; a leaving one last.
   */
  choose(route: Route, tried: readonly Upstream[], way: Way): Program | undefined {
    const programs = this.#of(route)
    if (programs === undefined) return undefined
    const { canary, leaving } = programs
    const groups = (way.isForCanary ? [canary, programs] : [programs, canary]).flatMap(
      ({ here, elsewhere }) => (way.isFromRouter ? [here] : [here, elsewhere]),
    )
    const { stickyInstance } = way
    if (stickyInstance !== undefined) {
      const sticky = groups.flat().find(({ instances }) => instances.includes(stickyInstance))
      if (sticky !== undefined) groups.unshift([sticky])
    }
    return choose([...groups, leaving], tried, this.#random)
  }

  /** For retries of requests to the route. */
  budgetOf(route: Route): RetryBudget | undefined {
    return this.#of(route)?.budget
  }

  close(): void {
    clearInterval(this.#sweeper)
    for (const upstream of this.#upstreams.values()) upstream.close()
  }

  /** A request that is sent again may have its route from an earlier table. */
  #of(route: Route): Programs | undefined {
    const isSame = ([it]: readonly [Route, Programs]) =>
      it.path === route.path &&
      it.host === route.host &&
      it.method === route.method &&
      sliceOf(it) === sliceOf(route)
    return this.#programs.get(route) ?? [...this.#programs].find(isSame)?.[1]
  }

  #programsOf(route: Route): Programs {
    const { targets, canary } = route
    return {
      ...this.#versionOf(targets, false),
      canary: this.#versionOf(canary?.targets ?? [], true),
      leaving: this.#programsAt(targets.filter(isLeaving), false),
      budget: this.#budgetOf(sliceOf(route)),
    }
  }

  #versionOf(targets: readonly Target[], isCanary: boolean): Version {
    const staying = targets.filter((target) => !isLeaving(target))
    return {
      here: this.#programsAt(
        staying.filter((target) => 'port' in target),
        isCanary,
      ),
      elsewhere: this.#programsAt(
        staying.filter((target) => 'router' in target),
        isCanary,
      ),
    }
  }

  #programsAt(targets: readonly Target[], isCanary: boolean): readonly Program[] {
    const byUpstream = Map.groupBy(targets, (target) => this.#upstreamOf(target))
    return [...byUpstream].map(([upstream, behind]) => programOf(upstream, behind, isCanary))
  }

  #budgetOf(slice: string): RetryBudget {
    const budget = this.#budgets.get(slice) ?? new RetryBudget()
    this.#budgets.set(slice, budget)
    return budget
  }

  #upstreamOf(target: Target): Upstream {
    const name = upstreamKey(target)
    const known = this.#upstreams.get(name)
    if (known !== undefined) return known
    const { hostname, port } =
      'port' in target ? { hostname: '127.0.0.1', port: target.port } : new URL(target.router)
    const address = { host: hostname.replace(/^\[|\]$/g, ''), port: Number(port || 80) }
    const failing = () => this.#eject(name)
    const links = 'router' in target ? this.#links : undefined
    const upstream = new Upstream({ name, address, links, failing })
    this.#upstreams.set(name, upstream)
    return upstream
  }

  #eject(name: string): void {
    const upstream = this.#upstreams.get(name)
    const isAllowed = [...this.#programs.values()].some(({ here, elsewhere, canary }) => {
      const programs = [...here, ...elsewhere, ...canary.here, ...canary.elsewhere]
      const ejected = programs.filter(({ isEjected }) => isEjected).length
      const isOne = programs.some((program) => program.upstream === upstream)
      return isOne && mayEject(programs.length, ejected)
    })
    if (upstream === undefined || !isAllowed) return
    const seconds = upstream.eject() / 1_000
    const message = `${name} keeps failing: sending its requests to other instances for ${seconds} s`
    this.#log?.warn({ program: name, seconds }, message)
  }
}

function targetsOf({ targets, canary }: Route): readonly Target[] {
  return [...targets, ...(canary?.targets ?? [])]
}

function isLeaving(target: Target): boolean {
  return 'port' in target && target.isLeaving
}

function programOf(upstream: Upstream, targets: readonly Target[], isCanary: boolean): Program {
  const instances = targets.map(({ instance }) => instance)
  return {
    upstream,
    isCanary,
    instances,
    isRouter: upstream.isRouter,
    get load() {
      return upstream.inFlight / instances.length
    },
    get isEjected() {
      return upstream.isEjected
    },
  }
}

function sliceOf({ blueprint, slice }: Route): string {
  return `${blueprint}.${slice}`
}

function instanceIn(name: string): string {
  return name.replace(/:\d+$/, '')
}

/**
 * An instance that starts again has another port, and may have requests under way at the old one.
 */
function upstreamKey(target: Target): string {
  return 'port' in target ? `${target.instance}:${target.port}` : target.router
}
