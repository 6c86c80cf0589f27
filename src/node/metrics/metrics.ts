import { Counter, collectDefaultMetrics, Gauge, Histogram, Registry } from 'prom-client'
import type { JobStatus } from '../../base/jobs.ts'
import type { Metrics } from '../../slice/index.ts'
import { showJobs } from './job-metrics.ts'
import { RequestHistory } from './request-history.ts'

/**
 * Everything `/metrics` shows. One registry a node, so that several nodes may run in one process in
 * tests.
 */
export class NodeMetrics {
  readonly history = new RequestHistory(Date.now())
  readonly #registry = new Registry()
  readonly #requests: Counter<'method' | 'status'>
  readonly #durations: Histogram<'method'>
  /** Requests since the last update of the registry, by method and status. */
  readonly #counts = new Map<string, Map<number, number>>()
  /** Durations that are not in the registry yet, in seconds by method. */
  readonly #recent = new Map<string, number[]>()
  #recentCount = 0
  readonly #others: { text(): string }[] = []
  /** Keyed by who runs them. */
  readonly #jobs = new Map<string, () => readonly JobStatus[]>()
  /** Keyed by the slice's name and the counter's. */
  readonly #sliceCounters = new Map<string, Counter<string>>()

  constructor(version: string) {
    const registers = [this.#registry]
    collectDefaultMetrics({
      register: this.#registry,
      eventLoopMonitoringPrecision: EVENT_LOOP_SAMPLE_MS,
    })
    new Gauge({
      name: 'aether_build_info',
      help: 'Always 1; the label contains the version.',
      labelNames: ['version'],
      registers,
    }).set({ version }, 1)
    showJobs(this.#registry, () => this.jobs())
    this.#requests = new Counter({
      name: 'aether_http_requests_total',
      help:
        'Completed HTTP requests, by method and status. ' +
        'Status 0 means that the client disconnected first.',
      labelNames: ['method', 'status'],
      registers,
      collect: () => this.#report(),
    })
    this.#durations = new Histogram({
      name: 'aether_http_request_duration_seconds',
      help: 'Time from receiving the request headers to the end of the response, by method.',
      labelNames: ['method'],
      buckets: [0.001, 0.005, 0.02, 0.1, 0.5, 2, 10, 60],
      registers,
      collect: () => this.#observe(),
    })
  }

  /**
   * Called for each answered request, so it only takes notes; the registry is updated when it is
   * read, or for many requests at a time.
   */
  request(method: string, status: number, durationMs: number): void {
    const known = KNOWN_METHODS.has(method) ? method : 'OTHER'
    let byStatus = this.#counts.get(known)
    if (byStatus === undefined) {
      byStatus = new Map()
      this.#counts.set(known, byStatus)
    }
    byStatus.set(status, (byStatus.get(status) ?? 0) + 1)
    const recent = this.#recent.get(known)
    if (recent === undefined) this.#recent.set(known, [durationMs / 1_000])
    else recent.push(durationMs / 1_000)
    this.#recentCount++
    if (this.#recentCount === RECENT_MAX) this.#observe()
  }

  /** Where further metrics are registered. */
  get registry(): Registry {
    return this.#registry
  }

  /** The background jobs on this node. */
  jobs(): JobStatus[] {
    return [...this.#jobs.values()].flatMap((statuses) => statuses())
  }

  /** Shows the jobs of `owner`, instead of those that it had before. */
  showJobs(owner: string, statuses: () => readonly JobStatus[]): void {
    this.#jobs.set(owner, statuses)
  }

  /** The metrics for a slice. A restarted slice continues with the same counters. */
  forSlice(slice: string): Metrics {
    return {
      counter: (name, help, labelNames) => {
        const known = this.#sliceCounters.get(`${slice} ${name}`)
        const registers = [this.#registry]
        const counter = known ?? new Counter<string>({ name, help, labelNames, registers })
        this.#sliceCounters.set(`${slice} ${name}`, counter)
        return (labels, by = 1) => counter.inc({ ...labels }, by)
      },
      jobs: (statuses) => this.showJobs(slice, statuses),
      gauge: this.#collected(Gauge),
      total: this.#collected(Counter),
    }
  }

  /** Shows what others have measured, in the Prometheus text format. */
  show<T extends { text(): string }>(other: T): T {
    this.#others.push(other)
    return other
  }

  /** The Prometheus text format. */
  async text(): Promise<{ contentType: string; body: string }> {
    const own = await this.#registry.metrics()
    const others = this.#others.map((other) => other.text())
    return { contentType: this.#registry.contentType, body: own + others.join('') }
  }

  /** Registers a metric whose values are asked for with each scrape, in place of an earlier one. */
  #collected(Metric: typeof Gauge | typeof Counter): NonNullable<Metrics['gauge']> {
    return (name, help, labelNames, collect) => {
      this.#registry.removeSingleMetric(name)
      new Metric<string>({
        name,
        help,
        labelNames,
        registers: [this.#registry],
        async collect(this: Gauge | Counter) {
          const samples = await collect()
          this.reset()
          for (const { labels, value } of samples) this.inc(labels, value)
        },
      })
    }
  }

  #report(): void {
    for (const [method, byStatus] of this.#counts) {
      for (const [status, count] of byStatus) this.#requests.inc({ method, status }, count)
    }
    this.#counts.clear()
  }

  #observe(): void {
    for (const [method, recent] of this.#recent) {
      const durations = this.#durations.labels({ method })
      for (const seconds of recent) durations.observe(seconds)
      recent.length = 0
    }
    this.#recentCount = 0
  }
}

/** A few kilobytes. Recording durations in batches takes a tenth of the time. */
const RECENT_MAX = 1_000

/**
 * Each sample wakes the process up: the default of 10 ms takes a fifth of an idle node's processor
 * time.
 */
const EVENT_LOOP_SAMPLE_MS = 100

/** A client may send any method; only these become labels. */
const KNOWN_METHODS = new Set(['GET', 'HEAD', 'PUT', 'POST', 'DELETE', 'OPTIONS', 'PATCH'])
