import type { RequestHistories, RequestStep } from '../../../api-types/request-history.ts'

/** A node that has just started shows this much, so that its first steps are not a mere dot. */
const SHOWN_MS_MIN = 5 * 60_000

/** The times of a plot's points, up to the step that is under way. */
export function timesOf({ nowMs, stepMs, windowMs, nodes }: RequestHistories): number[] {
  const knownMs = nowMs - Math.min(nowMs, ...nodes.map(({ sinceMs }) => sinceMs)) + stepMs
  const count = Math.ceil(Math.min(windowMs, Math.max(knownMs, SHOWN_MS_MIN)) / stepMs)
  const lastMs = nowMs - (nowMs % stepMs)
  return Array.from({ length: count }, (_, index) => lastMs - (count - 1 - index) * stepMs)
}

export type Measure = 'requests' | 'errors' | 'p50Ms' | 'p95Ms'

/** One node's values at `timesOf`: counts per second, durations as they are, null when unknown. */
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
    // The step under way is shorter. In its first moments a few requests would be a peak.
    const lengthMs = Math.min(stepMs, Math.max(nowMs - timeMs, stepMs / 3))
    return ((value ?? 0) * 1_000) / lengthMs
  })
}
