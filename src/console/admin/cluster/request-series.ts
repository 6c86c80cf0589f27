import type { RequestHistories, RequestStep } from '../../../api-types/request-history.ts'

/** Minimum time span of a plot, so that its time axis is not a single point just after startup. */
const SPAN_MS_MIN = 5 * 60_000

/** Returns the timestamps of a plot's points, up to and including the current step. */
export function timesOf({ nowMs, stepMs, windowMs, nodes }: RequestHistories): number[] {
  const earliestMs = Math.min(nowMs, ...nodes.map(({ sinceMs }) => sinceMs))
  const recordedMs = nowMs - earliestMs + stepMs
  const spanMs = Math.min(windowMs, Math.max(recordedMs, SPAN_MS_MIN))
  const count = Math.ceil(spanMs / stepMs)
  const lastMs = nowMs - (nowMs % stepMs)
  const firstMs = lastMs - (count - 1) * stepMs
  return Array.from({ length: count }, (_, index) => firstMs + index * stepMs)
}

export type Measure = 'requests' | 'errors' | 'p50Ms' | 'p95Ms'

/**
 * Returns one node's value for each timestamp of `timesOf`, or null where it is unknown. Counts are
 * converted to rates per second. Latencies are returned unchanged.
 */
export function valuesOf(
  histories: RequestHistories,
  { sinceMs, steps }: RequestHistories['nodes'][number],
  measure: Measure,
): (number | null)[] {
  const { nowMs, stepMs } = histories
  const byTime = new Map<number, RequestStep>(steps.map((step) => [step.timeMs, step]))
  return timesOf(histories).map((timeMs) => {
    if (timeMs + stepMs <= sinceMs) return null
    const value = byTime.get(timeMs)?.[measure]
    if (measure === 'p50Ms' || measure === 'p95Ms') return value ?? null
    // The current step is incomplete, so divide by its elapsed time. The lower bound keeps a few
    // early requests from showing as a spike.
    const lengthMsMin = stepMs / 3
    const elapsedMs = Math.min(nowMs - timeMs, stepMs)
    const lengthMs = Math.max(elapsedMs, lengthMsMin)
    return ((value ?? 0) * 1_000) / lengthMs
  })
}
