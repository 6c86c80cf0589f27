import type { InstanceTraffic, Route, Target } from '../../slice/route-table/index.ts'
import { type Candidate, choose } from './choice.ts'
import type { Address } from './connection.tcp.ts'
import { mayEject } from './ejection.ts'
import { RetryBudget } from './retry-budget.ts'
import type { RouterLinks } from './router-links.tcp.ts'
import { Upstream } from './upstream.tcp.ts'

export type Log = {
  warn(fields: Readonly<Record<string, unknown>>, message: string): void
}

/**
 * A destination for a request: an instance on this node, or another node's router, which represents
 * all instances on that node.
 */
export type Program = Candidate & {
  readonly upstream: Upstream
  readonly isRouter: boolean
  readonly isCanary: boolean
  /** Ids of the instances that this program represents. */
  readonly instances: readonly string[]
}

/** Properties of a request that constrain the choice of its program. */
export type RoutingHints = {
  /** True if another router forwarded the request to an instance on this node. */
  readonly isFromRouter: boolean
  /** True if the request should go to the route's canary version. */
  readonly isForCanary: boolean
  /** The instance named in the request's sticky cookie. */
  readonly stickyInstance: string | undefined
}

/** The local and remote programs that run one version of a slice. */
type Version = { readonly local: readonly Program[]; readonly remote: readonly Program[] }

/** The programs of a route. `local` and `remote` belong to the stable version. */
type Programs = Version & {
  readonly canary: Version
  readonly leaving: readonly Program[]
  /** The retry budget, shared by all routes to the slice. */
  readonly budget: RetryBudget
}

const TICK_MS = 250

/** Tracks the programs and connections of each route, and chooses a program for each request. */
export class Balancer {
  readonly #log: Log | undefined
  readonly #random: () => number
  readonly #links: RouterLinks
  readonly #upstreams = new Map<string, Upstream>()
  readonly #budgets = new Map<string, RetryBudget>()
  #programs = new Map<Route, Programs>()
  readonly #tickTimer = setInterval(() => {
    for (const upstream of this.#upstreams.values()) upstream.tick(TICK_MS)
    for (const budget of this.#budgets.values()) budget.tick(TICK_MS)
  }, TICK_MS).unref()

  constructor(log: Log | undefined, random: () => number, links: RouterLinks) {
    this.#links = links
    this.#log = log
    this.#random = random
  }

