/** Creates tasks, and decides whether an apply needs a new task. */
import { sha256Hex } from '../../base/hash.ts'
import type { RequestId } from '../../base/ids.ts'
import type { ControlOperation } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { shellWord } from '../../base/shell-word.ts'
import type { AuditEvent } from '../../slice/index.ts'
import type { Fault } from '../blueprint/index.ts'
import { type Layout, placerOf, wantedOf } from '../scheduler/scheduler.ts'
import { type DeployedSlice, type Deployment, encodeRecord, TASKS } from '../state/records.ts'
import { isFinished, type TaskRecord } from '../state/task-record.ts'
import { awaitedTask } from './rollout-gate.ts'

type TaskRequest = Pick<
  TaskRecord,
  'blueprint' | 'args' | 'env' | 'timeoutMs' | 'isBeforeRollout' | 'by' | 'createdMs'
>

/** Returns a pending task on a node that has room for it, or the reason why no node has room. */
export function newTask(
  request: TaskRequest,
  slice: DeployedSlice,
  layout: Layout,
  requestId: RequestId,
): Result<TaskRecord, string> {
  const placer = placerOf(layout)
  const wanted = wantedOf(slice)
  const node = placer.reserve(wanted)
  if (node === undefined) return err(`the task cannot be placed: ${placer.explain(wanted)}`)
  // A counter would repeat ids after a deletion or a restore, and runners start each id only once.
  const suffix = sha256Hex(requestId).slice(0, ID_SUFFIX_LENGTH)
  return ok({
    ...request,
    id: `${request.blueprint}.${slice.name}.task-${suffix}`,
    slice: slice.name,
    artifact: slice.artifact,
    build: slice.build,
    jar: slice.jar.digest,
    classPathList: slice.dependencies?.list.digest,
    memoryBytes: slice.memoryBytes,
    node,
    state: 'pending',
  })
}

/**
 * Number of hex digits in an id's suffix. An id only has to differ from the few dozen tasks that
 * the nodes remember.
 */
const ID_SUFFIX_LENGTH = 8

export type RolloutTaskPlan = {
  /** The task that the revision waits for. */
  readonly taskId?: string | undefined
  /** The record of the task `taskId`, if the task is new and must be written. */
  readonly created?: TaskRecord | undefined
}

/**
 * Plans the task of a revision that is being applied. A revision that changes neither a build nor
 * `[before_rollout]` shares the task of the current revision or canary, unless that task has failed.
 */
export function planRolloutTask(
  next: Deployment,
  layout: Layout,
  requestId: RequestId,
): Result<RolloutTaskPlan, Fault> {
  const { name: blueprint, beforeRollout, by, appliedMs: createdMs } = next
  const slice = next.slices.find(({ name }) => name === beforeRollout?.slice)
  if (beforeRollout === undefined || slice === undefined) return ok({})
  const record = layout.blueprints.get(blueprint)?.record
  const equivalent = [record?.desired, record?.canary?.version].find((version) => {
    if (version === undefined || fingerprintOf(version) !== fingerprintOf(next)) return false
    const awaited = awaitedTask(version, layout.tasks)
    const hasFailed = awaited !== undefined && isFinished(awaited)
    return !hasFailed
  })
  if (equivalent !== undefined) return ok({ taskId: equivalent.taskId })
  const { args, env, timeoutMs } = beforeRollout
  const request = { blueprint, args, env, timeoutMs, isBeforeRollout: true, by, createdMs }
  const created = newTask(request, slice, layout, requestId)
  if (!created.ok) return err({ path: ['before_rollout'], detail: created.error })
  return ok({ taskId: created.value.id, created: created.value })
}

function fingerprintOf({ beforeRollout, slices }: Deployment): string {
  // A restart changes `build`, but does not need a new task.
  const builds = slices.map((slice) => slice.applied?.build ?? slice.build)
  return JSON.stringify([beforeRollout, builds.sort()])
}

export function putTask(task: TaskRecord): ControlOperation {
  return { kind: 'put', key: TASKS + task.id, value: encodeRecord(task) }
}

export function auditEventOf(
  action: 'run-task' | 'stop-task',
  task: TaskRecord,
  { by, from }: Pick<AuditEvent, 'by' | 'from'>,
): AuditEvent {
  const detail = `${task.id}: ${commandOf(task)}`
  return { by, from, action, subject: `blueprint ${task.blueprint}`, detail }
}

/** Returns the note that tells the user about the task of an apply, if there is a task. */
export function taskNotes(created: TaskRecord | undefined): readonly string[] {
  return created === undefined ? [] : [`before the rollout, a task runs ${commandOf(created)}`]
}

/** Describes a task's command. It omits the values of variables, which may be confidential. */
function commandOf({ artifact, args, env }: TaskRecord): string {
  const command = [artifact, ...args.map((arg) => shellWord(arg))].join(' ')
  return env === undefined ? command : `${command}, and sets ${Object.keys(env).join(', ')}`
}
