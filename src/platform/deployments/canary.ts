import { err, ok, type Result } from '../../base/result.ts'
import { carryOverScaling, scaledSlices } from '../autoscaler/scaled.ts'
import type { PlatformRefusal } from '../refusal.ts'
import type { BlueprintRecord, DeployedSlice, Deployment } from '../state/records.ts'
import { successorOf, withOutgoing } from '../state/revisions.ts'

/**
 * Returns the canary's slices that differ from the desired version, with instance counts in
 * proportion to the canary's share of requests. Unchanged slices keep running from the desired
 * version.
 */
export function canarySlices(record: BlueprintRecord | undefined): readonly DeployedSlice[] {
  if (record?.canary === undefined) return []
  const { version, percent, paused } = record.canary
  return scaledSlices(changedSlices(record.desired, version), record.scaled).map((slice) => {
    if (paused?.includes(slice.name)) return { ...slice, instances: 0 }
    return { ...slice, instances: Math.ceil((slice.instances * percent) / 100) }
  })
}

/**
 * Returns the record with `version` as its desired version or, if `percent` is set, as a canary
 * that gets this share of requests.
 */
export function withVersion(
  record: BlueprintRecord | undefined,
  version: Deployment,
  percent: number | undefined,
): Result<BlueprintRecord, PlatformRefusal> {
  const failed = record && failedAfter(record, version)
  const scaled = carryOverScaling(record, version)
  if (percent === undefined) {
    const good = record?.state === 'healthy' ? record.desired : record?.good
    return ok(withOutgoing(record, { desired: version, good, state: 'changing', failed, scaled }))
  }
  if (record?.state !== 'healthy') {
    const reason = record === undefined ? 'is not running yet' : 'is not healthy'
    return err(refusal(`${version.name} ${reason}; a canary requires a healthy running version`))
  }
  const { desired, canary } = record
  if (version.environment !== desired.environment) {
    return err(refusal(`a canary cannot move ${version.name} to another environment`))
  }
  const changed = changedSlices(desired, version)
  if (changed.length === 0) return err(refusal(`no slice of ${version.name} has changed`))
  for (const slice of changed) {
    const { name } = slice
    const replaced = desired.slices.filter((it) => successorOf(it.name, desired, version) === name)
    const bothVersions = [slice, ...replaced]
    const isSingleton = bothVersions.some((it) => it.isSingleton)
    const hasData = bothVersions.some((it) => it.hasData)
    if (!isSingleton && !hasData) continue
    const reason = isSingleton ? 'is a singleton' : 'has data'
    return err(refusal(`${name} ${reason}, so two versions of it cannot run side by side`))
  }
  // If the same canary is applied again, keep its version and change only its share.
  const isSameCanary =
    canary !== undefined &&
    isEquivalent(canary.version, version) &&
    canary.version.minHealthyMs === version.minHealthyMs
  const canaryVersion = isSameCanary ? canary.version : version
  const next: BlueprintRecord = {
    desired,
    state: 'healthy',
    canary: { version: canaryVersion, percent, hasStarted: false },
    failed,
    scaled,
  }
  return ok(withOutgoing(record, next))
}

/** Returns a note if applying `next` ends the record's canary, or replaces it with another. */
export function canaryNotes(
  record: BlueprintRecord | undefined,
  next: Deployment,
): readonly string[] {
  if (record?.canary === undefined || isEquivalent(record.canary.version, next)) return []
  const { version, percent } = record.canary
  const artifacts = new Set(canarySlices(record).map(({ artifact }) => artifact))
  return [
    `this ends the canary, revision ${version.revision} (${[...artifacts].join(', ')}), which gets ${percent}% of the requests`,
  ]
}

/** Returns the revisions that a rollback skips, including a canary or rollout that `next` aborts. */
function failedAfter(record: BlueprintRecord, next: Deployment): BlueprintRecord['failed'] {
  const { state, desired, good, failed } = withoutCanary(record, next)
  const isUnproven = state === 'changing' && good !== undefined && !isEquivalent(desired, good)
  if (!isUnproven || isEquivalent(desired, next)) return failed
  return [...(failed ?? []), desired.revision].slice(-FAILED_MAX)
}

/**
 * Returns the record without its canary. The canary's revision is marked as failed, so that a
 * rollback skips it, unless it is equivalent to `next`.
 */
export function withoutCanary(record: BlueprintRecord, next?: Deployment): BlueprintRecord {
  const { canary, ...rest } = record
  if (canary === undefined) return rest
  if (next !== undefined && isEquivalent(canary.version, next)) return rest
  const failed = [...(record.failed ?? []), canary.version.revision].slice(-FAILED_MAX)
  return withOutgoing(record, { ...rest, failed })
}

/**
 * Reports whether two deployments are interchangeable, ignoring restarts, manual scaling and
 * `min_healthy_time`.
 */
export function isEquivalent(a: Deployment, b: Deployment): boolean {
  return fingerprintOf(a) === fingerprintOf(b)
}

function fingerprintOf(deployment: Deployment): string {
  const { routes, requires, environment, beforeRollout, caches, services } = deployment
  const slices = deployment.slices.map((slice) => {
    const { build, instances } = slice.applied ?? slice
    // The build digest covers all other settings.
    const { autoscaling, isSingleton, isSticky, metrics, skipsBackup } = slice
    const count = autoscaling ?? instances
    return { build, instances: count, isSingleton, isSticky, metrics, skipsBackup }
  })
  return JSON.stringify({ slices, routes, requires, environment, beforeRollout, caches, services })
}

function changedSlices(current: Deployment, next: Deployment): readonly DeployedSlice[] {
  const builds = new Set(current.slices.map(({ build }) => build))
  return next.slices.filter(({ build }) => !builds.has(build))
}

function refusal(detail: string): PlatformRefusal {
  return { kind: 'conflict', detail, next: 'Apply it without a canary.' }
}

/**
 * Maximum number of failed revisions in a record. It exceeds the number of revisions in the
 * history.
 */
export const FAILED_MAX = 20
