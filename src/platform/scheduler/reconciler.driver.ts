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
import { ASSIGNMENTS, BLUEPRINTS, encodeBlueprintRecord, encodeRecord } from '../state/records.ts'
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
  readonly isKnownByAll: (feature: 'data-directories') => boolean
  /** Removes what earlier versions of blueprints have left in the control state. */
  readonly tidy: () => Promise<void>
  readonly lastLines: (instance: string, reason: string) => Promise<readonly string[]>
  readonly newRequestId: () => RequestId
  readonly report: Report
  readonly jobs: Jobs
  readonly clock?: MonotonicClock
}

/**
 * Turns blueprints into instances on nodes, step by step. Every voter would decide the same; by
 * convention the lowest one that is up writes. A write fails if the records have changed since the
 * decision.
 */
export class Reconciler {
  readonly #options: ReconcilerOptions
  readonly #clock: MonotonicClock
  #stepped = Promise.resolve()
  /**
   * Since when the change of a blueprint seems to have failed; a node's report may just be late.
   */
  readonly #failingSince = new Map<string, number>()
  #leaderSinceMs: number | undefined
  #isAsking = false
  /** By blueprint, what was reported last of what could not be carried out. */
  readonly #faults = new Map<string, string>()
  readonly #job: Job

  constructor(options: ReconcilerOptions) {
    this.#options = options
    this.#clock = options.clock ?? systemClock
    options.state.onChange(() => this.reconcile())
    // Instances also move without an event, when a node stays down.
    this.#job = options.jobs.start({
      name: 'reconciler',
      intervalMs: POLL_INTERVAL_MS,
      run: async () => {
        if (!this.#mayDecide()) return undefined
        const step = this.#step()
        this.#stepped = step.then(
          () => {},
          () => {},
        )
        return step
      },
      failure: 'instances could not be placed',
      backOff: 'none',
    })
  }

  /** Call it when something has changed that may affect instances. */
  reconcile(): void {
    this.#job.wake()
  }

  /** Resolves when all that was decided before is written. */
  settled(): Promise<void> {
    return this.#stepped
  }

  /** Why no node can take an instance that the blueprint lacks; undefined if that is not so. */
  unplacedReason(name: string): string | undefined {
    const { progress } = decide(this.#world()).find((it) => it.name === name) ?? {}
    if (progress?.kind !== 'failed' || progress.instance !== undefined) return undefined
    return `${progress.slice} cannot start: ${progress.reason}`
  }

  close(): Promise<void> {
    return this.#job.close()
  }

  /**
   * A fault in one blueprint holds back no other, and never ends the node: the next leader would
   * fail too.
   */
  async #step(): Promise<JobResult> {
    let failure: JobResult
    const world = this.#world()
    for (const decision of decide(world)) {
      const { name } = decision
      try {
        failure = (await this.#carryOut(decision, world)) ?? failure
        this.#faults.delete(name)
      } catch (cause) {
        const reason = errorMessage(cause)
        if (this.#faults.get(name) !== reason) {
          this.#options.report('warn', NOT_CARRIED_OUT, { blueprint: name, reason })
        }
        this.#faults.set(name, reason)
        failure = err({ reason: `${name}: ${reason}` })
      }
    }
    await this.#options.tidy()
    return failure
  }

  /**
   * After a full restart it takes a while until all nodes have reported their instances; until then
   * nothing is moved.
   */
  #mayDecide(): boolean {
    const { blueprints, assignments } = this.#options.state.records
    if (blueprints.size === 0 && assignments.size === 0) return false
    const status = this.#options.members.status()
    if (!isLeader(status)) {
      this.#leaderSinceMs = undefined
      return false
    }
    this.#leaderSinceMs ??= this.#clock.nowMs()
    if (this.#clock.nowMs() - this.#leaderSinceMs >= SETTLE_MS) return true
    const known = this.#options.statusReports.nodes()
    if (status.members.every(({ id }) => known.has(id))) return true
    this.#ask()
    return false
  }

  /** Nodes on which nothing changes say nothing by themselves. */
  #ask(): void {
    if (this.#isAsking) return
    this.#isAsking = true
    void this.#options.statusReports.ask().finally(() => {
      this.#isAsking = false
    })
  }

  #world(): World {
    const { statusReports, state, isActive } = this.#options
    const { blueprints, assignments, directories } = state.records
    for (const { record } of assignments.values()) {
      for (const { node } of record.instances) statusReports.noteAssigned(node)
    }
    return {
      blueprints,
      assignments,
      directories,
      hosts: statusReports.hosts(),
      nodes: statusReports.nodes(),
      isActive,
    }
  }

  async #carryOut(decision: Decision, world: World): Promise<JobResult> {
    const { control, state, newRequestId, lastLines, report } = this.#options
    const { name, assignment, progress } = decision
    // The revisions at the time of the decision: if they have changed since, the write is refused.
    const assigned = world.assignments.get(name)
    const read = world.blueprints.get(name)
    const operations: ControlOperation[] = []
    const preconditions: ControlPrecondition[] = [
      { key: BLUEPRINTS + name, revision: read?.revision ?? 'absent' },
      { key: ASSIGNMENTS + name, revision: assigned?.revision ?? 'absent' },
    ]
    if (this.#options.isKnownByAll('data-directories')) {
      const change = directoriesChange(name, world, decision.directories)
      operations.push(...change.operations)
      preconditions.push(...change.preconditions)
    }
    const key = ASSIGNMENTS + name
    if (assignment === undefined) operations.push({ kind: 'delete', key })
    else if (JSON.stringify(assignment) !== JSON.stringify(assigned?.record)) {
      operations.push({ kind: 'put', key, value: encodeRecord(assignment) })
    }
    if (read !== undefined && this.#isCertain(decision)) {
      const { canary, state: before } = read.record
      const isChanging =
        progress.kind === 'failed' && (before === 'changing' || canary !== undefined)
      const log =
        isChanging && progress.instance ? await lastLines(progress.instance, progress.reason) : []
      const record = nextRecord(read.record, decision, log)
      if (record !== undefined) {
        operations.push({
          kind: 'put',
          key: BLUEPRINTS + name,
          value: encodeBlueprintRecord(record),
        })
        const { failure, state: reached, desired } = record
        if (isChanging)
          report('warn', CHANGE_FAILED, { blueprint: name, ...failure, log: undefined })
        else
          report('info', CHANGED, { blueprint: name, revision: desired.revision, state: reached })
      }
    }
    if (operations.length === 0) return undefined
    const written = await control.write(operations, { preconditions, requestId: newRequestId() })
    // The records show the outcome.
    await state.read()
    return written.ok || written.error.kind === 'conflict' ? undefined : err(written.error)
  }

  /** A failure counts only when it has lasted for a while. */
  #isCertain({ name, progress: { kind } }: Decision): boolean {
    if (kind !== 'failed') {
      this.#failingSince.delete(name)
      return true
    }
    const since = this.#failingSince.get(name) ?? this.#clock.nowMs()
    this.#failingSince.set(name, since)
    return this.#clock.nowMs() - since >= FAILING_MS
  }
}

const CHANGED = 'a blueprint rollout finished'
const CHANGE_FAILED = 'a blueprint rollout failed'
const NOT_CARRIED_OUT = 'could not reconcile a blueprint'

const POLL_INTERVAL_MS = 500

/** For members without a report: they are down, or of a release that runs no applications. */
const SETTLE_MS = 15_000

const FAILING_MS = 1_500
