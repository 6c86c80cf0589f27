import * as z from 'zod'
import {
  addTraffic,
  DURATIONS_S,
  type RouteTraffic,
  trafficKey,
} from '../../slice/route-table/index.ts'

const Counts = z.array(z.number())

/** A router's report: the cumulative traffic of all routes since the router started. */
export const ReportedTraffic = z.object({
  run: z.string(),
  ejected: z.number(),
  // A user's own router may omit this field.
  answered: z
    .array(
      z.object({
        instance: z.string(),
        requests: z.number(),
        failures: z.number(),
        underWay: z.number().optional(),
      }),
    )
    .default([]),
  traffic: z.array(
    z.object({
      route: z.string(),
      blueprint: z.string(),
      slice: z.string(),
      requests: Counts,
      durations: Counts,
      seconds: z.number(),
      receivedBytes: z.number(),
      sentBytes: z.number(),
      retries: z.number(),
      underWay: z.number(),
    }),
  ),
})

type TrafficReport = z.infer<typeof ReportedTraffic>

/**
 * Route metrics from the latest reports of this node's router. Two routers may briefly run at the
 * same time.
 */
export class RouteMetrics {
  /** Latest reports, keyed by router instance. */
  readonly #reports = new Map<string, TrafficReport>()
  /** Totals of routers that have exited, kept so that counters survive a router's restart. */
  readonly #retiredTotals = new Map<string, RouteTraffic>()
  readonly #runningInstances: () => readonly { readonly id: string }[]

  constructor(running: () => readonly { readonly id: string }[]) {
    this.#runningInstances = running
  }

  report(instance: string, reported: TrafficReport): void {
    if (this.#reports.get(instance)?.run !== reported.run) this.#retire(instance)
    this.#reports.set(instance, reported)
  }

  /** Returns the metrics in the Prometheus text format. */
  text(): string {
    const ids = new Set(this.#runningInstances().map(({ id }) => id))
    for (const id of this.#reports.keys()) if (!ids.has(id)) this.#retire(id)
    const reports = [...this.#reports.values()]
    if (reports.length === 0) return ''
    const sums = new Map<string, RouteTraffic>()
    for (const each of reports.flatMap(({ traffic }) => traffic)) addToTotals(sums, each)
    for (const [key, retired] of this.#retiredTotals) {
      // Drop the totals of a route that has been removed.
      if (!sums.has(key)) this.#retiredTotals.delete(key)
      else addToTotals(sums, retired)
    }
    const ejected = reports.reduce((sum, report) => sum + report.ejected, 0)
    const families = FAMILIES.map((family) => formatFamily(family, [...sums.values()]))
    return `${families.join('')}${EJECTED_METRIC_PREFIX} ${ejected}\n`
  }

  #retire(instance: string): void {
    for (const each of this.#reports.get(instance)?.traffic ?? []) {
      addToTotals(this.#retiredTotals, { ...each, underWay: 0 })
    }
    this.#reports.delete(instance)
  }
}

function addToTotals(sums: Map<string, RouteTraffic>, increment: RouteTraffic): void {
  const key = trafficKey(increment)
  const existing = sums.get(key)
  sums.set(key, existing === undefined ? increment : addTraffic(existing, increment))
}

function formatFamily(
  { name, type, help, values }: Family,
  routes: readonly RouteTraffic[],
): string {
  const lines = routes.flatMap((traffic) =>
    values(traffic).map(({ suffix = '', label, value }) => {
      const labels =
        label === undefined ? formatLabels(traffic) : `${formatLabels(traffic)},${label}`
      return `${name}${suffix}{${labels}} ${value}\n`
    }),
  )
  return `# HELP ${name} ${help}\n# TYPE ${name} ${type}\n${lines.join('')}`
}

function formatLabels({ route, blueprint, slice }: RouteTraffic): string {
  const labels = Object.entries({ route, blueprint, slice })
  // Escape the values, because a route in a blueprint may contain any character.
  return labels.map(([name, text]) => `${name}=${JSON.stringify(text)}`).join()
}

type Sample = { readonly suffix?: string; readonly label?: string; readonly value: number }

type Family = {
  readonly name: string
  readonly type: 'counter' | 'gauge' | 'histogram'
  readonly help: string
  readonly values: (traffic: RouteTraffic) => readonly Sample[]
}

const FAMILIES: readonly Family[] = [
  {
    name: 'aether_route_requests_total',
    type: 'counter',
    help: "Client requests received by this node's router, by route and status class, such as 2xx.",
    values: ({ requests }) =>
      requests.flatMap((value, statusClass) =>
        statusClass === 0 ? [] : { label: `status="${statusClass}xx"`, value },
      ),
  },
  {
    name: 'aether_route_request_duration_seconds',
    type: 'histogram',
    help: 'Time from receiving the request headers to the end of the response.',
    values: ({ durations, seconds }) => {
      let count = 0
      // Prometheus buckets are cumulative.
      const buckets = durations.map((bucketCount, index) => {
        count += bucketCount
        return { suffix: '_bucket', label: `le="${DURATIONS_S[index] ?? '+Inf'}"`, value: count }
      })
      return [...buckets, { suffix: '_sum', value: seconds }, { suffix: '_count', value: count }]
    },
  },
  {
    name: 'aether_route_received_bytes_total',
    type: 'counter',
    help: 'Request bytes, including headers.',
    values: ({ receivedBytes }) => [{ value: receivedBytes }],
  },
  {
    name: 'aether_route_sent_bytes_total',
    type: 'counter',
    help: 'Response bytes, including headers.',
    values: ({ sentBytes }) => [{ value: sentBytes }],
  },
  {
    name: 'aether_route_retries_total',
    type: 'counter',
    help: 'Request retries, on the same instance or another instance.',
    values: ({ retries }) => [{ value: retries }],
  },
  {
    name: 'aether_route_requests_under_way',
    type: 'gauge',
    help: 'Requests awaiting a response, and open WebSockets.',
    values: ({ underWay }) => [{ value: underWay }],
  },
]

const EJECTED_METRIC_PREFIX = `# HELP aether_router_ejected_programs Number of instances and peer routers that were ejected from routing because they are failing.
# TYPE aether_router_ejected_programs gauge
aether_router_ejected_programs`
