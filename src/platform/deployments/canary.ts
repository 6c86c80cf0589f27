import { err, ok, type Result } from '../../base/result.ts'
import { carriedOver, scaledSlices } from '../autoscaler/scaled.ts'
import type { PlatformRefusal } from '../refusal.ts'
import type { BlueprintRecord, DeployedSlice, Deployment } from '../state/records.ts'
import { successorOf, withOutgoing } from '../state/revisions.ts'

/**
 * The slices of a canary that differ from those beside it, each with so many instances as its share
 * of the requests needs. All others run as the desired version has them.
 */
export function canarySlices(record: BlueprintRecord | undefined): readonly DeployedSlice[] {
  if (record?.canary === undefined) return []
  const { version, percent } = record.canary
  return scaledSlices(changedSlices(record.desired, version), record.scaled).map((slice) => {
    return { ...slice, instances: Math.ceil((slice.instances * percent) / 100) }
  })
}

/**
 * The record with `version` as its desired version or, with a share in percent, beside it as its
 * canary.
 */
export function withVersion(
  record: BlueprintRecord | undefined,
  version: Deployment,
  percent: number | undefined,
): Result<BlueprintRecord, PlatformRefusal> {
  const { failed } = record === undefined ? {} : withoutCanary(record, version)
  const scaled = carriedOver(record, version)
  if (percent === undefined) {
    const good = record?.state === 'healthy' ? record.desired : record?.good
    return ok(withOutgoing(record, { desired: version, good, state: 'changing', failed, scaled }))
  }
  if (record?.state !== 'healthy') {
    const why = record === undefined ? 'is not running yet' : 'is not healthy'
    return err(refusal(`${version.name} ${why}; a canary requires a healthy running version`))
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
    const both = [slice, ...replaced]
    const isSingleton = both.some((it) => it.isSingleton)
    if (!isSingleton && !both.some(({ hasData }) => hasData)) continue
    const why = isSingleton ? 'is a singleton' : 'has data'
    return err(refusal(`${name} ${why}, so two versions of it cannot run side by side`))
  }
  // Only its share changes.
  const kept = canary !== undefined && isSame(canary.version, version) ? canary.version : version
  const next: BlueprintRecord = {
    desired,
    state: 'healthy',
    canary: { version: kept, percent, hasStarted: false },
    failed,
    scaled,
  }
  return ok(withOutgoing(record, next))
}

/**
 * The record when its canary ends. Nobody goes back to that version later, unless it is the `next`
 * one.
 */
export function withoutCanary(record: BlueprintRecord, next?: Deployment): BlueprintRecord {
  const { canary, ...rest } = record
  if (canary === undefined || (next !== undefined && isSame(canary.version, next))) return rest
  const failed = [...(record.failed ?? []), canary.version.revision].slice(-FAILED_MAX)
  return withOutgoing(record, { ...rest, failed })
}

/** Whether one could replace the other without anybody noticing. */
export function isSame(a: Deployment, b: Deployment): boolean {
  const what = ({ slices, routes, requires, environment }: Deployment) =>
    JSON.stringify([
      slices.map((it) => [
        (it.applied ?? it).build,
        it.autoscaling ?? (it.applied ?? it).instances,
      ]),
      routes,
      requires,
      environment,
    ])
  return what(a) === what(b) && JSON.stringify(a.caches) === JSON.stringify(b.caches)
}

function changedSlices(current: Deployment, next: Deployment): readonly DeployedSlice[] {
  const builds = new Set(current.slices.map(({ build }) => build))
  return next.slices.filter(({ build }) => !builds.has(build))
}

function refusal(detail: string): PlatformRefusal {
  return { kind: 'conflict', detail, next: 'Apply it without --canary.' }
}

/** More than the history has versions. */
export const FAILED_MAX = 20
