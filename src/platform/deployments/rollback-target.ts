/** Decides which revision a rollback deploys, or why it deploys none. */
import { err, ok, type Result } from '../../base/result.ts'
import { shellWord } from '../../base/shell-word.ts'
import type { PlatformRefusal } from '../refusal.ts'
import { unservedInternalRoutes } from '../routes/internal-routes.ts'
import { takenRoutes } from '../routes/owned-routes.ts'
import type { BlueprintRecord, Deployment, Records } from '../state/records.ts'
import type { NodeReport } from '../state/report.ts'
import { undoneRevisionOf } from '../state/revisions.ts'
import { awaitedTask, heldBackError } from '../tasks/rollout-gate.ts'
import { unknownSecrets } from './checks.ts'
import type { PastVersion } from './history.driver.ts'
import { defaultRollbackTarget, hasRevision } from './history-rules.ts'

type RollbackView = {
  readonly history: readonly PastVersion[]
  readonly records: Records
  readonly reports: readonly NodeReport[]
}

/** Returns `revision`, or else the `defaultRollbackTarget`, if it can be deployed again. */
export function rollbackTarget(
  record: BlueprintRecord,
  revision: number | undefined,
  { history, records, reports }: RollbackView,
): Result<PastVersion, PlatformRefusal> {
  const { name } = record.desired
  const { tasks, services } = records
  const past =
    revision === undefined
      ? defaultRollbackTarget(history, record, tasks)
      : history.find((version) => hasRevision(version, revision))
  const undone = undoneRevisionOf(record)
  if (revision === undefined && undone !== undefined) {
    return err(alreadyUndone(record, undone, past))
  }
  if (past === undefined) {
    const available = history.map((version) => version.revision).join(', ')
    const detail =
      revision === undefined
        ? `${name} has no earlier version that was healthy and differs from the current one`
        : `${name} has no revision ${revision}; available: ${available}`
    return err({ kind: 'not-found', detail, next: `aether blueprint history ${shellWord(name)}` })
  }
  const task = awaitedTask(past, tasks)
  if (task !== undefined) return err(heldBackError(past, task))
  const faults = [
    // A rollback runs no task, so it does not need the task's secrets.
    ...unknownSecrets({ slices: past.slices }, records),
    ...takenRoutes(past, records),
    ...unservedInternalRoutes(past, { services, reports }),
  ]
  if (faults.length === 0) return ok(past)
  const detail = `revision ${past.revision} of ${name} cannot be deployed again`
  return err({ kind: 'invalid', detail, faults: faults.map((it) => ({ detail: it.detail })) })
}

const RESTORED_STATES = {
  healthy: 'is running',
  changing: 'is being restored',
  failed: 'was restored, but is not healthy',
}

/** Returns the error that keeps `apply || rollback` from removing the last good release. */
function alreadyUndone(
  { desired, state }: BlueprintRecord,
  undone: number,
  earlier: PastVersion | undefined,
): PlatformRefusal {
  const { name } = desired
  const detail = `nothing was changed, because revision ${undone} of ${name} failed and is already undone: ${describe(desired)} ${RESTORED_STATES[state]}`
  const next =
    earlier === undefined
      ? `There is no earlier healthy version. To list the revisions: aether blueprint history ${shellWord(name)}`
      : `To go further back, to ${describe(earlier)}: aether blueprint rollback ${shellWord(name)} --revision ${shellWord(String(earlier.revision))}`
  return { kind: 'conflict', detail, next }
}

function describe({ revision, historyRevision = revision, slices }: Deployment): string {
  const artifacts = new Set(slices.map(({ artifact }) => artifact))
  return `revision ${historyRevision} (${[...artifacts].join(', ') || 'no slices'})`
}

export function blockedRollback(
  { name, revision }: PastVersion,
  reasons: readonly string[],
): PlatformRefusal {
  return {
    kind: 'blocked',
    detail: `${name} was not rolled back to revision ${revision}: ${reasons.join(' ')}`,
    next: `Choose another revision, or run it anyway: aether blueprint rollback ${shellWord(name)} --revision ${shellWord(revision)} --allow-blocked`,
  }
}
