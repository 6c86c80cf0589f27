import { createHash } from 'node:crypto'
import type { MonotonicClock, Timer } from '../../base/clock.ts'
import type { NodeId } from '../../base/ids.ts'
import { oncePerObject } from '../../base/once-per-object.ts'
import { err, type Result } from '../../base/result.ts'
import { systemClock } from '../../base/system-clock.driver.ts'
import { DEFAULT_STOP_TIMEOUT_MS } from '../blueprint/index.ts'
import type { InstanceSpec, InstanceStatus } from '../runner/index.ts'
import type { Records } from '../state/records.ts'
import type { InstanceReport } from '../state/report.ts'
import type { PlatformState } from '../state/state.driver.ts'
import { type Plan, planWorkloads, SERVICE_OWNER, type Workload } from './workloads.ts'

/** The parameters for starting a slice's process on this node. */
export type Launch = Pick<
  InstanceSpec,
  | 'command'
  | 'args'
  | 'env'
  | 'cwd'
  | 'user'
  | 'isolation'
  | 'memoryBytes'
  | 'listen'
  | 'files'
  | 'verbatimEnv'
>

export type AgentOptions = {
  readonly self: NodeId
  readonly state: PlatformState
  /** Fetches and prepares the jar. May be slow, and is retried after a failure. */
  readonly prepare: (workload: Workload) => Promise<Result<Launch, { readonly detail: string }>>
  /** Sends the runner the complete list of instances. */
  readonly run: (specs: readonly InstanceSpec[]) => void
  /** Reports whether the instance has requests in flight or may still receive new requests. */
  readonly isBusy: (id: string) => boolean
  /** Returns how long the instance keeps running when this node is unresponsive or partitioned. */
  readonly outlivesNodeMs: (workload: Workload) => number | undefined
  /** Called when the state of an instance has changed. */
  readonly changed: () => void
  readonly clock?: MonotonicClock
}

/**
 * Runs the instances that are assigned to this node: prepares them and keeps the runner's instance
 * list up to date. An instance that is marked as leaving, or whose build changes, is drained first.
 */
export class Agent {
  readonly #options: AgentOptions
  readonly #clock: MonotonicClock
  /** Pending and finished preparations, keyed by `launchKey`. */
  readonly #preparations = new Map<string, Preparation>()
  /** The specs last sent to the runner, by instance id. */
  #specs: ReadonlyMap<string, InstanceSpec> = new Map()
  /** Time at which each draining instance stopped receiving new requests, by instance id. */
  readonly #drainStartMs = new Map<string, number>()
  readonly #planOf = oncePerObject((records: Records) => planWorkloads(this.#options.self, records))
  #statuses: readonly InstanceStatus[] = []
  #seenRevisions: Readonly<Record<string, number>> = {}
  #isFirstUpdate = true
  #isClosed = false
  #timer: Timer | undefined

  constructor(options: AgentOptions) {
    this.#options = options
    this.#clock = options.clock ?? systemClock
    options.state.onChange(() => this.update())
  }

  /** Records the instance statuses that the runner has reported. */
  noteStatuses(statuses: readonly InstanceStatus[]): void {
    this.#statuses = statuses
    this.#options.changed()
  }

  /** Revision of the assignment that this node has acted on, by blueprint. */
  get seen(): Readonly<Record<string, number>> {
    return this.#seenRevisions
  }

