/**
 * The autoscaling rules, as pure functions of a slice's recent load:
 *
 *     metrics are stale                          no change
 *     a metric is above target after warm-up     scale up, limited by `max` and free memory
 *     all metrics stay low for the cool-down     scale down, limited by `min`
 *     no service reports a configured metric     never scale down, and record the reason
 *     otherwise                                  no change
 */

import { backOffMs } from '../../base/back-off.ts'
import type { Autoscaling } from '../blueprint/index.ts'
import type { ScalingDecision } from '../state/records.ts'
import type { Sample } from './sample.ts'

export type ScalingInput = {
  readonly autoscaling: Autoscaling
  /** The current desired instance count. */
  readonly current: number
  /** Consecutive samples, oldest first, all taken since `current` was decided. */
  readonly samples: readonly Sample[]
  /** The current time, by the same clock as the samples. */
  readonly nowMs: number
  /** The cool-down that applies; see `coolDownMsOf`. */
  readonly coolDownMs: number
  /** The latest recorded decision for this slice. */
  readonly last?: ScalingDecision | undefined
  /** Returns how many of `count` additional instances fit in the nodes' free memory. */
  readonly roomFor: (count: number) => number
}

/**
 * A scaling verdict. `to` equals the current count if the verdict only explains why the count does
 * not change.
 */
export type Verdict = Pick<ScalingDecision, 'to' | 'kind' | 'reason'>

/**
 * Maximum gap between samples. They are taken every two seconds, so a longer gap means that metrics
 * were missing.
 */
export const STALE_MS = 7_000

/**
 * Minimum duration of a load peak. A shorter peak is over before a new instance could serve a
 * request.
 */
const PEAK_MS = 10_000

/** The dead band: instances are added above 110% of a target, and removed to reach at most 80%. */
const SCALE_UP_RATIO = 1.1
const SCALE_DOWN_RATIO = 0.8

/** Decides the next instance count. Returns undefined if there is nothing to change or record. */
export function decideScale(input: ScalingInput): Verdict | undefined {
  const latest = input.samples.at(-1)
  if (latest === undefined || input.nowMs - latest.atMs > STALE_MS) return undefined
  return scaleUp(input) ?? scaleDown(input) ?? explainUnreported(input)
}

/**
 * Returns a verdict once when a metric becomes unreported, and once when all metrics are reported
 * again.
 */
function explainUnreported(input: ScalingInput): Verdict | undefined {
  const { current, last } = input
  if (!hasSamplesFor(input, PEAK_MS)) return undefined
  const recent = recentSamples(input, PEAK_MS)
  const isFlapping = recent.some(isFullyReported) && !recent.every(isFullyReported)
  if (isFlapping) return undefined
  const unreported = recent.at(-1)?.unreported
  const wasUnreported = last !== undefined && kindOf(last) === 'unreported'
  if (unreported === undefined) {
    const reason = 'all metrics listed in the load setting are now reported'
    return wasUnreported ? { to: current, kind: 'reported', reason } : undefined
  }
  const summary = `no service reports ${unreported.names.join(', ')}, so the autoscaler will not scale down`
  // Compare only the summary. The list of reported metrics varies with usage, which must not cause
  // writes to the control state.
  const isDuplicate = wasUnreported && last.reason.startsWith(summary.slice(0, REASON_LENGTH_MAX))
  if (isDuplicate) return undefined
  const text = `${summary}; reported metrics: ${unreported.others.join(', ') || 'none'}`
  const reason = text.length > REASON_LENGTH_MAX ? `${text.slice(0, REASON_LENGTH_MAX)}…` : text
  return { to: current, kind: 'unreported', reason }
}

function isFullyReported(sample: Sample): boolean {
  return sample.unreported === undefined
}

/** Keeps reasons short, since twenty decisions share one control state value. */
const REASON_LENGTH_MAX = 250

/** Reports whether a decision only records that there was not enough memory for more instances. */
export function isLackOfMemory(decision: ScalingDecision): boolean {
  return decision.from === decision.to && kindOf(decision) === 'lack-of-memory'
}

/** Decisions stored by 0.6.0 and older have no kind, so their reason tells it. */
function kindOf({ kind, reason }: ScalingDecision): ScalingDecision['kind'] {
  if (kind !== undefined) return kind
  if (reason.startsWith('no service reports')) return 'unreported'
  return reason.includes('the nodes lack memory') ? 'lack-of-memory' : undefined
}

/**
 * Adds instances if the load has stayed above its target. At most doubles the count, since a
 * backlog shows that there are too few instances but not how many are needed.
 */
function scaleUp(input: ScalingInput): Verdict | undefined {
  const { autoscaling, current, roomFor } = input
  if (current >= autoscaling.max) return undefined
  if (!hasSamplesFor(input, Math.max(PEAK_MS, autoscaling.warmUpMs))) return undefined
  const demands = recentSamples(input, PEAK_MS).map((sample) => demandOf(sample, autoscaling))
  const lowestDemand = demands.reduce((a, b) => (b.instances < a.instances ? b : a))
  if (lowestDemand.instances <= current * SCALE_UP_RATIO) return undefined
  const wanted = Math.min(Math.ceil(lowestDemand.instances), 2 * current, autoscaling.max)
  const to = current + roomFor(wanted - current)
  const reason = `at least ${describe(lowestDemand, PEAK_MS)}`
  if (to >= wanted) return { to, kind: 'up', reason }
  return { to, kind: 'lack-of-memory', reason: `${reason}; the nodes lack memory for ${wanted}` }
}

