import type { NodeId, RequestId } from '../../base/ids.ts'
import type { Job, JobResult, Jobs } from '../../base/jobs.ts'
import type { ControlOperation, ControlPrecondition, ControlStore } from '../../base/port.ts'
import { err, type Result } from '../../base/result.ts'
import type { ClusterAdmin } from '../../cluster/membership/index.ts'
import type { AgentOptions, Launch } from '../agent/agent.driver.ts'
import type { StatusReports } from '../agent/status-reports.driver.ts'
import { LEASE_MS } from '../agent/workloads.ts'
import { DEFAULT_STOP_TIMEOUT_MS } from '../blueprint/index.ts'
import type { InstanceSpec, InstanceStatus } from '../runner/index.ts'
import { isLeader } from '../scheduler/leader.ts'
import { BLUEPRINTS, type DeployedSlice, type Records, sliceOf, TASKS } from '../state/records.ts'
import type { PlatformState } from '../state/state.driver.ts'
import {
  notStarted,
  type TaskRecord,
  type TaskResult,
  unfinishedTasks,
} from '../state/task-record.ts'
import { putTask } from './new-task.ts'
import {
  blockerOf,
  expiredTasks,
  lostResultOf,
  resultOf,
  stopResultOf,
  timeoutChangeOf,
  versionOf,
} from './task-rules.ts'

export type TaskAgentOptions = Pick<AgentOptions, 'prepare' | 'run'> & {
  readonly self: NodeId
  /** True for a standalone node, whose tasks need no lease. */
  readonly isAlone: boolean
  readonly control: ControlStore
  readonly state: PlatformState
  readonly members: Pick<ClusterAdmin, 'status'>
  readonly statusReports: StatusReports
  readonly isActive: (service: string) => boolean
  readonly newRequestId: () => RequestId
  readonly jobs: Jobs
}

type Preparation = {
  readonly claim: string
  /** Undefined while the preparation is in progress. */
  launch: Result<Launch, { readonly detail: string }> | undefined
}

/**
 * Runs this node's tasks and records their results. On the leader, it also gives up the tasks of
 * lost nodes, and deletes old records.
 *
 * A task starts at most once. A node process claims it with a conditional write, and only that
 * process lets the runner start it. A later process only collects the result. The runner, in turn,
 * never starts an id twice.
 */
export class TaskAgent {
  readonly #options: TaskAgentOptions
  readonly #preparations = new Map<string, Preparation>()
  #statuses: readonly InstanceStatus[] = []
  /** The ids in the list that was last sent to the runner. */
  #sentIds: string | undefined
  #isOpen = false
  /**
   * Background job. It is created with the first task, so that a cluster without tasks has no
   * timer.
   */
  #job: Job | undefined

  constructor(options: TaskAgentOptions) {
    this.#options = options
    options.state.onChange(() => this.#update())
  }

  /** Starts the agent. Call it when the records are loaded and the runner has reported. */
  open(): void {
    this.#isOpen = true
    this.#update()
  }

  noteStatuses(statuses: readonly InstanceStatus[]): void {
    this.#statuses = statuses
    this.#job?.wake()
  }

  async close(): Promise<void> {
    this.#isOpen = false
    await this.#job?.close()
  }

  #update(): void {
    if (!this.#isOpen) return
    const { self, state, jobs, run } = this.#options
    const { records } = state
    const localTasks = unfinishedTasks(records.tasks).filter(({ node }) => node === self)
    for (const id of this.#preparations.keys()) {
      if (localTasks.every((task) => task.id !== id)) this.#preparations.delete(id)
    }
    const running = localTasks.filter((it) => it.state === 'running' && !stopResultOf(it, records))
    const ids = running.map(({ id }) => id).join()
    if (ids !== this.#sentIds) run(running.map((task) => this.#specOf(task, records)))
    this.#sentIds = ids
    if (records.tasks.size === 0) return
    this.#job ??= jobs.start({
      name: 'tasks',
      run: () => this.#step(),
      failure: 'the state of a task could not be recorded',
      backOff: 'none',
    })
    this.#job.wake()
  }

