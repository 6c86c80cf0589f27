import type { SliceContext } from 'aether/slice'
import type { Jobs } from '../../base/jobs.ts'
import { systemJobs } from '../../base/system-clock.driver.ts'

/** Prometheus usually asks every 15 s. */
const REPORT_INTERVAL_MS = 5_000

/** The background jobs of a service's process, which its node shows. Close them at the stop. */
export function serviceJobs({ feed, log }: Pick<SliceContext, 'feed' | 'log'>): Jobs {
  const jobs = systemJobs((fields, message) => log.warn(fields, message))
  const run = () => feed.report({ jobs: jobs.statuses() })
  jobs.start({ name: 'job-report', intervalMs: REPORT_INTERVAL_MS, run })
  return jobs
}
