/** How the autoscaler's numbers in a blueprint's record apply to the slices of its versions. */

import type { BlueprintRecord, DeployedSlice, Deployment, Scaled } from '../state/records.ts'
import { successorOf } from '../state/revisions.ts'

/** The slices with the desired number of instances: the autoscaler's, within each one's range. */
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

/** A new version begins with as many instances as run now, since the load is the same. */
export function carriedOver(
  record: BlueprintRecord | undefined,
  next: Deployment,
): Scaled | undefined {
  if (record === undefined) return undefined
  const versions = [record.desired, next]
  if (!versions.some(({ slices }) => slices.some((it) => it.autoscaling))) return undefined
  const current = scaledSlices(record.desired.slices, record.scaled)
  const counts = current.flatMap(({ name, instances }) =>
    namesOf(name, record.desired, next).map((it) => ({ name: it, instances })),
  )
  // The rollout may yet fail, and return to a slice that the desired version no longer has.
  const ofGood = (record.scaled?.slices ?? []).filter(
    ({ name }) =>
      record.good?.slices.some((it) => it.name === name) && counts.every((it) => it.name !== name),
  )
  const slices = [...counts, ...ofGood]
  return { slices, decisions: record.scaled?.decisions ?? [] }
}

/** The record after a decision of the autoscaler. */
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

/** Some 250 bytes each, in a value of the control state that also has two versions. */
const DECISIONS_KEPT = 20
