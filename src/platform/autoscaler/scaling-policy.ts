/**
 * The rules of autoscaling, as pure functions of a slice's recent load:
 *
 *     figures stale                                 nothing
 *     a figure above its target, after the warm-up  up, as far as `max` and the free memory allow
 *     all figures low for the whole cool-down       down, as far as `min` allows
 *     a figure that no service reports              never down, and a verdict that says so
 *     otherwise                                     nothing
 */

import { backOffMs } from '../../base/back-off.ts'
import type { Autoscaling } from '../blueprint/index.ts'
import type { ScalingDecision } from '../state/records.ts'
import type { Sample } from './sample.ts'

export type Facts = {
  readonly autoscaling: Autoscaling
  /** The desired number of instances. */
  readonly current: number
  /** Without a gap, oldest first, all taken since `current` was decided. */
  readonly samples: readonly Sample[]
  /** The time by the clock of the samples. */
  readonly nowMs: number
  /** The cool-down that applies; see `coolDownMsOf`. */
  readonly coolDownMs: number
  /** The latest recorded decision on this slice. */
  readonly last?: ScalingDecision | undefined
  /** For how many of `count` further instances the nodes have memory. */
  readonly roomFor: (count: number) => number
}

/** `to` is the current number when the verdict only says why that does not change. */
export type Verdict = Pick<ScalingDecision, 'to' | 'reason'>

/** Samples are taken every two seconds, so a longer gap means that figures were missing. */
export const STALE_MS = 7_000

/** A shorter peak is over before a new instance could take a request. */
const PEAK_MS = 10_000

/** The dead band: instances are added above 110% of a target, and removed to reach at most 80%. */
const UPPER_SHARE = 1.1
const LOWER_SHARE = 0.8

/** The next number of instances; undefined when it stays. */
export function decideScale(facts: Facts): Verdict | undefined {
  const latest = facts.samples.at(-1)
  if (latest === undefined || facts.nowMs - latest.atMs > STALE_MS) return undefined
  return scaleUp(facts) ?? scaleDown(facts) ?? noteUnreported(facts)
}

/** Says once that a figure is not reported, and once that this is over. */
function noteUnreported(facts: Facts): Verdict | undefined {
  const { current, last } = facts
  if (!covers(facts, PEAK_MS)) return undefined
  const recent = lastOf(facts, PEAK_MS).map(({ unreported }) => unreported)
  const latest = recent.at(-1)
  if (recent.some((it) => (it === undefined) !== (latest === undefined))) return undefined
  if (latest === undefined) {
    const wasNoted = last?.reason.startsWith(UNREPORTED)
    return wasNoted
      ? { to: current, reason: 'all metrics listed in the load setting are now reported' }
      : undefined
  }
  const others = latest.others.join(', ') || 'none'
  const text = `${UNREPORTED} ${latest.names.join(', ')}, so the autoscaler will not scale down; reported metrics: ${others}`
  const reason = text.length > REASON_LENGTH_MAX ? `${text.slice(0, REASON_LENGTH_MAX)}…` : text
  // The list of the others changes with use, which the control state must not.
  const isNoted = last?.reason.split(';')[0] === reason.split(';')[0]
  return isNoted ? undefined : { to: current, reason }
}

const UNREPORTED = 'no service reports'

/** Twenty decisions are kept in one value of the control state. */
const REASON_LENGTH_MAX = 250

/** Whether a decision only records that the nodes lacked memory for more instances. */
export function isLackOfMemory({ from, to, reason }: ScalingDecision): boolean {
  return from === to && reason.includes(LACK_OF_MEMORY)
}

const LACK_OF_MEMORY = 'the nodes lack memory'

/** At most doubles, since a backlog says that there are too few instances but not how many. */
function scaleUp(facts: Facts): Verdict | undefined {
  const { autoscaling, current, roomFor } = facts
  if (current >= autoscaling.max || !covers(facts, Math.max(PEAK_MS, autoscaling.warmUpMs))) {
    return undefined
  }
  const demands = lastOf(facts, PEAK_MS).map((sample) => demandOf(sample, autoscaling))
  const least = demands.reduce((a, b) => (b.instances < a.instances ? b : a))
  if (least.instances <= current * UPPER_SHARE) return undefined
  const wanted = Math.min(Math.ceil(least.instances), 2 * current, autoscaling.max)
  const to = current + roomFor(wanted - current)
  const reason = `at least ${describe(least, PEAK_MS)}`
  return { to, reason: to < wanted ? `${reason}; ${LACK_OF_MEMORY} for ${wanted}` : reason }
}

