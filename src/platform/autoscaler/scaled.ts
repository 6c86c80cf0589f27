/** Applies the instance counts that the autoscaler stores in a blueprint's record to its slices. */

import type { BlueprintRecord, DeployedSlice, Deployment, Scaled } from '../state/records.ts'
import { successorOf } from '../state/revisions.ts'

/** Returns the slices with the autoscaler's instance counts, clamped to each slice's range. */
export function scaledSlices(
  slices: readonly DeployedSlice[],
  scaled: Scaled | undefined,
): readonly DeployedSlice[] {
  return slices.map((slice) => {
    if (slice.autoscaling === undefined) return slice
    const { min, max } = slice.autoscaling
    const count = scaled?.slices.find(({ name }) => name === slice.name)?.instances ?? min
    return { ...slice, instances: Math.min(max, Math.max(min, count)) }
  })
}

/**
 * Returns the autoscaler state for a new version. The version starts with the current instance
 * counts, since the load is unchanged.
 */
export function carryOverScaling(
  record: BlueprintRecord | undefined,
  next: Deployment,
): Scaled | undefined {
  if (record === undefined) return undefined
  if (!usesAutoscaling(record.desired) && !usesAutoscaling(next)) return undefined
  const current = scaledSlices(record.desired.slices, record.scaled)
  const counts = current.flatMap(({ name, instances }) =>
    namesOf(name, record.desired, next).map((alias) => ({ name: alias, instances })),
  )
  // Keep the counts of slices that only the last healthy version has, since the rollout may still
  // fail and return to that version.
  const rollbackCounts = (record.scaled?.slices ?? []).filter(({ name }) => {
    const isInHealthyVersion = record.good?.slices.some((slice) => slice.name === name)
    const hasCount = counts.some((count) => count.name === name)
    return isInHealthyVersion && !hasCount
  })
  const slices = [...counts, ...rollbackCounts]
  return { slices, decisions: record.scaled?.decisions ?? [] }
}

function usesAutoscaling({ slices }: Deployment): boolean {
  return slices.some((slice) => slice.autoscaling !== undefined)
}

/** Returns the record with a scaling decision applied and appended to its history. */
export function withDecision(
  record: BlueprintRecord,
  decision: Scaled['decisions'][number],
): BlueprintRecord {
  const { slices = [], decisions = [] } = record.scaled ?? {}
  const names = namesOf(decision.slice, record.desired, record.canary?.version)
  const others = slices.filter(({ name }) => !names.includes(name))
  const scaled = {
    slices: [...others, ...names.map((name) => ({ name, instances: decision.to }))],
    decisions: [...decisions, decision].slice(-DECISIONS_KEPT),
  }
  return { ...record, scaled }
}

/** Returns the name of a slice, and its name in the next version if that renames it. */
export function namesOf(
  slice: string,
  current: Deployment,
  next: Deployment | undefined,
): readonly string[] {
  const successor = next && successorOf(slice, current, next)
  return successor === undefined || successor === slice ? [slice] : [slice, successor]
}

/**
 * Length of the decision history. Each decision takes about 250 bytes of a control state value that
 * also holds two versions.
 */
const DECISIONS_KEPT = 20
