import { type AdminMethod, CallError, defineAdminMethod } from 'aether/slice'
import type { RouteTraffic, TrafficReport } from '../../slice/route-table/index.ts'

/**
 * Defines `aether admin http-routing traffic`. `current` returns undefined until the router has
 * started.
 */
export function trafficMethod(current: () => Omit<TrafficReport, 'run'> | undefined): AdminMethod {
  const spec = {
    name: 'traffic',
    description: "Count the requests of each route since this node's router was started",
    readOnly: true,
  }
  return defineAdminMethod(spec, () => {
    const report = current()
    if (report === undefined) throw new CallError('overloaded', 'the router is starting')
    const all = report.traffic.map(summaryOf)
    return {
      requests: sum(all.map(({ requests }) => requests)),
      underWay: sum(all.map(({ underWay }) => underWay)),
      unrouted: all.find(({ route }) => route === '')?.requests ?? 0,
      ejected: report.ejected,
      routes: all.filter(({ route }) => route !== ''),
    }
  })
}

export function summaryOf(traffic: RouteTraffic) {
  const { route, blueprint, slice, retries, underWay, sentBytes, seconds } = traffic
  const requests = sum(traffic.requests)
  // The request counts are indexed by status class, so 4 is 4xx and 5 is 5xx.
  const clientErrors = traffic.requests[4]
  const serverErrors = traffic.requests[5]
  return {
    route,
    blueprint,
    slice,
    requests,
    clientErrors,
    serverErrors,
    retries,
    underWay,
    sentBytes,
    meanDurationMs: requests === 0 ? undefined : (seconds * 1_000) / requests,
  }
}

function sum(counts: readonly number[]): number {
  return counts.reduce((total, count) => total + count, 0)
}
