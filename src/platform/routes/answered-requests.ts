import type { Answered } from '../../slice/route-table/index.ts'

/** The requests that a node's instances have answered, as its routers count them. */
export class AnsweredRequests {
  /** By router: there are two while one replaces the other. */
  readonly #counts = new Map<string, readonly Answered[]>()

  /** Takes the counts of a router since it has started. */
  report(router: string, counts: readonly Answered[]): void {
    this.#counts.set(router, counts)
  }

  /** Nothing for an instance that no router knows. */
  of(id: string): Partial<Omit<Answered, 'instance'>> {
    const counts = [...this.#counts.values()].flat().filter(({ instance }) => instance === id)
    if (counts.length === 0) return {}
    return {
      requests: counts.reduce((sum, it) => sum + it.requests, 0),
      failures: counts.reduce((sum, it) => sum + it.failures, 0),
    }
  }
}
