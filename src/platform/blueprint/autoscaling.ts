import * as z from 'zod'
import { readSettings } from '../../slice/index.ts'
import type { Fault } from './fault.ts'
import { Duration } from './quantities.ts'

/** How the number of a slice's instances follows its load. Targets are for one instance. */
export type Autoscaling = {
  readonly min: number
  readonly max: number
  readonly cpuCores: number
  /** Requests through routes that have no answer yet. */
  readonly requests: number
  /** By name, the targets for figures that services report, such as `lag_messages`. */
  readonly load?: Readonly<Record<string, number>> | undefined
  readonly warmUpMs: number
  readonly coolDownMs: number
}

/** Far more than a machine runs, so that typing errors are refused. */
export const INSTANCES_MAX = 100

/** A JavaScript program has one core, and its latency rises well before that is used up. */
const DEFAULT_CPU_CORES = 0.7
/** A quarter of the threads that Tomcat has by default. */
const DEFAULT_REQUESTS = 50
/** A JVM compiles for about this long under load. */
const DEFAULT_WARM_UP = '30s'
const DEFAULT_COOL_DOWN = '5m'
/** The leader keeps the samples of several such periods in memory. */
const PERIOD_MS_MAX = 3_600_000
/** Names are repeated in the recorded decisions, which share a value of the control state. */
const FIGURE_NAME_MAX = 120

// Without an instance there would be no load to measure.
const COUNT_RULE = `must be a whole number from 1 to ${INSTANCES_MAX}`
const Count = z.int(COUNT_RULE).min(1, COUNT_RULE).max(INSTANCES_MAX, COUNT_RULE)
const Target = z.number('must be a number above 0').positive('must be a number above 0')
const Period = Duration.check(z.refine((ms) => ms <= PERIOD_MS_MAX, 'must be at most "1h"'))
const FigureName = z
  .string()
  .max(FIGURE_NAME_MAX, `must have at most ${FIGURE_NAME_MAX} characters`)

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
  load: z.record(FigureName, Target).optional(),
  /** How long a new instance's CPU usage is ignored. No instances are added during this time. */
  warmUp: z.prefault(Period, DEFAULT_WARM_UP),
  /** How long the load has to stay low before instances are removed. */
  coolDown: z.prefault(Period, DEFAULT_COOL_DOWN),
})

/** Reads `instances = { min = 2, max = 10 }`, which is at `path` of the file. */
export function readAutoscaling(table: object, path: readonly string[]): Autoscaling | Fault {
  const read = readSettings(Range, table)
  if (read.issues !== undefined) {
    return { path, detail: `in instances, ${read.issues.map(({ message }) => message).join('; ')}` }
  }
  const { min, max, cpu, requests, load, warmUp, coolDown } = read.value
  if (min > max)
    return { path, detail: `instances.min (${min}) is greater than instances.max (${max})` }
  return { min, max, cpuCores: cpu, requests, load, warmUpMs: warmUp, coolDownMs: coolDown }
}