/**
 * Removes instances if the load has stayed low. At most halves the count, since the metrics may be
 * low only because there are so many instances.
 */
function scaleDown(input: ScalingInput): Verdict | undefined {
  const { autoscaling, current, coolDownMs } = input
  if (current <= autoscaling.min || !hasSamplesFor(input, coolDownMs)) return undefined
  const samples = recentSamples(input, coolDownMs)
  if (!samples.every((sample) => sample.isSettled && isFullyReported(sample))) return undefined
  const demands = samples.map((sample) => demandOf(sample, autoscaling))
  const highestDemand = demands.reduce((a, b) => (b.instances > a.instances ? b : a))
  const needed = Math.ceil(highestDemand.instances / SCALE_DOWN_RATIO)
  const to = Math.max(needed, Math.ceil(current / 2), autoscaling.min)
  if (to >= current) return undefined
  return { to, kind: 'down', reason: `at most ${describe(highestDemand, coolDownMs)}` }
}

/** Limit on the cool-down's back-off: it doubles at most three times. */
const BACK_OFF_FACTOR_MAX = 8

/**
 * How long a reversed scale-down counts toward the back-off, as a multiple of the longest
 * cool-down.
 */
const REVERSAL_EXPIRY_COOL_DOWNS = 4

/**
 * Returns the slice's cool-down with back-off: doubled for each recent scale-down that was soon
 * reversed. `decisions` must belong to this slice, and `nowMs` must come from the same clock as
 * their timestamps.
 */
export function coolDownMsOf(
  autoscaling: Autoscaling,
  decisions: readonly ScalingDecision[],
  nowMs: number,
): number {
  const longestMs = longestCoolDownMs(autoscaling)
  const changes = decisions.filter(({ from, to }) => from !== to)
  const reversals = changes.filter(({ atMs, from, to }, index) => {
    const before = changes[index - 1]
    const followsScaleDown = before !== undefined && before.to < before.from
    const isScaleUp = to > from
    if (!followsScaleDown || !isScaleUp) return false
    const isSoon = atMs - before.atMs <= autoscaling.coolDownMs + autoscaling.warmUpMs
    const isRecent = nowMs - atMs <= REVERSAL_EXPIRY_COOL_DOWNS * longestMs
    return isSoon && isRecent
  })
  return backOffMs({ firstMs: autoscaling.coolDownMs, maxMs: longestMs }, reversals.length + 1)
}

function longestCoolDownMs({ coolDownMs }: Autoscaling): number {
  return BACK_OFF_FACTOR_MAX * coolDownMs
}

/** Appends a sample. Drops the samples that precede a gap or are older than any rule needs. */
export function withSample(
  samples: readonly Sample[],
  sample: Sample,
  autoscaling: Autoscaling,
): readonly Sample[] {
  const latest = samples.at(-1)
  if (latest === undefined || sample.atMs - latest.atMs > STALE_MS) return [sample]
  const retentionMs =
    Math.max(PEAK_MS, autoscaling.warmUpMs, longestCoolDownMs(autoscaling)) + STALE_MS
  return [...samples.filter(({ atMs }) => sample.atMs - atMs <= retentionMs), sample]
}

/** A metric, and the instance count that would bring it to its target. */
type Demand = {
  readonly unit: string
  readonly total: number
  readonly target: number
  readonly instances: number
}

/** Returns the demand of the metric that needs the most instances. */
function demandOf(sample: Sample, { cpuCores, requests, load = {} }: Autoscaling): Demand {
  const metrics = [
    { unit: 'cores in use', total: sample.cpuCores, target: cpuCores },
    { unit: 'requests in flight', total: sample.requests, target: requests },
    ...Object.entries(load).map(([unit, target]) => {
      return { unit, total: sample.load[unit] ?? 0, target }
    }),
  ]
  return metrics
    .map((metric) => ({ ...metric, instances: metric.total / metric.target }))
    .reduce((a, b) => (b.instances > a.instances ? b : a))
}

function hasSamplesFor({ samples: [first], nowMs }: ScalingInput, periodMs: number): boolean {
  return first !== undefined && nowMs - first.atMs >= periodMs
}

/** Returns the samples of the last `periodMs`. Always includes the latest sample. */
function recentSamples({ samples, nowMs }: ScalingInput, periodMs: number): readonly Sample[] {
  return samples.filter((sample) => nowMs - sample.atMs <= periodMs || sample === samples.at(-1))
}

function describe({ unit, total, target }: Demand, periodMs: number): string {
  const amount = Number(total.toFixed(total < 10 ? 2 : 0))
  const seconds = Math.round(periodMs / 1_000)
  return `${amount} ${unit} for ${seconds} s, with a target of ${target} per instance`
}
