/** Holds a revision back until its task has succeeded. */
import { shellWord } from '../../base/shell-word.ts'
import type { PlatformRefusal } from '../refusal.ts'
import type { Deployment, Records } from '../state/records.ts'
import type { TaskRecord } from '../state/task-record.ts'

/**
 * Returns the task of a revision unless it has succeeded. A task without a record counts as
 * succeeded, since `expiredTasks` does not delete the task of a revision that could still need to
 * be held back.
 */
export function awaitedTask(
  version: Pick<Deployment, 'taskId'> | undefined,
  tasks: Records['tasks'],
): TaskRecord | undefined {
  if (version?.taskId === undefined) return undefined
  const task = tasks.get(version.taskId)?.record
  return task?.state === 'succeeded' ? undefined : task
}

/** Returns the error for a rollback to a revision whose task has not succeeded. */
export function heldBackError({ name, revision }: Deployment, task: TaskRecord): PlatformRefusal {
  const detail = `revision ${revision} of ${name} cannot be deployed, because its task ${task.id} has not succeeded`
  const next = `A rollback never runs a task. To run it, apply the revision's file again. To see its output: aether task logs ${shellWord(task.id)}`
  return { kind: 'conflict', detail, next }
}

/** Returns the progress of a rollout whose task has not succeeded. */
export function progressOfTask({ id, slice, reason }: TaskRecord) {
  // Only a finished task has a reason.
  if (reason === undefined) return { kind: 'under-way' } as const
  const failure = `the task before the rollout ${reason}`
  return { kind: 'failed', slice, instance: id, reason: failure } as const
}
