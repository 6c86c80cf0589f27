import type { InstanceTraffic } from '../../slice/route-table/index.ts'

/** Request counts of this node's instances, as reported by its routers. */
export class AnsweredRequests {
  /** Counts by the router's instance id. The counts of a replaced router are kept. */
  readonly #counts = new Map<string, readonly InstanceTraffic[]>()

  /** Stores a router's counts, which are totals since the router started. */
  report(router: string, counts: readonly InstanceTraffic[]): void {
    this.#counts.set(router, counts)
  }

  /** Returns an instance's totals, or an empty object if no router has reported the instance. */
  of(id: string): Partial<Omit<InstanceTraffic, 'instance'>> {
    const counts = [...this.#counts.values()].flat().filter(({ instance }) => instance === id)
    if (counts.length === 0) return {}
    return {
      requests: counts.reduce((sum, it) => sum + it.requests, 0),
      failures: counts.reduce((sum, it) => sum + it.failures, 0),
    }
  }
}
