import type { UpstreamStatus } from '../../api-types/repositories.ts'
import type { Metrics } from '../../slice/index.ts'

type Gauge = {
  readonly name: string
  readonly help: string
  /** Set if the value only grows. It is then also exported as the counter `<name>_total`. */
  readonly isTotal?: true
  readonly measure: (upstream: UpstreamStatus) => number
}

const GAUGES: readonly Gauge[] = [
  {
    name: 'aether_remote_up',
    help: 'Upstream state: 1 if requests are sent to the upstream, 0 if it is blocked, paused or offline.',
    measure: ({ state }) => (state === 'ok' ? 1 : 0),
  },
  {
    name: 'aether_remote_hits',
    help:
      'Files that this node served from the proxy cache without an upstream request, ' +
      'since it started.',
    isTotal: true,
    measure: ({ hits }) => hits,
  },
  {
    name: 'aether_remote_misses',
    help: 'Files that this node fetched from the upstream for clients, since it started.',
    isTotal: true,
    measure: ({ misses }) => misses,
  },
  {
    name: 'aether_remote_stored_bytes',
    help: 'Cluster-wide size of the files cached from an upstream, excluding replicas.',
    measure: ({ stored }) => stored.bytes,
  },
]

const COUNTERS: readonly Omit<Gauge, 'isTotal'>[] = [
  {
    name: 'aether_remote_guesses_total',
    help: 'Files that this node prefetched from the upstream.',
    measure: ({ guesses }) => guesses?.sent ?? 0,
  },
  {
    name: 'aether_remote_guesses_used_total',
    help: 'Files that this node prefetched, and that builds then used.',
    measure: ({ guesses }) => guesses?.used ?? 0,
  },
]

/** Registers this node's upstream metrics. */
export function registerUpstreamMetrics(
  metrics: Metrics,
  upstreams: () => Promise<readonly UpstreamStatus[]>,
): void {
  const collectorOf = (measure: Gauge['measure']) => async () =>
    (await upstreams()).map((it) => ({ labels: { repository: it.name }, value: measure(it) }))
  for (const { name, help, measure } of COUNTERS) {
    metrics.total(name, help, ['repository'], collectorOf(measure))
  }
  for (const { name, help, isTotal, measure } of GAUGES) {
    const collect = collectorOf(measure)
    metrics.gauge(name, help, ['repository'], collect)
    if (isTotal) metrics.total(`${name}_total`, help, ['repository'], collect)
  }
}
