/** Tells how each version in a blueprint's history has ended. */
import type { BlueprintRecord, Records } from '../state/records.ts'
import { undoneRevisionOf } from '../state/revisions.ts'
import type { PastVersion } from './history.driver.ts'
import { defaultRollbackTarget } from './history-rules.ts'

/** Returns whether a version has failed, and why, or was a canary that someone has ended. */
export function outcomeOf(
  { revision, failure, isStoppedCanary }: PastVersion,
  history: readonly PastVersion[],
  record: BlueprintRecord | undefined,
) {
  const isSkipped = record?.failed?.includes(revision) === true
  const isEnded = isStoppedCanary || history.some(({ endedCanary }) => endedCanary === revision)
  const hasFailed = isSkipped && !isEnded
  // The entry gets the failure only when the record loses it.
  const known = record?.failure?.revision === revision ? record.failure : failure
  return { hasFailed, isEndedCanary: isSkipped && isEnded, failure: hasFailed ? known : undefined }
}

/** Returns the revision that a rollback restores if it names none, unless it would fail. */
export function rollbackRevisionOf(
  history: readonly PastVersion[],
  record: BlueprintRecord | undefined,
  tasks: Records['tasks'],
): number | undefined {
  if (record === undefined || record.canary || undoneRevisionOf(record)) return undefined
  return defaultRollbackTarget(history, record, tasks)?.revision
}
