import * as z from 'zod'
import { readSettings } from '../../slice/index.ts'
import type { Fault } from './fault.ts'
import { Duration } from './quantities.ts'

/** The autoscaling settings of a slice. All targets are per instance. */
export type Autoscaling = {
  readonly min: number
  readonly max: number
  readonly cpuCores: number
  /** Target for routed requests in flight. */
  readonly requests: number
  /** Targets for metrics that services report, by metric name, such as `lag_messages`. */
  readonly load?: Readonly<Record<string, number>> | undefined
  readonly warmUpMs: number
  readonly coolDownMs: number
}

/** Maximum instance count of a slice. The limit is meant to catch typos. */
export const INSTANCES_MAX = 100

/**
 * Default CPU target. A JavaScript program uses one core, and its latency rises well before that
 * core is saturated.
 */
const DEFAULT_CPU_CORES = 0.7
/** Default target for requests in flight: a quarter of Tomcat's default thread count. */
const DEFAULT_REQUESTS = 50
/** Default warm-up. A JVM under load spends about this long on JIT compilation. */
const DEFAULT_WARM_UP = '30s'
const DEFAULT_COOL_DOWN = '5m'
/** Maximum warm-up and cool-down. The leader keeps samples for several such periods in memory. */
const PERIOD_MS_MAX = 3_600_000
/**
 * Maximum length of a metric name. Names are repeated in the recorded decisions, which share one
 * control state value.
 */
const METRIC_NAME_LENGTH_MAX = 120

// The minimum is 1, because without an instance there would be no load to measure.
const COUNT_RULE = `must be a whole number from 1 to ${INSTANCES_MAX}`
const Count = z.int(COUNT_RULE).min(1, COUNT_RULE).max(INSTANCES_MAX, COUNT_RULE)
const Target = z.number('must be a number above 0').positive('must be a number above 0')
const Period = Duration.check(z.refine((ms) => ms <= PERIOD_MS_MAX, 'must be at most "1h"'))
const MetricName = z
  .string()
  .max(METRIC_NAME_LENGTH_MAX, `must have at most ${METRIC_NAME_LENGTH_MAX} characters`)

const Range = z.strictObject({
  /** The minimum number of instances. */
  min: Count.default(1),
  /** Required. The maximum number of instances, up to 100. */
  max: Count,
  /** The target CPU usage, in cores. */
  cpu: Target.default(DEFAULT_CPU_CORES),
  /** The target for requests in flight through routes, open streams included. */
  requests: Target.default(DEFAULT_REQUESTS),
  /** Targets for metrics that services report, such as `{ lag_messages = 1000 }`. */
  load: z.record(MetricName, Target).optional(),
  /** How long a new instance's CPU usage is ignored. No instances are added during this time. */
  warmUp: z.prefault(Period, DEFAULT_WARM_UP),
  /** How long the load has to stay low before instances are removed. */
  coolDown: z.prefault(Period, DEFAULT_COOL_DOWN),
})

/**
 * Parses a range such as `instances = { min = 2, max = 10 }`. `path` is its location in the file.
 */
export function readAutoscaling(table: object, path: readonly string[]): Autoscaling | Fault {
  const parsed = readSettings(Range, table)
  if (parsed.issues !== undefined) {
    return {
      path,
      detail: `in instances, ${parsed.issues.map(({ message }) => message).join('; ')}`,
    }
  }
  const { min, max, cpu, requests, load, warmUp, coolDown } = parsed.value
  if (min > max)
    return { path, detail: `instances.min (${min}) is greater than instances.max (${max})` }
  return { min, max, cpuCores: cpu, requests, load, warmUpMs: warmUp, coolDownMs: coolDown }
}
