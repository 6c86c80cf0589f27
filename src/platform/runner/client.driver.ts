import { connect, type Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { systemClock } from '../../base/system-clock.driver.ts'
import { errorMessage } from '../../base/text.ts'
import { HealthyTimes } from './healthy-times.ts'
import { LeaseRenewal, type NodeLease } from './lease-renewal.ts'
import { receiveMessages, sendMessage } from './messages.tcp.ts'
import { socketPath } from './paths.disk.ts'
import { ALIVE_MS, type InstanceSpec, type InstanceStatus, type RunnerMessage } from './protocol.ts'
import { killRunner, startRunner } from './start.process.ts'

export type RunnerOptions = NodeLease & {
  /** The data directory of the node. */
  readonly directory: string
  /** The directory of the runner's own files, if that is not the data directory. */
  readonly home?: string
  /** The runner only finishes what it runs, and no other is started in its home. */
  readonly isRetired?: boolean
  /** Called with all instances, after each change and once a second while they use anything. */
  readonly onState: (instances: readonly InstanceStatus[]) => void
  /**
   * Called with what is wrong with the runner, when it does not start or does not answer. It is
   * tried again until it does.
   */
  readonly onFailure: (reason: string) => void
}

/**
 * A node's connection to its runner. Finds a running one, or starts one as soon as there is
 * something to run. If it dies, a new one runs the same instances.
 */
export class Runner {
  readonly #options: RunnerOptions
  readonly #healthyTimes = new HealthyTimes()
  readonly #renewal: LeaseRenewal
  #socket: Socket | undefined
  #retry: NodeJS.Timeout | undefined
  readonly #watchdog: NodeJS.Timeout
  /** A runner that this process has started lives, or has just failed. */
  #isStarting = false
  /** How long an expected runner has been silent. */
  #silentMs = 0
  #isClosed = false

  /**
   * Resolves when a runner that is there has reported the status of its instances, or when there is
   * none.
   */
  static async connect(options: RunnerOptions): Promise<Runner> {
    const runner = new Runner(options)
    const late = new AbortController()
    await Promise.race([
      runner.#connect(),
      sleep(HEARTBEAT_MS, undefined, late).catch(() => undefined),
    ])
    late.abort()
    return runner
  }

  private constructor(options: RunnerOptions) {
    this.#options = options
    this.#renewal = new LeaseRenewal(options, systemClock)
    this.#watchdog = setInterval(() => this.#replaceIfSilent(), ALIVE_MS)
  }

  /** Whether it is of an older release, and would ignore the newer fields of a spec. */
  get isOutdated(): boolean {
    return this.#socket !== undefined && this.#healthyTimes.isRunnerOutdated
  }

  /** Sets the complete list of instances; sent while it is valid. */
  run(instances: readonly InstanceSpec[]): void {
    this.#renewal.setInstances(instances)
    if (this.#socket === undefined && this.#hasWork) this.#connectSoon(0)
  }

  /** Sends the list again, which starts instances that had ended while the node was cut off. */
  repeat(): void {
    this.#renewal.sendList()
  }

  /** Stops all instances within their own grace periods, also if the lease is not current. */
  stopAll(): void {
    this.#renewal.setInstances(undefined)
    if (this.#socket !== undefined) sendMessage(this.#socket, { kind: 'run', instances: [] })
  }

  /** Ends all instances and the runner; resolves when they are gone, with whether there was one. */
  async quit(): Promise<boolean> {
    this.#renewal.setInstances(undefined)
    if (this.#socket === undefined) await this.#connect()
    const socket = this.#socket
    if (socket !== undefined) {
      const gone = new Promise((resolve) => socket.once('close', resolve))
      sendMessage(socket, { kind: 'quit' })
      const kill = () => void killRunner(this.#home)
      const deadline = setTimeout(kill, QUIT_TIMEOUT_MS)
      await gone
      clearTimeout(deadline)
    }
    this.close()
    return socket !== undefined
  }

  /** Leaves the runner to the next process of this node. */
  close(): void {
    this.#isClosed = true
    clearTimeout(this.#retry)
    clearInterval(this.#watchdog)
    this.#renewal.close()
    this.#socket?.destroy()
  }

  get #home(): string {
    return this.#options.home ?? this.#options.directory
  }

  /** Whether a runner is expected to respond. A retired one is, until it has exited. */
  get #hasWork(): boolean {
    return !this.#isClosed && (this.#options.isRetired || this.#renewal.hasInstances)
  }

  #connectSoon(waitMs: number): void {
    clearTimeout(this.#retry)
    this.#retry = setTimeout(() => void this.#connect(), waitMs)
  }

  /** Resolves when a runner has said something, or there is none. */
  #connect(): Promise<void> {
    return new Promise((resolve) => {
      const socket = connect(socketPath(this.#home))
      socket.on('connect', () => {
        this.#socket = socket
        this.#renewal.connected((message) => sendMessage(socket, message))
      })
      receiveMessages(socket, (message) => {
        const { kind, instances } = message as RunnerMessage
        this.#silentMs = 0
        if (kind === 'state' && !this.#isClosed) {
          this.#options.onState(this.#healthyTimes.complete(instances, performance.now()))
        }
        resolve()
      })
      socket.on('error', ({ code }: NodeJS.ErrnoException) => {
        // EAGAIN comes from one that has too many callers.
        if (!this.#hasWork || (code !== 'ENOENT' && code !== 'ECONNREFUSED')) return
        if (this.#options.isRetired) void this.#forgetRetired()
        else this.#start()
      })
      socket.on('close', () => {
        // The runner's instances have ended with it.
        const hasEnded = this.#socket !== undefined && !this.#options.isRetired
        if (hasEnded && !this.#isClosed) this.#options.onState([])
        this.#socket = undefined
        this.#renewal.disconnected()
        if (this.#hasWork) this.#connectSoon(RETRY_MS)
        resolve()
      })
    })
  }

  /**
   * Called regularly. The time is counted in calls, since a node that was stopped has heard nobody.
   */
  #replaceIfSilent(): void {
    this.#silentMs = this.#hasWork ? this.#silentMs + ALIVE_MS : 0
    if (this.#silentMs < SILENCE_MS) return
    this.#silentMs = 0
    this.#options.onFailure(
      `the runner has not responded for ${SILENCE_MS / 1_000} s and is being replaced`,
    )
    void killRunner(this.#home)
  }

  /** Kills what a retired runner has left, since no successor in its home will. */
  async #forgetRetired(): Promise<void> {
    this.close()
    await killRunner(this.#home)
    this.#options.onState([])
  }

  #start(): void {
    if (this.#isStarting) return
    this.#isStarting = true
    const nextMs = performance.now() + PAUSE_MS
    const ended = (failure: string | undefined) => {
      if (failure !== undefined) this.#options.onFailure(failure)
      const again = () => {
        this.#isStarting = false
      }
      setTimeout(again, Math.max(nextMs - performance.now(), 0)).unref()
    }
    try {
      startRunner(this.#options.directory, ended, this.#home)
    } catch (error) {
      ended(errorMessage(error))
    }
  }
}

/** A runner listens some 100 ms after it was started. */
const RETRY_MS = 20

/** From the start of one to that of the next, if the first one fails. */
const PAUSE_MS = 1_000

/**
 * Several times what a runner lets pass between two messages; less, and a busy machine would cost
 * all instances.
 */
const SILENCE_MS = 30_000

/** Instances have 10 s to end. A runner that takes much longer is frozen, and is killed. */
const QUIT_TIMEOUT_MS = 15_000

/** A node does not wait longer for a runner that is stopped. */
const HEARTBEAT_MS = 2_000