  /** Returns the state of all instances that this node runs or is about to run. */
  reports(): readonly InstanceReport[] {
    const { workloads } = this.#plan()
    const running = new Map(this.#statuses.map((status) => [status.id, status]))
    const workloadsById = new Map(workloads.map((workload) => [workload.id, workload]))
    const assigned = workloads.flatMap((workload) => {
      const status = running.get(workload.id) ?? this.#pendingStatus(workload)
      if (status === undefined) return []
      return [reportOf(status, workload.blueprint, workload.slice.name)]
    })
    const unassigned = this.#statuses
      .filter(({ id }) => !workloadsById.has(id))
      .map(reportOfUnknownInstance)
    return [...assigned, ...unassigned]
  }

  /**
   * Recomputes the instance list from the assignments, and sends it to the runner if it has
   * changed.
   */
  update(): void {
    // A node that stops before it has read the records must not treat them as empty.
    if (this.#isClosed) return
    const { workloads, remnants, seen } = this.#plan()
    for (const workload of workloads) this.#prepare(workload)
    const launchKeys = new Set(workloads.map(launchKey))
    for (const key of this.#preparations.keys())
      if (!launchKeys.has(key)) this.#preparations.delete(key)
    // The runner stops surviving instances that are missing from the first list, so that list has
    // to wait until all preparations have finished.
    const isPreparing = [...this.#preparations.values()].some(
      ({ outcome }) => outcome === undefined,
    )
    const isFirst = this.#isFirstUpdate
    if (isFirst && isPreparing) return
    this.#isFirstUpdate = false
    this.#seenRevisions = seen
    const specs = [
      ...workloads.flatMap((workload) => this.#nextSpec(workload) ?? []),
      ...remnants.flatMap((remnant) => this.#nextRemnantSpec(remnant) ?? []),
    ]
    for (const id of this.#drainStartMs.keys()) {
      if (!specs.some((spec) => spec.id === id)) this.#drainStartMs.delete(id)
    }
    const isUnchanged =
      specs.length === this.#specs.size && specs.every((spec) => this.#specs.get(spec.id) === spec)
    this.#specs = new Map(specs.map((spec) => [spec.id, spec]))
    // Send the first list even if it is empty: it stops instances left by the previous node
    // process.
    if (isFirst || !isUnchanged) this.#options.run(specs)
    this.#options.changed()
    if (this.#drainStartMs.size > 0) this.#updateLater()
  }

  close(): void {
    this.#isClosed = true
    this.#timer?.cancel()
  }

  #plan(): Plan {
    return this.#planOf(this.#options.state.records)
  }

  #updateLater(): void {
    this.#timer?.cancel()
    this.#timer = this.#clock.after(POLL_INTERVAL_MS, () => this.update())
  }

  /**
   * Returns the spec that the runner should have for a workload now. Returns undefined if the
   * instance has no spec yet and is not prepared, or is leaving and has drained. Starts the drain
   * of an instance that has to stop.
   */
  #nextSpec(workload: Workload): InstanceSpec | undefined {
    const { id, slice, isLeaving } = workload
    const outlivesNodeMs = this.#options.outlivesNodeMs(workload)
    const lastSpec = this.#specs.get(id)
    // The lease changes when a slice becomes a singleton, without a restart of its process.
    const hasLeaseChanged = lastSpec !== undefined && lastSpec.outlivesNodeMs !== outlivesNodeMs
    const current = hasLeaseChanged ? { ...lastSpec, outlivesNodeMs } : lastSpec
    const isReplaced = current !== undefined && parseBuild(current.revision) !== slice.build
    const mustDrain = current !== undefined && (isLeaving || isReplaced)
    if (mustDrain && !this.#hasDrained(id)) return current
    if (isLeaving) return undefined
    const launch = this.#preparations.get(launchKey(workload))?.outcome
    // Each preparation creates its own `env` object, so its identity reveals a new preparation.
    const hasNewLaunch = launch?.ok && launch.value.env !== current?.env
    if (current !== undefined && !isReplaced && !hasNewLaunch) return current
    this.#drainStartMs.delete(id)
    if (!launch?.ok) return current
    return {
      ...launch.value,
      id,
      revision: revisionOf(workload, launch.value),
      health: slice.health,
      ports: slice.ports,
      healthPort: slice.healthPort,
      isWorker: slice.isWorker,
      mayBeWorker: slice.mayBeWorker,
      startTimeoutMs: slice.startTimeoutMs,
      graceMs: graceMsOf(workload),
      outlivesNodeMs,
    }
  }

  #nextRemnantSpec({ id, isLeaving }: Plan['remnants'][number]): InstanceSpec | undefined {
    const current = this.#specs.get(id)
    if (current === undefined || !isLeaving) return current
    return this.#hasDrained(id) ? undefined : current
  }

  /**
   * Reports whether an instance's drain is over: it is idle after `DRAIN_MIN_MS`, or `DRAIN_MAX_MS`
   * have passed. The first call starts the drain timer.
   */
  #hasDrained(id: string): boolean {
    const nowMs = this.#clock.nowMs()
    const sinceMs = this.#drainStartMs.get(id) ?? nowMs
    this.#drainStartMs.set(id, sinceMs)
    if (nowMs - sinceMs < DRAIN_MIN_MS) return false
    return !this.#options.isBusy(id) || nowMs - sinceMs >= DRAIN_MAX_MS
  }

  #prepare(workload: Workload): void {
    const key = launchKey(workload)
    if (this.#preparations.has(key)) return
    const preparation: Preparation = { outcome: undefined }
    this.#preparations.set(key, preparation)
    // An error in one slice must not crash the node.
    const toFailure = (cause: Error) => err({ detail: cause.message })
    void this.#options
      .prepare(workload)
      .catch(toFailure)
      .then((outcome) => {
        preparation.outcome = outcome
        if (this.#preparations.get(key) !== preparation) return
        this.update()
        if (outcome.ok) return
        this.#clock.after(RETRY_MS, () => {
          if (this.#preparations.get(key) !== preparation) return
          this.#preparations.delete(key)
          this.update()
        })
      })
  }

  /** Returns a placeholder status for an instance that the runner has not reported yet. */
  #pendingStatus(workload: Workload): InstanceStatus | undefined {
    const { id, slice } = workload
    if (workload.isLeaving) return undefined
    const outcome = this.#preparations.get(launchKey(workload))?.outcome
    const hasFailed = outcome?.ok === false
    const pendingReason = outcome === undefined ? PREPARING : undefined
    return {
      id,
      revision: slice.build,
      state: hasFailed ? 'failed' : 'starting',
      port: 0,
      startedMs: 0,
      restarts: 0,
      memoryBytes: 0,
      cpuMs: 0,
      reason: hasFailed ? outcome.error.detail : pendingReason,
    }
  }
}

/**
 * Returns the key of a workload's preparation. Each instance is prepared separately, since it has
 * its own working directory. A service is prepared again when a descriptor is added to its record,
 * and an application when its Java version is recorded.
 */
function launchKey({ id, slice: { build, javaVersion }, service }: Workload): string {
  return `${id} ${build} ${javaVersion} ${service?.isDeclared ?? false}`
}

type Preparation = {
  /** Undefined while the preparation is in progress. */
  outcome: Result<Launch, { readonly detail: string }> | undefined
}

/** Builds the report for an instance that is still running but is not assigned to this node. */
function reportOfUnknownInstance(status: InstanceStatus): InstanceReport {
  const [blueprint = '', slice = ''] = status.id.split('.')
  return reportOf(status, blueprint, slice)
}

function reportOf(status: InstanceStatus, blueprint: string, slice: string): InstanceReport {
  const { revision, ...rest } = status
  return { ...rest, blueprint, slice, build: parseBuild(revision) }
}

/**
 * Returns the spec revision, whose change makes the runner replace the instance. It covers the
 * build and the OS user under root, and for a service also its settings and its node's address.
 * It omits `isolation`, so that an upgrade or a change of the unit stops no instance.
 */
function revisionOf({ blueprint, slice }: Workload, { user, env }: Launch): string {
  const settingsHash = blueprint === SERVICE_OWNER ? hashServiceSettings(env) : ''
  const revision = [slice.build, user?.uid ?? '', settingsHash].join('/')
  // Omit empty parts at the end.
  return revision.replace(/\/+$/, '')
}

/** Returns a short hash of the variables that hold a service's settings and its node's address. */
function hashServiceSettings(env: Launch['env']): string {
  const values = ['AETHER_SLICE', 'AETHER_URL', 'AETHER_SERVICE'].flatMap((name) => env[name] ?? [])
  return createHash('sha256').update(values.join()).digest('hex').slice(0, 8)
}

function parseBuild(revision: string): string {
  return revision.split('/', 1)[0] ?? ''
}

/**
 * Returns the time from SIGTERM to SIGKILL. An application is drained before SIGTERM, but a service
 * drains after it and needs extra time.
 */
function graceMsOf({ blueprint, slice }: Workload): number {
  const drainMs = blueprint === SERVICE_OWNER ? DRAIN_MAX_MS : 0
  return drainMs + (slice.stopTimeoutMs ?? DEFAULT_STOP_TIMEOUT_MS)
}

const PREPARING = 'its jar is being downloaded and prepared'

/** Minimum drain time, which lets the routers learn that the instance takes no new requests. */
const DRAIN_MIN_MS = 1_000

/** Maximum drain time. Longer requests, such as downloads, are aborted. */
const DRAIN_MAX_MS = 30_000

const POLL_INTERVAL_MS = 100

/** Delay before a failed jar fetch or preparation is retried. */
const RETRY_MS = 5_000
