import type { BlueprintStatus } from '../../api-types/blueprints.ts'
import type { Task, TaskOutput } from '../../api-types/tasks.ts'
import { utf8 } from '../../base/bytes.ts'
import type { NodeId, RequestId } from '../../base/ids.ts'
import type { ControlStore } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { retryOnConflict } from '../../base/retry-on-conflict.ts'
import { shellWord } from '../../base/shell-word.ts'
import type { AuditRecorder } from '../../slice/index.ts'
import type { StatusReports } from '../agent/status-reports.driver.ts'
import { chooseSlice, unknownPortIn } from '../blueprint/index.ts'
import { type Author, taskSecretsIn, unusableSecrets } from '../deployments/checks.ts'
import { CONTENDED, HELD, type PlatformRefusal, unavailable, writeFailure } from '../refusal.ts'
import type { LogPage, LogPosition } from '../runner/logs/log-page.disk.ts'
import { type Deployment, TASKS } from '../state/records.ts'
import { stableRevisionOf } from '../state/revisions.ts'
import type { PlatformState } from '../state/state.driver.ts'
import { isFinished, notStarted, type TaskRecord } from '../state/task-record.ts'
import { auditEventOf, newTask, putTask } from './new-task.ts'
import { awaitedTask } from './rollout-gate.ts'
import { blockerOf, tasksOfBlueprint } from './task-rules.ts'

export type TasksOptions = {
  readonly control: ControlStore
  readonly state: PlatformState
  readonly statusReports: StatusReports
  readonly audit: AuditRecorder
  readonly isActive: (service: string) => boolean
  /** Reads a task's log on its node. Resolves with undefined if the node does not respond. */
  readonly readLog: (node: NodeId, id: string, from: LogPosition) => Promise<LogPage | undefined>
  /** Returns the error for a blueprint that does not exist. */
  readonly unknown: (blueprint: string) => PlatformRefusal
  readonly newRequestId: () => RequestId
}

type TaskCommand = Pick<TaskRecord, 'args' | 'env'> & { readonly slice?: string | undefined }

type Reply<T> = Promise<Result<T, PlatformRefusal>>

/** Size limit for arguments and variables, which every node keeps in memory for each recent task. */
const ARGS_BYTES_MAX = 4 * 1_024

/**
 * Serves the `aether task` commands. The tasks themselves are run by the `TaskAgent` on their node.
 */
export class Tasks {
  readonly #options: TasksOptions

  constructor(options: TasksOptions) {
    this.#options = options
  }

  /** Creates a task from the blueprint's stable revision, without waiting for the task to start. */
  async run(
    blueprint: string,
    { slice: sliceName, args, env }: TaskCommand,
    author: Author,
  ): Reply<Task> {
    const { state, statusReports, unknown, newRequestId } = this.#options
    const words = [...args, ...Object.entries(env ?? {}).flat()]
    if (utf8(words.join(' ')).length > ARGS_BYTES_MAX) {
      const detail = `the arguments and variables exceed the limit of ${ARGS_BYTES_MAX / 1_024} KB`
      return err({ kind: 'invalid', detail })
    }
    await statusReports.ask()
    const read = await state.read()
    if (!read.ok) return err(unavailable(read.error.reason))
    const record = read.value.blueprints.get(blueprint)?.record
    if (record === undefined) return err(unknown(blueprint))
    if (read.value.isHeld) return err(HELD)
    const stableRevision = stableRevisionOf(record)
    const slice = chooseSlice(sliceName, stableRevision.slices)
    if (slice === undefined) return err(missingSlice(stableRevision, sliceName))
    const [secretFault] = unusableSecrets(taskSecretsIn(env), read.value)
    const envError = secretFault?.detail ?? unknownPortIn(env ?? {}, slice)
    if (envError !== undefined) return err({ kind: 'invalid', detail: envError })
    const layout = { ...read.value, hosts: statusReports.hosts(), nodes: statusReports.nodes() }
    const request = {
      blueprint,
      args,
      env,
      isBeforeRollout: false,
      by: author.by,
      createdMs: Date.now(),
    }
    const task = newTask(request, slice, layout, newRequestId())
    if (!task.ok) return err({ kind: 'conflict', detail: task.error })
    return this.#create(task.value, author)
  }

  async #create(task: TaskRecord, author: Author): Reply<Task> {
    const { control, state, audit, newRequestId } = this.#options
    const preconditions = [{ key: TASKS + task.id, revision: 'absent' } as const]
    const written = await control.write([putTask(task)], {
      preconditions,
      requestId: newRequestId(),
    })
    const mayExist = written.ok || written.error.kind === 'outcome-unknown'
    if (mayExist) await audit.record(auditEventOf('run-task', task, author))
    await state.read()
    if (written.ok) return ok(this.#describe(task))
    if (written.error.kind === 'conflict') return err(CONTENDED)
    const { kind, reason: detail } = written.error
    if (!mayExist) return err({ kind, detail })
    const next = `The task may still start. Before you run it again, look for ${task.id} in: aether task list ${shellWord(task.blueprint)}`
    return err({ kind, detail, next })
  }