  #specOf({ id, blueprint, build, claim }: TaskRecord, records: Records): InstanceSpec {
    const slice = sliceOf(records.blueprints.get(blueprint)?.record, build)
    const preparation = this.#preparations.get(id)
    const launch = preparation?.claim === claim ? preparation?.launch : undefined
    return {
      ...(launch?.ok ? launch.value : NO_LAUNCH),
      id,
      revision: build,
      task: { mayStart: launch?.ok === true },
      ports: slice?.ports,
      isWorker: true,
      startTimeoutMs: START_TIMEOUT_MS,
      graceMs: slice?.stopTimeoutMs ?? DEFAULT_STOP_TIMEOUT_MS,
      outlivesNodeMs: this.#options.isAlone ? undefined : LEASE_MS,
    }
  }

  async #step(): Promise<JobResult> {
    const { self, state, members } = this.#options
    const { records } = state
    const isLeading = isLeader(members.status())
    const unfinished = unfinishedTasks(records.tasks)
    // Poll, since no event fires when a service has started or a node has been down long enough.
    if (unfinished.length > 0) this.#job?.wake(POLL_INTERVAL_MS)
    let failure: JobResult
    for (const task of unfinished) {
      const isLocal = task.node === self
      if (!isLocal && !isLeading) continue
      const change = isLocal ? this.#nextChange(task, records) : this.#lostResult(task)
      if (change === undefined) continue
      const result = await this.#writeChange(task, change, records)
      failure = result ?? failure
    }
    if (failure !== undefined || !isLeading) return failure
    return this.#deleteExpired()
  }

  /** Returns the next change to the record of one of this node's tasks, if a change is due. */
  #nextChange(task: TaskRecord, records: Records): Partial<TaskRecord> | undefined {
    if (task.state === 'running') {
      const status = this.#statuses.find(({ id }) => id === task.id)
      const timeout = timeoutChangeOf(task, Date.now())
      if (status === undefined) return stopResultOf(task, records) ?? timeout
      if (status.exit === undefined) return timeout
      return { ...resultOf(status.exit), isOutputIncomplete: status.exit.isOutputIncomplete }
    }
    const slice = versionOf(task, records)?.slices.find(({ name }) => name === task.slice)
    if (slice === undefined) return notStarted('its revision was replaced or deleted')
    if (blockerOf(task, records, this.#options.isActive) !== undefined) return undefined
    const { claim, launch } = this.#preparations.get(task.id) ?? this.#prepare(task, slice)
    if (launch === undefined) return undefined
    if (!launch.ok) return notStarted(launch.error.detail)
    return { state: 'running', claim, startedMs: Date.now() }
  }

  #prepare({ id, blueprint, args, env: taskEnv }: TaskRecord, slice: DeployedSlice): Preparation {
    const { prepare, newRequestId } = this.#options
    const preparation: Preparation = { claim: newRequestId(), launch: undefined }
    this.#preparations.set(id, preparation)
    const env = { ...slice.env, ...taskEnv, AETHER_TASK: id }
    void prepare({
      id,
      blueprint,
      slice: { ...slice, args, env, hasData: false },
      isLeaving: false,
    })
      .catch((cause: Error) => err({ detail: cause.message }))
      .then((launch) => {
        preparation.launch = launch
        this.#job?.wake()
      })
    return preparation
  }

  #lostResult(task: TaskRecord): TaskResult | undefined {
    const { statusReports } = this.#options
    statusReports.noteAssigned(task.node)
    return lostResultOf(task, statusReports.hosts())
  }

  /** Changes a task, unless it or its blueprint has changed since `records` were read. */
  #writeChange(
    task: TaskRecord,
    change: Partial<TaskRecord>,
    records: Records,
  ): Promise<JobResult> {
    const unchanged = [
      { key: TASKS + task.id, revision: records.tasks.get(task.id)?.revision ?? 'absent' } as const,
      blueprintUnchanged(task.blueprint, records),
    ]
    return this.#write([putTask({ ...task, ...change })], unchanged)
  }

  /** Deletes the expired records of one blueprint. The change triggers the next step. */
  async #deleteExpired(): Promise<JobResult> {
    const { records } = this.#options.state
    const names = new Set([...records.tasks.values()].map(({ record }) => record.blueprint))
    for (const name of names) {
      const expired = expiredTasks(name, records)
      if (expired.length === 0) continue
      const deletions = expired.map(({ id }) => ({ kind: 'delete', key: TASKS + id }) as const)
      return this.#write(deletions, [blueprintUnchanged(name, records)])
    }
    return undefined
  }

  async #write(
    operations: readonly ControlOperation[],
    preconditions: readonly ControlPrecondition[],
  ): Promise<JobResult> {
    const { control, state, newRequestId } = this.#options
    const written = await control.write(operations, { preconditions, requestId: newRequestId() })
    await state.read()
    if (written.ok || written.error.kind === 'conflict') return undefined
    return err(written.error)
  }
}

function blueprintUnchanged(name: string, { blueprints }: Records): ControlPrecondition {
  return { key: BLUEPRINTS + name, revision: blueprints.get(name)?.revision ?? 'absent' }
}

/** Placeholder launch for a task that an earlier process of this node has claimed. */
const NO_LAUNCH: Launch = { command: '', args: [], env: {}, cwd: '/', memoryBytes: 0 }

/** Time limit for spawning the process. A task has no health check. */
const START_TIMEOUT_MS = 2 * 60_000

const POLL_INTERVAL_MS = 500
