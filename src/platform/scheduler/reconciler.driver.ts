import type { MonotonicClock } from '../../base/clock.ts'
import type { RequestId } from '../../base/ids.ts'
import type { Job, JobResult, Jobs } from '../../base/jobs.ts'
import type { ControlOperation, ControlPrecondition, ControlStore } from '../../base/port.ts'
import { err } from '../../base/result.ts'
import { systemClock } from '../../base/system-clock.driver.ts'
import { errorMessage } from '../../base/text.ts'
import type { Report } from '../../cluster/index.ts'
import type { ClusterAdmin } from '../../cluster/membership/index.ts'
import type { StatusReports } from '../agent/status-reports.driver.ts'
import { directoriesChange } from '../data/directories.ts'
import { HELD } from '../refusal.ts'
import {
  ASSIGNMENTS,
  BLUEPRINTS,
  type BlueprintRecord,
  encodeBlueprintRecord,
  encodeRecord,
} from '../state/records.ts'
import type { PlatformState } from '../state/state.driver.ts'
import { isLeader } from './leader.ts'
import { nextRecord } from './rollback.ts'
import { type Decision, decide, type World } from './scheduler.ts'

export type ReconcilerOptions = {
  readonly control: ControlStore
  readonly members: Pick<ClusterAdmin, 'status'>
  readonly state: PlatformState
  readonly statusReports: StatusReports
  readonly isActive: World['isActive']
  /**
   * Does housekeeping after each step, such as deleting the control state entries that only earlier
   * blueprint versions needed.
   */
  readonly tidy: () => Promise<void>
  readonly lastLines: (instance: string, reason: string) => Promise<readonly string[]>
  readonly newRequestId: () => RequestId
  readonly report: Report
  readonly jobs: Jobs
  readonly clock?: MonotonicClock
}

/**
 * Assigns the instances of blueprints to nodes, one step at a time. It acts only on the leader. A
 * write fails if the blueprint's records have changed since the decision.
 */
export class Reconciler {
  readonly #options: ReconcilerOptions
  readonly #clock: MonotonicClock
  #lastStep = Promise.resolve()
  /** Time since which each blueprint's rollout has looked failed. */
  readonly #failingSinceMs = new Map<string, number>()
  #leaderSinceMs: number | undefined
  #isRequestingReports = false
  /** Last logged error by blueprint, to avoid logging it repeatedly. */
  readonly #lastErrors = new Map<string, string>()
  readonly #job: Job

