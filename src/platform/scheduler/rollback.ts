/** When a version counts as good or failed, and when it or its canary is rolled back. */
import { FAILED_MAX, withoutCanary } from '../deployments/canary.ts'
import type { BlueprintRecord, Canary, Deployment, Failure } from '../state/records.ts'
import { withOutgoing } from '../state/revisions.ts'
import type { Decision } from './scheduler.ts'

/** The record after a decision; undefined when it does not change. */
export function nextRecord(
  record: BlueprintRecord,
  { progress }: Decision,
  log: readonly string[],
): BlueprintRecord | undefined {
  const { desired, good, state, failure, failed = [], canary, scaled } = record
  if (progress.kind === 'under-way') return undefined
  if (canary !== undefined) return afterTrial({ ...record, canary }, progress, log)
  // A version that has stayed healthy once keeps running and is never rolled back automatically.
  if (state === 'healthy') return undefined
  if (progress.kind === 'done') {
    // A failed version can become healthy later, for instance when its database is up.
    const isOver = failure?.revision === desired.revision
    const others = failed.filter((revision) => revision !== desired.revision)
    const last = isOver ? undefined : failure
    return { desired, good: desired, state: 'healthy', failure: last, failed: others, scaled }
  }
  if (state === 'failed') return undefined
  const found = failureOf(desired, progress, log)
  const known = [...failed, desired.revision].slice(-FAILED_MAX)
  if (good === undefined || failure?.revision === desired.revision - 1) {
    return { ...record, state: 'failed', failure: failure ?? found, failed: known }
  }
  const restored = { ...good, revision: desired.revision + 1 }
  return withOutgoing(record, { ...record, desired: restored, failure: found, failed: known })
}

/** A canary is taken back whenever it crashes, and for want of room only before it has started. */
function afterTrial(
  record: BlueprintRecord & { readonly canary: Canary },
  progress: Ended,
  log: readonly string[],
): BlueprintRecord | undefined {
  const { canary } = record
  if (progress.kind === 'failed') {
    if (canary.hasStarted && progress.instance === undefined) return undefined
    return { ...withoutCanary(record), failure: failureOf(canary.version, progress, log) }
  }
  return canary.hasStarted ? undefined : { ...record, canary: { ...canary, hasStarted: true } }
}

type Ended = Exclude<Decision['progress'], { readonly kind: 'under-way' }>

function failureOf(
  { revision }: Deployment,
  { slice = '', instance, reason }: Extract<Ended, { readonly kind: 'failed' }>,
  log: readonly string[],
): Failure {
  return { revision, slice, instance, reason, log }
}
