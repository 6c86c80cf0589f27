import { createHash } from 'node:crypto'
import type { MonotonicClock, Timer } from '../../base/clock.ts'
import type { NodeId } from '../../base/ids.ts'
import { err, type Result } from '../../base/result.ts'
import { systemClock } from '../../base/system-clock.driver.ts'
import { DEFAULT_STOP_TIMEOUT_MS } from '../blueprint/index.ts'
import type { InstanceSpec, InstanceStatus } from '../runner/index.ts'
import type { InstanceReport } from '../state/report.ts'
import type { PlatformState } from '../state/state.driver.ts'
import { type Plan, SERVICE_OWNER, type Task, tasksOf } from './tasks.ts'

/** How a slice is started on this node. */
export type Launch = Pick<
  InstanceSpec,
  'command' | 'args' | 'env' | 'cwd' | 'user' | 'memoryBytes' | 'listen' | 'files' | 'verbatimEnv'
>

export type AgentOptions = {
  readonly self: NodeId
  readonly state: PlatformState
  /** Fetches the jar and prepares it; may take a while, and is called again after a failure. */
  readonly prepare: (task: Task) => Promise<Result<Launch, { readonly detail: string }>>
  /** Sends the runner the complete list of instances. */
  readonly run: (specs: readonly InstanceSpec[]) => void
  /** Whether the instance has requests under way, or may still get some. */
  readonly isBusy: (id: string) => boolean
  /** How long the instance keeps running when this node is silent or cut off. */
  readonly outlivesNodeMs: (task: Task) => number | undefined
  /** Called when the state of an instance has changed. */
  readonly changed: () => void
  readonly clock?: MonotonicClock
}

/**
 * Runs the instances that are assigned to this node: prepares them, and keeps the runner's list up
 * to date. An instance that leaves or is replaced first answers its requests.
 */
export class Agent {
  readonly #options: AgentOptions
  readonly #clock: MonotonicClock
  /** By `launchOf`. */
  readonly #launches = new Map<string, Preparation>()
  /** The last list for the runner, by instance. */
  #specs: ReadonlyMap<string, InstanceSpec> = new Map()
  /** Since when an instance gets no new requests. */
  readonly #leaving = new Map<string, number>()
  #statuses: readonly InstanceStatus[] = []
  #seen: Readonly<Record<string, number>> = {}
  #isFirst = true
  #isClosed = false
  #timer: Timer | undefined

  constructor(options: AgentOptions) {
    this.#options = options
    this.#clock = options.clock ?? systemClock
    options.state.onChange(() => this.update())
  }

  /** Takes a report of the runner. */
  noteStatuses(statuses: readonly InstanceStatus[]): void {
    this.#statuses = statuses
    this.#options.changed()
  }

  /** By blueprint, the revision of the current assignment. */
  get seen(): Readonly<Record<string, number>> {
    return this.#seen
  }

