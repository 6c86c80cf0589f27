import type { SliceContext } from 'aether/slice'
import type { Jobs } from '../../base/jobs.ts'
import { systemJobs } from '../../base/system-clock.driver.ts'

/** Report interval, well below the usual Prometheus scrape interval of 15 s. */
const REPORT_INTERVAL_MS = 5_000

/**
 * Creates the job runner of a service process, which reports its job statuses to the node. Close it
 * when the service stops.
 */
export function serviceJobs({ feed, log }: Pick<SliceContext, 'feed' | 'log'>): Jobs {
  const jobs = systemJobs((fields, message) => log.warn(fields, message))
  const run = () => feed.report({ jobs: jobs.statuses() })
  jobs.start({ name: 'job-report', intervalMs: REPORT_INTERVAL_MS, run })
  return jobs
}
