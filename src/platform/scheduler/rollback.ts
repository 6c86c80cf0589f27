/** Decides when a version is good or has failed, and when to roll back a version or its canary. */
import { FAILED_MAX, withoutCanary } from '../deployments/canary.ts'
import type { BlueprintRecord, Canary, Deployment, Failure } from '../state/records.ts'
import { withOutgoing } from '../state/revisions.ts'
import type { Decision } from './scheduler.ts'

/** Returns the blueprint's record after a decision, or undefined if it does not change. */
export function nextRecord(
  record: BlueprintRecord,
  { progress }: Decision,
  log: readonly string[],
): BlueprintRecord | undefined {
  const { desired, good, state, failure, failed = [], canary, scaled } = record
  if (progress.kind === 'under-way') return undefined
  if (canary !== undefined) return nextCanaryRecord({ ...record, canary }, progress, log)
  // A version that has stayed healthy once keeps running and is never rolled back automatically.
  if (state === 'healthy') return undefined
  if (progress.kind === 'done') {
    // A failed version can become healthy later, for instance when its database is up.
    const hasRecovered = failure?.revision === desired.revision
    const stillFailed = failed.filter((revision) => revision !== desired.revision)
    const lastFailure = hasRecovered ? undefined : failure
    return {
      desired,
      good: desired,
      state: 'healthy',
      failure: lastFailure,
      failed: stillFailed,
      scaled,
    }
  }
  if (state === 'failed') return undefined
  const newFailure = failureOf(desired, progress, log)
  const failedRevisions = [...failed, desired.revision].slice(-FAILED_MAX)
  // A rollback gets the revision number after the failed revision, and is never rolled back itself.
  const isRollback = failure?.revision === desired.revision - 1
  if (good === undefined || isRollback) {
    return { ...record, state: 'failed', failure: failure ?? newFailure, failed: failedRevisions }
  }
  const restored = { ...good, revision: desired.revision + 1 }
  return withOutgoing(record, {
    ...record,
    desired: restored,
    failure: newFailure,
    failed: failedRevisions,
  })
}

/**
 * Returns the record after a canary's progress, or undefined if it does not change. A failed
 * instance rolls the canary back. A placement failure does so only if the canary has not started
 * yet.
 */
function nextCanaryRecord(
  record: BlueprintRecord & { readonly canary: Canary },
  progress: FinalProgress,
  log: readonly string[],
): BlueprintRecord | undefined {
  const { canary } = record
  if (progress.kind === 'failed') {
    if (canary.hasStarted && progress.instance === undefined) return undefined
    return { ...withoutCanary(record), failure: failureOf(canary.version, progress, log) }
  }
  return canary.hasStarted ? undefined : { ...record, canary: { ...canary, hasStarted: true } }
}

type FinalProgress = Exclude<Decision['progress'], { readonly kind: 'under-way' }>

function failureOf(
  { revision }: Deployment,
  { slice = '', instance, reason }: Extract<FinalProgress, { readonly kind: 'failed' }>,
  log: readonly string[],
): Failure {
  return { revision, slice, instance, reason, log }
}
