/**
 * Restarts and scales the slices of a running revision. Both operations keep the revision's jars
 * and secrets and add nothing to the history, so that `rollback` still returns to the previous
 * release.
 */
import { sha256Hex } from '../../base/hash.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { shellWord } from '../../base/shell-word.ts'
import type { PlatformRefusal } from '../refusal.ts'
import type { BlueprintRecord, Canary, DeployedSlice, Deployment } from '../state/records.ts'
import { successorOf, undoneRevisionOf } from '../state/revisions.ts'
import { canarySlices, withVersion } from './canary.ts'

type UpdateResult = Result<BlueprintRecord, PlatformRefusal>

/**
 * Assigns a new build to one slice, or to all slices, which makes the reconciler replace their
 * instances.
 */
export function withRestart(record: BlueprintRecord, sliceName: string | undefined): UpdateResult {
  const selected = selectSlices(record, sliceName)
  if (!selected.ok) return selected
  const { name, slices } = record.desired
  if (record.canary !== undefined) return err(canaryConflict(name, 'a restart would cancel'))
  if (selected.value.every(({ instances }) => instances === 0)) {
    const next = `aether blueprint scale ${shellWord(name)} <slice> <instances>`
    return err({
      kind: 'conflict',
      detail: `${sliceName ?? name} has no instances to restart`,
      next,
    })
  }
  const revision = nextRevisionOf(record)
  const restarted = slices.map((slice) => {
    if (!selected.value.includes(slice)) return slice
    const build = sha256Hex(`${slice.build} ${revision}`).slice(0, slice.build.length)
    return { ...slice, build, applied: appliedOf(slice) }
  })
  return withVersion(record, { ...record.desired, slices: restarted, revision }, undefined)
}

/**
 * Sets a slice's instance count until the next apply. In a healthy revision this starts no rollout,
 * so that the failure of another slice cannot undo the change.
 */
export function withScale(
  record: BlueprintRecord,
  sliceName: string,
  instances: number,
): UpdateResult {
  const selected = selectSlices(record, sliceName)
  if (!selected.ok) return selected
  if (selected.value.some(({ autoscaling }) => autoscaling !== undefined)) {
    const detail = `the instance count of ${sliceName} is managed by the autoscaler`
    const next =
      'Change min and max in the "instances" setting of the slice, and run: aether blueprint apply <file>'
    return err({ kind: 'conflict', detail, next })
  }
  if (instances > 1 && selected.value.some(({ isSingleton }) => isSingleton)) {
    return err({
      kind: 'invalid',
      detail: `${sliceName} is a singleton and can only have 0 or 1 instances`,
    })
  }
  const canary = scaledCanary(record, sliceName, instances)
  if (!canary.ok) return canary
  const slices = record.desired.slices.map((slice) =>
    slice.name === sliceName ? withInstances(slice, instances) : slice,
  )
  const desired = { ...record.desired, slices }
  if (record.state === 'failed') {
    return withVersion(record, { ...desired, revision: nextRevisionOf(record) }, undefined)
  }
  const good = record.good === undefined ? undefined : desired
  return ok({
    ...record,
    desired,
    good,
    canary: canary.value,
    failure: undefined,
    undoneRevision: undoneRevisionOf(record),
  })
}

/** Returns the slice with another instance count. It remembers the count of its file. */
export function withInstances(slice: DeployedSlice, instances: number): DeployedSlice {
  return { ...slice, instances, applied: appliedOf(slice) }
}

/** Pauses and resumes a slice's canary with the slice, since it would otherwise get all requests. */
function scaledCanary(
  record: BlueprintRecord,
  sliceName: string,
  instances: number,
): Result<Canary | undefined, PlatformRefusal> {
  const { desired, canary } = record
  if (canary === undefined) return ok(undefined)
  const { version, hasStarted, paused = [] } = canary
  const successor = successorOf(sliceName, desired, version)
  if (instances > 0) return ok({ ...canary, paused: paused.filter((it) => it !== successor) })
  const serving = canarySlices(record).find((it) => it.name === successor && it.instances > 0)
  if (serving === undefined) return ok(canary)
  // Without instances it would count as healthy, although it has never run.
  if (!hasStarted) return err(rolloutConflict(version))
  return ok({ ...canary, paused: [...paused, serving.name] })
}

/**
 * Keeps the current build of a restarted slice that is applied again unchanged, so that its
 * instances keep running.
 */
export function keepRestartedBuild(
  slice: DeployedSlice,
  current: Deployment | undefined,
): DeployedSlice {
  const running = current?.slices.find(({ applied }) => applied?.build === slice.build)
  if (running === undefined || running.build === slice.build) return slice
  return { ...slice, build: running.build, applied: appliedOf(slice) }
}

function canaryConflict(name: string, consequence: string): PlatformRefusal {
  const next = `aether blueprint promote ${shellWord(name)}, or aether blueprint rollback ${shellWord(name)}`
  return { kind: 'conflict', detail: `${name} has a canary, which ${consequence}`, next }
}

function selectSlices(
  { desired, state }: BlueprintRecord,
  sliceName: string | undefined,
): Result<readonly DeployedSlice[], PlatformRefusal> {
  const { name, slices } = desired
  const selected = slices.filter((slice) => sliceName === undefined || slice.name === sliceName)
  if (sliceName !== undefined && selected.length === 0) {
    const names = slices.map((slice) => slice.name).join(', ') || 'none'
    return err({
      kind: 'not-found',
      detail: `${name} has no slice "${sliceName}"; available: ${names}`,
    })
  }
  return state === 'changing' ? err(rolloutConflict(desired)) : ok(selected)
}

function rolloutConflict({ name, revision }: Deployment): PlatformRefusal {
  const next = `Try again when it has finished: aether blueprint status ${shellWord(name)}`
  return { kind: 'conflict', detail: `revision ${revision} of ${name} is rolling out`, next }
}

function appliedOf({ applied, build, instances }: DeployedSlice): DeployedSlice['applied'] {
  return applied ?? { build, instances }
}

/**
 * Returns the next revision number. Skips the numbers of failed revisions and canceled canaries,
 * which may be higher than the desired revision.
 */
function nextRevisionOf({ desired, failed = [] }: BlueprintRecord): number {
  return 1 + Math.max(desired.revision, ...failed)
}
