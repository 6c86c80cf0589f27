/** The traffic counters of a route since the router started. */
export type RouteTraffic = {
  /** The route as in a blueprint, such as `GET:/api/orders/{id}`. Empty for unrouted requests. */
  readonly route: string
  readonly blueprint: string
  readonly slice: string
  /** Response counts, indexed by the first digit of the status. */
  readonly requests: number[]
  /**
   * Histogram of response times, with one bucket per limit in `DURATIONS_S` and an overflow bucket.
   */
  readonly durations: number[]
  seconds: number
  receivedBytes: number
  sentBytes: number
  /** Number of retries, on the same program or another. */
  retries: number
  /** Number of requests in flight. */
  underWay: number
}

/** The request counters of one instance. */
export type InstanceTraffic = {
  readonly instance: string
  readonly requests: number
  /** Number of requests that got a 5xx response or no response. */
  readonly failures: number
  /** Requests in flight, averaged over a few seconds. */
  readonly underWay?: number | undefined
}

/** The report that a router sends to its node. */
export type TrafficReport = {
  /** Id of the router's run. It changes on each start, when all counters are reset. */
  readonly run: string
  /** Number of programs that are ejected because of repeated failures. */
  readonly ejected: number
  /** The counters of this node's instances, including requests forwarded by other routers. */
  readonly answered: readonly InstanceTraffic[]
  /** The traffic of all routes. */
  readonly traffic: readonly RouteTraffic[]
}

/** Histogram bucket limits, which are the Prometheus defaults. */
export const DURATIONS_S = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10]

/** Initial length of `requests`, which is indexed by the first digit of a status, up to 5xx. */
const STATUS_CLASS_COUNT = 6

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
    requests: Array(STATUS_CLASS_COUNT).fill(0),
    durations: Array(DURATIONS_S.length + 1).fill(0),
  }
}

export function addTraffic(a: RouteTraffic, b: RouteTraffic): RouteTraffic {
  return {
    ...a,
    requests: a.requests.map((count, index) => count + (b.requests[index] ?? 0)),
    durations: a.durations.map((count, index) => count + (b.durations[index] ?? 0)),
    seconds: a.seconds + b.seconds,
    receivedBytes: a.receivedBytes + b.receivedBytes,
    sentBytes: a.sentBytes + b.sentBytes,
    retries: a.retries + b.retries,
    underWay: a.underWay + b.underWay,
  }
}

/** Returns a key that identifies the route of the counters. */
export function trafficKey({ route, blueprint, slice }: RouteTraffic): string {
  return [route, blueprint, slice].join('\n')
}
