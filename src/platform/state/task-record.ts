import type { Digest, NodeId } from '../../base/ids.ts'

/**
 * A task: one run of a slice's jar with other arguments. Its state only moves forward, from
 * `pending` through `running` to a result, which is final.
 */
export type TaskRecord = {
  /** `<blueprint>.<slice>.task-<random>`. It is also the id of the task's instance. */
  readonly id: string
  readonly blueprint: string
  readonly slice: string
  readonly artifact: string
  /** The build whose jar, settings and secrets the task uses. */
  readonly build: string
  /** The jar and the class path list. Nodes keep them even if the task outlives its revision. */
  readonly jar: Digest
  readonly classPathList?: Digest | undefined
  readonly memoryBytes: number
  readonly args: readonly string[]
  /** Variables in addition to the slice's. Secrets are references, never values. */
  readonly env?: Readonly<Record<string, string>> | undefined
  readonly timeoutMs?: number | undefined
  /** When the task was claimed, by the clock of its node. Absent in records of older releases. */
  readonly startedMs?: number | undefined
  /** Set when the task has exceeded `timeoutMs`, and has to stop. */
  readonly isOverdue?: true | undefined
  /** The only node that may run the task. */
  readonly node: NodeId
  /** Whether the task comes from the blueprint's `[before_rollout]`. */
  readonly isBeforeRollout: boolean
  readonly by: string
  readonly createdMs: number
  readonly state: 'pending' | 'running' | TaskResult['state']
  /** Identifies the node process that set the state to `running`. Only that process may start it. */
  readonly claim?: string | undefined
  /** Who has requested that the task stops. */
  readonly stoppedBy?: string | undefined
  readonly exitCode?: number | undefined
  readonly reason?: string | undefined
  readonly isOutputIncomplete?: boolean | undefined
}

export type TaskResult = {
  readonly state: 'succeeded' | 'failed' | 'unknown'
  /** Set only if the program exited by itself. */
  readonly exitCode?: number | undefined
  /** Human-readable outcome, as a phrase that follows "the task". */
  readonly reason: string
}

export function isFinished({ state }: Pick<TaskRecord, 'state'>): boolean {
  return state !== 'pending' && state !== 'running'
}

/** Returns the result of a task that may have done all, some or none of its work. */
export function unknownResult(cause: string): TaskResult {
  return { state: 'unknown', reason: `has an unknown result, because ${cause}` }
}

export function notStarted(cause: string): TaskResult {
  return { state: 'failed', reason: `was not started, because ${cause}` }
}

export function unfinishedTasks(
  tasks: ReadonlyMap<string, { readonly record: TaskRecord }>,
): readonly TaskRecord[] {
  return [...tasks.values()].map(({ record }) => record).filter((task) => !isFinished(task))
}
