import { existsSync } from 'node:fs'
import { errorMessage } from '../../base/text.ts'
import type { Report } from '../../cluster/index.ts'
import type { InstanceSpec, InstanceStatus } from '../runner/index.ts'
import { runnerDirectory } from '../runner/paths.disk.ts'
import { Runners } from '../runner/runners.driver.ts'
import type { NodeLease } from './node-lease.driver.ts'
import { mayOverlap } from './workloads.ts'

export type RunnerConnectionOptions = {
  /** The node's data directory. */
  readonly directory: string
  readonly lease: NodeLease
  readonly onState: (statuses: readonly InstanceStatus[]) => void
  readonly report: Report
}

/** Connection to this node's runner. The runner is started lazily, with the first instance. */
export class RunnerConnection {
  /** Undefined until the connection is established. */
  runner: Runners | undefined
  readonly #options: RunnerConnectionOptions
  readonly #hadRunnerAtStart: boolean
  #connecting: Promise<Runners> | undefined
  #specs: readonly InstanceSpec[] = []
  #retryTimer: NodeJS.Timeout | undefined
  #isClosed = false

  constructor(options: RunnerConnectionOptions) {
    this.#options = options
    this.#hadRunnerAtStart = this.#hasRunner()
  }

  /**
   * Whether instances may be running. Valid even before `resume`, because instances survive a node
   * restart and the repository already serves requests by then.
   */
  get mayHaveInstances(): boolean {
    return this.#hadRunnerAtStart || this.runner !== undefined
  }

  /** Whether a runner survives from an earlier node process and is not connected yet. */
  get isResuming(): boolean {
    return this.#hadRunnerAtStart && this.runner === undefined
  }

  /** Connects to the runner left by an earlier node process, if there is one. */
  async resume(): Promise<void> {
    if (this.#hasRunner()) await this.#connect()
  }

  /** Sends the runner the complete list of instances that should run. Retries until connected. */
  async run(specs: readonly InstanceSpec[]): Promise<void> {
    this.#specs = specs
    clearTimeout(this.#retryTimer)
    if (specs.length === 0 && !this.#hasRunner()) return
    try {
      const runner = await this.#connect()
      runner.run(specs)
    } catch (cause) {
      this.#warn(errorMessage(cause))
      clearTimeout(this.#retryTimer)
      if (this.#isClosed) return
      this.#retryTimer = setTimeout(() => void this.run(this.#specs), RETRY_MS).unref()
    }
  }

  /** The longest time from SIGTERM to SIGKILL among the instances. */
  get stopTimeoutMs(): number {
    return Math.max(0, ...this.#specs.map(({ graceMs }) => graceMs))
  }

  /** Stops all instances except `ids`, and resolves when they have exited. */
  async stopAllExcept(ids: readonly string[]): Promise<void> {
    const kept = this.#specs.filter(({ id }) => ids.includes(id))
    if (kept.length === this.#specs.length) return
    // A retry would start the instances that are being stopped.
    clearTimeout(this.#retryTimer)
    this.runner?.run(kept)
    await this.runner?.waitUntilOnlyRunning(ids, this.stopTimeoutMs)
  }

  /**
   * Disconnects from the runner. The instances keep running unless `shouldStopInstances` is set.
   */
  async close(shouldStopInstances: boolean): Promise<void> {
    this.#isClosed = true
    clearTimeout(this.#retryTimer)
    this.#options.lease.close()
    if (shouldStopInstances) await this.runner?.quit()
    else this.runner?.close()
  }

  #hasRunner(): boolean {
    return this.#connecting !== undefined || existsSync(runnerDirectory(this.#options.directory))
  }

  #connect(): Promise<Runners> {
    const { directory, lease, onState } = this.#options
    if (this.#connecting !== undefined) return this.#connecting
    lease.open()
    this.#connecting = Runners.connect({
      directory,
      onState,
      isCurrent: () => lease.holds,
      heardAgoMs: () => lease.heardAgoMs,
      mayOverlap,
      onFailure: (reason) => this.#warn(reason),
    }).then(
      (runner) => {
        this.runner = runner
        return runner
      },
      (cause) => {
        this.#connecting = undefined
        throw cause
      },
    )
    return this.#connecting
  }

  #warn(reason: string): void {
    this.#options.report('warn', RUNNER_FAILED, { reason })
  }
}

/** Delay before another connection attempt. Each failed attempt logs a warning. */
const RETRY_MS = 5_000

const RUNNER_FAILED = 'the instance runner failed and is being restarted'
