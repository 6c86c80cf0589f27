import type { Service } from '../../api-types/services.ts'
import type { InstanceLogs } from '../agent/logs.driver.ts'
import type { NodeReport } from '../state/report.ts'
import { processesOf } from './outages.ts'

/** Log lines to search. Enough for an error with its stack trace. */
const LOG_LINES = 40

/** The first line of a JavaScript or Java stack trace, such as `TypeError: x is undefined`. */
const ERROR_LINE = /(Error|Exception)\b.*: /

/** Adds to each outage the last error that the service's process logged before it exited. */
export async function withErrors(
  service: Service,
  reports: readonly NodeReport[],
  logs: InstanceLogs,
): Promise<Service> {
  if (service.outages === undefined) return service
  const outages = service.outages.map(async (outage) => {
    const processes = processesOf(service.name, outage.node, reports)
    const failed = processes.find(({ reason }) => reason !== undefined)
    const lines = failed ? await logs.excerpt(failed.id, LOG_LINES, failed.reason) : []
    return { ...outage, error: lines.findLast((line) => ERROR_LINE.test(line)) }
  })
  return { ...service, outages: await Promise.all(outages) }
}