  /** Returns the `upstreamKey` of each upstream that has requests in flight. */
  get busy(): readonly string[] {
    return [...this.#upstreams].flatMap(([name, { inFlight }]) => (inFlight > 0 ? name : []))
  }

  get ejected(): number {
    return [...this.#upstreams.values()].filter(({ isEjected }) => isEjected).length
  }

  get instanceTraffic(): readonly InstanceTraffic[] {
    return [...this.#upstreams.values()].flatMap(({ isRouter, name, stats }) =>
      isRouter ? [] : { instance: instanceOfKey(name), ...stats },
    )
  }

  /** Replaces the routes. Requests in flight are not affected. */
  use(routes: readonly Route[]): void {
    this.#programs = new Map(routes.map((route) => [route, this.#buildPrograms(route)]))
    const routedKeys = new Set(routes.flatMap(targetsOf).map(upstreamKey))
    for (const [name, upstream] of this.#upstreams) {
      if (routedKeys.has(name)) continue
      upstream.close()
      if (upstream.inFlight === 0) this.#upstreams.delete(name)
    }
    const slices = new Set(routes.map(sliceOf))
    for (const slice of this.#budgets.keys()) if (!slices.has(slice)) this.#budgets.delete(slice)
  }

  /**
   * Returns the next program to try, skipping the upstreams in `tried`. An ejected program is
   * chosen only if there is no other. Apart from that, the order of preference is:
   * 1. The instance named in the sticky cookie, unless it is shutting down.
   * 2. An instance on this node.
   * 3. An instance on another node, unless the request came from another router.
   * 4. An instance of the other version (canary or stable).
   * 5. An instance that is shutting down.
   */
  choose(route: Route, tried: readonly Upstream[], hints: RoutingHints): Program | undefined {
    const programs = this.#findPrograms(route)
    if (programs === undefined) return undefined
    const { canary, leaving } = programs
    const versions = hints.isForCanary ? [canary, programs] : [programs, canary]
    const groups = versions.flatMap(({ local, remote }) =>
      hints.isFromRouter ? [local] : [local, remote],
    )
    const { stickyInstance } = hints
    if (stickyInstance !== undefined) {
      const sticky = groups.flat().find(({ instances }) => instances.includes(stickyInstance))
      if (sticky !== undefined) groups.unshift([sticky])
    }
    return choose([...groups, leaving], tried, this.#random)
  }

  /** Returns the retry budget for requests to the route. */
  budgetOf(route: Route): RetryBudget | undefined {
    return this.#findPrograms(route)?.budget
  }

  close(): void {
    clearInterval(this.#tickTimer)
    for (const upstream of this.#upstreams.values()) upstream.close()
  }

  /** Returns the programs of a route. A retried request may hold a route from an older table. */
  #findPrograms(route: Route): Programs | undefined {
    const programs = this.#programs.get(route)
    if (programs !== undefined) return programs
    const currentRoute = [...this.#programs.keys()].find((other) => isSameRoute(other, route))
    return currentRoute && this.#programs.get(currentRoute)
  }

  #buildPrograms(route: Route): Programs {
    const { targets, canary } = route
    return {
      ...this.#buildVersion(targets, { isCanary: false }),
      canary: this.#buildVersion(canary?.targets ?? [], { isCanary: true }),
      leaving: this.#groupIntoPrograms(targets.filter(isLeaving), { isCanary: false }),
      budget: this.#getOrCreateBudget(sliceOf(route)),
    }
  }

  #buildVersion(targets: readonly Target[], { isCanary }: Pick<Program, 'isCanary'>): Version {
    const active = targets.filter((target) => !isLeaving(target))
    const localTargets = active.filter((target) => 'port' in target)
    const remoteTargets = active.filter((target) => 'router' in target)
    return {
      local: this.#groupIntoPrograms(localTargets, { isCanary }),
      remote: this.#groupIntoPrograms(remoteTargets, { isCanary }),
    }
  }

  /** Builds one program for each upstream of `targets`. */
  #groupIntoPrograms(
    targets: readonly Target[],
    { isCanary }: Pick<Program, 'isCanary'>,
  ): readonly Program[] {
    const byUpstream = Map.groupBy(targets, (target) => this.#getOrCreateUpstream(target))
    return [...byUpstream].map(([upstream, group]) => programOf(upstream, group, isCanary))
  }

  #getOrCreateBudget(slice: string): RetryBudget {
    const budget = this.#budgets.get(slice) ?? new RetryBudget()
    this.#budgets.set(slice, budget)
    return budget
  }

  #getOrCreateUpstream(target: Target): Upstream {
    const name = upstreamKey(target)
    const existing = this.#upstreams.get(name)
    if (existing !== undefined) return existing
    const address = addressOf(target)
    const onFailing = () => this.#ejectIfAllowed(name)
    const links = 'router' in target ? this.#links : undefined
    const upstream = new Upstream({ name, address, links, onFailing })
    this.#upstreams.set(name, upstream)
    return upstream
  }

  /** Ejects an upstream if at least one of its routes may lose another program. */
  #ejectIfAllowed(name: string): void {
    const upstream = this.#upstreams.get(name)
    const isAllowed = [...this.#programs.values()].some(({ local, remote, canary }) => {
      const programs = [...local, ...remote, ...canary.local, ...canary.remote]
      const ejected = programs.filter(({ isEjected }) => isEjected).length
      const hasUpstream = programs.some((program) => program.upstream === upstream)
      return hasUpstream && mayEject(programs.length, ejected)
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

function isSameRoute(a: Route, b: Route): boolean {
  return (
    a.path === b.path && a.host === b.host && a.method === b.method && sliceOf(a) === sliceOf(b)
  )
}

function addressOf(target: Target): Address {
  const { hostname, port } =
    'port' in target ? { hostname: '127.0.0.1', port: target.port } : new URL(target.router)
  // A URL puts an IPv6 address in brackets, and omits the default port.
  return { host: hostname.replace(/^\[|\]$/g, ''), port: Number(port || 80) }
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

/** Returns the instance id from the `upstreamKey` of a local target. */
function instanceOfKey(key: string): string {
  return key.replace(/:\d+$/, '')
}

/**
 * Returns the key of a target's upstream. It includes the port, because a restarted instance gets a
 * new port while requests to the old port may still be in flight.
 */
function upstreamKey(target: Target): string {
  return 'port' in target ? `${target.instance}:${target.port}` : target.router
}