  constructor(options: ReconcilerOptions) {
    this.#options = options
    this.#clock = options.clock ?? systemClock
    options.state.onChange(() => this.reconcile())
    // Poll too, since no event fires when a node has been down long enough for a takeover.
    this.#job = options.jobs.start({
      name: 'reconciler',
      intervalMs: POLL_INTERVAL_MS,
      run: async () => {
        if (!this.#mayDecide()) return undefined
        const step = this.#step()
        this.#lastStep = step.then(
          () => {},
          () => {},
        )
        return step
      },
      failure: 'instances could not be placed',
      backOff: 'none',
    })
  }

  /** Schedules a step. Call it after any change that may affect instances. */
  reconcile(): void {
    this.#job.wake()
  }

  /** Resolves when the current step, if any, has finished writing its decisions. */
  settled(): Promise<void> {
    return this.#lastStep
  }

  /** Explains why a missing instance of the blueprint cannot be placed, if that is the case. */
  unplacedReason(name: string): string | undefined {
    if (this.#options.state.records.isHeld) return `Held: ${HELD.detail}; ${HELD.next}`
    const { progress } = decide(this.#world()).find((it) => it.name === name) ?? {}
    if (progress?.kind !== 'failed' || progress.instance !== undefined) return undefined
    return `${progress.slice} cannot start: ${progress.reason}`
  }

  close(): Promise<void> {
    return this.#job.close()
  }

  /**
   * Applies one decision per blueprint. An exception for one blueprint neither blocks the others
   * nor crashes the node, since the next leader would crash too.
   */
  async #step(): Promise<JobResult> {
    let failure: JobResult
    const world = this.#world()
    for (const decision of decide(world)) {
      const { name } = decision
      try {
        const result = await this.#apply(decision, world)
        failure = result ?? failure
        this.#lastErrors.delete(name)
      } catch (cause) {
        const reason = errorMessage(cause)
        if (this.#lastErrors.get(name) !== reason) {
          this.#options.report('warn', RECONCILE_FAILED, { blueprint: name, reason })
        }
        this.#lastErrors.set(name, reason)
        failure = err({ reason: `${name}: ${reason}` })
      }
    }
    await this.#options.tidy()
    return failure
  }

  /**
   * Reports whether this node may schedule now. A new leader first waits up to `SETTLE_MS` until
   * all nodes have reported their instances, which takes a while after a full restart.
   */
  #mayDecide(): boolean {
    const { blueprints, assignments, isHeld } = this.#options.state.records
    if (isHeld || (blueprints.size === 0 && assignments.size === 0)) return false
    const status = this.#options.members.status()
    if (!isLeader(status)) {
      this.#leaderSinceMs = undefined
      return false
    }
    this.#leaderSinceMs ??= this.#clock.nowMs()
    if (this.#clock.nowMs() - this.#leaderSinceMs >= SETTLE_MS) return true
    const reportedNodes = this.#options.statusReports.nodes()
    if (status.members.every(({ id }) => reportedNodes.has(id))) return true
    this.#requestReports()
    return false
  }

  /** Requests a report from every node, since nodes report on their own only after a change. */
  #requestReports(): void {
    if (this.#isRequestingReports) return
    this.#isRequestingReports = true
    void this.#options.statusReports.ask().finally(() => {
      this.#isRequestingReports = false
    })
  }

  #world(): World {
    const { statusReports, state, isActive } = this.#options
    const { blueprints, assignments, directories, tasks } = state.records
    for (const { record } of assignments.values()) {
      for (const { node } of record.instances) statusReports.noteAssigned(node)
    }
    return {
      blueprints,
      assignments,
      directories,
      tasks,
      hosts: statusReports.hosts(),
      nodes: statusReports.nodes(),
      isActive,
    }
  }

  async #apply(decision: Decision, world: World): Promise<JobResult> {
    const { control, state, newRequestId, lastLines } = this.#options
    const { name, assignment, progress } = decision
    // Require the revisions that the decision was based on, so that a stale write is rejected.
    const assigned = world.assignments.get(name)
    const blueprint = world.blueprints.get(name)
    const operations: ControlOperation[] = []
    const preconditions: ControlPrecondition[] = [
      { key: BLUEPRINTS + name, revision: blueprint?.revision ?? 'absent' },
      { key: ASSIGNMENTS + name, revision: assigned?.revision ?? 'absent' },
    ]
    const change = directoriesChange(name, world, decision.directories)
    operations.push(...change.operations)
    preconditions.push(...change.preconditions)
    const key = ASSIGNMENTS + name
    if (assignment === undefined) operations.push({ kind: 'delete', key })
    else if (JSON.stringify(assignment) !== JSON.stringify(assigned?.record)) {
      operations.push({ kind: 'put', key, value: encodeRecord(assignment) })
    }
    if (blueprint !== undefined && this.#confirmProgress(decision)) {
      const hasRolloutFailed = progress.kind === 'failed' && isRollingOut(blueprint.record)
      let log: readonly string[] = []
      if (hasRolloutFailed && progress.instance) {
        log = await lastLines(progress.instance, progress.reason)
      }
      const record = nextRecord(blueprint.record, decision, log)
      if (record !== undefined) {
        const value = encodeBlueprintRecord(record)
        operations.push({ kind: 'put', key: BLUEPRINTS + name, value })
        if (hasRolloutFailed) this.#logRolloutFailed(name, record)
        else this.#logRolloutFinished(name, record)
      }
    }
    if (operations.length === 0) return undefined
    const written = await control.write(operations, { preconditions, requestId: newRequestId() })
    // Reload the records, which also shows whether a write with an unknown outcome succeeded.
    await state.read()
    if (written.ok || written.error.kind === 'conflict') return undefined
    return err(written.error)
  }

  #logRolloutFailed(blueprint: string, { failure }: BlueprintRecord): void {
    this.#options.report('warn', ROLLOUT_FAILED, { blueprint, ...failure, log: undefined })
  }

  #logRolloutFinished(blueprint: string, { desired, state }: BlueprintRecord): void {
    this.#options.report('info', ROLLOUT_FINISHED, { blueprint, revision: desired.revision, state })
  }

  /**
   * Reports whether a decision's progress can be recorded. A failure must first persist for
   * `FAILURE_CONFIRM_MS`.
   */
  #confirmProgress({ name, progress: { kind } }: Decision): boolean {
    if (kind !== 'failed') {
      this.#failingSinceMs.delete(name)
      return true
    }
    const sinceMs = this.#failingSinceMs.get(name) ?? this.#clock.nowMs()
    this.#failingSinceMs.set(name, sinceMs)
    return this.#clock.nowMs() - sinceMs >= FAILURE_CONFIRM_MS
  }
}

function isRollingOut({ state, canary }: BlueprintRecord): boolean {
  return state === 'changing' || canary !== undefined
}

const ROLLOUT_FINISHED = 'a blueprint rollout finished'
const ROLLOUT_FAILED = 'a blueprint rollout failed'
const RECONCILE_FAILED = 'could not reconcile a blueprint'

const POLL_INTERVAL_MS = 500

/**
 * Maximum wait of a new leader for all reports. A member may be down, or run a release without
 * applications.
 */
const SETTLE_MS = 15_000

/** Time for which a failure must persist, since a node's report may just be late. */
const FAILURE_CONFIRM_MS = 1_500