/** At most halves, since low figures may be low only because there are so many instances. */
function scaleDown(facts: Facts): Verdict | undefined {
  const { autoscaling, current, coolDownMs } = facts
  if (current <= autoscaling.min || !covers(facts, coolDownMs)) return undefined
  const samples = lastOf(facts, coolDownMs)
  if (!samples.every((it) => it.isSettled && it.unreported === undefined)) return undefined
  const demands = samples.map((sample) => demandOf(sample, autoscaling))
  const most = demands.reduce((a, b) => (b.instances > a.instances ? b : a))
  const needed = Math.ceil(most.instances / LOWER_SHARE)
  const to = Math.max(needed, Math.ceil(current / 2), autoscaling.min)
  return to < current ? { to, reason: `at most ${describe(most, coolDownMs)}` } : undefined
}

/** The back-off doubles the cool-down at most three times. */
const BACK_OFF_FACTOR_MAX = 8

/**
 * The slice's cool-down with its back-off: doubled for each recent removal of instances that had to
 * be taken back soon. `decisions` are those of this slice, and `nowMs` is by their clock.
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
    if (before === undefined || before.to >= before.from || to <= from) return false
    const isSoon = atMs - before.atMs <= autoscaling.coolDownMs + autoscaling.warmUpMs
    return isSoon && nowMs - atMs <= 4 * longestMs
  })
  return backOffMs({ firstMs: autoscaling.coolDownMs, maxMs: longestMs }, reversals.length + 1)
}

function longestCoolDownMs({ coolDownMs }: Autoscaling): number {
  return BACK_OFF_FACTOR_MAX * coolDownMs
}

/**
 * The samples with a further one. Those before a gap, or older than any rule reads, are dropped.
 */
export function withSample(
  samples: readonly Sample[],
  sample: Sample,
  autoscaling: Autoscaling,
): readonly Sample[] {
  const latest = samples.at(-1)
  if (latest === undefined || sample.atMs - latest.atMs > STALE_MS) return [sample]
  const keptMs = Math.max(PEAK_MS, autoscaling.warmUpMs, longestCoolDownMs(autoscaling)) + STALE_MS
  return [...samples.filter(({ atMs }) => sample.atMs - atMs <= keptMs), sample]
}

/** A figure, and the number of instances that would bring it to its target. */
type Demand = {
  readonly unit: string
  readonly total: number
  readonly target: number
  readonly instances: number
}

/** The figure of the sample that needs the most instances. */
function demandOf(sample: Sample, { cpuCores, requests, load = {} }: Autoscaling): Demand {
  const figures = [
    { unit: 'cores in use', total: sample.cpuCores, target: cpuCores },
    { unit: 'requests in flight', total: sample.requests, target: requests },
    ...Object.entries(load).map(([unit, target]) => {
      return { unit, total: sample.load[unit] ?? 0, target }
    }),
  ]
  return figures
    .map((figure) => ({ ...figure, instances: figure.total / figure.target }))
    .reduce((a, b) => (b.instances > a.instances ? b : a))
}

function covers({ samples: [first], nowMs }: Facts, periodMs: number): boolean {
  return first !== undefined && nowMs - first.atMs >= periodMs
}

/** Never empty: the latest sample counts for any period. */
function lastOf({ samples, nowMs }: Facts, periodMs: number): readonly Sample[] {
  return samples.filter((sample) => nowMs - sample.atMs <= periodMs || sample === samples.at(-1))
}

function describe({ unit, total, target }: Demand, periodMs: number): string {
  const amount = Number(total.toFixed(total < 10 ? 2 : 0))
  const seconds = Math.round(periodMs / 1_000)
  return `${amount} ${unit} for ${seconds} s, with a target of ${target} per instance`
}
