/** What has passed on a route since the router was started. */
export type RouteTraffic = {
  /** As in a blueprint, such as `GET:/api/orders/{id}`; empty for requests that no route takes. */
  readonly route: string
  readonly blueprint: string
  readonly slice: string
  /** Answers by the first digit of their status. */
  readonly requests: number[]
  /**
   * Answers by the first of `DURATIONS_S` that they did not exceed, and one more for all longer
   * ones.
   */
  readonly durations: number[]
  seconds: number
  receivedBytes: number
  sentBytes: number
  /** How often a program was asked after another one, or once more. */
  retries: number
  /** Requests that have no answer yet. */
  underWay: number
}

/** What an instance has made of its requests. */
export type Answered = {
  readonly instance: string
  readonly requests: number
  /** The requests that it has answered with 5xx or not at all. */
  readonly failures: number
  /** Those without an answer yet, averaged over a few seconds. Older routers omit it. */
  readonly underWay?: number | undefined
}

/** What a router reports to its node. */
export type TrafficReport = {
  /** A new id after each start, when all counts begin anew. */
  readonly run: string
  /** Programs that get no requests since they fail. */
  readonly ejected: number
  /** The answers of the instances on this node, whichever router the requests came to first. */
  readonly answered: readonly Answered[]
  /** The traffic of all routes. */
  readonly traffic: readonly RouteTraffic[]
}

/** The usual ones of Prometheus. */
export const DURATIONS_S = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10]

export function newTraffic(route: string, blueprint = '', slice = ''): RouteTraffic {
  return {
    route,
    blueprint,
    slice,
    seconds: 0,
    receivedBytes: 0,
    sentBytes: 0,
    retries: 0,
    underWay: 0,
    requests: Array(6).fill(0),
    durations: Array(DURATIONS_S.length + 1).fill(0),
  }
}

export function addTraffic(a: RouteTraffic, b: RouteTraffic): RouteTraffic {
  return {
    ...a,
    requests: a.requests.map((count, at) => count + (b.requests[at] ?? 0)),
    durations: a.durations.map((count, at) => count + (b.durations[at] ?? 0)),
    seconds: a.seconds + b.seconds,
    receivedBytes: a.receivedBytes + b.receivedBytes,
    sentBytes: a.sentBytes + b.sentBytes,
    retries: a.retries + b.retries,
    underWay: a.underWay + b.underWay,
  }
}

/** Equal for the same route. */
export function nameOfTraffic({ route, blueprint, slice }: RouteTraffic): string {
  return [route, blueprint, slice].join('\n')
}
