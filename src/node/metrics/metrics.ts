import { Counter, collectDefaultMetrics, Gauge, Histogram, Registry } from 'prom-client'
import type { JobStatus } from '../../base/jobs.ts'
import type { Metrics } from '../../slice/index.ts'
import { registerJobMetrics } from './job-metrics.ts'
import { RequestHistory } from './request-history.ts'

/**
 * All metrics served at `/metrics`. Each node has its own registry, so that tests can run several
 * nodes in one process.
 */
export class NodeMetrics {
  readonly history = new RequestHistory(Date.now())
  readonly #registry = new Registry()
  readonly #requests: Counter<'method' | 'status'>
  readonly #durations: Histogram<'method'>
  /** Request counts not yet added to the registry, by method and status. */
  readonly #bufferedCounts = new Map<string, Map<number, number>>()
  /** Request durations in seconds not yet added to the registry, by method. */
  readonly #bufferedDurations = new Map<string, number[]>()
  #bufferedDurationCount = 0
  readonly #textSources: { text(): string }[] = []
  /** Job status sources, keyed by the component that runs the jobs. */
  readonly #jobs = new Map<string, () => readonly JobStatus[]>()
  /** Slice counters, keyed by `<slice name> <counter name>`. */
  readonly #sliceCounters = new Map<string, Counter<string>>()

  constructor(version: string) {
    const registers = [this.#registry]
    collectDefaultMetrics({
      register: this.#registry,
      eventLoopMonitoringPrecision: EVENT_LOOP_SAMPLE_MS,
    })
    for (const name of SAMPLED_LAGS) {
      this.#registry.removeSingleMetric(`nodejs_eventloop_lag_${name}_seconds`)
    }
    new Gauge({
      name: 'aether_build_info',
      help: 'Always 1; the label contains the version.',
      labelNames: ['version'],
      registers,
    }).set({ version }, 1)
    registerJobMetrics(this.#registry, () => this.jobs())
    this.#requests = new Counter({
      name: 'aether_http_requests_total',
      help:
        'Completed HTTP requests, by method and status. ' +
        'Status 0 means that the client disconnected first.',
      labelNames: ['method', 'status'],
      registers,
      collect: () => this.#flushCounts(),
    })
    this.#durations = new Histogram({
      name: 'aether_http_request_duration_seconds',
      help: 'Time from receiving the request headers to the end of the response, by method.',
      labelNames: ['method'],
      buckets: [0.001, 0.005, 0.02, 0.1, 0.5, 2, 10, 60],
      registers,
      collect: () => this.#flushDurations(),
    })
  }

  /**
   * Records a finished request. This is a hot path, so values are only buffered. They are added to
   * the registry on a scrape, or when the buffer is full.
   */
  request(method: string, status: number, durationMs: number): void {
    const label = KNOWN_METHODS.has(method) ? method : 'OTHER'
    let byStatus = this.#bufferedCounts.get(label)
    if (byStatus === undefined) {
      byStatus = new Map()
      this.#bufferedCounts.set(label, byStatus)
    }
    byStatus.set(status, (byStatus.get(status) ?? 0) + 1)
    const buffer = this.#bufferedDurations.get(label)
    if (buffer === undefined) this.#bufferedDurations.set(label, [durationMs / 1_000])
    else buffer.push(durationMs / 1_000)
    this.#bufferedDurationCount++
    if (this.#bufferedDurationCount === BUFFERED_DURATIONS_MAX) this.#flushDurations()
  }

  /** The registry, for registering further metrics. */
  get registry(): Registry {
    return this.#registry
  }

  /** Returns the status of all background jobs on this node. */
  jobs(): JobStatus[] {
    return [...this.#jobs.values()].flatMap((statuses) => statuses())
  }

  /** Sets the job status source of `owner`, replacing any earlier source. */
  setJobs(owner: string, statuses: () => readonly JobStatus[]): void {
    this.#jobs.set(owner, statuses)
  }

  /** Returns the metrics API for a slice. A restarted slice keeps its counters. */
  forSlice(slice: string): Metrics {
    return {
      counter: (name, help, labelNames) => {
        const existing = this.#sliceCounters.get(`${slice} ${name}`)
        const registers = [this.#registry]
        const counter = existing ?? new Counter<string>({ name, help, labelNames, registers })
        this.#sliceCounters.set(`${slice} ${name}`, counter)
        return (labels, by = 1) => counter.inc({ ...labels }, by)
      },
      jobs: (statuses) => this.setJobs(slice, statuses),
      gauge: this.#registerCollected(Gauge),
      total: this.#registerCollected(Counter),
    }
  }

  /** Adds a source of metrics that are already in the Prometheus text format, and returns it. */
  addTextSource<T extends { text(): string }>(source: T): T {
    this.#textSources.push(source)
    return source
  }

  /** Returns all metrics in the Prometheus text format. */
  async text(): Promise<{ contentType: string; body: string }> {
    const registryText = await this.#registry.metrics()
    const sourceTexts = this.#textSources.map((source) => source.text())
    return { contentType: this.#registry.contentType, body: registryText + sourceTexts.join('') }
  }

  /**
   * Returns a function that registers a metric whose values are collected on each scrape. The
   * metric replaces any earlier metric with the same name.
   */
  #registerCollected(Metric: typeof Gauge | typeof Counter): NonNullable<Metrics['gauge']> {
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

  #flushCounts(): void {
    for (const [method, byStatus] of this.#bufferedCounts) {
      for (const [status, count] of byStatus) this.#requests.inc({ method, status }, count)
    }
    this.#bufferedCounts.clear()
  }

  #flushDurations(): void {
    for (const [method, buffer] of this.#bufferedDurations) {
      const durations = this.#durations.labels({ method })
      for (const seconds of buffer) durations.observe(seconds)
      buffer.length = 0
    }
    this.#bufferedDurationCount = 0
  }
}

/**
 * Size of the duration buffer, a few kilobytes. Recording durations in batches is ten times faster.
 */
const BUFFERED_DURATIONS_MAX = 1_000

/**
 * The library's statistics of the event loop are removed: they would wake an idle process for each
 * sample, and their values include the sampling interval. `nodejs_eventloop_lag_seconds` stays.
 */
const SAMPLED_LAGS = ['min', 'max', 'mean', 'stddev', 'p50', 'p90', 'p99']
const EVENT_LOOP_SAMPLE_MS = 3_600_000

/** Methods that get their own label. Clients can send any method, so the rest count as `OTHER`. */
const KNOWN_METHODS = new Set(['GET', 'HEAD', 'PUT', 'POST', 'DELETE', 'OPTIONS', 'PATCH'])
