import { connect, type Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { systemClock } from '../../base/system-clock.driver.ts'
import { errorMessage } from '../../base/text.ts'
import { LeaseRenewal, type NodeLease } from './lease-renewal.ts'
import { receiveMessages, sendMessage } from './messages.tcp.ts'
import { socketPath } from './paths.disk.ts'
import { ALIVE_MS, type InstanceSpec, type InstanceStatus, type RunnerMessage } from './protocol.ts'
import { killRunner, startRunner } from './start.process.ts'

export type RunnerOptions = NodeLease & {
  /** The node's data directory. */
  readonly directory: string
  /** Directory for the runner's own files. Defaults to the data directory. */
  readonly home?: string
  /** Whether the runner only finishes its current instances. If it exits, it is not replaced. */
  readonly isRetired?: boolean
  /** Called with the status of all instances after each change, and every second while any run. */
  readonly onState: (instances: readonly InstanceStatus[]) => void
  /**
   * Called with the reason when the runner fails to start or stops responding. The client keeps
   * retrying.
   */
  readonly onFailure: (reason: string) => void
}

/**
 * A node's connection to its runner. Connects to an existing runner, or starts one when there is
 * something to run. If the runner dies, a new one is started with the same instances.
 */
export class Runner {
  readonly #options: RunnerOptions
  readonly #renewal: LeaseRenewal
  #socket: Socket | undefined
  #retryTimer: NodeJS.Timeout | undefined
  readonly #watchdog: NodeJS.Timeout
  /** Whether a runner started by this process is running, or has only just failed. */
  #isStarting = false
  /** Time since the last message, counted while a runner is expected to respond. */
  #silentMs = 0
  #isClosed = false

  /**
   * Connects to the runner. Resolves when it has reported its instances, when there is no runner,
   * or after `CONNECT_TIMEOUT_MS`.
   */
  static async connect(options: RunnerOptions): Promise<Runner> {
    const runner = new Runner(options)
    const timeout = new AbortController()
    try {
      await Promise.race([
        runner.#connect(),
        sleep(CONNECT_TIMEOUT_MS, undefined, timeout).catch(() => undefined),
      ])
      return runner
    } catch (cause) {
      runner.close()
      throw cause
    } finally {
      timeout.abort()
    }
  }

  private constructor(options: RunnerOptions) {
    this.#options = options
    this.#renewal = new LeaseRenewal(options, systemClock)
    this.#watchdog = setInterval(() => this.#replaceIfSilent(), ALIVE_MS)
  }

  /** Sets the complete list of instances. The list is sent only while the node's lease is valid. */
  run(instances: readonly InstanceSpec[]): void {
    this.#renewal.setInstances(instances)
    if (this.#socket === undefined && this.#hasWork) this.#connectSoon(0)
  }

  /**
   * Resends the list, which restarts instances that were stopped while the node was partitioned.
   */
  repeat(): void {
    this.#renewal.sendList()
  }

  /** Stops all instances, each within its grace period, even if the node's lease has expired. */
  stopAll(): void {
    this.#renewal.setInstances(undefined)
    if (this.#socket !== undefined) sendMessage(this.#socket, { kind: 'run', instances: [] })
  }

  /**
   * Stops all instances and the runner, and waits for the exit. Returns false if there was no
   * runner.
   */
  async quit(): Promise<boolean> {
    this.#renewal.setInstances(undefined)
    if (this.#socket === undefined) await this.#connect()
    const socket = this.#socket
    if (socket !== undefined) {
      const closed = new Promise((resolve) => socket.once('close', resolve))
      sendMessage(socket, { kind: 'quit' })
      const kill = () => void killRunner(this.#home)
      const deadline = setTimeout(kill, QUIT_TIMEOUT_MS)
      await closed
      clearTimeout(deadline)
    }
    this.close()
    return socket !== undefined
  }

  /** Disconnects, and leaves the runner running for the node's next process. */
  close(): void {
    this.#isClosed = true
    clearTimeout(this.#retryTimer)
    clearInterval(this.#watchdog)
    this.#renewal.close()
    this.#socket?.destroy()
  }

  get #home(): string {
    return this.#options.home ?? this.#options.directory
  }

  /** Whether a runner is expected to respond. A retired runner must respond until it exits. */
  get #hasWork(): boolean {
    return !this.#isClosed && (this.#options.isRetired || this.#renewal.hasInstances)
  }

  #connectSoon(waitMs: number): void {
    clearTimeout(this.#retryTimer)
    this.#retryTimer = setTimeout(() => void this.#connect(), waitMs)
  }

  /** Opens the socket. Resolves on the runner's first message, or when the socket closes. */
  #connect(): Promise<void> {
    return new Promise((resolve) => {
      const socket = connect(socketPath(this.#home))
      socket.on('connect', () => {
        this.#socket = socket
        this.#renewal.connected((message) => sendMessage(socket, message))
      })
      receiveMessages(socket, (message) => {
        const { kind, instances, level = 0 } = message as RunnerMessage
        if (level < RUNNER_LEVEL_MIN) {
          // Its instances start again in a new runner, once this connection has closed.
          this.#renewal.disconnected()
          return sendMessage(socket, { kind: 'quit' })
        }
        this.#silentMs = 0
        if (kind === 'state' && !this.#isClosed) this.#options.onState(instances)
        resolve()
      })
      socket.on('error', ({ code }: NodeJS.ErrnoException) => {
        // Other errors do not mean that the runner is gone. EAGAIN means that its backlog is full.
        const isRunnerGone = code === 'ENOENT' || code === 'ECONNREFUSED'
        if (!this.#hasWork || !isRunnerGone) return
        if (this.#options.isRetired) void this.#cleanUpRetired()
        else this.#start()
      })
      socket.on('close', () => {
        // A closed connection means that the runner and its instances have exited. For a retired
        // runner, `#cleanUpRetired` reports that after it has killed the remaining processes.
        const hasExited = this.#socket !== undefined && !this.#options.isRetired
        if (hasExited && !this.#isClosed) this.#options.onState([])
        this.#socket = undefined
        this.#renewal.disconnected()
        if (this.#hasWork) this.#connectSoon(RETRY_MS)
        resolve()
      })
    })
  }

  /**
   * Kills a runner that has stopped responding. Silence is counted in watchdog ticks, not by the
   * clock, so that a pause of the node itself is not blamed on the runner.
   */
  #replaceIfSilent(): void {
    this.#silentMs = this.#hasWork ? this.#silentMs + ALIVE_MS : 0
    if (this.#silentMs < SILENCE_TIMEOUT_MS) return
    this.#silentMs = 0
    this.#options.onFailure(
      `the runner has not responded for ${SILENCE_TIMEOUT_MS / 1_000} s and is being replaced`,
    )
    void killRunner(this.#home)
  }

  /**
   * Kills the processes left by a retired runner, since no new runner will start in its home
   * directory to do that.
   */
  async #cleanUpRetired(): Promise<void> {
    this.close()
    await killRunner(this.#home)
    this.#options.onState([])
  }

  #start(): void {
    if (this.#isStarting) return
    this.#isStarting = true
    const earliestRestartMs = performance.now() + RESTART_INTERVAL_MS
    const onExit = (failure: string | undefined) => {
      if (failure !== undefined) this.#options.onFailure(failure)
      const allowRestart = () => {
        this.#isStarting = false
      }
      setTimeout(allowRestart, Math.max(earliestRestartMs - performance.now(), 0)).unref()
    }
    try {
      startRunner(this.#options.directory, onExit, this.#home)
    } catch (error) {
      onExit(errorMessage(error))
    }
  }
}

/** The oldest protocol that this node works with. An older runner is replaced. */
const RUNNER_LEVEL_MIN = 3

/** Delay between connection attempts. A runner starts listening after about 100 ms. */
const RETRY_MS = 20

/** Minimum interval between two attempts to start a runner. */
const RESTART_INTERVAL_MS = 1_000

/**
 * Time without a message after which a runner is replaced. It is several report intervals, since a
 * false alarm on a busy machine would kill all instances.
 */
const SILENCE_TIMEOUT_MS = 30_000

/**
 * Time after which a quitting runner counts as frozen and is killed. It exceeds the 10 s to which
 * `quit` caps the grace period of its instances.
 */
const QUIT_TIMEOUT_MS = 15_000

/** Maximum wait for a runner's first report, in case the runner is frozen. */
const CONNECT_TIMEOUT_MS = 2_000
