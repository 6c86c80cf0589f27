import { Counter, Gauge, type Registry } from 'prom-client'
import type { JobStatus } from '../../base/jobs.ts'

/**
 * Registers the `aether_job_` metrics for background jobs. The label is `name`, because Prometheus
 * reserves `job`.
 */
export function registerJobMetrics(registry: Registry, statuses: () => readonly JobStatus[]): void {
  const shared = { labelNames: ['name'], registers: [registry] }
  const collector = (read: (status: JobStatus) => number | undefined) =>
    function (this: Counter | Gauge) {
      this.reset()
      for (const status of statuses()) {
        const value = read(status)
        if (value !== undefined) this.inc({ name: status.name }, value)
      }
    }
  new Gauge({
    ...shared,
    name: 'aether_job_last_run_timestamp_seconds',
    help: 'When the last run of a background job finished; absent before the first run.',
    collect: collector(({ lastRunMs }) => lastRunMs && lastRunMs / 1_000),
  })
  new Gauge({
    ...shared,
    name: 'aether_job_last_success_timestamp_seconds',
    help: 'When the last successful run of a background job finished; absent until a run succeeds.',
    collect: collector(({ lastSuccessMs }) => lastSuccessMs && lastSuccessMs / 1_000),
  })
  new Counter({
    ...shared,
    name: 'aether_job_failures_total',
    help: 'Failed runs of a background job. The log and the console have the reason.',
    collect: collector(({ failures }) => failures),
  })
  new Gauge({
    ...shared,
    name: 'aether_job_consecutive_failures',
    help: 'Failed runs of a background job since its last successful run.',
    collect: collector(({ consecutiveFailures }) => consecutiveFailures),
  })
}
