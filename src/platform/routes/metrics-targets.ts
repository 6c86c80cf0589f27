import { DEFAULT_ENVIRONMENT } from '../blueprint/index.ts'
import { type Records, sliceOf } from '../state/records.ts'
import type { InstanceReport } from '../state/report.ts'

/** The place where an instance on this node serves its metrics. */
export type MetricsTarget = {
  readonly instance: string
  readonly blueprint: string
  readonly slice: string
  readonly environment: string
  readonly port: number
  readonly path: string
}

/**
 * Returns the targets of the instances whose slices declare `metrics`. An instance that is starting
 * or has exited is left out, since its port may be closed or belong to another process.
 */
export function metricsTargetsOf(
  instances: readonly InstanceReport[],
  { blueprints }: Pick<Records, 'blueprints'>,
): MetricsTarget[] {
  return instances.flatMap(({ id, blueprint, slice, build, state, port: mainPort, ports }) => {
    const record = blueprints.get(blueprint)?.record
    const metrics = sliceOf(record, build)?.metrics
    const isRunning = state === 'healthy' || state === 'unhealthy'
    if (metrics === undefined || !isRunning) return []
    const port = metrics.port === undefined ? mainPort : ports?.[metrics.port]
    if (port === undefined) return []
    const environment = record?.desired.environment ?? DEFAULT_ENVIRONMENT
    return { instance: id, blueprint, slice, environment, port, path: metrics.path }
  })
}