  /** The state of all instances that this node runs or is about to run. */
  reports(): readonly InstanceReport[] {
    const { tasks } = this.#plan()
    const running = new Map(this.#statuses.map((status) => [status.id, status]))
    const owners = new Map(tasks.map((task) => [task.id, task]))
    const ended = this.#statuses.filter(({ id }) => !owners.has(id)).map(reportOfUnknownInstance)
    return [
      ...tasks.flatMap((task) => {
        const status = running.get(task.id) ?? this.#statusOfWaiting(task)
        return status === undefined ? [] : [reportOf(status, task.blueprint, task.slice.name)]
      }),
      ...ended,
    ]
  }

  /** Compares the assignments with the runner's list, and sends a new one if they differ. */
  update(): void {
    // A node that stops before it has read the records must not take them for empty.
    if (this.#isClosed) return
    const { tasks, remnants, seen } = this.#plan()
    for (const task of tasks) this.#prepare(task)
    const launches = new Set(tasks.map(launchOf))
    for (const key of this.#launches.keys()) if (!launches.has(key)) this.#launches.delete(key)
    // Instances from before this process started stop unless they are in the first list.
    const isPreparing = [...this.#launches.values()].some(({ outcome }) => outcome === undefined)
    const isFirst = this.#isFirst
    if (isFirst && isPreparing) return
    this.#isFirst = false
    this.#seen = seen
    const specs = [
      ...tasks.flatMap((task) => this.#specOf(task) ?? []),
      ...remnants.flatMap((remnant) => this.#specOfRemnant(remnant) ?? []),
    ]
    for (const id of this.#leaving.keys()) {
      if (!specs.some((spec) => spec.id === id)) this.#leaving.delete(id)
    }
    const isSame =
      specs.length === this.#specs.size && specs.every((spec) => this.#specs.get(spec.id) === spec)
    this.#specs = new Map(specs.map((spec) => [spec.id, spec]))
    // An empty first list counts too: it ends what the previous process of this node has left.
    if (isFirst || !isSame) this.#options.run(specs)
    this.#options.changed()
    if (this.#leaving.size > 0) this.#updateLater()
  }

  close(): void {
    this.#isClosed = true
    this.#timer?.cancel()
  }

  #plan(): Plan {
    return tasksOf(this.#options.self, this.#options.state.records)
  }

  #updateLater(): void {
    this.#timer?.cancel()
    this.#timer = this.#clock.after(POLL_INTERVAL_MS, () => this.update())
  }

  /** Undefined for an instance that does not run yet, or no longer. */
  #specOf(task: Task): InstanceSpec | undefined {
    const { id, slice, isLeaving } = task
    const outlivesNodeMs = this.#options.outlivesNodeMs(task)
    const known = this.#specs.get(id)
    // A slice can become a singleton while its process goes on.
    const isOutdated = known !== undefined && known.outlivesNodeMs !== outlivesNodeMs
    const current = isOutdated ? { ...known, outlivesNodeMs } : known
    const isReplaced = current !== undefined && buildIn(current.revision) !== slice.build
    if ((isLeaving || isReplaced) && current !== undefined && !this.#hasDrained(id)) return current
    if (isLeaving) return undefined
    const launch = this.#launches.get(launchOf(task))?.outcome
    const isPreparedAnew = launch?.ok && launch.value.env !== current?.env
    if (current !== undefined && !isReplaced && !isPreparedAnew) return current
    this.#leaving.delete(id)
    if (!launch?.ok) return current
    return {
      ...launch.value,
      id,
      revision: revisionOf(task, launch.value),
      health: slice.health,
      ports: slice.ports,
      healthPort: slice.healthPort,
      isWorker: slice.isWorker,
      mayBeWorker: slice.mayBeWorker,
      startTimeoutMs: slice.startTimeoutMs,
      graceMs: graceMsOf(task),
      outlivesNodeMs,
    }
  }

  #specOfRemnant({ id, isLeaving }: Plan['remnants'][number]): InstanceSpec | undefined {
    const current = this.#specs.get(id)
    return current !== undefined && isLeaving && this.#hasDrained(id) ? undefined : current
  }

  /** Whether a leaving instance has answered its requests. */
  #hasDrained(id: string): boolean {
    const now = this.#clock.nowMs()
    const since = this.#leaving.get(id) ?? now
    this.#leaving.set(id, since)
    if (now - since < REPORT_WAIT_MS) return false
    return !this.#options.isBusy(id) || now - since >= DRAIN_MAX_MS
  }

  #prepare(task: Task): void {
    const key = launchOf(task)
    if (this.#launches.has(key)) return
    const preparation: Preparation = { outcome: undefined }
    this.#launches.set(key, preparation)
    // A fault of one slice must not end the node.
    const failed = (cause: Error) => err({ detail: cause.message })
    void this.#options
      .prepare(task)
      .catch(failed)
      .then((outcome) => {
        preparation.outcome = outcome
        if (this.#launches.get(key) !== preparation) return
        this.update()
        if (outcome.ok) return
        this.#clock.after(RETRY_MS, () => {
          if (this.#launches.get(key) !== preparation) return
          this.#launches.delete(key)
          this.update()
        })
      })
  }

  /** The status of an instance that the runner does not know yet. */
  #statusOfWaiting(task: Task): InstanceStatus | undefined {
    const { id, slice } = task
    if (task.isLeaving) return undefined
    const outcome = this.#launches.get(launchOf(task))?.outcome
    const hasFailed = outcome?.ok === false
    return {
      id,
      revision: slice.build,
      state: hasFailed ? 'failed' : 'starting',
      port: 0,
      startedMs: 0,
      restarts: 0,
      memoryBytes: 0,
      cpuMs: 0,
      reason: hasFailed ? outcome.error.detail : outcome === undefined ? PREPARING : undefined,
    }
  }
}

/**
 * Each instance is prepared by itself, since it has a working directory of its own. A service is
 * prepared again when its record gets the descriptor that it lacked.
 */
function launchOf({ id, slice: { build }, service }: Task): string {
  return `${id} ${build} ${service?.isDeclared ?? false}`
}

type Preparation = {
  /** Undefined while it is under way. */
  outcome: Result<Launch, { readonly detail: string }> | undefined
}

/** A report about an instance that still runs but is no longer assigned. */
function reportOfUnknownInstance(status: InstanceStatus): InstanceReport {
  const [blueprint = '', slice = ''] = status.id.split('.')
  return reportOf(status, blueprint, slice)
}

function reportOf(status: InstanceStatus, blueprint: string, slice: string): InstanceReport {
  const { revision, ...rest } = status
  return { ...rest, blueprint, slice, build: buildIn(revision) }
}

/**
 * The runner also replaces an instance when its user changes, and a service when its settings or
 * its node's address change.
 */
function revisionOf({ blueprint, slice }: Task, { user, env }: Launch): string {
  const settings = ['AETHER_SLICE', 'AETHER_URL', 'AETHER_SERVICE'].flatMap((it) => env[it] ?? [])
  const isService = blueprint === SERVICE_OWNER
  const variant = isService
    ? createHash('sha256').update(settings.join()).digest('hex').slice(0, 8)
    : ''
  return [slice.build, user?.uid ?? '', variant].join('/').replace(/\/+$/, '')
}

function buildIn(revision: string): string {
  return revision.split('/', 1)[0] ?? ''
}

/** An application finishes its requests before SIGTERM, but a service only after it. */
function graceMsOf({ blueprint, slice }: Task): number {
  const drainMs = blueprint === SERVICE_OWNER ? DRAIN_MAX_MS : 0
  return drainMs + (slice.stopTimeoutMs ?? DEFAULT_STOP_TIMEOUT_MS)
}

const PREPARING = 'its jar is being downloaded and prepared'

/** By then every router has heard that it gets no more requests. */
const REPORT_WAIT_MS = 1_000

/** A download that takes longer is cut off. */
const DRAIN_MAX_MS = 30_000

const POLL_INTERVAL_MS = 100

/** After a jar could not be fetched or prepared. */
const RETRY_MS = 5_000
