/** The rules for when a task starts, is abandoned, and is forgotten. */
import { LEASE_MS } from '../agent/workloads.ts'
import type { Host } from '../blueprint/index.ts'
import type { InstanceStatus } from '../runner/index.ts'
import { type Deployment, type Records, versionsIn } from '../state/records.ts'
import {
  isFinished,
  notStarted,
  type TaskRecord,
  type TaskResult,
  unfinishedTasks,
  unknownResult,
} from '../state/task-record.ts'

type TaskRecords = Pick<Records, 'blueprints' | 'tasks'>

/** Returns the revision that a pending task runs with, or undefined if it has been replaced. */
export function versionOf(task: TaskRecord, { blueprints }: TaskRecords): Deployment | undefined {
  const record = blueprints.get(task.blueprint)?.record
  if (record === undefined) return undefined
  return versionsIn(record).find((version) =>
    task.isBeforeRollout
      ? version.taskId === task.id
      : version.slices.some(({ build }) => build === task.build),
  )
}

/**
 * Returns what a pending task waits for: a required service, or the task of an earlier rollout, so
 * that two migrations never overlap.
 */
export function blockerOf(
  task: TaskRecord,
  records: TaskRecords,
  isActive: (service: string) => boolean,
): string | undefined {
  const missing = versionOf(task, records)?.requires.find(({ service }) => !isActive(service))
  if (missing !== undefined) return missing.service
  if (!task.isBeforeRollout) return undefined
  return unfinishedTasks(records.tasks).find(
    (other) =>
      other.blueprint === task.blueprint && other.isBeforeRollout && other.state === 'running',
  )?.id
}

/** Returns the result of a task that has to stop, or undefined if it may continue. */
export function stopResultOf(
  { blueprint, stoppedBy, isOverdue, timeoutMs = 0 }: TaskRecord,
  { blueprints }: TaskRecords,
): TaskResult | undefined {
  if (stoppedBy !== undefined) return { state: 'failed', reason: `was stopped by ${stoppedBy}` }
  if (isOverdue) {
    return { state: 'failed', reason: `was stopped after its timeout of ${timeoutMs / 1_000} s` }
  }
  if (blueprints.has(blueprint)) return undefined
  return { state: 'failed', reason: 'was stopped, because its blueprint was deleted' }
}

/** Returns the change that stops a running task, if it has just exceeded its timeout. */
export function timeoutChangeOf(
  { startedMs, timeoutMs, isOverdue }: TaskRecord,
  nowMs: number,
): Pick<TaskRecord, 'isOverdue'> | undefined {
  if (isOverdue || startedMs === undefined || timeoutMs === undefined) return undefined
  return nowMs - startedMs >= timeoutMs ? { isOverdue: true } : undefined
}

/** Converts the runner's report of a task's exit. */
export function resultOf(exit: NonNullable<InstanceStatus['exit']>): TaskResult {
  const { code: exitCode, reason, isUnknown } = exit
  if (isUnknown) return unknownResult(reason)
  if (exitCode === undefined) return { state: 'failed', reason: `failed: ${reason}` }
  return { state: exitCode === 0 ? 'succeeded' : 'failed', exitCode, reason }
}

/**
 * Downtime after which a node's tasks are given up. Their lease has expired by then, and their
 * processes have been killed, so a repeated migration cannot overlap the first.
 */
const NODE_LOST_MS = LEASE_MS + 5_000

/** Returns the result of an unfinished task whose node is lost, or undefined if it is not lost. */
export function lostResultOf(task: TaskRecord, hosts: readonly Host[]): TaskResult | undefined {
  const host = hosts.find(({ id }) => id === task.node)
  if (host !== undefined && host.downMs < NODE_LOST_MS) return undefined
  const cause = `its node ${task.node} is down`
  return task.state === 'pending' ? notStarted(cause) : unknownResult(cause)
}

/**
 * Number of finished tasks that a blueprint keeps, counted separately for `[before_rollout]` tasks.
 * It must exceed the length of the revision history, so that a rollback can see whether its
 * target's task has succeeded.
 */
const TASKS_KEPT = 12

/** Returns the finished tasks of a blueprint whose records can be deleted. */
export function expiredTasks(blueprint: string, records: TaskRecords): readonly TaskRecord[] {
  const finished = tasksOfBlueprint(blueprint, records).filter(isFinished)
  const record = records.blueprints.get(blueprint)?.record
  if (record === undefined) return finished
  const idsInUse = versionsIn(record).map(({ taskId }) => taskId)
  const rolloutTasks = finished.filter((task) => task.isBeforeRollout)
  const manualTasks = finished.filter((task) => !task.isBeforeRollout)
  const oldTasks = [...rolloutTasks.slice(0, -TASKS_KEPT), ...manualTasks.slice(0, -TASKS_KEPT)]
  return oldTasks.filter(({ id }) => !idsInUse.includes(id))
}

/** Returns the tasks of a blueprint, oldest first. */
export function tasksOfBlueprint(blueprint: string, { tasks }: TaskRecords): readonly TaskRecord[] {
  return [...tasks.values()]
    .map(({ record }) => record)
    .filter((task) => task.blueprint === blueprint)
    .sort((a, b) => a.createdMs - b.createdMs)
}
