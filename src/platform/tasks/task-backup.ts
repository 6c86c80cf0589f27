/**
 * Restores task records. A task that was unfinished at the backup is not started again, and the
 * revision that waits for it is still held back.
 */
import {
  decodeBlueprintRecord,
  decodeRecord,
  encodeRecord,
  TASKS,
  versionsIn,
} from '../state/records.ts'
import { isFinished, type TaskRecord, unknownResult } from '../state/task-record.ts'

/**
 * Returns the task record to restore. An unfinished task gets an unknown result, because the
 * original cluster may have run it after the backup.
 */
export function restoredTask(value: string): string {
  const task = decodeRecord<TaskRecord>(value)
  if (task === undefined || isFinished(task)) return value
  return encodeRecord({
    ...task,
    ...unknownResult('it had not finished when the backup was taken'),
  })
}

/**
 * Returns the keys of the tasks that a blueprint's revisions wait for. They must be written together
 * with the blueprint, since a revision without a task record is not held back.
 */
export function taskKeysOf(encodedBlueprint: string): readonly string[] {
  const record = decodeBlueprintRecord(encodedBlueprint)
  const versions = record === undefined ? [] : versionsIn(record)
  return versions.flatMap(({ taskId }) => (taskId === undefined ? [] : TASKS + taskId))
}