  /** Requests that a task stop. A task that has not started yet never will. */
  stop(blueprint: string, id: string, author: Author): Reply<Task> {
    const { control, state, audit, newRequestId } = this.#options
    return retryOnConflict(err(CONTENDED), async () => {
      const read = await state.read()
      if (!read.ok) return err(unavailable(read.error.reason))
      const found = read.value.tasks.get(id)
      if (found?.record.blueprint !== blueprint) return err(missingTask(blueprint, id))
      const { record, revision } = found
      if (author.releases !== undefined && !record.isBeforeRollout) {
        const detail = `${id} is not the task of a rollout, so only an administrator can stop it`
        return err({ kind: 'forbidden', detail } as const)
      }
      if (isFinished(record)) {
        return err({
          kind: 'conflict',
          detail: `${id} is not running: it ${record.reason}`,
        } as const)
      }
      const change =
        record.state === 'pending'
          ? notStarted(`${author.by} stopped it`)
          : { stoppedBy: author.by }
      const stopped = { ...record, ...change }
      const written = await control.write([putTask(stopped)], {
        preconditions: [{ key: TASKS + id, revision }],
        requestId: newRequestId(),
      })
      if (!written.ok) return writeFailure(written.error)
      await audit.record(auditEventOf('stop-task', stopped, author))
      return ok(this.#describe(stopped))
    })
  }

  /** Returns a blueprint's unfinished and recent tasks, oldest first. */
  list(blueprint: string): readonly Task[] {
    const { records } = this.#options.state
    return tasksOfBlueprint(blueprint, records).map((task) => this.#describe(task))
  }

  /** Returns the fields of a blueprint's status that describe its tasks. */
  statusOf(blueprint: string): Pick<BlueprintStatus, 'tasks' | 'awaitedTask'> {
    const { blueprints, tasks } = this.#options.state.records
    const record = blueprints.get(blueprint)?.record
    const awaited = awaitedTask(record?.canary?.version ?? record?.desired, tasks)
    const isWaiting = awaited !== undefined && !isFinished(awaited)
    return {
      tasks: this.list(blueprint),
      awaitedTask: isWaiting ? this.#describe(awaited) : undefined,
    }
  }

  /**
   * Returns a task with a page of its output, starting at `from`. The task's state is read before
   * its log, so a task that is reported as finished has already written all of its output.
   */
  async output(blueprint: string, id: string, from: LogPosition): Reply<TaskOutput> {
    const { state, readLog } = this.#options
    if (!state.records.tasks.has(id)) {
      // Another node may have just created the task.
      const read = await state.read()
      if (!read.ok) return err(unavailable(read.error.reason))
    }
    const task = state.records.tasks.get(id)?.record
    if (task?.blueprint !== blueprint) return err(missingTask(blueprint, id))
    return ok({ task: this.#describe(task), output: await readLog(task.node, id, from) })
  }

  #describe(task: TaskRecord): Task {
    const { id, blueprint, slice, artifact, args, node, by, createdMs, state, exitCode } = task
    return {
      id,
      blueprint,
      slice,
      artifact,
      args,
      node,
      isBeforeRollout: task.isBeforeRollout,
      by,
      createdMs,
      state,
      exitCode,
      isOutputIncomplete: task.isOutputIncomplete,
      reason: task.reason ?? this.#activityOf(task),
    }
  }

  #activityOf(task: TaskRecord): string {
    const { state, statusReports, isActive } = this.#options
    if (!statusReports.isReachable(task.node)) return `is on ${task.node}, which is not responding`
    if (task.state === 'running') {
      const isStopping = task.stoppedBy !== undefined || task.isOverdue
      return `is ${isStopping ? 'stopping' : 'running'} on ${task.node}`
    }
    const blocker = blockerOf(task, state.records, isActive)
    return blocker === undefined ? `is starting on ${task.node}` : `is waiting for ${blocker}`
  }
}

function missingSlice({ name, slices }: Deployment, slice: string | undefined): PlatformRefusal {
  const sliceNames = slices.map((candidate) => candidate.name)
  const available = `available: ${sliceNames.join(', ') || 'none'}`
  if (slice !== undefined) {
    return { kind: 'not-found', detail: `${name} has no slice "${slice}"; ${available}` }
  }
  const next = `aether task run ${shellWord(name)} <slice> -- <arguments>`
  return { kind: 'invalid', detail: `specify which slice of ${name} to run; ${available}`, next }
}

function missingTask(blueprint: string, id: string): PlatformRefusal {
  const next = `aether task list ${shellWord(blueprint)}`
  return { kind: 'not-found', detail: `${blueprint} has no task "${id}"`, next }
}
