import type { Service } from '../../api-types/services.ts'
import type { InstanceLogs } from '../agent/logs.driver.ts'
import type { NodeReport } from '../state/report.ts'
import { processesOf } from './outages.ts'

/** Enough for an error with its stack. */
const LOG_LINES = 40

/** Adds to each outage the last error that the process has printed before it ended. */
export async function withErrors(
  service: Service,
  reports: readonly NodeReport[],
  logs: InstanceLogs,
): Promise<Service> {
  if (service.outages === undefined) return service
  const outages = service.outages.map(async (outage) => {
    const processes = processesOf(service.name, outage.node, reports)
    const ended = processes.find(({ reason }) => reason !== undefined)
    const lines = ended ? await logs.excerpt(ended.id, LOG_LINES, ended.reason) : []
    return { ...outage, error: lines.findLast((line) => /(Error|Exception)\b.*: /.test(line)) }
  })
  return { ...service, outages: await Promise.all(outages) }
}
